"""Calls compiled kernels on NumPy arrays."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Future
from functools import cache
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.waiting import await_result
from conclave.native.kernels.kernel_language import arrays
from conclave.native.kernels.load_kernels import load_kernels

MIN_BYTES_FOR_THREAD = 1 << 25
"""On arguments of this size, a kernel may run long enough to delay Ctrl-C noticeably."""


def call(kernel: Callable[..., int], *arguments: NDArray[Any] | int) -> int:
    """Run the machine code of ``kernel`` and return its result.

    A large call runs in a thread, so that Ctrl-C and deadlines can interrupt the wait; the thread then finishes
    unobserved. Raise ``TypeError`` if an array has the wrong element size or is not contiguous.
    """
    raw_arguments, size = [], 0
    for width, argument in zip(_widths(kernel), arguments, strict=True):
        if width == 0:
            raw_arguments.append(int(argument))
            continue
        assert isinstance(argument, np.ndarray)
        if argument.itemsize != width or not argument.flags.c_contiguous:
            raise TypeError(f"{kernel.__name__} takes arrays of {width} bytes an element, not {argument.dtype}")
        raw_arguments.append(argument.ctypes.data)
        size += argument.nbytes
    native: Callable[..., int] = getattr(load_kernels(), kernel.__name__)
    if size < MIN_BYTES_FOR_THREAD:
        return native(*raw_arguments)
    return _call_in_thread(native, raw_arguments, arguments)


def _call_in_thread(native: Callable[..., int], raw_arguments: list[int], arguments: object) -> int:
    """Call ``native`` in a daemon thread that holds ``arguments``, so that the arrays outlive the call."""
    future: Future[int] = Future()

    def work(_: object) -> None:
        try:
            future.set_result(native(*raw_arguments))
        except BaseException as error:  # re-raised in the waiting thread
            future.set_exception(error)

    threading.Thread(target=work, args=(arguments,), name=native.__name__, daemon=True).start()
    return await_result(future)


@cache
def _widths(kernel: Callable[..., int]) -> tuple[int, ...]:
    """Return the element size in bytes of each parameter, or 0 for an integer."""
    kinds = [kind for name, kind in kernel.__annotations__.items() if name != "return"]
    return tuple(arrays[kind].bits // 8 if kind in arrays else 0 for kind in kinds)
