"""The parts of a search as actors of a Ray cluster, a processor each. States go from one to the other directly."""

from __future__ import annotations

import pickle
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.machines import Machines, cannot_work, demand_same
from conclave.native.machine_code import MachineCode
from conclave.native.probes import read_records
from conclave.search.cluster.cluster_search import PartLost
from conclave.search.cluster.part import Heard, Part, Words
from conclave.search.memory.search_problem import SearchProblem
from conclave.search.memory.sleep_sets import Footprint

_FEW = 20_000
"""States that are to be expanded next, about, up to which what is found passes through the process that asks."""

_PATIENCE = 10.0
"""Seconds in which no further worker has started, after which the search does without the rest."""


@dataclass(frozen=True)
class PartedProblem:
    """What a part has to know. assembly: of the step and the check, whose addresses mean nothing elsewhere."""

    assembly: str
    problem: SearchProblem
    footprints: Sequence[Footprint]
    conclave: str
    """The digest of the Conclave that asks."""


class Worker:
    """A part, in a process of its own, which may be on another machine."""

    def begin(self, problem: bytes) -> None:
        """Compile the steps."""
        self._asked: PartedProblem = pickle.loads(problem)
        demand_same(self._asked.conclave)
        self._code = MachineCode(self._asked.assembly, optimized=True)

    def take_part(self, part: int, parts: int, memory: int) -> None:
        """Have the initial states."""
        native = replace(self._asked.problem, step=self._code.address("step"), check=self._code.address("check"))
        self._part = Part(native, part, parts, memory, self._asked.footprints)

    def explore(self, is_next_level: bool, *received: Words) -> tuple[Heard | Words, ...]:
        """As the part does; first what it tells, then the rows for each part."""
        heard, rows = self._part.explore(is_next_level, received)
        return heard, *rows

    def explore_few(self, is_next_level: bool, *received: Words) -> tuple[Heard, list[Words]]:
        """The same, where there are so few states that whoever asks passes them on."""
        return self._part.explore(is_next_level, received)

    def do(self, name: str, *arguments: Any) -> Any:
        """Any other method of the part, or ``records``."""
        return getattr(self if name == "records" else self._part, name)(*arguments)

    def records(self) -> bytes:
        """What the probes in its code have recorded."""
        return read_records(self._code.address("recorded"))


class RayCrew:
    """Actors on the machines of a cluster.

    most: so many of them at most; as many as there are free processors if None. memory: bytes that they may take
    together of each machine. Raises ``NoProcessor`` if none has started by the deadline.
    """

    def __init__(
        self, machines: Machines, problem: PartedProblem, most: int | None, memory: int, deadline: Deadline
    ) -> None:
        self._machines, self._ray = machines, machines.ray
        free = max(1, machines.free)
        actor = self._ray.remote(num_cpus=1)(Worker)
        self._workers = [actor.remote() for _ in range(min(most or free, free))]
        self._telling: list[Any] = []
        try:
            self._start(self._ray.put(pickle.dumps(problem)), deadline)
            self.size, share = len(self._workers), machines.memory(memory)
            self._got([worker.take_part.remote(part, self.size, share) for part, worker in enumerate(self._workers)])
        except BaseException:
            self.close()
            raise
        self._incoming: list[list[Any]] = [[] for _ in self._workers]
        self._frontier = 0
        self._is_direct = False

    def _start(self, problem: Any, deadline: Deadline) -> None:
        """Keep the workers that start: another job may take a processor first, and a machine may go."""
        asked = [worker.begin.remote(problem) for worker in self._workers]
        self._machines.wait_for_any(asked, deadline)
        ready: list[Any] = []
        while len(ready) < len(asked):
            patience = _PATIENCE if deadline.left is None else min(_PATIENCE, deadline.left)
            more = self._ray.wait(asked, num_returns=len(ready) + 1, timeout=patience)[0]
            if len(more) == len(ready):
                break
            ready = more
        self._machines.release([worker for worker, one in zip(self._workers, asked, strict=True) if one not in ready])
        self._workers = [worker for worker, one in zip(self._workers, asked, strict=True) if one in ready]
        self._got(ready)

    def explore(self, is_next_level: bool) -> None:
        """Let all parts go on, with what they have found for each other.

        What many workers send to many are many objects, which take longer than a small level itself.
        """
        self._is_direct = self._frontier > _FEW
        if not self._is_direct:
            self._telling = [
                worker.explore_few.remote(is_next_level, *incoming)
                for worker, incoming in zip(self._workers, self._incoming, strict=True)
            ]
            return
        answers = [
            worker.explore.options(num_returns=self.size + 1).remote(is_next_level, *incoming)
            for worker, incoming in zip(self._workers, self._incoming, strict=True)
        ]
        self._telling = [answer[0] for answer in answers]
        self._incoming = [[answer[part + 1] for answer in answers] for part in range(self.size)]

    def heard(self, seconds: float) -> list[Heard] | None:
        """What all of them tell after that; None if they do not within so many seconds."""
        if not self._are_ready(seconds):
            return None
        told = self._got(self._telling)
        if not self._is_direct:
            self._incoming = [[np.concatenate(rows)] for rows in zip(*(sent for _, sent in told), strict=True)]
            told = [heard for heard, _ in told]
        self._frontier = sum(one.left + one.found + one.sent for one in told)
        return told

    def ask(self, name: str, *arguments: Any) -> list[Any]:
        """What a method of each part gives."""
        sent = [self._ray.put(argument) for argument in arguments]
        return self._got([worker.do.remote(name, *sent) for worker in self._workers])

    def ask_one(self, part: int, name: str, *arguments: Any) -> Any:
        """What a method of one part gives."""
        return self._got([self._workers[part].do.remote(name, *arguments)])[0]

    def close(self) -> None:
        """End their work."""
        self._machines.release(self._workers)

    def _are_ready(self, seconds: float) -> bool:
        """Whether all workers have done what they were told last, or do within so many seconds."""
        return len(self._ray.wait(self._telling, num_returns=self.size, timeout=seconds)[0]) == self.size

    def _got(self, asked: list[Any]) -> list[Any]:
        from ray.exceptions import RayError, RayTaskError

        try:
            return list(self._ray.get(asked))
        except RayError as lost:
            if isinstance(lost, RayTaskError) and not isinstance(lost.cause, RayError):  # or it lacks what others sent
                raise lost.cause from None
            if "ModuleNotFoundError" in str(lost):
                raise UsageError(cannot_work(str(lost))) from None
            raise PartLost(str(lost)) from None
