"""Binds call arguments to the parameters of a function, by Python's rules."""

import ast
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.numerals import plural
from conclave.language.diagnostics.remedies import missing_self
from conclave.language.model import did_you_mean
from conclave.semantics.frontend.core import Function


def bind(
    function: Function,
    arguments: Sequence[Any],
    keywords: Mapping[str, Any],
    position: Position | None,
    default: Callable[[str], Any],
    collect: Callable[[Sequence[Any]], Any] = tuple,
) -> dict[str, Any]:
    """Return the value of each parameter. Raise ``ModelMistake`` if the arguments do not fit.

    ``default``: returns the value of an omitted parameter.
    ``collect``: builds the value of ``*rest``.
    """
    names = function.parameters
    bound = dict(zip(names[: function.positional], arguments, strict=False))
    if len(bound) == len(names) == len(arguments) and not keywords and function.rest is None:
        return bound

    remedy = "give each parameter one value"
    position = position or function.position
    signature = f"{function.name}({', '.join(names)})"
    for name, value in keywords.items():
        if name in bound or name not in names[function.unnamed :]:
            problem = f"{signature} has no parameter {name}{did_you_mean(name, names)} left to give"
            raise ModelMistake(problem, remedy, position)
        bound[name] = value

    extra = arguments[function.positional :]
    is_one_missing = any(name not in bound and name not in function.optional for name in names)
    if is_one_missing or (extra and function.rest is None):
        if len(extra) == 1 and lacks_self(function):
            raise missing_self(function.name, names, function.position)
        count = len(arguments) + len(keywords)
        problem = f"a call with {plural(count, 'argument')} of {signature}, which takes {len(names)}"
        if names[:1] == ("self",):
            problem += " (self is one of them)"
            remedy += f"; in self.{function.name}(...), leave self out of the parentheses"
        raise ModelMistake(problem, remedy, position)

    bound |= {name: default(name) for name in names if name not in bound}
    if function.rest is not None:
        bound[function.rest] = collect(extra)
    return bound


def lacks_self(function: Function) -> bool:
    """Return whether a function is defined as a method, but has no parameter for the model."""
    tree = function.at.syntax
    if not isinstance(tree, ast.FunctionDef) or tree is not function.source.tree:
        return False
    owner = function.source.function.__qualname__.rpartition(".")[0]
    is_method = bool(owner) and not owner.endswith("<locals>")
    is_static = any(ast.unparse(decorator) in ("staticmethod", "classmethod") for decorator in tree.decorator_list)
    if not is_method or is_static or "self" in function.parameters:
        return False

    # The first parameter may be the model under another name.
    owners = {ast.unparse(node.value) for node in function.source.nodes if isinstance(node, ast.Attribute)}
    return "self" in owners or owners.isdisjoint(function.parameters[:1])


def default_of(function: Function, name: str) -> Any:
    """Return the default value of a parameter. The function must not be an inner function."""
    python = function.source.function
    names = function.parameters[: function.positional]
    # The defaults belong to the last positional parameters.
    positional = zip(reversed(names), reversed(python.__defaults__ or ()), strict=False)
    return (dict(positional) | (python.__kwdefaults__ or {}))[name]
