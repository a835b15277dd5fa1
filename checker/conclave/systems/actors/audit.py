"""Tests for hidden state: actors that reach a state by different histories must behave as the tables say.

The tables know each state by one history. The audit tries other paths into it followed by each known step, random runs
of all actors, and long runs of one actor that repeat loops in which hidden state changes. It is not a proof.
"""

from collections import deque
from collections.abc import Hashable, Sequence
from contextlib import ExitStack, closing
from functools import singledispatch
from random import Random

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.actor import overrides
from conclave.systems.actors.formatting import format_all_attributes, format_message, format_state
from conclave.systems.actors.hashing import check_hashing
from conclave.systems.actors.local import Behavior, HiddenState, LocalState, MoveOutcome
from conclave.systems.actors.process import ActorMove, CheckedProcess, EventKind, InternedMessage
from conclave.systems.actors.sandbox import capture_output
from conclave.systems.actors.snapshot import Snapshot
from conclave.systems.actors.tables import Tables
from conclave.systems.actors.walks import random_walk

_BASE_BUDGET = 40_000
"""Snapshotted objects per test, in addition to a fraction of the work spent on the tables."""
_SUSPICION_FACTOR = 12
"""Multiplies the budget once two equal states are known to differ in hidden parts."""
_REPEATS = (3, 12, 70, 300, 1100)
"""How often a loop is repeated. A hidden counter may matter only once it has grown."""
_JOINT_RUNS = 40
_WALK_LENGTHS = (10, 40, 400)


