"""The engine ``simulate``: random runs, for models too large for the other engines. It can only find violations."""

from collections.abc import Callable

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.checking.engine import Engine, PortfolioRole
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.parameter_text import shown_parameters
from conclave.questions.time_method import Fallback, method_of_timed_runs
from conclave.questions.unknown import all_unknown, compilation_stopped
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import BRIEF_RUNS, DEFAULT_RUNS, RUNS, SEED, STEPS
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.verdict import Run, Stop

_BYTES_PER_STEP = 16


class SimulateEngine(Engine):
    """Finds real violations, and never reports that a property holds."""

    name = SIMULATE
    summary = "random runs of large models: finds violations, proves nothing"
    options = (RUNS, STEPS, SEED, BRIEF_RUNS)
    role = PortfolioRole(time_share=8, memory_share=0.125, options={RUNS.name: 10**12}, long_share=0.5, proves=False)

    def supports(self, formula: Formula | None) -> bool:
        return formula is None or not is_ctl(formula)

    def answer_by_itself(self, request: Request, sized_check: Callable[[Request], Run]) -> Run | None:
        # A further question of a check can afford only a brief sample.
        is_sample = request.question.is_follow_up or request.tactics.max_states is not None
        if is_sample or not Traits.of(request.model).has_editable_rules:
            return None
        method = method_of_timed_runs(request)
        if not method.is_by_zones:
            return None
        from conclave.checking.adapters.simulate.timed import simulate_with_durations
        from conclave.engines.zones.undecided import UnsupportedTime

        _validate_options(request)
        try:
            return simulate_with_durations(request, sized_check)
        except UnsupportedTime as use:
            if method.fallback is Fallback.NONE_FOR_INSTANTS:
                return all_unknown(request, SIMULATE, Stop(Cause.UNSUPPORTED, use.without_ticks()))
            return None

    def check(self, request: Request) -> Run:
        from conclave.checking.adapters.simulate.simulation import Simulation
        from conclave.semantics.compiler.compile import compile_model
        from conclave.semantics.compiler.reuse import kept_system
        from conclave.semantics.native.compiled import compile_native

        model = request.model
        chosen = request.selection
        _validate_options(request)

        try:
            with interruptible(request.deadline):
                system = kept_system(model, chosen.states) or compile_model(model, list(chosen.states))
                native = compile_native(system)
                simulation = Simulation(request, native)
        except GaveUp as problem:
            return compilation_stopped(request, self.name, problem)

        runs = request.option(RUNS)
        if runs is None and request.deadline.seconds is None:
            runs = DEFAULT_RUNS

        interrupted = False
        try:
            with interruptible(request.deadline):
                simulation.simulate(runs)
        except GaveUp, KeyboardInterrupt:
            interrupted = request.deadline.is_ctrl_c()  # the time limit is the normal end of a simulation

        return Run(
            system.model,
            request.name,
            shown_parameters(model),
            tuple(simulation.verdicts()),
            notes=tuple(simulation.notes()),
            interrupted=interrupted,
            left_out={**chosen.left_out, **simulation.left_out},
        )


def _validate_options(request: Request) -> None:
    steps = request.option(STEPS)
    if request.option(BRIEF_RUNS):
        raise UsageError(f"{BRIEF_RUNS.flag} works only with the live runs of a Program; use --steps")
    if _BYTES_PER_STEP * steps > request.memory:
        raise UsageError(f"runs of {plural(steps, 'step')} take more memory than there is: choose fewer --steps")
