"""Compares the messages that a system sends with the model's. The system receives its own message objects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any

from conclave.language.model import Model, State
from conclave.language.network import Links, Order
from conclave.language.referenced_names import is_mentioned
from conclave.language.types import Plain
from conclave.language.values import show
from conclave.runs.interpreter import Message
from conclave.systems.conformance.abstraction import TypeMismatch, to_model_value

Link = tuple[str, Plain, Plain]
"""Network, source and target."""


class MessageTracker:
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
        outbox, self._outbox = self._outbox, []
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
        try:
            carries = self._model.networks[message.network].carries
            return bool(to_model_value(carries, value, message.content) == message.content)
        except TypeMismatch:
            return False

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
            # a removed or duplicated message was the next to arrive
            for content in reversed(self._on_link(state, link)):
                index = next((k for k in reversed(range(len(entries))) if entries[k][0] == content), None)
                duplicates = (entry for entry in reversed(kept) if entry[0] == content)
                kept.append(next(duplicates) if index is None else entries.pop(index))
            self._in_transit[link] = kept[::-1]
            if not kept:
                del self._in_transit[link]
