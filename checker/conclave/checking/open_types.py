"""A type of an open size has no list of values: a loop over it would depend on the size that was found."""

from __future__ import annotations

import ast

from conclave.base.errors import ModelMistake
from conclave.frontend.source import body_of, place_of
from conclave.language.domains import Domain, is_unbounded
from conclave.language.model import Model


def demand_not_listed(model: Model) -> None:
    """Raise ``ModelMistake`` where a method does more with such a type than to make a value of it."""
    classes = [cls for cls in type(model).__mro__ if cls not in Model.__mro__]
    names = {
        name
        for cls in classes
        for name, value in vars(cls).items()
        if isinstance(value, Domain) and name not in model.variables and is_unbounded(value)
    }
    for cls in classes if names else ():
        body, file = body_of(cls)
        for node in (node for method in body if isinstance(method, ast.FunctionDef) for node in ast.walk(method)):
            for used in _iterated(node):
                if isinstance(used, ast.Attribute) and used.attr in names:
                    problem = f"{ast.unparse(used)} has no end of values, so that they cannot be listed or counted"
                    remedy = "use a Range in place of int, and give each collection its capacity= or most="
                    raise ModelMistake(problem, remedy, place_of(used, file))


def _iterated(node: ast.AST) -> list[ast.expr]:
    """The operands of a node that stand for all their elements."""
    match node:
        case ast.For(iter=over) | ast.comprehension(iter=over) | ast.Starred(value=over) | ast.Assign(value=over):
            return [over]
        case ast.Compare(comparators=others):
            return others
        case ast.Call(func=function, args=arguments) if ast.unparse(function) != "isinstance":
            return arguments
    return []
