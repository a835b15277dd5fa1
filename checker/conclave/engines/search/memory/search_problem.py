"""The input of a search: native step and check functions, and the initial states."""

import hashlib
from dataclasses import dataclass, fields, replace
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray


@dataclass(frozen=True)
class SearchProblem:
    """The compiled steps and properties of a model, and its initial states.

    step: address of ``int64 step(const uint64* state, uint64* out, uint32* labels, uint64 skip, const uint32* kinds)``.
        It writes the labels of the enabled steps in ascending order, and their successors. It returns their number,
        which is negative on a model error. If the group of a label (the low five bits of its kind) is in ``skip``, it
        omits the successor and adds 2^32 to the result. Without footprints, ``skip`` is 0.
    check: address of ``uint64 check(const uint64* state, uint64 part)``. It returns a bit for each violated property of
        a part, which comprises ``PER_CHECK`` properties.
    words: 64-bit words per state.
    fanout: maximum number of successors of a state.
    initial: shape (k, words). Duplicates are merged.
    rule_start: rule r has the labels from ``rule_start[r]`` to ``rule_start[r + 1]``.
    situation_of: by rule, the situation (see ``structs``) of a state in which only that rule is enabled.
    always, quiescent, terminal: masks of the properties to check in all, in quiescent and in terminal states.
    relevant: by word, the bits that the ``always`` properties depend on; by default all. These properties are checked
        only in states that differ from their parent in such a bit.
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
        """Return a digest of the problem and its ``code`` that is the same in every process.

        It covers all fields, except for code addresses and rules without steps.
        """
        has_steps = self.rule_start[1:] > self.rule_start[:-1]
        normalized = replace(self, rule_start=self.rule_start[1:][has_steps], situation_of=self.situation_of[has_steps])

        digest = hashlib.sha256(code.encode())
        for field in fields(self):
            if field.name not in ("step", "check"):
                value = getattr(normalized, field.name)
                digest.update(f" {field.name} ".encode())
                if value is None or isinstance(value, int):
                    digest.update(repr(value).encode())
                else:
                    digest.update(value.tobytes())
        return digest.hexdigest()
