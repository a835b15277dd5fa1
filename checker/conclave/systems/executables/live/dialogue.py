"""The events and replies of the lives of nodes, as a tree, and one process for each node that extends it.

Runs share the tree as far as they agree, and need no process for that part. If a run goes on where the node's process
is not, the process repeats the events that lead there. That also tests whether the node is deterministic.
"""

from __future__ import annotations

from collections.abc import Sequence

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.config import ActorConfig
from conclave.systems.executables.config import NodeConfig
from conclave.systems.executables.pipe import NodeError, NodeProcess
from conclave.systems.executables.protocol import Reply, other_replies


class Exchange:
    """An event with its reply. ``before`` is the previous exchange of the same life; None for its start."""

    __slots__ = ("before", "event", "reply")

    def __init__(self, before: Exchange | None, event: bytes, reply: Reply) -> None:
        self.before = before
        self.event = event
        self.reply = reply

    def since(self, earlier: Exchange | None) -> list[Exchange]:
        """Return the exchanges after an earlier one, up to this one. If it is no ancestor, return the whole life."""
        exchanges = []
        exchange: Exchange | None = self
        while exchange is not None and exchange is not earlier:
            exchanges.append(exchange)
            exchange = exchange.before
        return exchanges[::-1]


class Processes:
    """The process of each node, and its last exchange. With ``may_reuse``, a process may have several lives."""

    def __init__(self, config: ActorConfig, may_reuse: bool) -> None:
        self.config = NodeConfig(config)
        self._node_class = config.classes[0]
        self._may_reuse = may_reuse
        self._processes: dict[int, NodeProcess] = {}
        self._last: dict[int, Exchange | None] = {}
        self._reusable: set[int] = set()
        self.events = 0
        """The number of events that processes have answered, including those that restore a state."""

    def extend(self, me: int, last: Exchange | None, events: Sequence[bytes]) -> list[Exchange]:
        """Send events to a node after the exchange ``last``. Raise ``NodeError`` if it fails."""
        process = self._processes.get(me)
        if last is None or process is None or self._last[me] is not last or not process.is_open:
            process = self._restore(me, last)

        exchanges = []
        self._last[me] = None
        for event, reply in zip(events, process.exchange(events), strict=True):
            if last is None:
                self._note_start(me, reply)
            last = Exchange(last, event, reply)
            exchanges.append(last)
        self._last[me] = last
        self.events += len(events)
        return exchanges

    def _note_start(self, me: int, reply: Reply) -> None:
        if reply.reusable and self._may_reuse:
            self._reusable.add(me)
        else:
            self._reusable.discard(me)

    def _restore(self, me: int, last: Exchange | None) -> NodeProcess:
        process = self._processes.get(me)
        is_open = process is not None and process.is_open
        missing = [] if last is None else last.since(self._last[me] if is_open else None)
        is_new_life = not missing or missing[0].before is None
        if process is None or not is_open or (is_new_life and me not in self._reusable):
            if process is not None:
                process.close()
            process = self._processes[me] = self.config.new_process(me)

        self._last[me] = None
        if missing:
            self._repeat(process, missing)
        return process

    def _repeat(self, process: NodeProcess, exchanges: Sequence[Exchange]) -> None:
        failure = None
        try:
            replies: Sequence[Reply] = process.exchange([exchange.event for exchange in exchanges])
        except NodeError as error:
            failure = error
            replies = error.answered
        self.events += len(replies)

        for exchange, reply in zip(exchanges, replies, strict=False):
            if reply != exchange.reply:
                process.close()
                history = [earlier.event for earlier in exchange.since(None)]
                problem, _, details = other_replies(history, exchange.reply, reply).partition("\n")
                raise ModelMistake(problem, f"\n{details}", class_position(self._node_class))
        if failure is not None:
            problem = "the node is not deterministic: it fails on events that it has answered before"
            raise ModelMistake(problem, failure.problem, class_position(self._node_class))

    def close(self) -> None:
        while self._processes:
            self._processes.popitem()[1].close()
        self._last.clear()


class Dialogues:
    """All exchanges so far. Each is made only once."""

    def __init__(self, processes: Processes) -> None:
        self.processes = processes
        self._known: dict[tuple[Exchange | None, bytes], Exchange] = {}
        self._failures: dict[tuple[Exchange | None, bytes], NodeError] = {}

    def __len__(self) -> int:
        return len(self._known)

    def after(self, me: int, last: Exchange | None, events: Sequence[bytes]) -> list[Exchange]:
        """Return the exchanges of further events. Raise ``NodeError`` if the node fails."""
        exchanges: list[Exchange] = []
        for event in events:
            known = self._known.get((last, event))
            if known is None:
                return exchanges + self._new(me, last, events[len(exchanges) :])
            exchanges.append(last := known)
        return exchanges

    def _new(self, me: int, last: Exchange | None, events: Sequence[bytes]) -> list[Exchange]:
        if self._failures and (last, b"".join(events)) in self._failures:  # a hang would take its time again
            raise self._failures[last, b"".join(events)]
        try:
            exchanges = self.processes.extend(me, last, events)
        except NodeError as error:
            self._failures[last, b"".join(events)] = error
            raise
        for exchange in exchanges:
            self._known[exchange.before, exchange.event] = exchange
        return exchanges
