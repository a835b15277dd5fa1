"""Executes one run on the model and on the system, and compares their variables and messages after every step.

The model leads. ``Lockstep.take`` performs a step in the interpreter, and then calls the system's ``step``,
``deliver``, ``crash`` or ``restart``. The system's ``view`` of each live party must then agree with the model, and so
must the steps that it ``wants``, if it has that method. ``MessageTracker`` pairs each message of the system with one of
the model and mirrors the model's links, so that the system receives its own objects. The first mismatch raises
``Difference``.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from conclave.base.errors import ConclaveError, InternalError, UsageError
from conclave.language.classes.bound_rules import Rule, RuleAction
from conclave.language.classes.referenced_names import is_mentioned
from conclave.language.data.types import MapType, Plain
from conclave.language.data.values import show, to_view
from conclave.language.model import Model, State, did_you_mean
from conclave.language.network import Links, Order
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Message, StepOutcome
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.replay import trace_step
from conclave.semantics.traces.trace import Trace
from conclave.systems.conformance.abstraction import TypeMismatch, denotes, to_model_value
from conclave.systems.conformance.driver import CallTimeout, SystemDriver
from conclave.systems.conformance.setup import ConformanceSetup, GraphEdge, PackedState

Link = tuple[str, Plain, Plain]
"""Network, source and target."""


class Difference(Exception):
    """The system deviates from the model.

    ``trace`` is the model's run up to the failing step; ``start`` and ``path`` are that run in ``LazyStateGraph``.
    """

    def __init__(self, description: str, trace: Trace, start: PackedState, path: Sequence[Step]) -> None:
        super().__init__(description)
        self.description = description
        self.trace = trace
        self.start = start
        self.path = tuple(path)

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
    """One run of the model and the system. ``packed`` and ``state`` are two forms of the model's present state."""

    def __init__(self, setup: ConformanceSetup, packed: PackedState) -> None:
        self.setup = setup
        self.start = packed
        self.packed = packed
        self.initial = self.state = setup.graph.state(packed)
        self.path: list[Step] = []
        self._outcomes: list[tuple[State, StepOutcome]] = []
        self._messages = MessageTracker(setup.concrete)
        setup.visible.load(self.state)
        self.driver = SystemDriver(setup.start, setup.visible, self._messages.send)

    def take(self, edge: GraphEdge) -> None:
        """Take a step in both. Raise ``Difference`` if the system then differs from the model."""
        setup = self.setup
        before = self.state
        outcome = setup.outcome(before, edge.step)
        assert outcome.state is not None

        self.path.append(edge.step)
        self._outcomes.append((before, outcome))
        setup.steps += 1

        setup.visible.load(before)
        try:
            self._step_system(setup.rules[edge.step.rule], outcome.step)
        except ConclaveError, InternalError:
            raise
        except Exception as error:
            text = error if isinstance(error, CallTimeout) else f"raises {error!r}"
            raise self._difference([f"the system {text}"]) from error

        self.packed = edge.target
        self.state = outcome.state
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
        problems = [*self._messages.differences(sent, before), *self._view_differences()]
        problems = self._messages.with_late_messages(problems, self.state)
        problems = problems or [*self._wanted_step_differences()]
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

    def _view_differences(self) -> Iterator[str]:
        model = self.setup.concrete
        values = dict(zip(model.variables, self.state, strict=True))
        for party in self.setup.live_parties(self.state):
            view = self.driver.call("view", party)
            if not isinstance(view, Mapping):
                raise UsageError(f'view({show(party)}) returns {view!r}; return variables by name: {{"leader": 2}}')
            for name, value in view.items():
                self.setup.compared.add(name)
                if name in values and name not in model.networks:
                    yield from self._variable_difference(party, name, values[name], value)
                else:
                    yield from self._query_difference(party, name, value)

    def _variable_difference(self, party: Plain, name: str, expected: Plain, value: Any) -> Iterator[str]:
        """Compare ``value`` with a variable, or with the party's entry in it."""
        var_type = self.setup.concrete.variables[name]
        if isinstance(var_type, MapType) and party in var_type.domain:
            name = f"{name}[{show(party)}]"
            expected = expected[var_type.keys.index(party)]
            var_type = var_type.element_type

        try:
            actual = to_model_value(var_type, value, expected)
        except TypeMismatch as error:
            yield f"{name} is {var_type.show(expected)} in the model; in the system {error}"
            return
        if actual != expected:
            yield f"{name} is {var_type.show(expected)} in the model, and {var_type.show(actual)} in the system"

    def _query_difference(self, party: Plain, name: str, value: Any) -> Iterator[str]:
        model = self.setup.visible
        method = getattr(type(model), name, None)
        if not callable(method) or name in model.networks:
            variables = [key for key in model.variables if key not in model.networks]
            raise UsageError(
                f"view({show(party)}) returns {name}, which the model does not have{did_you_mean(name, variables)}\n"
                f"    its variables: {', '.join(variables)}"
            )

        model.load(self.state)
        expected = method(model, party)
        if expected != value:
            yield f"{name}({show(party)}) is {show(expected)} in the model, and {show(value)} in the system"

    def _wanted_step_differences(self) -> Iterator[str]:
        """Report wanted steps that the model does not enable, and a system that is idle while the model is not."""
        if not self.driver.has_method("wants"):
            return

        enabled = [edge.step for edge in self.setup.graph.edges_from(self.packed)]
        live = self.setup.live_parties(self.state)
        rules = self.setup.rules
        requests = [(party, request) for party in live for request in self.driver.call("wants", party)]

        for party, request in requests:
            rule, *arguments = (request,) if isinstance(request, str) else request
            if rule not in rules:
                hint = did_you_mean(rule, rules)
                raise UsageError(f"wants({show(party)}) names {rule}, which is no rule of the model{hint}")

            wanted = [party, *arguments]
            if not any(step.rule == rule and _begins_with(step, wanted) for step in enabled):
                allowed = ", ".join(str(step) for step in enabled if _begins_with(step, [party])) or "nothing"
                shown = ", ".join(map(show, wanted))
                yield f"the system would do {rule}({shown}) now; the model allows {allowed} there"

        # While a message can be delivered, a system that wants no step is not stuck.
        progress_steps = [str(step) for step in enabled if _is_algorithm_rule(rules[step.rule])]
        if progress_steps and not requests and not any(rules[step.rule].kind is RuleKind.RECEIVE for step in enabled):
            yield f"nobody in the system would do anything now; the model goes on with {' or '.join(progress_steps)}"


