"""Calls compiled kernels on NumPy arrays."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.annotations import own_annotations
from conclave.base.numerals import plural
from conclave.base.waiting import await_result, start_in_thread
from conclave.semantics.native.kernels.kernel_language import arrays
from conclave.semantics.native.kernels.load_kernels import load_kernels

MIN_BYTES_FOR_THREAD = 1 << 25
"""On arguments of this size, a kernel may run long enough to delay Ctrl-C noticeably."""


def call(kernel: Callable[..., int], *arguments: NDArray[Any] | int) -> int:
    """Run the machine code of ``kernel`` and return its result.

    A large call runs in a thread, so that Ctrl-C and deadlines can interrupt the wait; the thread then finishes
    unobserved. Raise ``TypeError`` if an array has the wrong element size or is not contiguous.
    """
    raw_arguments = []
    size = 0
    for width, argument in zip(_widths(kernel), arguments, strict=True):
        if width == 0:
            raw_arguments.append(int(argument))
            continue
        assert isinstance(argument, np.ndarray)
        if argument.itemsize != width or not argument.flags.c_contiguous:
            raise TypeError(
                f"{kernel.__name__} takes arrays of {plural(width, 'byte')} an element, not {argument.dtype}"
            )
        raw_arguments.append(argument.ctypes.data)
        size += argument.nbytes

    native: Callable[..., int] = getattr(load_kernels(), kernel.__name__)

    def run(_: object = arguments) -> int:  # an abandoned thread must keep the arrays alive
        return native(*raw_arguments)

    if size < MIN_BYTES_FOR_THREAD:
        return run()
    return await_result(start_in_thread(run))


@cache
def _widths(kernel: Callable[..., int]) -> tuple[int, ...]:
    """Return the element size in bytes of each parameter, or 0 for an integer."""
    kinds = [kind for name, kind in own_annotations(kernel).items() if name != "return"]
    return tuple(arrays[kind].bits // 8 if kind in arrays else 0 for kind in kinds)
