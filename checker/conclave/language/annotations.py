"""Evaluation of the field annotations of dataclasses and named tuples."""

from __future__ import annotations

import sys
from types import FrameType
from typing import Any, ForwardRef

from conclave.language.data_types import field_names
from conclave.language.source_positions import is_checker_file, mistake_here


def annotations_of(cls: type) -> dict[str, Any]:
    """Return the evaluated annotation of each field of a dataclass or named tuple.

    String annotations can refer to the module of the class and to the body of the model that is being declared.
    """
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and is_checker_file(frame.f_code.co_filename):
        frame = frame.f_back
    caller_scope = {**frame.f_globals, **frame.f_locals} if frame is not None else {}
    annotations = {}
    for name in field_names(cls):
        owner = next((base for base in cls.__mro__ if name in vars(base).get("__annotations__", {})), None)
        if owner is None:
            raise mistake_here(f"{cls.__name__}.{name} has no type", "derive the class from typing.NamedTuple")
        annotation = owner.__annotations__[name]
        annotation = annotation.__forward_arg__ if isinstance(annotation, ForwardRef) else annotation
        scope = caller_scope | vars(sys.modules.get(owner.__module__, object))
        try:
            for _ in range(2):  # A quoted annotation is stringified again under PEP 563.
                annotation = eval(annotation, scope) if isinstance(annotation, str) else annotation
            annotations[name] = annotation
        except NameError as error:
            remedy = f"define {error.name} above the place where {cls.__name__} is used"
            raise mistake_here(f"the type of {cls.__name__}.{name}: {error}", remedy) from None
    return annotations
