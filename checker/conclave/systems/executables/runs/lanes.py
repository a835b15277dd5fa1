"""Takes the slices of a search on several cores, and yields their runs in the same order as one core would.

The slices of a *round* all begin with the knowledge of the earlier rounds, so none depends on another.
"""

import time
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack
from copy import deepcopy
from functools import partial
from itertools import count
from typing import Any

from conclave.base.channel import Channel
from conclave.base.deadline import without_deadlines
from conclave.base.worker import Worker
from conclave.systems.executables.runs.search import Knowledge, Search, Slice, Summary

ROUND = 8
"""The slices of a round, and so the most cores. The first round has a single one, which finds the places."""
_SECONDS_ALONE = 1.0
"""Most violations come sooner, and further nodes may take long to start."""


def take_slices(
    search: Search, seed: int, knowledge: Knowledge, cores: int, open_names: Callable[[], frozenset[str]]
) -> Generator[Summary | None]:
    """Yield runs forever, and None after each round. The knowledge grows with each round."""
    started = time.monotonic()
    numbers = count()
    workers: list[Worker] = []
    with ExitStack() as stack:
        for size in (1 if not k else ROUND for k in count()):
            parts = [Slice(seed, next(numbers), deepcopy(knowledge), open_names()) for _ in range(size)]
            while parts:
                while len(workers) < min(cores, ROUND) - 1 and time.monotonic() > started + _SECONDS_ALONE:
                    workers.append(stack.enter_context(Worker("the live runs", partial(_serve, search))))
                busy = workers[: len(parts) - 1]
                own, *others = (parts.pop(0) for _ in range(1 + len(busy)))
                for worker, part in zip(busy, others, strict=True):
                    worker.send(part)
                yield from search.take(own)
                knowledge.learn(own.knowledge)
                for worker in busy:
                    yield from _results(search, worker, knowledge)
            yield None


def _results(search: Search, worker: Worker, knowledge: Knowledge) -> Iterator[Summary]:
    while isinstance(message := worker.receive(), Summary):
        yield message
    learned, count, repetitions = message
    knowledge.learn(learned)
    deviations = _deviations_of(search)
    deviations.count += count
    deviations.repetitions += repetitions


def _serve(search: Search, channel: Channel) -> None:
    deviations = _deviations_of(search)
    with without_deadlines():
        while True:
            part = channel.receive()
            before = deviations.count, deviations.repetitions
            for summary in [*search.take(part)]:  # the channel would be full while the other process is at work
                channel.send(summary)
            channel.send((part.knowledge, deviations.count - before[0], deviations.repetitions - before[1]))


def _deviations_of(search: Search) -> Any:
    behavior: Any = search.rules.model._tables.behavior
    return behavior.dialogues.processes.deviations
