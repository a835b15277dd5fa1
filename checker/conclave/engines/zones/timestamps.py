"""Follows the timestamps of a concrete run, in the order in which the control copy keeps them.

The model keeps an unordered link as a bag, so only the run tells in which order its messages were sent.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import product

from conclave.engines.zones.automaton import Move
from conclave.language.data.types import Plain
from conclave.language.faults.partial_sends import network_cut_by
from conclave.language.model import Model, RuleAction, State
from conclave.language.steps import Message
from conclave.language.timeouts.clock import indices_of
from conclave.language.timeouts.durations import entry, with_entry
from conclave.language.timestamps import bare_links
from conclave.semantics.interpreter.clocked_steps import Link


class SentTimestamps:
    """The links with timestamps in a run of ``model``."""

    def __init__(self, model: Model, control: Model) -> None:
        self._model = model
        self._control = control
        self._networks = control.networks
        self._layouts = {name: links.timestamps for name, links in control.networks.items() if links.timestamps}
        self.has_unordered_links = any(map(self._is_unordered, self._layouts))
        self._sent: defaultdict[tuple[str, Link], list[Plain]] = defaultdict(list)
        """The messages of each unordered link, the oldest first. Their counters are as they were sent."""

    def follow(self, move: Move, sent: Sequence[Message], after: State) -> None:
        """Note what a step has done to the unordered links."""
        arguments = move.block.arguments
        if (network := move.rule.network) is not None and self._is_unordered(network):
            messages = self._sent[network, indices_of(arguments[1::-1])]
            if move.rule.action is RuleAction.DUPLICATE:
                messages.insert(move.block.place, messages[move.block.place])
            else:
                del messages[move.block.place]
        elif (network := network_cut_by(self._model, move.rule)) is not None and self._is_unordered(network):
            del self._sent[network, indices_of(arguments[:2])][-1 - arguments[2].value]

        for message in sent:
            if self._is_unordered(message.network) and not message.vanished:
                node = self._networks[message.network].node
                link = node.index(message.source), node.index(message.target)
                self._sent[message.network, link].append(message.content)

        values = dict(zip(self._model.variables, after, strict=True))
        for (network, ends), messages in self._sent.items():
            dropped = len(messages) - len(entry(values[network], ends))
            del messages[:dropped]

    def slot_of(self, network: str, link: Link, place: int, bare: Plain, bag: Sequence[Plain]) -> int | None:
        """Return where a bag has the message whose place and bare form the control copy knows, if it has it."""
        layout = self._layouts[network]
        wanted = layout.of_message(self._sent[network, link][place])
        slots = (k for k, one in enumerate(bag) if layout.strip(one) == bare and layout.of_message(one) == wanted)
        return next(slots, None)

    def separated(self, translated: State, state: State) -> State:
        """Move the timestamps into their columns. ``translated`` is the run's last ``state`` in the control copy."""
        values = dict(zip(self._control.variables, translated, strict=True))
        real = dict(zip(self._model.variables, state, strict=True))
        for network, layout in self._layouts.items():
            links = self._networks[network]
            for link in product(range(links.node.size), repeat=2):
                messages = entry(values[network], link)
                if links.overtakes:
                    by_timestamps = dict(zip(map(layout.of_message, entry(real[network], link)), messages, strict=True))
                    messages = [by_timestamps[layout.of_message(sent)] for sent in self._sent[network, link]]
                for place, message in enumerate(messages):
                    for column, instant in layout.of_message(message):
                        name = column.variables[place]
                        values[name] = with_entry(values[name], link, instant)
        values |= bare_links(self._control, values)
        return tuple(values.values())

    def _is_unordered(self, network: str) -> bool:
        return network in self._layouts and self._networks[network].overtakes
