"""Tests for hidden state: live actors with other histories have to do what the tables say. They are no proofs.

The tables know each state by one history. So other ways into it are tried, then what can happen next; random runs of
all actors together; and long runs of one, which repeat a loop many times if something unseen changes in it.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Sequence
from contextlib import ExitStack, closing
from random import Random

from conclave.actors.actor import defines
from conclave.actors.local import Local, Outcome
from conclave.actors.process import Kind, Message, Move, Process
from conclave.actors.sandbox import silenced
from conclave.actors.snapshot import Snapshot
from conclave.actors.tables import Tables
from conclave.actors.walks import Walk
from conclave.actors.words import message_words, parts_of, whole_parts
from conclave.base.deadline import keep_going
from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.source_places import place_of_class, position_of
from conclave.language.tables import PYTHON

_WORK = 40_000
"""What each of the three tests may take, in objects pictured, besides a part of what the tables took."""
_SUSPICIOUS = 12
"""So many times as much if states count as equal that differ."""
_REPEATS = (3, 12, 70, 300, 1100)


class Audit:
    """Compares live actors with the tables of a model; a difference raises ``ModelMistake``."""

    def __init__(self, tables: Tables) -> None:
        self._tables, self._behavior, self._random = tables, tables.behavior, Random(0)
        self._states = tables.numbering.states
        self._edges: dict[Local, list[Outcome]] = {}
        self._company: dict[Local, list[tuple[int, int]]] = {}
        self._omits = any(defines(kind, "state") for kind in self._behavior.cast.kinds)
        self._differs = False
        self._allowance = _WORK + self._behavior.work // 12

    def run(self) -> None:
        """Make all tests."""
        with PYTHON, silenced():
            self._behavior.check_unchanged()
            self._note_company()
            self._other_histories()
            self._together()
            self._long_runs()
            self._behavior.check_unchanged()

    def follow(self, moves: Sequence[tuple[Local, Outcome]]) -> None:
        """Take the moves of a run with one live actor for each node and party, which has no other past."""
        with PYTHON, silenced(), ExitStack() as stack:
            live = [stack.enter_context(closing(self._behavior.replay(one))) for one in self._tables.numbering.initial]
            for local, outcome in moves:
                self._compare(live[local.me], local, outcome)

    def _budget(self) -> int:
        return self._allowance + _SUSPICIOUS * _WORK * self._differs

    def _known(self, local: Local) -> list[Outcome]:
        if local not in self._edges:
            self._edges[local] = [one for step in local.steps.values() for one in (*step.outcomes, *step.cuts)]
        return self._edges[local]

    def _whole(self, process: Process) -> Hashable:
        """A picture with what states leave out."""
        snapshot = Snapshot(self._behavior.shared.constants, type, is_ordered=True)
        try:
            return process.picture(snapshot, is_whole=True)
        except RecursionError:
            return object()
        finally:
            self._behavior.work += snapshot.size

    def _other_histories(self) -> None:
        """Breadth first over whole pictures: if there are few, each is compared in all that it can do."""
        behavior, begun = self._behavior, self._behavior.work
        waiting = deque((local, list[Move]()) for local in behavior.unborn)
        seen: dict[Local, set[Hashable]] = {}
        while waiting and behavior.work < begun + self._allowance + self._budget():
            keep_going()
            local, history = waiting.popleft()
            for outcome in self._known(local):
                with closing(behavior.replay(local, history)) as process:
                    self._compare(process, local, outcome)
                    if outcome.after is None or outcome.move is None:
                        continue
                    pictures, picture = seen.setdefault(outcome.after, set()), self._whole(process)
                    if picture not in pictures:
                        self._differs |= bool(pictures)
                        pictures.add(picture)
                        waiting.append((outcome.after, [*history, outcome.move]))

    def _together(self) -> None:
        end = self._behavior.work + self._allowance
        for _ in range(40):
            keep_going()
            self.follow(list(Walk(self._behavior, self._tables.numbering.initial, self._random)))
            if self._behavior.work > end:
                return

    def _long_runs(self) -> None:
        behavior, end = self._behavior, self._behavior.work + self._budget()
        while behavior.work < end:
            keep_going()
            local = self._random.choice(self._states if self._random.random() < 0.7 else behavior.unborn)
            with closing(behavior.replay(local)) as process:
                behavior.work += 20
                self._wander(process, local, min(end, behavior.work + (end - behavior.work) // 3 + 1000))

    def _wander(self, process: Process, local: Local, end: int) -> None:
        path: list[tuple[Local, Outcome]] = []
        visits: dict[Local, tuple[int, Hashable]] = {}
        for _ in range(self._random.choice((10, 40, 400))):
            edges = self._known(local)
            onward = [one for one in edges if one.after is not None and one.after.is_running]
            if not edges or self._behavior.work > end:
                return
            picture = self._whole(process)
            at, before = visits.get(local, (0, picture))
            if (before != picture or local in visits) and self._random.random() < (0.3 if before != picture else 0.02):
                self._differs |= before != picture
                for _ in range(self._random.choice(_REPEATS)):
                    for one in path[at:] if self._behavior.work < end else ():
                        self._compare(process, *one)
            visits[local] = len(path), picture
            outcome = self._random.choice(onward if onward and self._random.random() < 0.95 else edges)
            self._compare(process, local, outcome)
            if outcome.after is None:
                return
            path.append((local, outcome))
            local = outcome.after

    def _compare(self, process: Process, local: Local, expected: Outcome) -> None:
        if expected.move is None:
            return
        self._behavior.work += 20
        found = self._behavior.take(local, process, expected.move)
        is_same = (found.move, found.after, found.sent) == (expected.move, expected.after, expected.sent)
        is_same = (
            is_same and dict(found.ticks) == dict(expected.ticks) and bool(found.failure) == bool(expected.failure)
        )
        step = self._behavior.step(local, expected.move.event)
        if is_same and found.after is not None and process.actor is not None:
            is_same = (
                found.options == expected.options and (process.asks_detector or process.asks_clock) <= step.looks_around
            )
        if not is_same:
            raise self._mistake(process, local, f"act differently on {_event_words(expected.move)}")
        if self._omits and found.after in self._company and found.after is not None:
            self._compare_answers(process, found.after)

    def _note_company(self) -> None:
        """For each state, some questions that were asked of it, by table and key."""
        for k, table in enumerate(self._tables.questions if self._omits else ()):
            for key in sorted(table.rows):
                for local in self._tables.states_in(key):
                    self._company.setdefault(local, []).append((k, key))

    def _compare_answers(self, process: Process, local: Local) -> None:
        tables, (k, key) = self._tables, self._random.choice(self._company[local])
        processes = [process if one is local else self._behavior.live(one) for one in tables.states_in(key)]
        expected = tables.questions[k].rows[key]
        try:
            is_same = tables.answers(tables.asked[k], processes) == expected
        except ModelFault:
            is_same = isinstance(expected, BaseException)
        if not is_same:
            raise self._mistake(process, local, "differ for an invariant")

    def _mistake(self, process: Process, local: Local, what: str) -> ModelMistake:
        behavior, kind = self._behavior, self._behavior.cast.kinds[local.me]
        behavior.shared.check()
        state = " ".join(f"{name}={value}" for name, value in behavior.parts(local).items())
        told = f" ({state})" if 0 < len(state) < 200 else ""
        problem = f"{behavior.cast.names[local.me]} has states that count as equal{told}, but {what}"
        if not defines(kind, "state"):
            remedy = "if it depends on the order of a set, loop over sorted(...); else look for id(), a cache or C code"
            return ModelMistake(problem, remedy, place_of_class(kind))
        with closing(behavior.replay(local)) as first:
            before, now, shown = whole_parts(first), whole_parts(process), parts_of(first)
        names = [name for name in before | now if before.get(name) != now.get(name) and name not in (*shown, "leader")]
        look = f"; look at {', '.join(names[:6])}" if names else ""
        return ModelMistake(
            problem, f"state() has to return all that the future depends on{look}", position_of(kind.state)
        )


def _event_words(move: Move) -> str:
    event = move.event
    if isinstance(event.what, Message):
        return f"the message {message_words(event.what.value)}"
    return f"the timer {message_words(event.what)}" if event.kind is Kind.TIMEOUT else f"a {event.kind.name.lower()}"
