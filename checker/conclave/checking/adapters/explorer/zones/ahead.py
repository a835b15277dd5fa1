"""Lets another process do a part of a large check of zones, ahead of its turn. It saves time, and changes no result."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import TYPE_CHECKING

from conclave.base.work import tallying
from conclave.language.model import Model
from conclave.questions.ahead import JobsAhead, key_of
from conclave.semantics.results.engine_names import EXPLORER
from conclave.workers.log import asking

if TYPE_CHECKING:
    from conclave.workers.task import Task


class PiecesAhead[T]:
    """Numbered pieces of work, which do not depend on each other. ``name`` is that of its row in ``--plan``."""

    def __init__(self, name: str, work: Callable[[int], T]) -> None:
        self._name = name
        self._work = tallying(None)(work)  # the agenda must not notice which process does it
        self._task: Task | None = None
        self._ahead = JobsAhead()

    def start(self, ahead: JobsAhead, model: Model, count: int = 1) -> None:
        """Begin the first ``count`` pieces in another process, if one is available."""

        def attempt() -> Iterator[T]:
            with suppress(Exception):  # the work is then repeated in its turn, and meets the same exception
                yield from map(self._work, range(count))

        self._ahead = ahead
        with asking(self._name):
            self._task = ahead.start_task(key_of(EXPLORER, model, self._name), model, attempt)

    def collect(self) -> list[T]:
        """Return the results so far. Call it now and then, since a full channel stops the other process."""
        return [] if self._task is None else self._task.collect()

    def results(self, count: int = 1) -> list[T]:
        """Return the results of the first ``count`` pieces, and compute those that are missing.

        This process works from the last piece down, until it meets the other.
        """
        last: list[T] = []
        if self._task is not None:
            while len(self.collect()) + 1 < count - len(last):
                last.insert(0, self._work(count - len(last) - 1))
            self._ahead.wait(self._task, count - len(last))
            self._task.stop()
        first = self.collect()[: count - len(last)]
        return [*first, *map(self._work, range(len(first), count - len(last))), *last]
