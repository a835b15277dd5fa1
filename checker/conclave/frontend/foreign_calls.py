"""Mistakes for calls of unsupported functions, with advice on what to write instead."""

from __future__ import annotations

from typing import Any

from conclave.base.errors import ModelMistake
from conclave.frontend.core import Node

_REMEDIES = {
    "ever": "ever(...) is about earlier states, which a state does not store: use --engine every-n",
    "getattr": "write the attribute: self.name",
    "setattr": "write the assignment: self.name = ...",
    "hasattr": "every variable that is declared exists; for a union of classes, use isinstance",
    "id": "compare values with ==",
    "hash": "compare values with ==",
}


class ForeignCall(ModelMistake):
    """A call of an unsupported function. It is harmless in a branch that the parameters disable."""


def foreign_call(function: Any, name: str, node: Node) -> ModelMistake:
    """Return the mistake for calling ``function``, which the source refers to as ``name``."""
    module = getattr(function, "__module__", None) or ""
    remedy = _REMEDIES.get(name.rpartition(".")[2], "write out what you need as a method or a function of your own")
    if module == "random" or name.startswith("random.") or ".random." in name:
        remedy = "draw a parameter of the rule: @rule(i=Node, x=Uniform(Range(6)))"
    elif module == "time" or name.startswith("datetime."):
        remedy = "time passes by itself: declare a Timer, and ask whether it has run out"
    return ForeignCall(f"a call of {name}, which is no function of the model", remedy, node.position)
