"""Executes one run on the model and on the system, and compares them after every step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager

from conclave.base.errors import ConclaveError
from conclave.language.bound_rules import Action, Rule
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.language.values import lift
from conclave.runs.environment import belongs_to_environment
from conclave.runs.interpreter import Message, StepOutcome
from conclave.runs.replay import trace_step
from conclave.runs.trace import Trace
from conclave.systems.conformance.calls import Calls, Endless
from conclave.systems.conformance.messages import Messages
from conclave.systems.conformance.pair import Pair
from conclave.systems.conformance.views import Views
from conclave.systems.conformance.ways import Place, Way


class Difference(Exception):
    """The system deviates from the model.

    ``trace`` is the model's run up to the failing step; ``start`` and ``path`` are that run in ``LazyStateGraph``.
    """

    def __init__(self, description: str, trace: Trace, start: Place, path: Sequence[Step]) -> None:
        super().__init__(description)
        self.what, self.trace, self.start, self.path = description, trace, start, tuple(path)

    @property
    def is_endless(self) -> bool:
        """Whether a step timed out, which is slow to reproduce."""
        return isinstance(self.__cause__, Endless)


@contextmanager
def side_by_side(setup: Pair, initial: Place) -> Iterator[SideBySide]:
    """Start a run with a new system. Raise ``Difference`` if its initial state differs from the model's."""
    run = SideBySide(setup, initial)
    try:
        if run.calls.offers("start"):
            run.calls.call("start")
        run.compare((), run.state)
        yield run
    finally:
        run.calls.end()


class SideBySide:
    def __init__(self, setup: Pair, packed: Place) -> None:
        self.pair, self.start, self.place = setup, packed, packed
        self.initial = self.state = setup.ways.state(packed)
        self.path: list[Step] = []
        self._outcomes: list[tuple[State, StepOutcome]] = []
        self._messages = Messages(setup.real)
        setup.seen.load(self.state)
        self.calls = Calls(setup.start, setup.seen, self._messages.send)
        self._views = Views(setup, self.calls)

    def take(self, edge: Way) -> None:
        """Take a step in both. Raise ``Difference`` if the system then differs from the model."""
        setup, before = self.pair, self.state
        outcome = setup.outcome(before, edge.step)
        assert outcome.state is not None
        self.path.append(edge.step)
        self._outcomes.append((before, outcome))
        setup.steps += 1
        setup.seen.load(before)
        try:
            self._do(setup.rules[edge.step.rule], outcome.step)
        except ConclaveError:
            raise
        except Exception as error:
            text = error if isinstance(error, Endless) else f"raises {error!r}"
            raise self._difference([f"the system {text}"]) from error
        self.place, self.state = edge.target, outcome.state
        self.compare(outcome.sent, before)

    def _do(self, rule: Rule, step: Step) -> None:
        arguments = [lift(argument.type, argument.value) for argument in step.arguments]
        if rule.network is not None:
            if rule.action is Action.METHOD:  # other actions are faults of the link
                target, source, content = (argument.value for argument in step.arguments[:3])
                message = self._messages.arriving(rule.network, source, target, content)
                self.calls.call("deliver", *arguments[:2], message, *arguments[3:])
        elif rule.name in ("crash", "restart"):
            self.calls.call(rule.name, *arguments)
        elif not belongs_to_environment(rule):
            self.calls.call("step", rule.name, *arguments)
        elif self.calls.offers(rule.name):
            self.calls.call(rule.name, *arguments)

    def compare(self, sent: Iterable[Message], before: State) -> None:
        self.pair.seen.load(self.state)
        problems = [*self._messages.differences(sent, before), *self._views.differences(self.state)]
        problems = self._messages.with_late_ones(problems, self.state)
        problems = problems or [*self._views.unallowed(self.state, self.place)]
        if problems:
            raise self._difference(problems)
        self._messages.settle(self.state)

    def _difference(self, problems: Sequence[str]) -> Difference:
        setup = self.pair
        steps = [
            trace_step(setup.real, setup.rules[outcome.step.rule], number, before, outcome)
            for number, (before, outcome) in enumerate(self._outcomes, start=1)
        ]
        return Difference(
            "\n".join(dict.fromkeys(problems)), Trace(setup.real, self.initial, tuple(steps)), self.start, self.path
        )
