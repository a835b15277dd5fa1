"""The annotations of the fields of a class, as objects."""

from __future__ import annotations

import sys
from types import FrameType
from typing import Any, ForwardRef

from conclave.language.data_types import field_names
from conclave.language.source_places import is_tool, mistake_here


def annotations_of(cls: type) -> dict[str, Any]:
    """By field of a dataclass or named tuple, its annotation.

    One that is a string may name what the module of the class has, or the body of the model that is being declared.
    """
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and is_tool(frame.f_code.co_filename):
        frame = frame.f_back
    around = {**frame.f_globals, **frame.f_locals} if frame is not None else {}
    found = {}
    for name in field_names(cls):
        owner = next((base for base in cls.__mro__ if name in vars(base).get("__annotations__", {})), None)
        if owner is None:
            raise mistake_here(f"{cls.__name__}.{name} has no type", "derive the class from typing.NamedTuple")
        written = owner.__annotations__[name]
        written = written.__forward_arg__ if isinstance(written, ForwardRef) else written
        scope = around | vars(sys.modules.get(owner.__module__, object))
        try:
            for _ in range(2):  # what is written in quotes may have been made a string once more
                written = eval(written, scope) if isinstance(written, str) else written
            found[name] = written
        except NameError as problem:
            remedy = f"define {problem.name} above the place where {cls.__name__} is used"
            raise mistake_here(f"the type of {cls.__name__}.{name}: {problem}", remedy) from None
    return found
