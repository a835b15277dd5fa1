"""Resolves the atoms of a formula, given as names or methods, to functions of the model."""

import difflib
import inspect
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.formulas.formula import Atom, Formula
from conclave.language.model import Model


def resolve_atoms(model: Model, formula: Formula) -> Formula:
    """Attach a function to each atom. A name refers to the model's method; ``UsageError`` if there is none."""
    if isinstance(formula, Atom):
        return replace(formula, predicate=_find_predicate(model, formula))
    return formula.rebuild(*(resolve_atoms(model, part) for part in formula.parts))


def _find_predicate(model: Model, atom: Atom) -> Callable[..., Any]:
    if atom.predicate is not None:
        # A bound method would keep its own model, but the predicate is called with the model to check.
        return getattr(atom.predicate, "__func__", atom.predicate)

    name = atom.name.replace(" ", "_")
    method = getattr(type(model), name, None)
    if inspect.isfunction(method):
        return method

    methods = [name for name, value in inspect.getmembers(type(model), inspect.isfunction) if not name.startswith("_")]
    close = difflib.get_close_matches(name, methods, 1)
    hint = f"did you mean {close[0]}?" if close else "write a method that returns a truth value"
    raise UsageError(f"{type(model).__name__} has no predicate {atom.name}; {hint}")
