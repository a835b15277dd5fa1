"""Recovers the steps that a reduced search took without storing their states."""

import ctypes
from collections.abc import Sequence
from typing import TYPE_CHECKING

from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.evaluate_expr import apply_updates, evaluate
from conclave.semantics.transitions.system import CellState, TransitionSystem

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from conclave.engines.search.memory.memory_search import MemorySearch
    from conclave.semantics.native.compiled import NativeSystem
    from conclave.semantics.native.successors import Words

_MIN_STATES = 20_000
"""The size of a search from which its reduction is judged."""

_SAMPLE = 40
"""About this many states are sampled, from the later half of the search."""

_MIN_SAVING_SHARE = 0.2
"""The reduction pays off if it saves something at this share of their steps."""


def with_confluent_steps(
    native: NativeSystem, stored: Sequence[CellState], labels: NDArray[np.uint32]
) -> tuple[list[CellState], NDArray[np.uint32]]:
    """Return the steps that a path of stored states stands for: the state before each, and the labels."""
    import numpy as np

    system = native.system
    sources = list[CellState]()
    taken = list[int]()

    def take(state: CellState, label: int) -> CellState:
        sources.append(state)
        taken.append(label)
        return _successor(system, state, label)

    for state, label in zip(stored, labels.tolist(), strict=False):
        is_horizon = system.rules[system.block_of(label).rule] in HORIZONS  # such a transition is no step of the model
        after = state if is_horizon else take(state, label)
        for confluent in confluent_labels(native, native.layout.pack(state), native.layout.pack(after)):
            after = take(after, confluent)
    return sources, np.array(taken, np.uint32)


def confluent_labels(native: NativeSystem, stored: Words, successor: Words) -> list[int]:
    """Return the labels of the confluent steps that follow a step from a stored state."""
    import numpy as np

    from conclave.semantics.native.confluent import MAX_CONFLUENT_RUN

    forward = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_void_p] * 4)(native.address("forward"))
    labels = np.empty(MAX_CONFLUENT_RUN, np.uint32)
    kinds = np.zeros(native.system.labels + 1, np.uint32)
    arrays = stored.copy(), successor.copy(), labels, kinds  # copies, since ``forward`` works in place
    count = forward(*(array.ctypes.data for array in arrays))
    return list(map(int, labels[:count]))


def reduction_pays_off(native: NativeSystem, search: MemorySearch) -> bool | None:
    """Return whether many sampled steps are put off or followed by confluent ones; None for too few states."""
    if search.states < _MIN_STATES:
        return None
    import numpy as np

    from conclave.semantics.native.successors import successors

    kinds = np.zeros(native.system.labels + 1, np.uint32)
    states = map(search.state, range(search.states // 2, search.states, search.states // (2 * _SAMPLE)))

    is_saving = []
    for state in states:
        full = successors(native.address("step"), state, native.fanout, kinds.ctypes.data)
        reduced = successors(native.step, state, native.fanout, kinds.ctypes.data)
        if full and reduced:
            edges = zip(*full, strict=True)
            taken = reduced[1]
            is_saving += [
                label not in taken or bool(confluent_labels(native, state, target)) for target, label in edges
            ]
    return sum(is_saving) >= _MIN_SAVING_SHARE * len(is_saving)


def _successor(system: TransitionSystem, cells: CellState, label: int) -> CellState:
    """Take one step. Machine code would take all, and fail if another one is a model error."""
    first = system.block_of(label).first
    for instance in system.instances:
        if instance.label != first:
            continue
        is_enabled, *code = evaluate([instance.guard, *filter(None, [instance.message_code])], cells)
        if is_enabled and first + sum(code) == label:
            return apply_updates(instance, cells, evaluate([*instance.updates.values()], cells))
    raise AssertionError(f"the step {label} of a stored path is not enabled")
