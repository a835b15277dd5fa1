"""Tests that a proof is not empty. Provers leave out runs with a model error, and most do not notice vacuity.

A model that fails in its first step, or never elects a leader, would otherwise pass its check. So each claim that is
not the explorer's is tested by a short explicit search; for every n, of the smallest instances. If that does not
finish, random runs look for a model error and for a leader. The findings are added to the verdicts.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from random import Random

from conclave.base.deadline import Cause, GaveUp, check_deadlines, interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.base.stack import call_on_large_stack
from conclave.checking.adapters.every_n.small_instances import MAX_NODES, search_instance
from conclave.checking.dispatch import dispatch
from conclave.checking.sizes.sizing import fit_sizes
from conclave.engines.smt.effort import BOUNDED
from conclave.language.data.variant import copy_model
from conclave.language.election import Election, has_leaders
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.outage import NO_LIVE_LEADER
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import UNIQUENESS, Outcome, Run, Stop, Verdict, withheld
from conclave.specs.election import elected, has_equal_terms

_COMPILED_RUNS = 1000
_FIRST_RUNS = 10
_RUNS = 100
_STEPS = 200


def is_unrefuted(verdict: Verdict) -> bool:
    """Return whether random runs or a bounded search have ended without a violation."""
    is_bounded_search = verdict.engine == BOUNDED and verdict.depth is not None
    is_partial = verdict.extent.method is Method.RANDOM_RUNS or is_bounded_search
    return is_partial and verdict.cause is Cause.INCONCLUSIVE and verdict.trace is None


def with_empty_proofs_marked(request: Request, result: Run, engine: str) -> Run:
    """Add the model errors and the vacuity that a short search shows. ``engine`` is that of the configuration."""
    claims = [v for v in result.verdicts if v.engine != EXPLORER and _is_claim(v)]
    return _tested(request, result, engine, claims)


def with_empty_uniqueness_marked(request: Request, result: Run, engine: str) -> Run:
    """The same for a proof of uniqueness alone. A random run usually shows at once that it is not vacuous."""
    proofs = [v for v in result.verdicts if v.property == UNIQUENESS and v.is_proof and not v.vacuous]
    claims = [proof for proof in proofs if proof.engine != EXPLORER]
    model = result.model
    if not claims or not has_leaders(model) or not Traits.of(model).has_compiled_steps:
        return result
    if request.deadline.is_over and not result.has_only_proofs:  # the check fails anyway, and keeps what it has proved
        return result
    return _tested(request, result, engine, claims, stops_at_leader=True)


def _tested(request: Request, result: Run, engine: str, claims: list[Verdict], stops_at_leader: bool = False) -> Run:
    if not claims or result.interrupted:
        return result

    if Traits.of(request.model).machine_version is not None:  # a search of a program takes long
        return _with_leaderless_runs_marked(result)

    test = _Test(request, [verdict.property for verdict in claims], is_every_n=engine == EVERY_N)
    try:
        with interruptible(request.deadline):
            if stops_at_leader and call_on_large_stack(test.sees_leader):
                return result
            call_on_large_stack(test.run)
    except GaveUp as problem:
        stop = Stop(problem.cause, f"the test whether the proof is empty did not finish: {problem}")
        result = withheld(result, stop, lambda verdict: any(verdict is claim for claim in claims))
        return replace(result, interrupted=request.deadline.is_interrupted)

    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    for claim in claims:
        if not claim.vacuous and (vacuous := test.vacuous.get(claim.property)):
            verdicts[claim.property] = replace(claim, vacuous=vacuous)
    for error in test.errors:
        if error.property not in verdicts or verdicts[error.property].outcome is not Outcome.MODEL_ERROR:
            verdicts[error.property] = error
    left_out = {name: reason for name, reason in result.left_out.items() if name not in verdicts}
    return replace(
        result,
        verdicts=tuple(verdicts.values()),
        left_out=left_out,
        is_cut_short=result.is_cut_short or test.is_cut_short,
    )


def _with_leaderless_runs_marked(result: Run) -> Run:
    if not result.has_no_live_leader:
        return result
    verdicts = list(result.verdicts)
    for k, verdict in enumerate(verdicts):
        if verdict.property == UNIQUENESS and is_unrefuted(verdict):
            verdicts[k] = replace(verdict, vacuous=NO_LIVE_LEADER)
    return replace(result, verdicts=tuple(verdicts))


def _is_claim(verdict: Verdict) -> bool:
    return (verdict.outcome is Outcome.HOLDS and not verdict.has_witness) or is_unrefuted(verdict)


class _Test:
    """``vacuous``: the reason for each property that is vacuous in all instances that could be searched."""

    def __init__(self, request: Request, names: Sequence[str], is_every_n: bool) -> None:
        self._request = request
        self._names = [*dict.fromkeys([NO_MODEL_ERROR.name, *names])]
        self._is_every_n = is_every_n and "n" in request.model.parameters
        self.errors: list[Verdict] = []
        self.vacuous: dict[str, str] = {}
        self.is_cut_short = False

    def sees_leader(self) -> bool:
        """Return whether a few random runs put uniqueness to the test."""
        model = self._request.model
        has_terms = getattr(type(model), "term_of", Election.term_of) is not Election.term_of
        goals = [elected, has_equal_terms] if has_terms else [elected]
        return all(_is_met_in_random_runs(goal, _FIRST_RUNS, model) for goal in goals)

    def run(self) -> None:
        reasons: dict[str, list[str | None]] = {}
        for model in self._instances():
            verdicts = search_instance(self._request, model, self._names)
            self._request.deadline.check_time()
            self.is_cut_short |= any(verdict.lacked_resources for verdict in verdicts)
            self.errors = [verdict for verdict in verdicts if verdict.outcome is Outcome.MODEL_ERROR]
            if self.errors:
                return

            for verdict in verdicts:
                if verdict.outcome is Outcome.HOLDS:
                    reasons.setdefault(verdict.property, []).append(verdict.vacuous)
            if not any(v.property == NO_MODEL_ERROR.name and v.outcome is Outcome.HOLDS for v in verdicts):
                self._look_for_errors_in_random_runs()
                self._after_incomplete_search(model, reasons)
                return
        self._conclude(reasons)

    def _instances(self) -> Iterator[Model]:
        model = self._request.model
        if not self._is_every_n:
            yield Rebinder.of(model).fresh()
            return
        for n in range(2, MAX_NODES + 1):
            instance = None
            with suppress(UsageError, ModelMistake):  # the model may reject this number of nodes
                instance = copy_model(model, parameters={"n": n})
            if instance is not None:
                yield instance

    def _look_for_errors_in_random_runs(self) -> None:
        model = Rebinder.of(self._request.model).fresh()
        options = {RUNS.name: _COMPILED_RUNS}
        request = self._request.about(model).for_properties([NO_MODEL_ERROR.name]).with_options(options)
        with suppress(ModelMistake):  # a prover may accept what is too large for machine code
            self.errors = [v for v in dispatch(request, SIMULATE).verdicts if v.outcome is Outcome.MODEL_ERROR]
        request.deadline.check_time()

    def _conclude(self, reasons: dict[str, list[str | None]]) -> None:
        place = " in the smallest instances" if self._is_every_n else ""
        self.vacuous = {name: f"{texts[-1]}{place}" for name, texts in reasons.items() if all(texts)}

    def _after_incomplete_search(self, model: Model, reasons: dict[str, list[str | None]]) -> None:
        """Two nodes alone say little: they have no majority after a crash. But a leader has to be seen somewhere."""
        self._conclude({name: texts for name, texts in reasons.items() if len(texts) > 1})
        self.vacuous.pop(UNIQUENESS, None)
        is_in_doubt = UNIQUENESS in self._names and all(reasons.get(UNIQUENESS, ()))
        if not is_in_doubt or not isinstance(model, Election):
            return
        if not any(_is_met_in_random_runs(elected, _RUNS, one) for one in dict.fromkeys([model, self._request.model])):
            self.vacuous[UNIQUENESS] = f"no node leads in {_RUNS} random runs of up to {_STEPS} steps"


def _is_met_in_random_runs(goal: Callable[[Election], bool], runs: int, model: Model) -> bool:
    interpreter = Interpreter(Rebinder.of(Rebinder.of(model).fresh()).for_single_runs(fit_sizes))
    random = Random(0)
    for _ in range(runs):
        run = random_run(interpreter, random_initial_state(interpreter.model, random), random, interpreter.perform)
        with suppress(ModelFault):
            if any(interpreter.evaluate(goal, state) for state, _ in islice(run, _STEPS)):
                return True
        check_deadlines()
    return False
