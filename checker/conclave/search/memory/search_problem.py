"""What is searched: native steps and checks, and what is to be counted and checked."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, fields, replace
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from conclave.search.memory.memory_search import MemorySearch
    from conclave.search.memory.sleep_sets import Footprint


@dataclass(frozen=True)
class SearchProblem:
    """The arguments of ``MemorySearch`` that say what is searched, and mean the same."""

    step: int
    check: int
    words: int
    fanout: int
    initial: NDArray[np.uint64]
    rule_start: NDArray[np.uint32]
    situation_of: NDArray[np.uint8]
    always: int
    quiescent: int
    terminal: int
    relevant: NDArray[np.uint64] | None = None

    def digest(self, code: str) -> str:
        """A digest of all that is asked, the same in every process. code: of what the steps and the check do.

        Whatever is added to a problem is part of it, except the addresses of the code and rules that have no step.
        """
        has_steps = self.rule_start[1:] > self.rule_start[:-1]
        shorter = replace(self, rule_start=self.rule_start[1:][has_steps], situation_of=self.situation_of[has_steps])
        digest = hashlib.sha256(code.encode())
        for field in fields(self):
            if field.name not in ("step", "check"):
                value = getattr(shorter, field.name)
                digest.update(f" {field.name} ".encode())
                digest.update(repr(value).encode() if value is None or isinstance(value, int) else value.tobytes())
        return digest.hexdigest()

    def search(
        self,
        memory: int,
        threads: int | None = None,
        footprints: Callable[[], Sequence[Footprint]] | None = None,
        decided_after: int | None = None,
        for_graph: bool = False,
    ) -> MemorySearch:
        """A search in memory. Raises ``MemoryError`` if not even the initial states fit.

        for_graph: the state graph will be needed; see ``MemorySearch.note_transitions``.
        """
        from conclave.search.memory.memory_search import MemorySearch

        search = MemorySearch(
            **vars(self), memory_limit=memory, decided_after=decided_after, threads=threads, footprints=footprints
        )
        if for_graph:
            search.note_transitions()
        return search
