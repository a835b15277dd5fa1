"""The events and replies of the lives of nodes, as a tree, and one process for each node that extends it.

Runs share the tree as far as they agree, and need no process for that part. If a run goes on where the node's process
is not, the process repeats the events that lead there. That also tests whether the node is deterministic.
After a rare deviation, the tree is given up, since either of the two replies may be the odd one.
"""

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from typing import NamedTuple, NoReturn

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.config import ActorConfig
from conclave.systems.executables.config import NodeConfig
from conclave.systems.executables.live.deviations import Deviations
from conclave.systems.executables.pinning import on_this_core
from conclave.systems.executables.pipe import NodeError, NodeHangs, NodeProcess, SurplusReply
from conclave.systems.executables.protocol import Reply, other_replies, other_run
from conclave.systems.programs.live.interface import RareDeviation

_FIRST_AUDIT = 2
"""The run before which the first audit takes place."""
_AUDIT_SPACING = 8
_WATCHED_RUNS = 8
"""So many runs after a deviation are all audited, so that a frequent one shows soon."""
_PROBES = 4
"""How often a history is repeated after a deviation. All but one of these have to agree."""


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


class Record(NamedTuple):
    """What nodes have done with events, by the exchange before them."""

    known: dict[tuple[Exchange | None, bytes], Exchange]
    failures: dict[tuple[Exchange | None, bytes], NodeError]


class Processes:
    """The process of each node, and its last exchange. With ``may_reuse``, a process may have several lives.

    original: for a replay, the record of the runs that it repeats.
    """

    def __init__(self, config: ActorConfig, may_reuse: bool, original: Record | None = None) -> None:
        self.original = original
        self.record = Record({}, {})
        """That of the latest ``Dialogues``."""
        self.has_hung = False
        self.deviations = Deviations()
        self._runs = 0
        self._watched_until = 0
        self._next_audit = _FIRST_AUDIT
        self.config = NodeConfig(config)
        self._node_class = config.classes[0]
        self._may_reuse = may_reuse
        self._processes: dict[int, NodeProcess] = {}
        self._last: dict[int, Exchange | None] = {}
        self._reusable: set[int] = set()
        self._core: int | None = None

    @contextmanager
    def pinned(self) -> Iterator[None]:
        with on_this_core() as core:
            if core is not None and core != self._core:
                self._core = core
                for process in self._processes.values():
                    process.pin(core)
            yield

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
            if process is not None and self.original is not None:
                self._finish(process)
            elif process is not None:
                process.close()
            process = self._processes[me] = self.config.new_process(me)

        self._last[me] = None
        if missing:
            self._repeat(me, process, missing)
        return process

    def _repeat(self, me: int, process: NodeProcess, exchanges: Sequence[Exchange]) -> None:
        self.deviations.repetitions += 1
        failure = None
        try:
            replies: Sequence[Reply] = process.exchange([exchange.event for exchange in exchanges])
        except SurplusReply as error:
            raise self._mistake(error.problem) from None
        except NodeError as error:
            failure = error
            replies = error.answered

        for exchange, reply in zip(exchanges, replies, strict=False):
            if reply != exchange.reply:
                self._finish(process)  # a surplus reply shifts all later ones, and is the better explanation
                self.deviate(me, exchange, reply, has_failed=failure is not None)
        if failure is not None:
            raise self.unsteady(failure)

    def deviate(self, me: int, earlier: Exchange, reply: Reply, has_failed: bool = False) -> NoReturn:
        """Raise the error for another reply to the same events. It is a ``RareDeviation`` if the runs may go on."""
        history = [exchange.event for exchange in earlier.since(None)]
        text = other_replies(history, earlier.reply, reply)
        self.close()
        self.deviations.count += 1
        if has_failed or not self.deviations.are_tolerated or not self._usually_repeats(me, history):
            raise self._mistake(text)

        self._watched_until = self._runs + _WATCHED_RUNS
        if self.original is not None:
            self.original.known.clear()  # the next replay is compared with a repetition of itself
        raise self._mistake(text, RareDeviation)

    def _usually_repeats(self, me: int, history: Sequence[bytes]) -> bool:
        """A reusable process has two lives here, since a ``start`` that resets too little is no rare deviation."""
        lives: list[Sequence[Reply]] = []
        try:
            while len(lives) < _PROBES:
                with closing(self.config.new_process(me)) as process:
                    lives.append(process.exchange(history))
                    if lives[-1][0].reusable:
                        lives.append(process.exchange(history))
        except NodeError as failure:
            raise self.unsteady(failure) from None

        odd = len(lives) - max(map(lives.count, lives))
        self.deviations.repetitions += len(lives)
        self.deviations.count += odd
        return odd <= 1 and self.deviations.are_rare

    def unrepeated(self, name: str) -> ModelMistake:
        """Return the error for a run that has decided a property, and does not do so again."""
        return self._mistake(other_run(name))

    def unsteady(self, failure: NodeError) -> ModelMistake:
        """Return the error for a failure that the same events do not always cause."""
        return self._mistake(f"the node fails only sometimes after the same events: {failure.problem}")

    def _mistake(self, text: str, kind: type[ModelMistake] = ModelMistake) -> ModelMistake:
        problem, _, details = text.partition("\n")
        return kind(problem, details.lstrip(), class_position(self._node_class))

    def audit(self) -> None:
        """Repeat the present life of each node on a new process, and compare the replies."""
        for me, last in self._last.items():
            if last is not None:
                with closing(self.config.new_process(me)) as process:
                    self._repeat(me, process, last.since(None))
                    self._finish(process)

    def end_run(self) -> None:
        """Audit ever more rarely. Runs with different seeds share no events, so nothing else may compare replies."""
        self._runs += 1
        if self._runs == self._next_audit:
            self._next_audit *= _AUDIT_SPACING
            self.audit()
        elif self._runs <= self._watched_until:
            self.audit()

    def finish(self) -> None:
        """Close, and make sure that no process has written a surplus reply."""
        with closing(self):
            for process in self._processes.values():
                self._finish(process)

    def _finish(self, process: NodeProcess) -> None:
        try:
            process.finish()
        except SurplusReply as error:
            raise self._mistake(error.problem) from None

    def close(self) -> None:
        while self._processes:
            self._processes.popitem()[1].close()
        self._last.clear()


