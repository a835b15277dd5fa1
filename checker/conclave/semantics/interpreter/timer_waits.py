"""Divides a wait in a model with a ``Timer`` or an ``Instant``, whose guards may change in the middle of it.

A wait consists of *stretches*, in which nothing changes that time depends on. The last tick of a stretch is executed,
and the others only count down. ``readings.py`` finds where a stretch ends.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property, partial
from typing import Any, Protocol
from weakref import WeakKeyDictionary

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, ModelFault
from conclave.language.classes.bound_rules import Rule
from conclave.language.election import has_leaders
from conclave.language.isolation import leaderless_predicate
from conclave.language.model import Model, State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.readings import Readings, ShiftedReadings

Predicate = Callable[[Any], Any]
_Question = Callable[[State], Any]

_MAX_REMEMBERED = 10_000
_LENGTHS: WeakKeyDictionary[Model, dict[State, int | None]] = WeakKeyDictionary()
"""Shared by the interpreters of a model, since shrinking and explanations replay the same run many times."""


def forget_lengths() -> None:
    for lengths in _LENGTHS.values():
        lengths.clear()


class PlainSteps(Protocol):
    """An interpreter that remembers nothing, and so can run on readings."""

    model: Model

    def steps(self, state: State, rules: list[Rule]) -> Iterator[Step]: ...
    def evaluate(self, predicate: Predicate, state: State) -> Any: ...
    def _untimed_obstacle(self, state: State, step: Step) -> Exception | None: ...
    def _obstacle_if_awake(self, state: State, step: Step) -> Exception | None: ...


def leadership(model: Any) -> tuple[bool, ...]:
    """Return whether a leader is lacking, and for each node whether it leads."""
    if not has_leaders(model):
        return ()
    lacks_leader = leaderless_predicate(model)
    return bool(lacks_leader(model)), *(bool(model.is_leader(i)) for i in model.Node)


class Stretches:
    """Each method returns the ticks until some answers may change or a ``Timer`` expires; None if never."""

    def __init__(self, interpreter: PlainSteps) -> None:
        self._interpreter = interpreter
        self._model = interpreter.model
        self._timing = timing_of(self._model)
        self._lengths = _LENGTHS.setdefault(self._model, {})
        self.remembers = True

    def length(self, state: State) -> int | None:
        """Ask all that a tick depends on: the urgent steps, which timeouts run and how long, and who leads."""
        if not self.remembers:
            return self._length(state)
        if state not in self._lengths:
            if len(self._lengths) == _MAX_REMEMBERED:
                self._lengths.clear()
            self._lengths[state] = self._length(state)
        return self._lengths[state]

    def _length(self, state: State) -> int | None:
        return self._steady_ticks(state, [*self._of_rules(state, self.urgent_rules), *self._of_clock])

    @cached_property
    def urgent_rules(self) -> list[Rule]:
        """The rules for which time may have to wait."""
        return [rule for rule in self._model.rules if self._timing.waits_for_halts or self._timing.is_urgent(rule)]

    def until_change(self, state: State, rules: Iterable[Rule], predicates: Iterable[Predicate] = ()) -> int | None:
        """Ask the guards of some rules, and some predicates."""
        values = (partial(self._value, predicate) for predicate in predicates)
        return self._steady_ticks(state, [*self._of_rules(state, rules), *values])

    def survives_shifts(
        self, state: State, shifts: Iterable[int], rules: Iterable[Rule], predicates: Iterable[Predicate]
    ) -> bool:
        """Return whether the rules, the predicates and all that a tick asks stay alike as some instants advance."""
        check_deadlines()
        readings = ShiftedReadings(self._model, state, shifts)
        self.ask(readings.state, rules, predicates)
        self._model.load(state)
        return readings.steady_ticks is None

    def ask(self, state: State, rules: Iterable[Rule], predicates: Iterable[Predicate]) -> None:
        """Run the rules, the predicates and the timeouts on a state whose readings note their uses."""
        values = (partial(self._value, predicate) for predicate in predicates)
        questions: list[_Question] = [*self._of_rules(state, rules), *values, *self._of_clock]
        for question in questions:
            question(state)

    @cached_property
    def _of_clock(self) -> list[_Question]:
        questions: list[_Question] = [partial(self._value, leadership)]
        for timer in self._timing.timers.values():
            steps = (Step(timer.timeout.rule.name, arguments) for arguments in timer.draws)
            questions += (partial(_obstacle, self._interpreter._obstacle_if_awake, step) for step in steps)
            if timer.duration is None:
                duration = partial(_duration, timer.timeout.function, [key.value for key in timer.arguments])
                questions.append(partial(self._value, duration))
        return questions

    def _of_rules(self, state: State, rules: Iterable[Rule]) -> Iterator[_Question]:
        steps = self._interpreter.steps(state, [rule for rule in rules if rule.timing is not Pace.TICK])
        return (partial(_obstacle, self._interpreter._untimed_obstacle, step) for step in steps)

    def _value(self, predicate: Predicate, state: State) -> Any:
        try:
            return bool(self._interpreter.evaluate(predicate, state))
        except ModelFault as error:
            return error

    def _steady_ticks(self, state: State, questions: list[_Question]) -> int | None:
        check_deadlines()
        readings = Readings(self._model, state)
        for question in questions:
            if readings.steady_ticks == 1 or not (readings.steady_ticks or has_instants(self._model)):
                break
            answer = question(readings.state)
            has_failed = isinstance(answer, Exception) and not isinstance(answer, Disabled)
            if has_failed and str(answer) != str(question(state)):  # a reading lacks some operation of an ``int``
                readings.note(1)
        self._model.load(state)
        return readings.steady_ticks


def _obstacle(attempt: Callable[[State, Step], Exception | None], step: Step, state: State) -> Exception | None:
    return attempt(state, step)


def _duration(function: Any, keys: list[Any], model: Model) -> str:
    """Return a duration as text, which uses the value of each reading in it."""
    return repr(function(model, *keys))
