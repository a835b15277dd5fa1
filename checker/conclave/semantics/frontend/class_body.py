"""Lints the body of a model class for names defined twice and methods that are never called."""

import ast
import linecache
import re
import sys
from collections.abc import Iterator

from conclave.base.errors import ModelMistake
from conclave.language.classes.constructors import constructor_remedy
from conclave.language.model import Model
from conclave.semantics.frontend.source import body_of, node_position

_INITIALIZER = re.compile(r"_*(post_)?(init|initial|initiali[sz]e|set_?up)(_state|_values)?_*", re.IGNORECASE)
"""Names of methods that are meant to set the initial state."""


def defined_twice(cls: type) -> Iterator[ModelMistake]:
    """Yield a mistake for each definition that shadows an earlier one in the same class body."""
    body, file = body_of(cls)
    seen: dict[str, int] = {}
    for node in body:
        names: list[str] = []
        if isinstance(node, ast.FunctionDef) and not any(_is_accessor(d) for d in node.decorator_list):
            names = [node.name]
        elif isinstance(node, ast.Assign):
            names = [target.id for target in node.targets if isinstance(target, ast.Name)]
        elif isinstance(node, ast.AnnAssign) and node.value is not None and isinstance(node.target, ast.Name):
            names = [node.target.id]

        for name in names:
            if name in seen:
                yield ModelMistake(
                    f"{name} is defined a second time in {cls.__name__}, which hides what it is in line {seen[name]}",
                    "give one of the two another name",
                    node_position(node, file),
                )
            seen[name] = node.lineno


def never_called(model: type[Model]) -> Iterator[ModelMistake]:
    """Yield a mistake for each unused method that returns nothing, and so probably lacks a rule decorator."""
    for node, file in _unused_methods(model):
        if not any(isinstance(inner, ast.Return) and inner.value for inner in ast.walk(node)):
            remedy = "write @rule(...) or @receive(...) above it, or remove it"
            if _INITIALIZER.fullmatch(node.name):
                remedy = constructor_remedy(getattr(model, node.name), model)
            yield ModelMistake(f"{node.name} is no rule, and nothing calls it", remedy, node_position(node, file))


def unchecked_predicates(model: type[Model]) -> dict[str, str]:
    """Return the unused methods that look like properties, each with a remedy."""
    return {
        node.name.replace("_", " "): "nothing calls it; write @invariant above it if it is to hold"
        for node, _ in _unused_methods(model)
        if len(node.args.args) == 1 and _returns_bool(node)
    }


def _returns_bool(node: ast.FunctionDef) -> bool:
    """Return whether a method's annotation or syntax shows that it returns a Boolean."""
    if node.returns is not None:
        return ast.unparse(node.returns) == "bool"
    values = [inner.value for inner in ast.walk(node) if isinstance(inner, ast.Return)]
    return bool(values) and all(
        isinstance(value, ast.Compare | ast.BoolOp)
        or (isinstance(value, ast.UnaryOp) and isinstance(value.op, ast.Not))
        or (isinstance(value, ast.Call) and ast.unparse(value.func) in ("all", "any"))
        for value in values
    )


def _unused_methods(model: type[Model]) -> Iterator[tuple[ast.FunctionDef, str]]:
    """Yield each undecorated method that overrides nothing and is mentioned nowhere, with its file.

    Only the model's own module is searched, since a base class elsewhere may serve other models. Mentions in the
    module's file also count: if a mutant lacks a call, a property should detect that, not this lint.
    """
    bodies = [(cls, *body_of(cls)) for cls in model.__mro__ if cls not in Model.__mro__]
    files = {file for _, _, file in bodies} | {getattr(sys.modules.get(model.__module__), "__file__", None) or ""}
    text = "".join(line for file in files for line in linecache.getlines(file))

    for cls, body, file in bodies:
        if cls.__module__ != model.__module__:
            continue
        for node in body:
            if not isinstance(node, ast.FunctionDef) or node.decorator_list or f".{node.name}" in text:
                continue
            if sum(node.name in vars(base) for base in model.__mro__) == 1:
                yield node, file


def _is_accessor(decorator: ast.expr) -> bool:
    """Return whether a decorator extends an existing definition, like ``@x.setter`` or ``@overload``."""
    return isinstance(decorator, ast.Attribute) or (isinstance(decorator, ast.Name) and decorator.id == "overload")
