"""Withholds "holds" if time cannot pass, since processes keep exchanging messages, which take no time.

The search then ends without having seen any timeout expire. Such a timelock is looked for in a few random runs.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from random import Random

from conclave.base.deadline import Cause
from conclave.language.model import Model, Rule, State
from conclave.language.rules import RuleKind, Timing
from conclave.runs.interpreter import Interpreter
from conclave.runs.verdict import Outcome, Run, Verdict

TIME_STOPS = "time cannot pass, since a loop sends requests or messages without a wait; add a sleep to that loop"
_FAULT_RATES = (0, 0.02, 0.05, 0.1, 0.2)
"""For each run, the share of the steps that try a fault."""
_STEPS = 300
_MAX_STATES = 300
"""A timelock with more states is missed."""


def withhold_if_time_stops(result: Run) -> Run:
    if result.figures is None or not result.figures.complete or not any(map(_is_proved, result.verdicts)):
        return result
    if not any(map(_Runs(result.model).meets_timelock, _FAULT_RATES)):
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

    def meets_timelock(self, fault_rate: float) -> bool:
        """Take one run, until it keeps coming back to a state."""
        state = next(self._interpreter.initial_states(), None)
        path: list[State] = []
        while state is not None and len(path) < _STEPS:
            if path.count(state) == 2:
                return self._is_timelock(state)
            path.append(state)
            kinds = self._faults if self._random.random() < fault_rate else [], self._urgent, self._others
            state = next((after for rules in kinds for after in self._successors(path[-1], rules)), None)
        return False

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
        while stack and len(seen) <= _MAX_STATES:
            state = stack.pop()
            successors = list(self._successors(state, self._urgent))
            if not successors or all(interpreter.obstacle(state, one) for one in interpreter.steps(state, self._ticks)):
                return False
            stack += [after for after in successors if after not in seen]
            seen.update(successors)
        return not stack
