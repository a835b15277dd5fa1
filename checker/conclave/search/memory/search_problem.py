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
    """The compiled steps and properties of a model, and its initial states.

    step: address of ``int64 step(const uint64* state, uint64* out, uint32* labels, uint64 skip, const uint32* kinds)``,
        which writes the labels of all steps, which ascend, and their successors, and returns their number, or a
        negative number where a step of this state is a model error. It leaves out the successor of each step where
        ``skip`` has the bit of the number in the lowest five bits of the label's kind, and adds 2^32 to what it
        returns for each. Without footprints ``skip`` is always 0.
    check: address of ``uint64 check(const uint64* state, uint64 part)``, a bit for each property of a part that is
        violated; a part is ``PER_CHECK`` properties.
    words: 64-bit words per state. fanout: the most successors of a state.
    initial: (k, words); duplicates are merged.
    rule_start: (rules + 1); rule r owns the labels from ``rule_start[r]`` to ``rule_start[r + 1]``.
    situation_of: (rules); the situation (see ``structs``) of a state that has steps of this rule only.
    always, quiescent, terminal: masks of the properties that matter in every state, in quiescent states, in
        states without any step. The check of every state is called only if ``always`` is not 0.
    relevant: (words); the bits of a state that decide which properties of ``always`` are violated. All bits by
        default. A state is checked only if they are not as in the state before.
    """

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

        search = MemorySearch(self, memory, decided_after, threads, footprints)
        if for_graph:
            search.note_transitions()
        return search
