"""Says what the timers of a model with durations contribute to a counterexample.

A timer may just beat a message or lack a restart, or several may expire in lockstep. Each such sentence is tested with
the interpreter. For advice, ``TimedRun`` also finds the loops that need unlucky durations.
"""

from collections.abc import Iterator
from contextlib import suppress
from itertools import combinations
from random import Random

from conclave.base.errors import ModelFault
from conclave.checking.timing.lost_races import lost_race
from conclave.checking.timing.outage_sums import describe_outage
from conclave.checking.timing.sums import set_back
from conclave.engines.counterexamples.counterfactual import Counterfactual
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.types import Plain
from conclave.language.election import Election
from conclave.language.model import State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.waits import has_waits, wait
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.time_axis import TimeAxis
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import node_name

_LUCKY_STEPS = 120
_SHARE_OF_SHORT_DRAWS = 0.25


def describe_race(trials: Counterfactual, name: str, needs_late_steps: bool) -> str:
    """Return the most telling sentence about the timers of a counterexample to the named property, or ""."""
    trace = trials.trace
    with suppress(ModelFault, ReplayError):  # a view that fails, or a test out of time, only costs the sentence
        if name == TIME_LIMIT:
            return describe_outage(trace)
        if needs_late_steps:
            return _describe_lost_race(trials, name)
        run = TimedRun(trace)
        return run.describe_tie(trials) or _describe_lost_race(trials, name) or run.describe_desertion(trials)
    return ""


def _describe_lost_race(trials: Counterfactual, name: str) -> str:
    race = lost_race(trials.trace, name, trials)
    return "" if race is None else race.sentence


class TimedRun:
    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._model = trace.model
        self._interpreter = Interpreter(trace.model)
        assert self._interpreter.clocked is not None
        self._moment = self._interpreter.clocked.moment
        self._clock = self._interpreter.clocked.clock
        self._times = TimeAxis(trace).times

        self._loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
        # In a finite run, the last expiry is the closest to the violation.
        steps = (step for step in self._loop or trace.steps[::-1] if step.rule.expiry not in (None, Expiry.EARLY))
        timers = ((step, self._clock.timer_of(step.rule, step.step.arguments)) for step in steps)
        self._expiries = [(step, timer) for step, timer in timers if timer is not None and timer.timeout.has_deadline]

    def describe_tie(self, trials: Counterfactual) -> str:
        together = "at most one latency apart" if self._clock.latency else "in the same instant"
        for first, second in self._ties():
            if not trials.is_eagerly_stuck:  # there, each expiry is heard of before the next
                return f"In every round, {first.step} and {second.step} expire {together}."
        return ""

    def describe_desertion(self, trials: Counterfactual) -> str:
        """Name an expiry without which the violation does not occur, and that a live leader has not prevented."""
        for step, timer, followed in self.harmful_desertions(trials):
            name = Step(timer.timeout.rule.name, timer.arguments)
            waited = self._moment(step.before).waited(timer) * self._clock.resolution
            return (
                f"In step {step.number}, {name} expires after {waited}: {node_name(self._model, followed)} leads, "
                "but has not restarted it in that time."
            )
        return ""

    def _leaders(self, state: State) -> list[Plain]:
        if not isinstance(self._model, Election):
            return []
        return list(
            self._interpreter.evaluate(lambda m: [i for i in m.Node if m.is_alive(i) and m.is_leader(i)], state)
        )

    def harmful_desertions(self, trials: Counterfactual) -> Iterator[tuple[TraceStep, RuleTimer, Plain]]:
        """Yield the expiries by which a node gives up a live leader, with that leader, if a restart would help."""
        if getattr(type(self._model), "leader_of", None) is Election.leader_of:
            return
        for step, timer in self._expiries:
            leaders = [leader for leader in self._leaders(step.before) if leader != step.actor]
            if not leaders or timer.node is None or step.state is None:
                continue
            before, after = (self._followed(state, step.actor) for state in (step.before, step.state))
            restarted = set_back(self._interpreter, step.before, timer)
            if before in leaders and after != before and trials.is_prevented_from(restarted, step.number):
                yield step, timer, before

    def _followed(self, state: State, node: Plain) -> Plain:
        return self._interpreter.evaluate(lambda m: m.leader_of(node), state)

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

    def needs_bad_luck(self) -> bool:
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
                duration = drawn if favored and now.is_random(timer) else usual.get(timer, longest)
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
