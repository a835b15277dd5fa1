"""Calls the native successor function on a single state, for Python code that steps through a model."""

import ctypes

import numpy as np
from numpy.typing import NDArray

Words = NDArray[np.uint64]

_STEP = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_void_p] * 3, ctypes.c_uint64, ctypes.c_void_p)


def successors(step: int, state: Words, fanout: int, kinds: int) -> tuple[Words, NDArray[np.uint32]] | None:
    """Return the successors of a packed state and their labels, or None on a model error.

    step: the address of the function that ``add_step`` emits.
    kinds: the address of its ``kinds`` array.
    """
    states = np.empty((fanout + 1, state.size), np.uint64)
    labels = np.empty(fanout + 1, np.uint32)
    count = _STEP(step)(state.ctypes.data, states.ctypes.data, labels.ctypes.data, 0, kinds)
    if count < 0:
        return None
    return states[:count], labels[:count]
