"""Reads annotations. No other module does, since Python evaluates them only when they are read (PEP 649)."""

import annotationlib
import inspect
import re
from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any, NewType, TypeAliasType, TypeVar, get_args, get_origin

ANNOTATION_READERS = ("get_annotations", "get_type_hints")
"""The functions of the standard library that evaluate annotations."""
ANNOTATION_ATTRIBUTES = frozenset({"__annotations__", "__annotations_cache__", "__annotate__", "__annotate_func__"})
"""The names under which a class keeps its annotations. Reading the annotations may add one of them."""


def own_annotations(owner: type | Callable[..., object]) -> dict[str, Any]:
    """Return the annotations of a function, or those in the body of a class, without those of its bases.

    If a deferred annotation cannot be evaluated, all are strings, as under ``from __future__ import annotations``.
    """
    try:
        return annotationlib.get_annotations(owner)
    except NameError, AttributeError, TypeError:
        # Format.FORWARDREF would hide an undefined name inside of a value, as in Annotated[int, Node].
        return annotationlib.get_annotations(owner, format=annotationlib.Format.STRING)


def own_members(cls: type) -> dict[str, Any]:
    """Return ``vars(cls)`` without the annotations. A function holds them, which looks like a method."""
    return {name: value for name, value in vars(cls).items() if name not in ANNOTATION_ATTRIBUTES}


def is_alias(annotation: object) -> bool:
    """Return whether a ``type`` statement or ``NewType`` defines an annotation. A generic alias may have arguments."""
    return isinstance(get_origin(annotation) or annotation, TypeAliasType | NewType)


def alias_value(alias: Any) -> Any:
    """Return what an alias stands for, with the arguments of a generic alias filled in."""
    if isinstance(alias, NewType):
        return alias.__supertype__
    return with_type_arguments(alias.__value__, dict(zip(alias.__type_params__, get_args(alias), strict=False)))


def with_type_arguments(annotation: Any, arguments: Mapping[Any, Any]) -> Any:
    """Replace the type parameters in an annotation by their arguments."""
    if isinstance(annotation, TypeVar):
        return arguments.get(annotation, annotation)

    parameters = getattr(annotation, "__parameters__", ()) if arguments and get_origin(annotation) else ()
    if not parameters:
        return annotation
    return annotation[tuple(arguments.get(parameter, parameter) for parameter in parameters)]


def show_annotation(annotation: object) -> str:
    """Format an annotation without the names of modules, since a model's file is loaded under an internal name."""
    if isinstance(annotation, type):
        return annotation.__name__
    return re.sub(r"[^\s\[,]+\.(?=[^\W\d])", "", repr(annotation)) if get_origin(annotation) else repr(annotation)


def signature_of(function: Callable[..., object], follow_wrapped: bool = True) -> inspect.Signature:
    """Like ``inspect.signature``, which fails if an annotation names something undefined."""
    return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=annotationlib.Format.STRING)


def copy_annotations(source: FunctionType, target: FunctionType) -> None:
    """Give a function the annotations of another, without evaluating those that Python defers."""
    if source.__annotate__ is not None:
        target.__annotate__ = source.__annotate__
    else:
        target.__annotations__ = own_annotations(source)