class HiddenStateAudit:
    """Compares live actors with the tables of a model, and raises ``ModelMistake`` on a difference."""

    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self._behavior = tables.behavior
        self._random = Random(0)
        self._states = tables.numbering.states
        self._edges: dict[LocalState, list[MoveOutcome]] = {}
        self._predicate_rows: dict[LocalState, list[tuple[int, int]]] = {}
        self._has_abstraction = any(overrides(cls, "state") for cls in self._behavior.config.classes)
        self._saw_hidden_state = False
        self._allowance = _BASE_BUDGET + self._behavior.work // 12

    def run(self) -> None:
        with ROW_LOCK, capture_output():
            self._behavior.check_unchanged()
            self._index_predicate_rows()
            self._other_histories()
            self._joint_runs()
            self._long_runs()
            self._behavior.check_unchanged()
            check_hashing(self._behavior, self._allowance)

    def follow(self, moves: Sequence[tuple[LocalState, MoveOutcome]]) -> None:
        """Replay a run with one fresh live actor for each node and party."""
        with ROW_LOCK, capture_output(), ExitStack() as stack:
            initial = self._tables.numbering.initial
            live = [stack.enter_context(closing(self._behavior.replay(state))) for state in initial]
            for local, outcome in moves:
                self._compare(live[local.me], local, outcome)

    def _budget(self) -> int:
        if self._saw_hidden_state:
            return self._allowance + _SUSPICION_FACTOR * _BASE_BUDGET
        return self._allowance

    def _outcomes(self, local: LocalState) -> list[MoveOutcome]:
        if local not in self._edges:
            self._edges[local] = [outcome for step in local.steps.values() for outcome in (*step.outcomes, *step.cuts)]
        return self._edges[local]

    def _full_snapshot(self, process: CheckedProcess) -> Hashable:
        snapshot = Snapshot(self._behavior.shared.constants, type, is_ordered=True)
        try:
            return process.capture(snapshot, is_full=True)
        except RecursionError:  # too deep to compare, so it counts as new
            return object()
        finally:
            self._behavior.work += snapshot.size

    def _other_histories(self) -> None:
        """Search full snapshots breadth-first. If there are few, every step of each one is compared."""
        behavior = self._behavior
        start = behavior.work
        queue = deque((local, list[ActorMove]()) for local in behavior.unstarted)
        seen: dict[LocalState, set[Hashable]] = {}

        while queue and behavior.work < start + self._allowance + self._budget():
            check_deadlines()
            local, history = queue.popleft()
            for outcome in self._outcomes(local):
                with closing(behavior.replay(local, history)) as process:
                    self._compare(process, local, outcome)
                    if outcome.after is None or outcome.move is None:
                        continue
                    snapshots = seen.setdefault(outcome.after, set())
                    snapshot = self._full_snapshot(process)
                    if snapshot not in snapshots:
                        self._saw_hidden_state |= bool(snapshots)
                        snapshots.add(snapshot)
                        queue.append((outcome.after, [*history, outcome.move]))

    def _joint_runs(self) -> None:
        end = self._behavior.work + self._allowance
        for _ in range(_JOINT_RUNS):
            check_deadlines()
            self.follow(list(random_walk(self._behavior, self._tables.numbering.initial, self._random).steps()))
            if self._behavior.work > end:
                return

    def _long_runs(self) -> None:
        behavior = self._behavior
        end = behavior.work + self._budget()
        while behavior.work < end:
            check_deadlines()
            starts = self._states if self._random.random() < 0.7 else behavior.unstarted
            local = self._random.choice(starts)
            with closing(behavior.replay(local)) as process:
                behavior.work += 20
                # One walk gets about a third of what is left, so that others follow.
                self._random_walk(process, local, min(end, behavior.work + (end - behavior.work) // 3 + 1000))

    def _random_walk(self, process: CheckedProcess, local: LocalState, end: int) -> None:
        path: list[tuple[LocalState, MoveOutcome]] = []
        visits: dict[LocalState, tuple[int, Hashable]] = {}
        for _ in range(self._random.choice(_WALK_LENGTHS)):
            edges = self._outcomes(local)
            onward = [outcome for outcome in edges if outcome.after is not None and outcome.after.is_running]
            if not edges or self._behavior.work > end:
                return

            # A loop that leads back to the state but changes hidden parts is the most likely to reveal them.
            snapshot = self._full_snapshot(process)
            loop_start, before = visits.get(local, (0, snapshot))
            has_changed = before != snapshot
            chance = 0.3 if has_changed else 0.02
            if (has_changed or local in visits) and self._random.random() < chance:
                self._saw_hidden_state |= has_changed
                self._repeat(process, path[loop_start:], end)

            visits[local] = len(path), snapshot
            outcome = self._random.choice(onward if onward and self._random.random() < 0.95 else edges)
            self._compare(process, local, outcome)
            if outcome.after is None:
                return
            path.append((local, outcome))
            local = outcome.after

    def _repeat(self, process: CheckedProcess, loop: Sequence[tuple[LocalState, MoveOutcome]], end: int) -> None:
        for _ in range(self._random.choice(_REPEATS)):
            if self._behavior.work >= end:
                return
            for local, outcome in loop:
                self._compare(process, local, outcome)

    def _compare(self, process: CheckedProcess, local: LocalState, expected: MoveOutcome) -> None:
        if expected.move is None:
            return

        self._behavior.work += 20
        got = self._behavior.take(local, process, expected.move)
        is_same = (got.move, got.after, got.sent) == (expected.move, expected.after, expected.sent)
        is_same = is_same and dict(got.ticks) == dict(expected.ticks) and bool(got.failure) == bool(expected.failure)
        step = self._behavior.step(local, expected.move.event)
        if is_same and got.after is not None and process.actor is not None:
            reads_environment = process.reads_detector or process.reads_clock
            is_same = got.options == expected.options and reads_environment <= step.reads_environment

        if not is_same:
            raise self._mistake(process, local, f"act differently on {_describe_event(self._behavior, expected.move)}")
        if self._has_abstraction and got.after in self._predicate_rows and got.after is not None:
            self._compare_predicates(process, got.after)

    def _index_predicate_rows(self) -> None:
        """Record for each state the (table, key) pairs of the predicate results that involve it."""
        if not self._has_abstraction:
            return
        for k, table in enumerate(self._tables.predicate_tables):
            for key in sorted(table.rows):
                for local in self._tables.states_in(key):
                    self._predicate_rows.setdefault(local, []).append((k, key))

    def _compare_predicates(self, process: CheckedProcess, local: LocalState) -> None:
        tables = self._tables
        k, key = self._random.choice(self._predicate_rows[local])
        processes = [process if peer is local else self._behavior.live(peer) for peer in tables.states_in(key)]
        expected = tables.predicate_tables[k].rows[key]
        try:
            is_same = tables.evaluate(tables.predicates[k], processes) == expected
        except ModelFault:
            is_same = isinstance(expected, BaseException)
        if not is_same:
            raise self._mistake(process, local, "differ for an invariant")

    def _mistake(self, process: CheckedProcess, local: LocalState, symptom: str) -> ModelMistake:
        behavior = self._behavior
        cls = behavior.config.classes[local.me]
        behavior.shared.check()

        state = " ".join(f"{name}={value}" for name, value in behavior.parts(local).items())
        detail = f" ({state})" if 0 < len(state) < 200 else ""
        problem = f"{behavior.config.names[local.me]} has states that count as equal{detail}, but {symptom}"
        if not overrides(cls, "state"):
            remedy = "if it depends on the order of a set, loop over sorted(...); else look for id(), a cache or C code"
            return HiddenState(problem, remedy, class_position(cls))

        with closing(behavior.replay(local)) as first:
            before = format_all_attributes(first)
            now = format_all_attributes(process)
            shown = format_state(first)
        names = [name for name in before | now if before.get(name) != now.get(name) and name not in (*shown, "leader")]
        hint = f"; look at {', '.join(names[:6])}" if names else ""
        remedy = f"state() has to return all that the future depends on{hint}"
        return ModelMistake(problem, remedy, position_of(cls.state))


@singledispatch
def audit_of(behavior: Behavior, tables: Tables) -> HiddenStateAudit:
    """Return the audit for the tables of a behavior. A subclass with other processes registers its own."""
    return HiddenStateAudit(tables)


def _describe_event(behavior: Behavior, move: ActorMove) -> str:
    event = move.event
    if isinstance(event.payload, InternedMessage):
        return f"the message {behavior.format_message(event.payload.value)}"
    if event.kind is EventKind.TIMEOUT:
        return f"the timer {format_message(event.payload)}"
    return f"a {event.kind.name.lower()}"
