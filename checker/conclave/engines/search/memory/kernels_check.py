"""Checks the properties of a state, and records the first violation of each.

``semantics/native/predicates.py`` generates the check function for each model. One call evaluates one *part* of the
properties and returns a bit for each violated one.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.fields import Structs
from conclave.semantics.native.kernels.kernel_language import kernel
from conclave.semantics.native.kernels.kernel_machine import call_check, trailing_zeros
from conclave.semantics.native.kernels.structs import Checks, Violations


@kernel
def check_state(checks: Checks, situation: int, words: int, violations: Structs[Violations], state: int) -> None:
    """Record ``state``, whose words are at the address ``words``, for each property that it is the first to violate."""
    parts = checks.partitions
    for part in range(parts):
        recorded = violations[part]
        pending = checks.masks[parts * situation + part] & ~recorded.violated
        # Once all properties of a part are violated, its function is not called again.
        if pending != 0:
            violated = call_check(checks.check, words, part) & pending
            recorded.violated |= violated
            while violated != 0:
                recorded.first[trailing_zeros(violated)] = state
                violated &= violated - 1
