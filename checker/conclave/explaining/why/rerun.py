"""Takes the steps of a trace again after a change, such as a fault that is left out.

The change may put something in the way of a step: a message that is not lost, or the timer of a node that stays up.
These go first. Otherwise the new run would stop there, and any change would seem to prevent the violation.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from conclave.explaining.why.causality import link_of
from conclave.hints.recording.cells import StatePath, value_at, with_values
from conclave.language.model import Rule, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.expansion import slow_link
from conclave.language.timeouts.waits import is_wait, ticks_of, wait
from conclave.semantics.interpreter.interpreter import Interpreter, Message
from conclave.semantics.interpreter.waiting import due_steps, possible_ticks
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import TraceStep

_MAX_ADDED_STEPS = 400
"""Urgent steps may never end."""


@dataclass(frozen=True)
class RunPoint:
    """A state and the step that led to it. ``number`` is that step's number in the original trace, if any."""

    state: State
    step: Step | None = None
    number: int | None = None


class RunExtension:
    """Extends ``points``, with states in the given ``form``. Raises ``ReplayError`` if the run cannot go on."""

    def __init__(self, interpreter: Interpreter, points: list[RunPoint], form: Callable[[State], State]) -> None:
        self.points = points
        self.interpreter = interpreter
        self._form = form
        self._added = 0

    @property
    def state(self) -> State:
        return self.points[-1].state

    def take(self, steps: Iterable[Step], number: int | None = None, frozen: tuple[StatePath, ...] = ()) -> bool:
        """Take the first enabled step, if there is one, and undo its writes to ``frozen``."""
        outcome = next(filter(None, (self.interpreter.perform(self.state, step) for step in steps)), None)
        if outcome is None:
            return False
        self._added += number is None
        if outcome.state is None or self._added > _MAX_ADDED_STEPS:
            raise ReplayError("the run ends in a model error, or does not end")
        kept = {cell: value_at(self.state, cell) for cell in frozen}
        self.points.append(RunPoint(self._form(with_values(outcome.state, kept)), outcome.step, number))
        return True

    def repeat(self, step: TraceStep, frozen: tuple[StatePath, ...]) -> None:
        """Take a step after those that it waits for. If it stays disabled, take a similar one, or none."""
        left = step.step
        while not self.take([left], step.number, frozen):
            if is_wait(left) and (ticks := possible_ticks(self.interpreter, self.state, ticks_of(left))):
                self.take([wait(self.interpreter.model, ticks)])
                left = wait(self.interpreter.model, ticks_of(left) - ticks)
            elif not self.take(self._awaited_by(step)):
                clocked = self.interpreter.clocked
                if clocked and step.rule.timing is Pace.TICK and clocked.moment(self.state).has_due_timer:
                    raise ReplayError("time stops at the horizon")
                self.take(self._similar_to(step), step.number, frozen)
                return

    def deliveries(self, message: Message) -> Iterator[Step]:
        """Yield the receipts on the link of a message. Their arguments begin with receiver, sender and content."""
        steps = self._steps(lambda rule: rule.network == message.network)
        return (step for step in steps if [a.value for a in step.arguments[:2]] == [message.target, message.source])

    def due_steps(self) -> Iterator[Step]:
        return due_steps(self.interpreter, self.state)

    def _awaited_by(self, step: TraceStep) -> Iterator[Step]:
        timing = self.interpreter.timing
        if step.rule.timing is Pace.TICK:
            yield from self.due_steps()
        elif step.rule.function is slow_link:
            ends = [argument.value for argument in step.step.arguments]
            yield from (due for due in self.due_steps() if [a.value for a in due.arguments[1::-1]] != ends)
        elif message := step.received:
            if message.content in value_at(self.state, link_of(self.interpreter.model, message)):
                yield from self.deliveries(message) if not step.rule.is_delivery_optional else ()
        elif timing and step.step in timing.running_timeouts(self.state):
            yield from self._steps(lambda rule: rule.delays_timeouts and rule.network is not None)
            yield from self._steps(lambda rule: rule.delays_timeouts)

    def _similar_to(self, step: TraceStep) -> Iterator[Step]:
        """Yield the same timeout as it expires in another way, or the same receipt with another message."""
        given = step.step.arguments
        if step.received is None:
            return (s for s in self._steps(lambda rule: rule.method == step.rule.method) if s.arguments == given)
        steps = self.interpreter.steps(self.state, [step.rule])
        return (s for s in steps if s.arguments[:2] == given[:2] and s.arguments[3:] == given[3:])

    def _steps(self, is_wanted: Callable[[Rule], bool]) -> Iterator[Step]:
        rules = (rule for rule in self.interpreter.model.rules if rule.kind is not RuleKind.FAULT)
        return self.interpreter.steps(self.state, list(filter(is_wanted, rules)))
