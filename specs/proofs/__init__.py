"""Lemmas and ranking functions that prove the shipped models for every number of nodes.

Each proof is one file with one class, ``Proof``, which continues the body of the model's class (see ``ProofIn``).
``Proof`` cannot derive from the model, because the model's own subclasses must inherit the lemmas; only type checkers
see the model as its base. ``ring.py`` is a short example.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from importlib import import_module
from types import FunctionType
from typing import Any

from conclave.base.annotations import copy_annotations
from conclave.specs.ends import ENDS, ENDS_AFTER_CRASHES

__all__ = ["ENDS", "ENDS_AFTER_CRASHES", "ProofIn"]


@dataclass(frozen=True)
class ProofIn:
    """A marker in a model's class body that adds the methods of a ``Proof`` class to the model.

    file: the name of the proof's module in this package.
    names: the globals of the model's module. The methods use them, so a copy of a model is proved with its own enums.
    """

    file: str
    names: Mapping[str, Any]

    def __set_name__(self, model: type, _: str) -> None:
        module = import_module(f"{__name__}.{self.file}")
        names = {**self.names, **vars(module)}
        for name, member in vars(module.Proof).items():
            if isinstance(member, FunctionType) and not name.startswith("__") and name not in vars(model):
                method = FunctionType(member.__code__, names, name, member.__defaults__)
                method.__module__, method.__qualname__ = model.__module__, f"{model.__qualname__}.{name}"
                copy_annotations(member, method)
                vars(method).update(vars(member))
                setattr(model, name, method)