class Dialogues:
    """All exchanges so far. Each is made only once. Those of a replay are compared with the ``original`` ones."""

    def __init__(self, processes: Processes) -> None:
        self.processes = processes
        processes.record = Record({}, {})
        self._known, self._failures = processes.record
        self._twins: dict[Exchange | None, Exchange | None] = {None: None}
        """For an exchange of a replay, the original one with the same events."""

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

    def end_replay(self) -> None:
        """The original exchanges may be gone, or in another process. Then a second repetition stands in for them."""
        if len(self._twins) <= len(self._known):
            self.processes.audit()
        self.processes.finish()

    def _new(self, me: int, last: Exchange | None, events: Sequence[bytes]) -> list[Exchange]:
        if self._failures and (last, b"".join(events)) in self._failures:  # a hang would take its time again
            raise self._failures[last, b"".join(events)]
        try:
            is_replay = self.processes.original is not None and last in self._twins
            exchanges = self._compared(me, last, events) if is_replay else self.processes.extend(me, last, events)
        except NodeError as error:
            self._failures[last, b"".join(events)] = error
            self.processes.has_hung |= isinstance(error, NodeHangs)
            raise
        for exchange in exchanges:
            self._known[exchange.before, exchange.event] = exchange
        return exchanges

    def _compared(self, me: int, last: Exchange | None, events: Sequence[bytes]) -> list[Exchange]:
        """Extend a life that has agreed with the original so far."""
        original = self.processes.original
        assert original is not None
        failure = original.failures.get((self._twins[last], b"".join(events)))
        if isinstance(failure, NodeHangs):
            raise failure
        exchanges = self.processes.extend(me, last, events)
        if failure is not None:
            raise self.processes.unsteady(failure)

        for exchange in exchanges:
            twin = original.known.get((self._twins[exchange.before], exchange.event))
            if twin is None:
                break
            self.processes.deviations.repetitions += exchange.before is None
            if exchange.reply != twin.reply:
                self.processes.deviate(me, twin, exchange.reply)
            self._twins[exchange] = twin
        return exchanges
