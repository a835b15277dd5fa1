"""Says what the timers of a model with durations contribute to a counterexample.

That is the sum of an outage, and whether a loop needs unlucky durations.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from itertools import combinations
from random import Random

from conclave.base.errors import ModelFault
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.timing.outage_sums import outage_facts
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.types import Plain
from conclave.language.election import Election
from conclave.language.model import State
from conclave.language.rules import Pace
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_waits, wait
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.election_properties import MAY_BE_ALMOST_SURE
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.statements import Fact, FactForm, ReplayForm, Statement
from conclave.semantics.results.trial_results import TrialResult
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.random_loops import drawn_timers, random_durations_in_loop, random_rules_in_loop
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import join_with_and

_LUCKY_STEPS = 120
_SHARE_OF_SHORT_DRAWS = 0.25


def timer_statements(trace: Trace, verdict: Verdict) -> list[Statement]:
    """Return what is to be said of the timers in the counterexample of a verdict."""
    with suppress(ModelFault, ReplayError):  # a view that fails, or a test out of time, only costs the sentence
        if not timing_of(trace.model).has_durations:
            return []
        if verdict.property == TIME_LIMIT:
            return [*outage_facts(trace)]
        if verdict.property in MAY_BE_ALMOST_SURE and not verdict.is_almost_sure:
            return [*TimedRun(trace).try_other_durations()]
    return []


def with_role_of_chance(verdict: Verdict) -> Verdict:
    """Say whether a loop with random durations lasts with probability 1, or else needs bad luck, if either is known."""
    trace = verdict.trace
    if trace is None or verdict.property not in MAY_BE_ALMOST_SURE or verdict.is_almost_sure:
        return verdict
    others = [statement for statement in verdict.statements if statement.form is not ReplayForm.OTHER_DURATIONS]
    can_elect = len(others) < len(verdict.statements)
    # A lucky leader satisfies termination, but recovery needs one that lasts.
    if (can_elect and verdict.property == "termination") or not (drawn := random_durations_in_loop(trace)):
        return verdict
    from conclave.explaining.timing.lasting_loops import lasts_with_any_durations

    timeouts = join_with_and(drawn)
    lasts = partial(lasts_with_any_durations, trace, verdict.property)
    if proof := TrialResult.of_replay(ReplayForm.ANY_DURATIONS, lasts, timeouts=timeouts):
        return verdict.with_statements([*others, *proof])
    if can_elect:
        return verdict
    return verdict.with_statements([*others, Fact.of(trace, FactForm.SOME_DURATIONS, timeouts=timeouts)])


class TimedRun:
    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._model = trace.model
        self._interpreter = Interpreter(trace.model)
        assert self._interpreter.clocked is not None
        self._moment = self._interpreter.clocked.moment
        self._clock = self._interpreter.clocked.clock
        self._times = TimeAxis(trace).times
        self._drawn = drawn_timers(trace.model)

        self._loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
        steps = (step for step in self._loop if step.rule.expiry not in (None, Expiry.EARLY))
        timers = ((step, self._clock.timer_of(step.rule, step.step.arguments)) for step in steps)
        self._expiries = [(step, timer) for step, timer in timers if timer is not None and timer.timeout.has_deadline]

    def try_other_durations(self) -> list[TrialResult]:
        """Find candidates that block each other without a tie, although they can still elect a leader."""
        drawn = [*dict.fromkeys(timer.timeout.rule.name for timer in self._drawn)]
        if not drawn or not self._loop or random_rules_in_loop(self._trace):
            return []
        return TrialResult.of_replay(ReplayForm.OTHER_DURATIONS, self._needs_bad_luck, timeouts=join_with_and(drawn))

    def _leaders(self, state: State) -> list[Plain]:
        if not isinstance(self._model, Election):
            return []
        return list(
            self._interpreter.evaluate(lambda m: [i for i in m.Node if m.is_alive(i) and m.is_leader(i)], state)
        )

    def _ties(self) -> Iterator[tuple[TraceStep, TraceStep]]:
        """Yield the expiries of two processes in a loop without a leader, of which neither need know of the other."""
        if not self._loop or any(self._leaders(step.before) for step in self._loop):
            return
        period = self._times[-1] - self._times[self._loop[0].number - 1]
        for first, second in combinations((step for step, _ in self._expiries if step.sent), 2):
            distance = self._times[second.number] - self._times[first.number]
            is_close = min(distance, period - distance) <= self._clock.latency * self._clock.resolution
            if is_close and first.actor != second.actor:
                yield first, second

    def _needs_bad_luck(self) -> bool:
        """Return whether the durations of the loop elect no single leader, but other draws of the random ones do."""
        if any(len(self._leaders(step.before)) == 1 for step in self._loop):
            return False
        return any(map(self._elects, self._clock.timers.values())) and not self._elects(None)

    def _elects(self, favored: RuleTimer | None) -> bool:
        """Go on from the loop while chance favors a timer. Other durations are those of the loop, or the longest."""
        usual = {timer: self._moment(step.before).waited(timer) for step, timer in self._expiries}
        rules = {r.name: r for r in self._model.rules if (r.is_fair or r.expiry) and r.timing is not Pace.TICK}
        random = Random(0)
        is_short: dict[RuleTimer, bool] = {}
        state: State | None = self._loop[0].before
        for _ in range(len(self._loop) + _LUCKY_STEPS):
            if state is None or len(self._leaders(state)) == 1:
                return state is not None
            now = self._moment(state)
            left: dict[RuleTimer | None, int] = {}
            for timer in filter(now.runs, self._clock.timers.values()):
                shortest, longest = now.duration(timer)
                if now.waited(timer) == 0:  # with equal durations, the others would keep their distances
                    is_short[timer] = random.random() < _SHARE_OF_SHORT_DRAWS
                drawn = shortest if timer is favored or is_short.get(timer) else longest
                duration = drawn if favored and timer in self._drawn else usual.get(timer, longest)
                left[timer] = min(max(duration, shortest), longest) - now.waited(timer)

            enabled = (outcome.step for outcome in self._interpreter.outcomes(state, rules))
            timers = {step: self._clock.timer_of(rules[step.rule], step.arguments) for step in enabled}
            due = [step for step in timers if left.get(timers[step], 0) <= 0]
            # A timer that never expires in the loop loses a dead heat, which chance does not decide.
            due.sort(key=lambda step: (timers[step] is not None, timers[step] not in usual))
            delay = min((ticks for ticks in left.values() if ticks > 0 and has_waits(self._model)), default=1)
            outcome = self._interpreter.perform(state, due[0] if due else wait(self._model, delay))
            state = None if outcome is None else outcome.state
        return False

    def ranges_against_ties(self) -> dict[str, tuple[int, int]]:
        """Return a range wider than the latency for each timeout whose ties chance does not end."""
        tied = {step.number for tie in self._ties() for step in tie}
        latency = self._clock.latency
        ranges = {}
        for step, timer in self._expiries:
            now = self._moment(step.before)
            if step.number in tied and not now.is_random(timer):
                shortest, longest = now.duration(timer)
                wider = longest if longest - shortest > latency else shortest + max(shortest, latency + 1)
                ranges[step.rule.method] = (shortest * self._clock.resolution, wider * self._clock.resolution)
        return ranges
