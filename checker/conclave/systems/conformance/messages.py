"""What a system sends, beside what the model sends. What arrives is what the system sent, as it sent it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any

from conclave.language.model import Model, State
from conclave.language.names_read import is_mentioned
from conclave.language.network import Links, Order
from conclave.language.types import Plain
from conclave.language.values import show
from conclave.runs.interpreter import Message
from conclave.systems.conformance.meaning import Misfit, meaning

Link = tuple[str, Plain, Plain]
"""Network, source and target."""


class Messages:
    """Those of one run."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._said: list[tuple[Plain, Plain, Any, Any]] = []
        self._under_way: defaultdict[Link, list[tuple[Plain, Any]]] = defaultdict(list)
        """By link, each message in the model with what the system sent."""
        self._lacking: dict[str, Message] = {}
        """What the system did not send in the last step, by the sentence that says so."""

    def send(self, source: Any, target: Any, message: Any, meaning: Any = None) -> None:
        """The system calls this for each message that it sends.

        message: what is to be delivered, sooner or later. meaning: what it is in the model, if that cannot be told from
        the message itself, as from bytes.
        """
        self._said.append((source, target, message, message if meaning is None else meaning))

    def arriving(self, network: str, source: Plain, target: Plain, content: Plain) -> Any:
        """The message of the system that is this one in the model."""
        return next(message for plain, message in self._under_way[network, source, target] if plain == content)

    def differences(self, sent: Iterable[Message], before: State) -> Iterator[str]:
        """What the system has sent otherwise than the model, which did so in a step out of the state ``before``.

        What is sent over a link that was full before is lost, whether or not the model speaks of it.
        """
        lacking = list(sent)
        self._lacking = {}
        said, self._said = self._said, []
        for source, target, message, told in said:
            between = [one for one in lacking if (one.source, one.target) == (source, target)]
            found = next((one for one in between if self._is(one, told)), None)
            if found is not None and self._may_come_first(found, between):
                lacking.remove(found)
                self._under_way[found.network, source, target].append((found.content, message))
            elif not self._is_full(before, source, target):
                expected = " and ".join(self._words(one) for one in between) or "nothing"
                ends = f"from {show(source)} to {show(target)}"
                yield f"the system sends {show(told)} {ends}; the model sends {expected}"
        for one in lacking:
            ends = f"from {show(one.source)} to {show(one.target)}"
            sentence = f"the model sends {self._words(one)} {ends}; the system does not"
            self._lacking[sentence] = one
            yield sentence

    def with_late_ones(self, wrong: list[str], state: State) -> list[str]:
        """The same differences, and what the system has sent meanwhile. What it lacked before has only come late."""
        for said in list(self._said):
            source, target, _, told = said
            for sentence, one in self._lacking.items():
                if sentence in wrong and (one.source, one.target) == (source, target) and self._is(one, told):
                    self._said.remove(said)
                    wrong[wrong.index(sentence)] = (
                        f"the system sends {self._words(one)} from {show(source)} to {show(target)} too late, after "
                        "the call had returned: let calls return only when everything is sent"
                    )
                    break
        return [*wrong, *self.differences((), state)]

    def _may_come_first(self, message: Message, between: list[Message]) -> bool:
        """Whether a message may be sent before others between the same two."""
        is_first = message == next(one for one in between if one.network == message.network)
        return is_first or self._model.networks[message.network].order is Order.ANY

    def _is(self, message: Message, told: Any) -> bool:
        try:
            carries = self._model.networks[message.network].carries
            return bool(meaning(carries, told, message.content) == message.content)
        except Misfit:
            return False

    def _words(self, message: Message) -> str:
        return str(self._model.networks[message.network].carries.show(message.content))

    def _on_link(self, state: State, link: Link) -> Any:
        """The messages that are on their way in the model."""
        name, source, target = link
        links = self._model.networks[name]
        table = state[list(self._model.variables).index(name)]
        return table[links.node.index(source)][links.node.index(target)]

    def _is_full(self, state: State, source: Plain, target: Plain) -> bool:
        """Whether a link has no room for more."""
        return any(
            self._has_limit(links)
            and source in links.node
            and target in links.node
            and len(self._on_link(state, (name, source, target))) == links.capacity
            for name, links in self._model.networks.items()
        )

    def _has_limit(self, links: Links) -> bool:
        """Whether links can be full. Without a capacity, only in a model that counts and never sends a second one."""
        if links.is_open:
            return links.capacity == 1 and any(is_mentioned(type(self._model), name) for name in ("count", "between"))
        return not links.forgets_nothing

    def settle(self, state: State) -> None:
        """Where system and model agree: forget what is no more on its way; what a link has doubled is there twice."""
        for link, held in list(self._under_way.items()):
            kept: list[tuple[Plain, Any]] = []
            for content in reversed(self._on_link(state, link)):  # what is gone or doubled was the next to arrive
                place = next((k for k in reversed(range(len(held))) if held[k][0] == content), None)
                doubled = (one for one in reversed(kept) if one[0] == content)
                kept.append(next(doubled) if place is None else held.pop(place))
            self._under_way[link] = kept[::-1]
            if not kept:
                del self._under_way[link]
