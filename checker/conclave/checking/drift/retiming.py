"""Turns a run with stretched durations into one whose clocks gain and miss ticks, within the budget ``drift``.

The steps and their instants stay. A solver chooses the length of each wait, in real time and on each node's clock.
That is only a proposal: the run counts once the interpreter has replayed it in the user's model.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.exact import as_fraction, exact, exact_text
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.variant import variant_of
from conclave.language.model import Model
from conclave.language.rules import Pace
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import tick_of, ticks_of
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import TIME, SavedRun, SavedStep, save
from conclave.semantics.interpreter.clocked_steps import Moment
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.questions import has_default_stall
from conclave.semantics.results.engine_names import REPLAY
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.verdict import Run, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.verdicts.decision import has_run

_SOLVER_WORK = 20_000_000


def with_drift_steps(model: Model, verdict: Verdict) -> Verdict | None:
    """Return the verdict with a run of ``model`` that has the same steps, if one is found. May raise ``GaveUp``."""
    trace = verdict.trace
    assert trace is not None
    clocks = variant_of(trace.model).clocks
    if clocks is not None and clocks.rates == ():  # it has no drift
        return verdict
    if not has_run(verdict):
        return None

    from conclave.engines.smt.solvers import session

    stretched = save(Run(trace.model, "", {}, ()), verdict)
    with session():
        saved = _Schedule(model, trace).applied_to(stretched)
    if saved is None:
        return None
    replayed = replay_saved(model, saved)
    found = replayed.verdict
    if verdict.has_witness:
        run = replayed.followed.trace
        goal = select_properties(run.model, [verdict.property]).states[0]
        with suppress(ReplayError):
            found = confirm_violation(VerdictBuilder(REPLAY, run.model, finds_shortest=False), goal, run)
    return None if found is None else replace(found, scope=verdict.scope, extent=verdict.extent)


class _Schedule:
    """The constraints on the times of a run, in the ticks of ``model``.

    An instant is known by its time in the given run, and a clock by its node; None is real time.
    """

    def __init__(self, model: Model, trace: Trace) -> None:
        import z3

        from conclave.engines.smt.solvers import new_context

        self._model = model
        self._trace = trace
        self._timing = timing_of(model)
        self._stretched = timing_of(trace.model)
        self._scale = as_fraction(self._stretched.resolution) / as_fraction(self._timing.resolution)
        self._nodes = sorted({timer.node for timer in self._timing.timers.values() if timer.node is not None})
        self._solver = z3.Optimize(ctx=new_context())  # only a whole context can be interrupted
        self._solver.set(rlimit=_SOLVER_WORK, ctrl_c=False)
        self._zero = z3.IntVal(0, self._solver.ctx)
        self._now = 0
        self._readings: dict[int, dict[int | None, Any]] = {0: dict.fromkeys([None, *self._nodes], self._zero)}
        self._started: dict[RuleTimer, int] = {}
        self._waits: dict[int, dict[int | None, Any]] = {}
        """The length of each wait on each clock, by the number of its step."""

        clocked = Interpreter(trace.model).clocked
        assert clocked is not None
        for step in trace:
            check_deadlines()
            before = clocked.moment(step.before)
            self._started |= {timer: self._now for timer in self._stretched.timers.values() if not before.waited(timer)}
            if step.rule.timing is Pace.TICK:
                self._add_wait(step, before)
            else:
                self._add_step(step, before)

    def _since(self, instant: int, clock: int | None = None) -> Any:
        start = max(known for known in self._readings if known <= max(instant, 0))
        return self._readings[self._now][clock] - self._readings[start][clock]

    def _written(self, timer: RuleTimer, before: Moment) -> tuple[int, int]:
        """Return a timer's duration as the author has written it."""
        own = self._timing.timers[timer.timeout.rule.name, *(key.value for key in timer.arguments)]
        if own.duration is not None:
            return own.duration
        shortest, longest = before.duration(timer)
        stretch = timer.stretch
        longest = int((longest - stretch.slack) / stretch.most * self._scale)
        return min(int((shortest + stretch.slack) / stretch.least * self._scale), longest), longest

    def _add_step(self, step: TraceStep, before: Moment) -> None:
        timer = self._stretched.timer_of(step.rule, step.step.arguments)
        if timer is not None:
            waited = self._since(self._started[timer], timer.node)
            shortest, _ = self._written(timer, before)
            self._solver.add(waited < shortest if step.rule.expiry is Expiry.EARLY else waited >= shortest)
        if self._stretched.stalled_by(step.rule):
            self._solver.add(self._since(self._now - self._stretched.latency) >= self._timing.latency)

    def _add_wait(self, step: TraceStep, before: Moment) -> None:
        import z3

        start = self._now
        ticks = ticks_of(step.step)
        lengths = self._waits[step.number] = {
            clock: z3.FreshInt(ctx=self._solver.ctx) for clock in self._readings[start]
        }
        self._now += ticks
        self._readings[self._now] = {clock: self._readings[start][clock] + lengths[clock] for clock in lengths}
        is_in_loop = self._trace.loop_start is not None and step.number > self._trace.loop_start
        for clock, length in lengths.items():
            self._solver.add(length >= 0, z3.Implies(lengths[None] == 0, length == 0))
            if is_in_loop or clock not in before.waiting_clocks:
                self._solver.add(length == lengths[None])

        for timer in filter(before.runs, self._stretched.timers.values()):
            if timer.timeout.has_deadline and before.waited(timer) + ticks <= before.duration(timer).longest:
                self._solver.add(self._since(self._started[timer], timer.node) <= self._written(timer, before)[1])
        for network, links in self._stretched.links.items():
            for link, ages in before.ages(network):
                if stall_left := before.read(links.stall, link):
                    if not has_default_stall(self._model):
                        began = start + stall_left - self._stretched.longest_stall
                        self._solver.add(self._since(began) <= self._timing.longest_stall)
                    continue
                timely = (age for age in ages if age + ticks <= self._stretched.latency)
                self._solver.add(*(self._since(start - age) <= self._timing.latency for age in timely))

    def applied_to(self, saved: SavedRun) -> SavedRun | None:
        """Return the run with the least drift, or None if the budget allows none."""
        import z3

        from conclave.engines.smt.solvers import stoppable

        deviations = {
            number: z3.Sum([z3.Abs(wait[node] - wait[None]) for node in self._nodes])
            for number, wait in self._waits.items()
        }
        drift = z3.Sum([self._zero, *deviations.values()])
        self._solver.add(drift <= exact(self._model.parameters["drift"]) // self._timing.resolution)
        self._solver.minimize(drift)
        # A reader expects the drift in the long waits, and of one kind.
        longest_first = sorted(self._waits, key=lambda number: -ticks_of(self._trace[number - 1].step))
        weighted = (rank * deviations[number] for rank, number in enumerate(longest_first))
        self._solver.minimize(z3.Sum([self._zero, *weighted]))
        missed = (wait[None] - wait[node] for wait in self._waits.values() for node in self._nodes)
        self._solver.maximize(z3.Sum([self._zero, *missed]))
        if stoppable(self._solver.check, self._solver.ctx.interrupt) != z3.sat:
            return None

        solution = self._solver.model()
        steps: list[SavedStep] = []
        loop_start = saved.loop_start
        for number, step in enumerate(saved.steps, 1):
            if number in self._waits:
                lengths = {clock: solution.eval(ticks, True).as_long() for clock, ticks in self._waits[number].items()}
                steps += self._steps_of_wait(lengths)
            else:
                steps.append(step)
            if number == saved.loop_start:
                loop_start = len(steps)
        return replace(saved, steps=steps, loop_start=loop_start)

    def _steps_of_wait(self, lengths: dict[int | None, int]) -> Iterator[SavedStep]:
        """Yield the faults first, since nothing may be due before the last tick."""

        def lasting(ticks: int, rule: str, **arguments: str) -> SavedStep:
            return SavedStep(rule, {**arguments, TIME: exact_text(ticks * self._timing.resolution)})

        real = lengths[None]
        for node in self._nodes:
            if lengths[node] > real:
                yield lasting(lengths[node] - real, "gain_tick", i=str(node))
        passed = 0
        for missed in sorted({real - lengths[node] for node in self._nodes if lengths[node] < real}):
            late = ", ".join(str(node) for node in self._nodes if real - lengths[node] >= missed)
            yield lasting(missed - passed, "miss_tick", late=f"{{{late}}}")
            passed = missed
        if real > passed:
            yield lasting(real - passed, tick_of(self._model).name)