def _is_algorithm_rule(rule: Rule) -> bool:
    return rule.kind is not RuleKind.FAULT and not belongs_to_environment(rule)


def _begins_with(step: Step, values: list[Any]) -> bool:
    return [argument.value for argument in step.arguments[: len(values)]] == values


class MessageTracker:
    """Compares the messages that a system sends with the model's. The system receives its own message objects."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._outbox: list[tuple[Plain, Plain, Any, Any]] = []
        self._in_transit: defaultdict[Link, list[tuple[Plain, Any]]] = defaultdict(list)
        """For each link, pairs of a model message and the system's object for it."""
        self._unsent: dict[str, Message] = {}
        """Messages that the system failed to send in the last step, keyed by the text that reports them."""

    def send(self, source: Any, target: Any, message: Any, meaning: Any = None) -> None:
        """Record a message; the system calls this for each one that it sends.

        message: the object to deliver later.
        meaning: its value in the model, if that cannot be derived from ``message`` (from bytes, for example).
        """
        self._outbox.append((source, target, message, message if meaning is None else meaning))

    def system_message(self, network: str, source: Plain, target: Plain, content: Plain) -> Any:
        return next(message for plain, message in self._in_transit[network, source, target] if plain == content)

    def differences(self, sent: Iterable[Message], before: State) -> Iterator[str]:
        """Yield the differences between the system's messages and ``sent``, the model's in a step from ``before``.

        A message sent over a link that was already full is lost, whether or not the model sends it.
        """
        unmatched = list(sent)
        self._unsent = {}
        outbox = self._outbox
        self._outbox = []

        for source, target, message, value in outbox:
            between = [wanted for wanted in unmatched if (wanted.source, wanted.target) == (source, target)]
            match = next((wanted for wanted in between if self._matches(wanted, value)), None)
            if match is not None and self._may_be_first(match, between):
                unmatched.remove(match)
                self._in_transit[match.network, source, target].append((match.content, message))
            elif not self._is_full(before, source, target):
                expected = " and ".join(self._format(wanted) for wanted in between) or "nothing"
                ends = f"from {show(source)} to {show(target)}"
                yield f"the system sends {show(value)} {ends}; the model sends {expected}"

        for wanted in unmatched:
            ends = f"from {show(wanted.source)} to {show(wanted.target)}"
            text = f"the model sends {self._format(wanted)} {ends}; the system does not"
            self._unsent[text] = wanted
            yield text

    def with_late_messages(self, problems: list[str], state: State) -> list[str]:
        """Add messages sent after the call returned to ``problems``; report one that was missing as late instead."""
        for entry in list(self._outbox):
            source, target, _, value = entry
            for text, wanted in self._unsent.items():
                is_same_link = (wanted.source, wanted.target) == (source, target)
                if text in problems and is_same_link and self._matches(wanted, value):
                    self._outbox.remove(entry)
                    problems[problems.index(text)] = (
                        f"the system sends {self._format(wanted)} from {show(source)} to {show(target)} too late, "
                        "after the call had returned: let calls return only when everything is sent"
                    )
                    break
        return [*problems, *self.differences((), state)]

    def _may_be_first(self, message: Message, between: list[Message]) -> bool:
        """Return whether the network's ordering lets ``message`` be sent before the others in ``between``."""
        is_first = message == next(wanted for wanted in between if wanted.network == message.network)
        return is_first or self._model.networks[message.network].order is Order.ANY

    def _matches(self, message: Message, value: Any) -> bool:
        return denotes(self._model.networks[message.network].carries, value, message.content)

    def _format(self, message: Message) -> str:
        return str(self._model.networks[message.network].carries.show(message.content))

    def _on_link(self, state: State, link: Link) -> Any:
        name, source, target = link
        links = self._model.networks[name]
        table = state[list(self._model.variables).index(name)]
        return table[links.node.index(source)][links.node.index(target)]

    def _is_full(self, state: State, source: Plain, target: Plain) -> bool:
        return any(
            self._can_be_full(links)
            and source in links.node
            and target in links.node
            and len(self._on_link(state, (name, source, target))) == links.capacity
            for name, links in self._model.networks.items()
        )

    def _can_be_full(self, links: Links) -> bool:
        """Links without a declared capacity can be full only if the model counts, and never sends a second message."""
        if links.is_open:
            return links.capacity == 1 and any(is_mentioned(type(self._model), name) for name in ("count", "between"))
        return not links.is_monotonic

    def sync_with_model(self, state: State) -> None:
        """After a step without differences, mirror the model's deliveries, losses and duplications."""
        for link, entries in list(self._in_transit.items()):
            kept: list[tuple[Plain, Any]] = []
            # Match from the back, because a removed or duplicated message was the next to arrive.
            for content in reversed(self._on_link(state, link)):
                index = next((k for k in reversed(range(len(entries))) if entries[k][0] == content), None)
                if index is None:  # the link has duplicated it
                    kept.append(next(entry for entry in reversed(kept) if entry[0] == content))
                else:
                    kept.append(entries.pop(index))

            self._in_transit[link] = kept[::-1]
            if not kept:
                del self._in_transit[link]
