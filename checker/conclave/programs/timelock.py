"""Withholds "holds" if time cannot pass, since processes keep exchanging messages, which take no time.

The search then ends without having seen any timeout expire. Such a timelock is looked for in a few random runs.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice
from random import Random

from conclave.base.deadline import Cause
from conclave.language.model import Model, Rule, State
from conclave.language.rules import RuleKind, Timing
from conclave.runs.interpreter import Interpreter
from conclave.runs.verdict import Outcome, Run, Verdict

TIME_STOPS = "time cannot pass, since a loop sends requests or messages without a wait; add a sleep to that loop"
_FAULT_RATES = (0.02, 0.05, 0.1, 0.2)
"""For each run, the share of the steps that try a fault."""
_STEPS = 300
_PLAIN_STEPS = 5000
_LATE_FAULTS = 12
"""The number of runs that begin with a fault where the plain run, or another of them, has ended."""
_MAX_STATES = 2000
"""So many states in which time cannot pass count as a timelock."""


def withhold_if_time_stops(result: Run) -> Run:
    if result.figures is None or not result.figures.complete or not any(map(_is_proved, result.verdicts)):
        return result
    if not _Runs(result.model).meet_timelock():
        return result

    def withheld(verdict: Verdict) -> Verdict:
        return replace(verdict, outcome=Outcome.UNKNOWN, cause=Cause.INCONCLUSIVE, reason=TIME_STOPS, vacuous=None)

    return replace(result, verdicts=tuple(withheld(one) if _is_proved(one) else one for one in result.verdicts))


def _is_proved(verdict: Verdict) -> bool:
    return verdict.outcome is Outcome.HOLDS and not verdict.has_witness


class _Runs:
    def __init__(self, model: Model) -> None:
        self._interpreter = Interpreter(model)
        self._random = Random(0)
        self._faults = [rule for rule in model.rules if rule.kind is RuleKind.FAULT]
        rules = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]
        self._urgent = [rule for rule in rules if rule.timing is Timing.PROMPT]
        self._others = [rule for rule in rules if rule.timing is not Timing.PROMPT]
        self._ticks = [rule for rule in rules if rule.timing is Timing.TICK]

    def meet_timelock(self) -> bool:
        return any(map(self._is_timelock, self._last_states()))

    def _last_states(self) -> Iterator[State]:
        first = next(self._interpreter.initial_states())
        settled = [self._run(first, _PLAIN_STEPS)]
        yield settled[0]

        struck = (after for state in settled for after in self._successors(state, self._faults))
        for state in islice(struck, _LATE_FAULTS):
            last = self._run(state, _STEPS)
            if last not in settled:
                settled.append(last)
                yield last

        for rate in _FAULT_RATES:
            yield self._run(first, _STEPS, rate)

    def _run(self, state: State, steps: int, fault_rate: float = 0) -> State:
        """Return the last state of a run, which ends early if it keeps coming back to a state."""
        visits = Counter[State]()
        for _ in range(steps):
            visits[state] += 1
            kinds = self._faults if self._random.random() < fault_rate else [], self._urgent, self._others
            after = next((after for rules in kinds for after in self._successors(state, rules)), None)
            if after is None or visits[state] > 2:
                break
            state = after
        return state

    def _successors(self, state: State, rules: Sequence[Rule]) -> Iterator[State]:
        steps = list(self._interpreter.steps(state, rules))
        self._random.shuffle(steps)
        for step in steps:
            outcome = self._interpreter.perform(state, step)
            if outcome is not None and outcome.state is not None:
                yield outcome.state

    def _is_timelock(self, first: State) -> bool:
        """Return whether urgent steps never end, although something waits for time in each state."""
        interpreter = self._interpreter
        seen = {first}
        stack = [first]
        while stack and len(seen) - len(stack) < _MAX_STATES:
            state = stack.pop()
            successors = list(self._successors(state, self._urgent))
            if not successors or all(interpreter.obstacle(state, one) for one in interpreter.steps(state, self._ticks)):
                return False
            stack += [after for after in dict.fromkeys(successors) if after not in seen]
            seen.update(successors)
        return True
