"""Exhaustive breadth-first search in memory: the Python driver of the native kernels.

``MemorySearch`` owns the memory: the shards, the compression tree, and the ``Control`` struct that the kernels share.
Start with ``advance``. It runs the kernels (``kernels_rounds.py``) until they pause or need room, and in between does
what they cannot: it grows tables, reshapes the tree (``growth.py``), and switches on threads and sleep sets once they
pay off. Long maintenance is a generator, so that it can stop at the end of a time slice.

No parent is stored with a state. ``path`` finds it by expanding again the few states that may have reached it.
"""

import ctypes
import sys
import time
from abc import abstractmethod
from bisect import bisect_right
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from conclave.base.cores import usable_cores
from conclave.base.deadline import check_deadlines
from conclave.base.numerals import plural
from conclave.base.thresholds import threshold
from conclave.base.work import SUCCESSOR_WORD, spend
from conclave.engines.search.memory.allocation import release, reserve
from conclave.engines.search.memory.checks import PropertyChecks
from conclave.engines.search.memory.growth import Maintenance, ensure_capacity, rehash, reshape, run_to_end
from conclave.engines.search.memory.shard import (
    MAX_SHARD_STATES,
    Buckets,
    EdgeLog,
    Numbering,
    ScratchBuffers,
    Shard,
    scratch_bytes,
)
from conclave.engines.search.memory.sleep_sets import LabelKinds
from conclave.engines.search.memory.thread_pool import ThreadPool
from conclave.engines.search.memory.tree import CompressionTree
from conclave.engines.search.memory.tree_shape import MAX_TUNED_NODES, PLANNED_GROWTH, default_shape
from conclave.engines.search.search import Counts, Search, SearchStatus
from conclave.semantics.native.kernels import structs
from conclave.semantics.requests.memory_limit import SEARCH_FACTOR, fit_address_space, free_address_space

if TYPE_CHECKING:
    from conclave.engines.search.memory.search_problem import SearchProblem
    from conclave.engines.search.memory.sleep_sets import Footprint

SHARDS = 8
"""Number of hash partitions, a power of two. It is fixed, so that results do not depend on the thread count."""

MIN_QUEUE = 4096
MAX_QUEUE = 1 << 15
"""Approximate number of successors per shard and round: at the start, and in a long search."""

_SLICE = 0.05
"""Seconds in native code between two checks of the clock."""

_MAX_SLICE = 0.25
"""Seconds after which the kernels pause even in the middle of a round."""

PARALLEL_FROM = 5_000
"""Below this many states, one thread does all the work, since synchronization would dominate."""

RESHAPE_EARLY = 200_000
"""The number of states at which the tree shape is first reviewed, for a very bad fit."""

RESHAPE_AT = 1_500_000
"""The number of states from which any better shape is taken. Reviews repeat after growth by ``PLANNED_GROWTH``."""

WASTE_EARLY = 12
WASTE = 2
"""Dictionary bytes per state above which another shape is considered, early in a search and later."""

SLEEP_SETS_AFTER = 2_000
"""Transitions after which it pays to compute sleep sets."""

FIRST_MILESTONE = 20_000
_MILESTONE_GROWTH = 1.15
"""Milestones are the ends of the rounds in which the transitions pass that number, or have grown by this factor."""

_STATUS_BY_REASON = {
    structs.FINISHED: SearchStatus.DONE,
    structs.FAILED: SearchStatus.MODEL_ERROR,
    structs.ALL_VIOLATED: SearchStatus.DECIDED,
    structs.TO_EXCHANGE: SearchStatus.WAITING,
}


class RandomAccessSearch(Search):
    """A search that keeps all its states or representatives in the memory of this process."""

    @property
    @abstractmethod
    def all_in_memory(self) -> MemorySearch:
        """The search that holds them."""

    @property
    @abstractmethod
    def unreduced(self) -> MemorySearch | None:
        """A search of the first levels without symmetry reduction, if there is one."""

    @property
    def level_sizes(self) -> list[int]:
        starts = self.all_in_memory.numbering().starts.sum(axis=1).tolist()
        return [end - start for start, end in pairwise(starts[: self.depth + 2])]


