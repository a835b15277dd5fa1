"""Executes one run on the model and on the system, and compares them after every step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager

from conclave.base.errors import ConclaveError
from conclave.language.bound_rules import Rule, RuleAction
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.language.values import to_view
from conclave.runs.interpreter import Message, StepOutcome
from conclave.runs.replay import trace_step
from conclave.runs.scope_text import belongs_to_environment
from conclave.runs.trace import Trace
from conclave.systems.conformance.driver import CallTimeout, SystemDriver
from conclave.systems.conformance.lazy_graph import GraphEdge, PackedState
from conclave.systems.conformance.messages import MessageTracker
from conclave.systems.conformance.setup import ConformanceSetup
from conclave.systems.conformance.views import ViewChecker


class Difference(Exception):
    """The system deviates from the model.

    ``trace`` is the model's run up to the failing step; ``start`` and ``path`` are that run in ``LazyStateGraph``.
    """

    def __init__(self, description: str, trace: Trace, start: PackedState, path: Sequence[Step]) -> None:
        super().__init__(description)
        self.description, self.trace, self.start, self.path = description, trace, start, tuple(path)

    @property
    def is_timeout(self) -> bool:
        """Whether a step timed out, which is slow to reproduce."""
        return isinstance(self.__cause__, CallTimeout)


@contextmanager
def start_lockstep(setup: ConformanceSetup, initial: PackedState) -> Iterator[Lockstep]:
    """Start a run with a new system. Raise ``Difference`` if its initial state differs from the model's."""
    run = Lockstep(setup, initial)
    try:
        if run.driver.has_method("start"):
            run.driver.call("start")
        run.compare((), run.state)
        yield run
    finally:
        run.driver.close()


class Lockstep:
    def __init__(self, setup: ConformanceSetup, packed: PackedState) -> None:
        self.setup, self.start, self.packed = setup, packed, packed
        self.initial = self.state = setup.graph.state(packed)
        self.path: list[Step] = []
        self._outcomes: list[tuple[State, StepOutcome]] = []
        self._messages = MessageTracker(setup.concrete)
        setup.visible.load(self.state)
        self.driver = SystemDriver(setup.start, setup.visible, self._messages.send)
        self._views = ViewChecker(setup, self.driver)

    def take(self, edge: GraphEdge) -> None:
        """Take a step in both. Raise ``Difference`` if the system then differs from the model."""
        setup, before = self.setup, self.state
        outcome = setup.outcome(before, edge.step)
        assert outcome.state is not None
        self.path.append(edge.step)
        self._outcomes.append((before, outcome))
        setup.steps += 1
        setup.visible.load(before)
        try:
            self._step_system(setup.rules[edge.step.rule], outcome.step)
        except ConclaveError:
            raise
        except Exception as error:
            text = error if isinstance(error, CallTimeout) else f"raises {error!r}"
            raise self._difference([f"the system {text}"]) from error
        self.packed, self.state = edge.target, outcome.state
        self.compare(outcome.sent, before)

    def _step_system(self, rule: Rule, step: Step) -> None:
        arguments = [to_view(argument.type, argument.value) for argument in step.arguments]
        if rule.network is not None:
            if rule.action is RuleAction.METHOD:  # other actions are faults of the link
                target, source, content = (argument.value for argument in step.arguments[:3])
                message = self._messages.system_message(rule.network, source, target, content)
                self.driver.call("deliver", *arguments[:2], message, *arguments[3:])
        elif rule.name in ("crash", "restart"):
            self.driver.call(rule.name, *arguments)
        elif not belongs_to_environment(rule):
            self.driver.call("step", rule.name, *arguments)
        elif self.driver.has_method(rule.name):
            self.driver.call(rule.name, *arguments)

    def compare(self, sent: Iterable[Message], before: State) -> None:
        self.setup.visible.load(self.state)
        problems = [*self._messages.differences(sent, before), *self._views.differences(self.state)]
        problems = self._messages.with_late_messages(problems, self.state)
        problems = problems or [*self._views.wanted_step_differences(self.state, self.packed)]
        if problems:
            raise self._difference(problems)
        self._messages.sync_with_model(self.state)

    def _difference(self, problems: Sequence[str]) -> Difference:
        setup = self.setup
        steps = [
            trace_step(setup.concrete, setup.rules[outcome.step.rule], number, before, outcome)
            for number, (before, outcome) in enumerate(self._outcomes, start=1)
        ]
        trace = Trace(setup.concrete, self.initial, tuple(steps))
        return Difference("\n".join(dict.fromkeys(problems)), trace, self.start, self.path)
