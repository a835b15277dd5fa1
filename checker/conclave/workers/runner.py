"""The owner of a check's deadline, memory and tasks. Only the portfolio of ``auto`` schedules workers of its own.

* Cores. A task runs in a worker. With ``--threads 1``, it takes turns with the main search in this process.
* Memory. A search gets the limit, less a reserve for Python and the compilers. If all processes together come near the
  limit, tasks are *evicted*: they lose their worker, but keep their values. So a task never costs the main search its
  memory. If the check needs an evicted task after all, ``finish`` repeats it in this process.
* Machines. With ``--cluster``, the attempts of a timed check also get workers on Ray (``cluster.py``).
* Time. What goes by ``--seconds`` reads ``elapsed``, so a test can give its own clock.

The runner has no thread. It acts whenever the check polls a deadline.
"""

import gc
import os
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import cached_property
from typing import TYPE_CHECKING

from conclave.base import budgets
from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, OutOfTime, check_deadlines, current_thread_id, on_each_poll
from conclave.base.process_memory import own_bytes_beyond, proportional_bytes, resident_bytes, with_descendants
from conclave.language.model import Model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.workers.log import new_entry

if TYPE_CHECKING:
    from conclave.workers.cluster import ClusterWorkers
    from conclave.workers.task import Task

Work = Callable[[], Iterator[object]]

_POLL_SECONDS = 0.02
"""A process allocates some megabytes in this time."""
_FASTEST_GROWTH = 4 << 30
"""The bytes that one core can fill in a second, on huge pages."""

_ACTIVE: ContextVar[Runner | None] = ContextVar("runner", default=None)


