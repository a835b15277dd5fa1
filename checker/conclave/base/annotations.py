"""Reads annotations. No other module does, since Python keeps them differently from 3.14 on (PEP 649)."""

import inspect
import sys
from collections.abc import Callable
from types import FunctionType
from typing import Any


def own_annotations(owner: type | Callable[..., object]) -> dict[str, Any]:
    """Return the annotations of a function, or those in the body of a class, without those of its bases.

    An annotation that names something undefined is a string or a ``ForwardRef``.
    """
    if sys.version_info >= (3, 14):
        import annotationlib

        return annotationlib.get_annotations(owner, format=annotationlib.Format.FORWARDREF)
    return inspect.get_annotations(owner)


def copy_annotations(source: Callable[..., object], target: FunctionType) -> None:
    """Give a function the annotations of another, without evaluating those that Python defers."""
    if sys.version_info >= (3, 14) and source.__annotate__ is not None:
        target.__annotate__ = source.__annotate__
    else:
        target.__annotations__ = own_annotations(source)
