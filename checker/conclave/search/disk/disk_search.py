"""Exact external-memory breadth-first search with delayed duplicate detection.

Each level is a sorted file of states. Expanding a level collects the successors in a hash table, which is spilled to a
sorted file whenever it is full. The spilled files are then merged, and visited states are removed by a simultaneous
scan of all earlier levels. The remainder is the next level (Korf, "Delayed duplicate detection", 2003; Stern and Dill,
"Using magnetic disk instead of main memory in the Murphi verifier", 1998). Small levels are merged periodically to
bound the number of files. A shortest path is reconstructed backward, by expanding the previous level again.

Sleep sets work as in memory (see ``sleep_sets.py``). Each table row carries a mask of the edges to skip, and the masks
of the frontier are stored in a file beside it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels.structs import EIGHT
from conclave.search.disk.candidates import Candidates
from conclave.search.disk.files import RowFile, Store, Words, rows_of_block
from conclave.search.disk.kernels_disk import BATCH, Disk
from conclave.search.disk.level_start import Counts, LevelStart, Noted
from conclave.search.disk.noting_search import NotingSearch
from conclave.search.disk.sorted_files import Known, merged
from conclave.search.memory.label_kinds import Kinds
from conclave.search.memory.memory_search import COMMUTING_AFTER
from conclave.search.memory.questions import Questions, Violations
from conclave.search.memory.search_problem import SearchProblem
from conclave.search.search import Status

if TYPE_CHECKING:
    from conclave.search.memory.sleep_sets import Footprint

MOST_FILES = 24
"""Number of spilled or visited files that triggers a merge."""

_MERGED_AT_ONCE = 16


class DiskSearch(NotingSearch):
    """A search whose visited set is on disk. Start it with ``begin``, ``take_over`` or ``restore``.

    memory_limit: bytes for the table and buffers.
    footprints: as for ``MemorySearch``.
    stop_when_decided: stop with DECIDED as soon as every property is violated.
    """

    def __init__(
        self,
        problem: SearchProblem,
        memory_limit: int,
        store: Store,
        footprints: Callable[[], Sequence[Footprint]] | None = None,
        stop_when_decided: bool = False,
    ) -> None:
        from conclave.native.kernels.load_kernels import load_kernels

        self._kernels = load_kernels()
        self._subject, self._store, self._footprints = problem, store, footprints
        words, fanout, rules = problem.words, problem.fanout, len(problem.situation_of)
        self._words, self._rules = words, rules
        batch = fanout + BATCH
        self._limit = memory_limit
        self._situation_of = np.ascontiguousarray(problem.situation_of, np.uint8)
        self._kinds = Kinds(problem.rule_start)
        self._taken, self._enabled, self._fresh = np.zeros((3, rules + 1), np.int64)
        self._questions = Questions(problem.check, problem.always, problem.quiescent, problem.terminal)
        self._found = Violations(self._questions.parts)
        super().__init__(len(self._found.first))
        self._here = np.zeros(words + 1 + EIGHT, np.uint64)
        self._out = np.zeros(batch * words + EIGHT, np.uint64)
        self._labels, self._followed = np.zeros((2, batch), np.uint32)
        self._made = np.zeros(BATCH + 1, np.int64)
        self._block = np.empty((rows_of_block(words), words), np.uint64)
        self._skips = np.zeros((rows_of_block(1), 1), np.uint64)
        self._fields = Disk.new(
            step=problem.step,
            questions=self._questions.fields,
            words=words,
            situation_of=self._situation_of,
            kind_of=self._kinds.of,
            below=self._kinds.below,
            here=self._here,
            out=self._out,
            labels=self._labels,
            kinds=self._followed,
            made=self._made,
            taken=self._taken,
            enabled=self._enabled,
            fresh=self._fresh,
            violations=self._found.rows,
            error=-1,
        )
        self._fixed = 3 * self._block.nbytes + self._skips.nbytes + self._out.nbytes + 2 * self._labels.nbytes
        self._candidates = Candidates(self._kernels, self._fields, words, batch, max(0, memory_limit - self._fixed))
        self._levels: list[RowFile] = []
        self._known: list[RowFile] = []
        self._spilled: list[RowFile] = []
        self._masks: RowFile | None = None
        """Sleep sets of the current level, by state. Without this file, no edge is skipped."""
        self._position = 0
        self._status = Status.RUNNING
        mask = problem.always | problem.quiescent | problem.terminal if stop_when_decided else 0
        self._decided = {k for k in range(mask.bit_length()) if mask >> k & 1}
        self._work: Generator[None, None, None] | None = None
        self._may_save = False

    # Starting

    def begin(self) -> None:
        """Start from the initial states."""
        initial = np.ascontiguousarray(self._subject.initial, np.uint64).reshape(-1, self._words)
        self._add_level([initial], is_new=True)
        self._work = self._search()

    def take_over(self, levels: Iterable[Iterable[Words]], progress: LevelStart) -> None:
        """Start from the levels of another search, given as unscrambled states."""
        for level in levels:
            self._add_level(level, is_new=False)
        self._resume_from(progress)
        self._work = self._search()

    def restore(self, saved: dict[str, Any], files: dict[str, RowFile]) -> None:
        """Start from a ``snapshot`` taken in another process. ``files`` maps names to verified files."""
        self._levels, self._known, self._spilled = (
            [self._store.take(files[name]) for name in saved[kind]] for kind in ("levels", "known", "spilled")
        )
        self._masks = self._store.take(files[saved["masks"]]) if saved["masks"] else None
        self._kinds.restore(saved["commuting"])
        self._position = saved["position"]
        progress = LevelStart.of_dict(saved["progress"])
        self._resume_from(progress)
        self._work = self._search()
        if counted := saved.get("counted"):  # these states are counted, but their successors were lost
            while self._position < counted and self._status is Status.RUNNING:
                next(self._work, None)
            self._resume_from(progress)

    def saved(self) -> dict[str, Any]:
        """Return the data needed, besides ``files``, to resume from here. Requires ``can_save``."""
        self._spill()
        counts = Counts(self.transitions, self.terminal_states, self.quiescent_states, *self._tables())
        violations = {prop: self._noted[number] for prop, number in self._violations.items()}
        return {
            "levels": [file.path.name for file in self._levels],
            "known": [file.path.name for file in self._known],
            "spilled": [file.path.name for file in self._spilled],
            "masks": self._masks.path.name if self._masks is not None else "",
            "commuting": self._kinds.as_dict(),
            "position": self._position,
            "progress": LevelStart(self.depth, counts, violations).as_dict(),
        }

    def close(self) -> None:
        """Stop the search and discard partly written files."""
        if self._work is not None:
            self._work.close()
        self._candidates.free()

    @property
    def files(self) -> list[RowFile]:
        masks = [self._masks] if self._masks is not None else []
        return list({file.path: file for file in (*self._levels, *self._known, *self._spilled, *masks)}.values())

    @property
    def may_save(self) -> bool:
        return self._may_save and self._status is Status.RUNNING

    def allow(self, memory_limit: int) -> None:
        """Change the memory limit from the next level on."""
        self._limit = memory_limit
        self._candidates.limit = max(0, memory_limit - self._fixed)

    # Progress

    def advance(self, seconds: float) -> Status:
        """Explore for about ``seconds``. Raises ``OSError`` if the disk fails or is full."""
        assert self._work is not None
        end = time.perf_counter() + seconds
        while self._status is Status.RUNNING and time.perf_counter() < end:
            next(self._work, None)
        return self._status

    def go_over_to(self, step: int, check: int) -> None:
        self._fields.step = step
        self._questions.fields.check = check

    @property
    def status(self) -> Status:
        return self._status

    @property
    def states(self) -> int:
        """Number of states in all complete levels."""
        return sum(level.rows for level in self._levels)

    @property
    def level_sizes(self) -> list[int]:
        return [level.rows for level in self._levels]

    @property
    def transitions(self) -> int:
        return self._fields.transitions

    @property
    def depth(self) -> int:
        return len(self._levels) - 1

    @property
    def terminal_states(self) -> int:
        return self._fields.terminal

    @property
    def quiescent_states(self) -> int:
        return self._fields.quiescent

    @property
    def frontier(self) -> int:
        """Number of unexpanded states in the current level."""
        return self._levels[-1].rows - self._position if self._levels else 0

    @property
    def taken(self) -> NDArray[np.int64]:
        return self._taken[:-1]

    @property
    def enabled(self) -> NDArray[np.int64]:
        return self._enabled[:-1]

    @property
    def fresh(self) -> NDArray[np.int64]:
        return self._fresh[:-1]

    @property
    def memory(self) -> int:
        return self._fixed + self._candidates.memory

    @property
    def on_disk(self) -> int:
        return self._store.size

    # Counterexamples

    def path(self, index: int) -> tuple[Words, NDArray[np.uint32]]:
        states, labels = [self.state(index)], []
        for level in range(self.level(index) - 1, -1, -1):
            label = np.zeros(1, np.int64)
            for block in self._levels[level].blocks():
                row = self._kernels.find_parent_among(self._fields, block, len(block), states[-1], label)
                if row >= 0:
                    states.append(self._plain(block[row : row + 1])[0])
                    labels.append(int(label[0]))
                    break
            else:
                raise RuntimeError("a state has no parent: the steps of the model are not repeatable")
        return np.stack(states[::-1]), np.array(labels[::-1], np.uint32)

    # Internals

    def _search(self) -> Generator[None, None, None]:
        """Expand level by level, yielding often so that ``advance`` can pause."""
        while True:
            yield from self._expand_level()
            if self._status is not Status.RUNNING:
                return
            self._may_save = False
            has_new = yield from self._close_level(is_new=True)
            if not has_new:
                self._status = Status.DONE
                return

    def _expand_level(self) -> Iterator[None]:
        level, depth = self._levels[-1], self.depth
        if self._footprints is not None and self.transitions >= COMMUTING_AFTER and not self._kinds.commute:
            self._kinds.learn(self._footprints())
        self._candidates.begin(4 * min(level.rows, rows_of_block(1)) + level.rows)
        while self._position < level.rows:
            self._may_save = False
            block = level.read(self._position, self._block)
            skips = 0
            if self._masks is not None:
                skips = self._masks.read(self._position, self._skips[: len(block)]).ctypes.data
            begin = 0
            while begin < len(block):
                end = self._kernels.expand_states(self._fields, block, skips, begin, len(block))
                self._note(block, depth)
                if self._fields.error >= 0:
                    self._error = self._number(self._noted_of(block[self._fields.error], depth))
                    self._status = Status.MODEL_ERROR
                    return
                if end < len(block) and not self._candidates.grow():
                    self._spill()
                self._position += end - begin
                begin = end
            self._may_save = True
            yield

    def _spill(self) -> None:
        """Write the table to a sorted file and reset it."""
        if not self._candidates.count:
            return
        self._write(self._spilled, [self._candidates.rows()])
        if len(self._spilled) >= MOST_FILES:
            self._candidates.free()
            self._merge(self._spilled, self._spilled[:_MERGED_AT_ONCE])
        self._candidates.begin(self._limit)  # as large as possible

    def _write(self, files: list[RowFile], blocks: Iterable[Words], index: int | None = None) -> None:
        """Write the rows to a new file and insert it into ``files``."""
        writer = None
        try:
            for block in blocks:
                writer = writer or self._store.writer(block.shape[1])
                writer.append(block)
        except BaseException:
            if writer is not None:
                writer.abandon()
            raise
        assert writer is not None
        files.insert(len(files) if index is None else index, self._store.take(writer.finish()))

    def _merge(self, files: list[RowFile], chosen: list[RowFile]) -> None:
        """Merge the ``chosen`` files into one, which replaces them in ``files``."""
        self._write(files, merged(self._kernels, chosen, self._words, self._limit), files.index(chosen[0]))
        for file in chosen:
            files.remove(file)
            if file not in self._levels:
                self._store.drop(file)

    def _add_level(self, blocks: Iterable[Words], is_new: bool) -> None:
        """Add a level of unscrambled states. They are counted and checked if ``is_new``."""
        self._candidates.begin(rows_of_block(1))
        for block in blocks:
            begin = 0
            while begin < len(block):
                rest = np.ascontiguousarray(block[begin:])
                inserted = self._kernels.collect_states(self._fields, rest, len(rest), self._rules + 1)
                begin += inserted
                if begin < len(block) and not self._candidates.grow():
                    self._spill()
        for _ in self._close_level(is_new):
            pass

    def _close_level(self, is_new: bool) -> Generator[None, None, bool]:
        """Make the collected, unvisited states the next level. Return whether there are any."""
        blocks: Iterable[Words]
        if self._spilled:
            if self._candidates.count:
                self._write(self._spilled, [self._candidates.rows()])
            self._candidates.free()
            blocks = merged(self._kernels, self._spilled, self._words, self._limit)
        else:
            blocks = [self._candidates.rows()]
        depth = self.depth + 1
        states, masks = self._store.writer(self._words), self._store.writer(1)
        total = 0
        try:
            with Known(self._kernels, self._known if is_new else [], self._block) as visited:
                for block in blocks:
                    yield from visited.drop(block)
                    for begin in range(0, len(block), len(self._skips)):
                        new, skips = self._new_of(block[begin : begin + len(self._skips)])
                        if is_new and self._subject.always:
                            self._kernels.check_states(self._fields, new, len(new))
                            self._note(new, depth)
                        states.append(new)
                        if self._kinds.commute:
                            masks.append(skips)
                        total += len(new)
                        yield
        except BaseException:
            states.abandon()
            masks.abandon()
            raise
        for file in (*self._spilled, *([self._masks] if self._masks is not None else [])):
            self._store.drop(file)
        self._spilled, self._masks = [], None
        self._candidates.free()
        self._position = 0
        if not total:
            states.abandon()
            masks.abandon()
            self._position = self._levels[-1].rows if self._levels else 0
            return False
        self._levels.append(self._store.take(states.finish()))
        if self._kinds.commute:
            self._masks = self._store.take(masks.finish())
        else:
            masks.abandon()
        self._known.append(self._levels[-1])
        if len(self._known) >= MOST_FILES:
            self._merge(self._known, sorted(self._known, key=lambda file: file.rows)[:_MERGED_AT_ONCE])
        self._may_save = True
        return True

    def _new_of(self, rows: Words) -> tuple[Words, Words]:
        """Return the states whose rows still have a tag, and their sleep sets, in reused buffers."""
        kept = self._kernels.keep_new(self._fields, rows, len(rows), self._skips)
        return rows.reshape(-1)[: kept * self._words].reshape(-1, self._words), self._skips[:kept]

    def _note(self, block: Words, level: int) -> None:
        """Record the first violations that a kernel has found in ``block``."""
        first = self._found.first
        for prop in np.flatnonzero(first >= 0).tolist():
            if prop not in self._violations:
                self._violations[prop] = self._number(self._noted_of(block[int(first[prop])], level))
        if self._decided and self._decided <= self._violations.keys():
            self._status = Status.DECIDED

    def _noted_of(self, row: Words, level: int) -> Noted:
        return Noted(level, tuple(map(int, self._plain(row.reshape(1, -1))[0])))

    def _plain(self, rows: Words) -> Words:
        out = np.empty_like(rows)
        self._kernels.plain_states(rows, len(rows), self._words, out)
        return out

    def _tables(self) -> tuple[NDArray[np.int64], NDArray[np.int64], NDArray[np.int64]]:
        return self._taken, self._enabled, self._fresh

    def _resume_from(self, progress: LevelStart) -> None:
        counts = progress.counts
        self._fields.set(transitions=counts.transitions, terminal=counts.terminal, quiescent=counts.quiescent)
        for table, saved in zip(self._tables(), (counts.taken, counts.enabled, counts.fresh), strict=True):
            table[:] = saved
        for prop, state in progress.violations.items():
            self._violations[prop] = self._number(state)
            self._found.note(prop, 0)
        self._may_save = True
