"""Why the shipped algorithms are right for every number of nodes: their lemmas and measures, a file for each model.

A file here has one class, ``Proof``, that continues the body of the model's class. It cannot derive from the model,
which has to hand the lemmas on to its own subclasses: only type checkers take the model for its base.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from importlib import import_module
from types import FunctionType
from typing import Any

ENDS = ("termination", "agreement", "no stuck state")
"""What follows from the way in which elections end."""


@dataclass(frozen=True)
class ProofIn:
    """In the body of a model's class: the methods of the proof in ``file`` are its own.

    names: those of the model's module. The methods read these, so that a copy of a model is proved with its own enums.
    """

    file: str
    names: Mapping[str, Any]

    def __set_name__(self, model: type, _: str) -> None:
        module = import_module(f"{__name__}.{self.file}")
        names = {**self.names, **vars(module)}
        for name, written in vars(module.Proof).items():
            if isinstance(written, FunctionType) and not name.startswith("__") and name not in vars(model):
                method = FunctionType(written.__code__, names, name, written.__defaults__)
                method.__module__, method.__qualname__ = model.__module__, f"{model.__qualname__}.{name}"
                method.__annotations__ = written.__annotations__
                vars(method).update(vars(written))
                setattr(model, name, method)