class MemorySearch(RandomAccessSearch):
    """Breadth-first search with the visited set in memory. No result depends on the number of threads.

    States are numbered level by level. Numbers in the newest level may change until it is complete.

    memory_limit: bytes for states and tables. The search ends with OUT_OF_MEMORY rather than exceed it.
    decided_after: stop with DECIDED once all properties are violated, but not before this many transitions.
    threads: maximum number of threads; by default one per core, and at most ``SHARDS``.
    footprints: returns the footprints for sleep sets. It is called only if the search grows large, and affects no
        result.
    for_graph: log the transitions, until the log is full or memory runs low.
    transition_words: the work of a transition. With it, ``advance`` also returns at each milestone, and charges there.

    Raises ``MemoryError`` if the initial states do not fit.
    """

    is_out_of_numbers = False
    is_between_milestones = False
    log: EdgeLog | None = None
    """The transitions so far, if they are logged."""

    def __init__(
        self,
        problem: SearchProblem,
        memory_limit: int,
        decided_after: int | None = None,
        threads: int | None = None,
        footprints: Callable[[], Sequence[Footprint]] | None = None,
        for_graph: bool = False,
        transition_words: int = 0,
    ) -> None:
        from conclave.semantics.native.kernels.load_kernels import load_kernels

        self.kernels = load_kernels()
        self.words = words = problem.words
        self.fanout = problem.fanout
        self.limit = fit_address_space(memory_limit, SEARCH_FACTOR)
        self.pool = ThreadPool(max(1, min(threads or usable_cores(), SHARDS)))

        self._situation_of = np.ascontiguousarray(problem.situation_of, np.uint8)
        self._kinds = LabelKinds(problem.rule_start)
        self._footprints = footprints
        self._relevant = np.zeros(words + structs.LANES, np.uint64)
        if problem.always:
            self._relevant[:words] = ~np.uint64(0) if problem.relevant is None else problem.relevant

        self._status = SearchStatus.RUNNING
        self._rate = 1e6  # transitions per second; a guess until the first slice is measured
        self._numbering: Numbering | None = None

        self.transition_words = transition_words
        self._milestone = threshold(FIRST_MILESTONE, low=100) if transition_words else sys.maxsize
        self._charged = 0

        self.tree = CompressionTree(self.kernels, default_shape(words), self.limit)
        self._max_nodes = max(MAX_TUNED_NODES, self.tree.shape.nodes)
        self._reshape_at = threshold(RESHAPE_EARLY, low=10)
        self._maintenance: Maintenance | None = None  # must finish before the search continues
        self._restored = [0] * SHARDS  # by shard: the restored states, which have no record of their round

        to_decide = 0
        if decided_after is not None:
            to_decide = problem.always | problem.quiescent | problem.terminal
        self._checks = PropertyChecks(problem.check, problem.always, problem.quiescent, problem.terminal, to_decide)

        self._reserve(len(problem.situation_of))
        self._init_control(problem.step)
        self.control.decided_after = decided_after or 0
        self._seed(np.ascontiguousarray(problem.initial, np.uint64).reshape(-1, words))

        if for_graph and free_address_space() is None:  # otherwise address space is scarce
            with suppress(MemoryError):
                self.log = EdgeLog(self.shards, self.limit)
        self._had_log_at_milestone = self.log is not None and transition_words > 0

    # Progress

    def drop_log(self) -> None:
        """Discard the transition log and stop logging."""
        log = self.log
        self.log = None
        if log is not None:
            log.close()

    def advance(self, seconds: float) -> SearchStatus:
        """Explore for about ``seconds``, without holding the GIL, and return the status."""
        end = time.perf_counter() + seconds
        self.is_between_milestones = self.transition_words > 0
        milestone = self._milestone
        while self._milestone == milestone and self._status is SearchStatus.RUNNING:
            start = time.perf_counter()
            if start >= end:
                break
            if self._maintenance is not None:
                self._continue_maintenance(self._maintenance, end)
            elif any(shard.capacity < shard.states for shard in self.shards):  # an interrupt struck during reallocation
                self._handle_return(structs.NEEDS_CAPACITY)
            elif any(shard.filled < shard.states for shard in self.shards):
                rehash(self, end)
            elif self.states >= self._reshape_at:
                self._review_shape()
            else:
                self._explore(start, end)
        return self._status

    def _review_shape(self) -> None:
        reshape_at = threshold(RESHAPE_AT, low=10)
        is_early = self.states < reshape_at
        self._maintenance = reshape(self, WASTE_EARLY if is_early else WASTE, is_early)
        self._reshape_at = max(PLANNED_GROWTH * self.states, reshape_at)

    @property
    def is_resizing(self) -> bool:
        return self._maintenance is not None or any(shard.filled < shard.states for shard in self.shards)

    @property
    def all_in_memory(self) -> MemorySearch:
        return self

    @property
    def unreduced(self) -> MemorySearch:
        return self

    def replace_code(self, step: int, check: int) -> None:
        self.control.step = step
        self._checks.fields.check = check

    @property
    def status(self) -> SearchStatus:
        return self._status

    @property
    def states(self) -> int:
        return sum(shard.fields.states for shard in self.shards)

    @property
    def transitions(self) -> int:
        return sum(shard.fields.transitions for shard in self.shards)

    @property
    def depth(self) -> int:
        return self.control.depth

    @property
    def frontier(self) -> int:
        return self.states - sum(shard.fields.expanded for shard in self.shards)

    @property
    def counts(self) -> Counts:
        terminal = sum(shard.fields.terminal for shard in self.shards)
        quiescent = sum(shard.fields.quiescent for shard in self.shards)
        by_rule = np.sum([(shard.taken, shard.enabled, shard.fresh) for shard in self.shards], axis=0)
        return Counts(self.transitions, terminal, quiescent, *by_rule)

    @property
    def memory(self) -> int:
        rounds = self.control.rounds * 8 * SHARDS * (SHARDS + 1)
        levels = (self.depth + 2) * 8 * SHARDS
        skips = self.skip_bytes * self.frontier
        queues = SHARDS * structs.QueueEntry.bytes * self.control.queue
        stored = self._buffer_bytes + self.tree.memory + self.tree.shape.root_nibbles * self.states // 2
        return stored + skips + queues + self.buckets.memory + rounds + levels

    @property
    def skip_bytes(self) -> int:
        """Bytes per sleep set. Only unexpanded states have one."""
        return self._kinds.skip_bytes

    @property
    def first_violation(self) -> list[int]:
        numbering = self.numbering()
        by_property = np.transpose([shard.violations.first for shard in self.shards])
        numbers = [-1] * len(by_property)
        for prop in np.flatnonzero((by_property >= 0).any(axis=1)).tolist():
            firsts = by_property[prop].tolist()
            numbers[prop] = min(numbering.number(k, state) for k, state in enumerate(firsts) if state >= 0)
        return numbers

    @property
    def error_state(self) -> int:
        numbering = self.numbering()
        failed = [(k, shard.fields.error) for k, shard in enumerate(self.shards)]
        return min((numbering.number(k, state) for k, state in failed if state >= 0), default=-1)

    def new_scratch(self) -> ScratchBuffers:
        """Allocate the buffers with which another thread can query this search."""
        return ScratchBuffers(structs.Scratch.new(), self.words, self._max_nodes, self.fanout, queue=0)

    # Queries

    def numbering(self) -> Numbering:
        cached = self._numbering
        if cached is not None and (cached.states, len(cached.starts)) == (self.states, self.depth + 3):
            return cached

        # A row for the start of each level up to the current one, one for the next level, and one for the end.
        starts = np.empty((self.depth + 3, SHARDS), np.int64)
        starts[:-2] = self._levels[: (self.depth + 1) * SHARDS].reshape(-1, SHARDS)
        starts[-2] = [shard.fields.level_end for shard in self.shards]
        starts[-1] = [shard.states for shard in self.shards]

        self._numbering = Numbering(starts)
        return self._numbering

    @property
    def initial_states(self) -> int:
        """Number of initial states, which have the lowest numbers."""
        return int(self.numbering().starts[1].sum())

    def state(self, index: int) -> NDArray[np.uint64]:
        return self._read(*self.numbering().locate(index))

    def level(self, index: int) -> int:
        return self.numbering().level(index)

    def path(self, index: int) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        shard, state = self.numbering().locate(index)
        states = [self._read(shard, state)]
        labels = []
        after_initial = self.numbering().starts[1]
        scratch = self.scratch.fields

        # No parent is stored with a state. It is found by expanding again the few states that may have reached it.
        while state >= after_initial[shard]:
            check_deadlines()
            label = np.zeros(1, np.int64)
            for source, begin, end in self._parent_ranges(shard, state):
                state = self.kernels.find_parent(self.control, scratch, source, begin, end, states[-1], label)
                if state >= 0:
                    break
            else:
                raise RuntimeError("a state has no parent: the steps of the model are not repeatable")
            shard = source
            states.append(self._read(shard, state))
            labels.append(int(label[0]))

        return np.stack(states[::-1]), np.array(labels[::-1], np.uint32)

    # Internals

    def _read(self, shard: int, state: int) -> NDArray[np.uint64]:
        words = np.empty(self.words, np.uint64)
        self.kernels.read_states(self.control, self.scratch.fields, shard, np.array([state], np.int64), 1, words)
        return words

    def _parent_ranges(self, shard: int, state: int) -> list[tuple[int, int, int]]:
        """Return the ranges that may contain the parent of a state, each as a shard, a first ID and an end.

        The records of rounds tell which range first reached it. A restored state has only its level to go by.
        """
        if state < self._restored[shard]:
            starts = self.numbering().starts[:-1]
            level = bisect_right(starts[:, shard], state) - 2
            return [(source, int(starts[level, source]), int(starts[level + 1, source])) for source in range(SHARDS)]

        rounds = self.control.rounds
        records = self._records[: rounds * SHARDS * (SHARDS + 1)].reshape(rounds, SHARDS, SHARDS + 1)
        round_index = bisect_right(records[:, shard, 1], state) - 1
        source = bisect_right(records[round_index, shard, 1:], state) - 1
        if round_index + 1 < rounds:
            end = int(records[round_index + 1, source, 0])
        else:
            end = int(self.shards[source].fields.begin)
        return [(source, int(records[round_index, source, 0]), end)]

    def _reserve(self, rules: int) -> None:
        """Reserve address space for the most states that can fit in the memory limit."""
        max_states = min(SHARDS * MAX_SHARD_STATES, max(1 << 12, self.limit // 8))
        states_per_round = 1
        if free_address_space() is not None:  # address space is limited: leave some for everything else
            max_states = min(max_states, max(1 << 12, self.limit // 42))
            states_per_round = 16

        # The system may refuse so much address space; then half as much is tried.
        while True:
            try:
                self._shard_memory = reserve(SHARDS * structs.Shard.size, np.int64).reshape(SHARDS, -1)
                self.shards = [self._new_shard(memory, rules, max_states) for memory in self._shard_memory]
                rounds = max_states // states_per_round
                self._levels = reserve((rounds + 2) * SHARDS, np.int64, huge=False)
                self._records = reserve(rounds * SHARDS * (SHARDS + 1), np.int64, huge=False)
                break
            except MemoryError:
                if max_states < 1 << 16:
                    raise
                max_states //= 2

        self.max_states = max_states
        self.max_rounds = max_states // states_per_round
        self.buckets = Buckets(self.limit)
        self.scratch = self.new_scratch()
        per_shard = scratch_bytes(self.words, self.tree.shape.nodes, self.fanout)
        self._buffer_bytes = self._kinds.by_label.nbytes + SHARDS * per_shard

    def _new_shard(self, memory: NDArray[np.int64], rules: int, max_states: int) -> Shard:
        return Shard(
            structs.Shard(memory),
            words=self.words,
            nodes=self._max_nodes,
            fanout=self.fanout,
            rules=rules,
            parts=self._checks.parts,
            max_states=max_states,
            queue=MAX_QUEUE,
        )

    def _init_control(self, step: int) -> None:
        libc = ctypes.CDLL(None)
        self.control = structs.Control(reserve(structs.Control.size, np.int64))  # aligned to a cache line
        self.control.set(
            step=step,
            checks=self._checks.fields,
            words=self.words,
            fanout=self.fanout,
            rules=self._situation_of.size,
            kind_of=self._kinds.by_label,
            sleep_sets=self._kinds.sleep_sets,
            situation_of=self._situation_of,
            relevant=self._relevant,
            checked_words=int(np.max(np.flatnonzero(self._relevant), initial=-1)) + 1,
            tree=self.tree.fields,
            shards=self._shard_memory,
            shard_count=SHARDS,
            levels=self._levels,
            records=self._records,
            queue=MIN_QUEUE,
            min_queue=MIN_QUEUE,
            max_queue=MAX_QUEUE,
            sched_yield=ctypes.cast(libc.sched_yield, ctypes.c_void_p).value or 0,
            clock=ctypes.cast(libc.clock_gettime, ctypes.c_void_p).value or 0,
            clock_id=time.CLOCK_MONOTONIC,
            threads=1,
            depth=-1,
        )

    def _seed(self, initial: NDArray[np.uint64]) -> None:
        self._store(initial)
        self.begin_level()

    def add_level(self, blocks: Iterable[NDArray[np.uint64]]) -> None:
        """Install ``blocks`` as the next level, without expanding or counting anything. Raises ``MemoryError``."""
        self.leave_level()
        for block in blocks:
            self._store(block)
        self.begin_level()
        self._restored = [shard.states for shard in self.shards]

    def leave_level(self) -> None:
        """Mark the current level as expanded."""
        for shard in self.shards:
            shard.fields.expanded = shard.fields.begin = shard.fields.level_end

    def _store(self, states: NDArray[np.uint64]) -> None:
        """Add states to the next level. Each row may end with the kind of the incoming step."""
        count, width = states.shape
        buffer = np.zeros(min(count, MAX_QUEUE) * width + structs.LANES, np.uint64)

        stored = 0
        while stored < count:
            self._require_capacity(count)
            chunk = states[stored : stored + MAX_QUEUE]
            buffer[: chunk.size] = chunk.ravel()
            stored += self.kernels.seed(self.control, buffer, len(chunk), width)
            for shard in self.shards:
                shard.fields.stage = structs.TO_ABSORB
            self._require_capacity(count)
            self.kernels.absorb_all(self.control)
            for shard in self.shards:
                shard.filled = shard.states

    def begin_level(self) -> None:
        """Make the newest states the current level."""
        self.kernels.begin_level(self.control)
        run_to_end(ensure_capacity(self))

    def _require_capacity(self, count: int) -> None:
        if not run_to_end(ensure_capacity(self)):
            raise MemoryError(f"{self.limit >> 20} MB are too little for {plural(count, 'initial state')}")
        rehash(self, float("inf"))

    @property
    def useful_threads(self) -> int:
        return self.pool.size if self.states >= threshold(PARALLEL_FROM, low=0) else 1

    def _explore(self, start: float, end: float) -> None:
        """Run the kernels until the time ``end``, or until maintenance is needed."""
        before = self.transitions
        is_early = before < threshold(SLEEP_SETS_AFTER, low=0)
        # Skipping edges saves less than the log does, which spares the graph a second expansion.
        # Sleep sets change where rounds end, and within a round, the clock and the threads decide where it pauses.
        # They also decide when a full log is dropped, so that counts only from the next milestone on.
        is_logged = self.log is not None or self._had_log_at_milestone
        if self._footprints is not None and not is_early and not is_logged and self._has_ended_round():
            self._enable_sleep_sets(self._footprints())

        # The kernels count transitions, so the measured rate turns the time into a budget.
        budget = before + threshold(max(1000, int(self._rate * min(_SLICE, end - start))), low=100)
        budget = min(budget, self._milestone)
        awaits_sleep_sets = self._footprints is not None and (is_early or not is_logged)
        self.control.budget = min(budget, SLEEP_SETS_AFTER) if awaits_sleep_sets else budget
        reason = self._run_kernels()
        if reason == structs.PAUSED:
            self._rate = (self.transitions - before + 1) / max(time.perf_counter() - start, 1e-6)

        if self.log is not None and (not self.log.is_complete or self.memory > self.limit // 2):
            self.drop_log()
        for shard in self.shards:  # expanded states need no sleep sets
            release(shard.skips, self.skip_bytes * shard.released, self.skip_bytes * shard.fields.expanded)
            shard.released = shard.fields.expanded
        self._handle_return(reason)

        is_between_rounds = reason == structs.PAUSED and self._has_ended_round()
        is_over = self._status is not SearchStatus.RUNNING
        if self.transition_words and (is_over or (is_between_rounds and self.transitions >= self._milestone)):
            self._pass_milestone()

    def _has_ended_round(self) -> bool:
        return all(shard.fields.begin == shard.fields.expanded for shard in self.shards)

    def _pass_milestone(self) -> None:
        spend(SUCCESSOR_WORD, (self.transitions - self._charged) * self.transition_words)
        self._charged = self.transitions
        self._milestone = int(_MILESTONE_GROWTH * self.transitions) + 1
        self._had_log_at_milestone = self.log is not None
        self.is_between_milestones = False

    def _continue_maintenance(self, task: Maintenance, end: float) -> None:
        """Run ``task`` until the time ``end``. If an interrupt abandons it, it restarts when it is next needed."""
        self._maintenance = None
        try:
            next(task)
            while time.perf_counter() < end:
                next(task)
            self._maintenance = task
        except StopIteration as outcome:
            if not outcome.value:
                self._status = SearchStatus.OUT_OF_MEMORY
        except MemoryError:  # no address space; like an interrupt, this leaves the stored states intact
            self._status = SearchStatus.OUT_OF_MEMORY

    def _run_kernels(self) -> int:
        threads = self.useful_threads
        self.control.threads = threads
        self.control.abort = self.control.arrived = self.control.next_shard = 0
        self.control.pause_at = time.clock_gettime_ns(time.CLOCK_MONOTONIC) + int(_MAX_SLICE * 1e9)

        try:
            return self.pool.run(threads, lambda thread: self.kernels.run(self.control))
        except BaseException:
            # The other threads would wait for this one forever.
            self.control.abort = 1
            self.pool.wait()
            raise
        finally:
            self.control.pause_at = 0
            for shard in self.shards:
                shard.filled = shard.states

    def _enable_sleep_sets(self, footprints: Sequence[Footprint]) -> None:
        self._kinds.learn(footprints)  # all existing sleep sets are empty, so their size may change
        self.control.set(
            kind_of=self._kinds.by_label,
            skip_bytes=self._kinds.skip_bytes,
            skip_options=self._kinds.has_marks << structs.MARK_BIT,
        )
        self._footprints = None

    def _handle_return(self, reason: int) -> None:
        if reason == structs.NEEDS_CAPACITY:
            self._maintenance = ensure_capacity(self)
        self._status = _STATUS_BY_REASON.get(reason, self._status)