class Runner:
    """Forks, pauses and evicts the workers of one check, and of the checks of wider limits within it.

    clock: returns the seconds since the start of the check.
    gauge: returns the bytes that all its processes use.
    """

    def __init__(
        self, request: Request, clock: Callable[[], float] | None = None, gauge: Callable[[], int] | None = None
    ) -> None:
        self.deadline = request.deadline
        self._clock = clock
        self._gauge = gauge or self._measure_memory
        self._threads = request.threads
        self._thread = current_thread_id()

        spare = max(0, request.memory - budgets.MIN_SEARCH_BYTES)
        self.reserved_memory = min(spare, budgets.RESERVED_BYTES) if request.question.is_single else 0
        self.search_memory = request.memory - self.reserved_memory
        self._eviction_memory = self.search_memory + budgets.RESERVED_BYTES - budgets.EVICTION_MARGIN_BYTES
        self._callers_memory = own_bytes_beyond(budgets.STARTUP_BYTES)

        self.cluster: ClusterWorkers | None = None
        self._tasks: list[Task] = []
        self._main_task: Task | None = None
        self._listener: Callable[[], None] | None = None
        self._next_poll = 0.0
        self._next_collection = 0.0
        self._has_room_until = 0.0
        self._is_busy = False

    @classmethod
    def of(cls, request: Request) -> Runner:
        """Return the runner of the check that is under way, or else a new one."""
        active = _ACTIVE.get()
        return active if active is not None and active._thread == current_thread_id() else cls(request)

    @contextmanager
    def in_charge(self) -> Iterator[Runner]:
        """Own the checks in the block. Blocks nest, and no task outlives the outermost one."""
        if _ACTIVE.get() is self:
            yield self
            return
        token = _ACTIVE.set(self)
        try:
            with on_each_poll(self.poll):
                yield self
        finally:
            _ACTIVE.reset(token)
            while self._tasks:
                self._tasks.pop().discard()

    @contextmanager
    def using(self, cluster: ClusterWorkers) -> Iterator[None]:
        """Offer a cluster to the checks in the block."""
        self.cluster = cluster
        try:
            yield
        finally:
            self.cluster = None
            cluster.stop()

    # Time.

    @property
    def elapsed(self) -> float:
        return self.deadline.elapsed if self._clock is None else self._clock()

    def after(self, seconds: float) -> Deadline:
        """Return a deadline that ends in so many seconds by the clock, even if that of the check ends sooner."""
        end = self.elapsed + seconds
        return Deadline(is_needless=lambda: self.elapsed >= end)

    # Tasks.

    @cached_property
    def cores(self) -> int:
        return self._threads or usable_cores()

    def task(self, work: Work, model: Model, engine: str = EXPLORER) -> Task:
        """Return a task for the question that is being asked. It runs only after ``launch`` or in ``finish``."""
        from conclave.workers.task import Task

        task = Task(new_entry(engine, model), work, model)
        self._tasks.append(task)
        return task

    def launch(self, task: Task) -> None:
        """Give a task a paused worker, if the memory and the system allow one. No compilation may be under way."""
        self._evict_cluster()
        if self._lacks_memory():
            return
        if self._threads == 1:
            task.run_here()
            return
        with suppress(OSError, OutOfTime):
            task.fork()

    def release(self, task: Task) -> None:
        """Discard a task, and forget it: its work may refer to all states of a search."""
        task.discard()
        self._tasks.remove(task)

    def wait(self, task: Task, until: Callable[[], bool] = bool) -> None:
        """Collect the values of a running task, until it ends or is evicted. Raises like ``check_deadlines``."""
        task.collect()
        while task.is_alive and not until():
            self.advance([task])

    def finish(self, tasks: Sequence[Task], until: Callable[[], bool] = bool) -> None:
        """Run tasks to their end, one on each core, while no main search runs. Raises like ``check_deadlines``."""
        waiting = list(tasks)
        running: list[Task] = []
        while (waiting or running) and not until():
            check_deadlines()
            if waiting and len(running) < self.cores:
                task = waiting.pop(0)
                if task.worker is None and task.started is None:
                    self.launch(task)
                task.set_paused(False)
                running.append(task)
            else:
                self.advance(running)
            running = [task for task in running if task.is_alive]

        for task in tasks:
            if task.worker is None and not until():
                self._finish_here(task, until)

    def _finish_here(self, task: Task, until: Callable[[], bool]) -> None:
        """Run a task in place of the main search. It keeps the limit of a search, and so is not evicted."""
        self._main_task = task
        self._collect_garbage()
        task.run_here()
        self.wait(task, until)

    def advance(self, tasks: Sequence[Task]) -> None:
        """Let running tasks work for a moment. No compilation may be under way. Raises like ``check_deadlines``."""
        from conclave.workers.task import advance

        check_deadlines()
        with self._busy():
            advance(tasks)
        self.poll()

    # Polls.

    @contextmanager
    def listening(self, listener: Callable[[], None]) -> Iterator[None]:
        """During the block, let each poll call ``listener``, which may read the tasks and abandon the main search."""
        self._listener = listener
        try:
            yield
        finally:
            self._listener = None

    def poll(self) -> None:
        if self._is_busy or time.perf_counter() < self._next_poll:
            return
        with self._busy():
            started = time.thread_time()
            lacks_memory = bool(self._tasks or self.reserved_memory) and self._lacks_memory()
            self._next_poll = _next_time(started)
            if lacks_memory:
                self._make_room()
            if self._listener is not None:
                self._listener()

    @contextmanager
    def _busy(self) -> Iterator[None]:
        """Ignore the polls in a block that deals with tasks already."""
        was_busy = self._is_busy
        try:
            self._is_busy = True
            yield
        finally:
            self._is_busy = was_busy

    # Memory.

    def _lacks_memory(self) -> bool:
        return self._gauge() > self._eviction_memory

    def _make_room(self) -> None:
        """Evict tasks until the rest fits: first those that are paused, and then the youngest."""
        self._evict_cluster()
        candidates = [task for task in self._tasks if task.is_alive and task is not self._main_task]
        candidates.sort(key=lambda task: task.is_paused)
        while candidates and self._lacks_memory():
            candidates.pop().evict()
        # A collection beside a worker would copy the pages that the two share.
        if not candidates and time.perf_counter() >= self._next_collection:
            self._collect_garbage()

    def _evict_cluster(self) -> None:
        """If memory is short, Ray's processes on this machine go before any task."""
        if self.cluster is not None and self.cluster.is_alive and self._lacks_memory():
            self.cluster.stop()

    def _collect_garbage(self) -> None:
        """Free the finished searches that cycles of references keep. The command rarely lets Python collect them."""
        from conclave.engines.search.memory.allocation import trim

        if gc.isenabled():  # it is disabled during the step of an actor
            started = time.thread_time()
            gc.collect()
            trim()
            self._next_collection = _next_time(started)

    def _measure_memory(self) -> int:
        """Return the bytes of all processes of the check. Far from the limit, a cheap upper bound stands in."""
        if time.perf_counter() < self._has_room_until:  # finding the descendants takes milliseconds
            return self._eviction_memory
        processes = [os.getpid()]
        if self._tasks or self.cluster:  # else none could be evicted, and a small check is spared the import
            from conclave.base.worker import worker_processes

            processes += with_descendants(*worker_processes())
        elif not own_bytes_beyond(self._callers_memory + self._eviction_memory):
            return self._eviction_memory
        upper_bound = sum(map(resident_bytes, processes)) - self._callers_memory
        if (room := self._eviction_memory - upper_bound) >= 0:
            self._has_room_until = time.perf_counter() + room / (_FASTEST_GROWTH * usable_cores())
            return upper_bound
        return sum(map(proportional_bytes, processes)) - self._callers_memory


def _next_time(started: float) -> float:
    """Return when to repeat a chore begun at this ``thread_time``, to spend at most a tenth of the time on it."""
    return time.perf_counter() + max(_POLL_SECONDS, 10 * (time.thread_time() - started))


def stated_memory(request: Request) -> int:
    """Return the limit that the user has given, of which a search within the check gets ``request.memory``."""
    return request.memory + Runner.of(request).reserved_memory


def detached(request: Request) -> Request:
    """Return the request for a task: it ends at the same time, but reports nothing and schedules no other work."""
    deadline = Deadline(request.deadline.seconds, request.deadline.started)
    return request.until(deadline).silent()
