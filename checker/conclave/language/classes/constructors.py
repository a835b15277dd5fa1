"""Suggests declarations to replace a constructor: an ``__init__``, ``init`` or ``setup`` that sets variables."""

import ast
from typing import Any

from conclave.base.syntax import definition_of
from conclave.language.data import domains

_GENERIC_REMEDY = "remove the method, and declare variables in the body of the class: x = Var(Range(8), initial=3)"


def constructor_remedy(method: Any, cls: type) -> str:
    """Describe how to replace a constructor. The advice is exact if it only assigns to variables and map elements."""
    tree = definition_of(method)
    if not isinstance(tree, ast.FunctionDef) or tree.name in ("__getattr__", "__new__") or len(tree.args.args) != 1:
        return _GENERIC_REMEDY

    values: dict[str, str] = {}
    elements: dict[str, list[str]] = {}
    statements = tree.body if ast.get_docstring(tree) is None else tree.body[1:]
    for statement in statements:
        match statement:
            case ast.Expr() if ast.unparse(statement) == "super().__init__()":
                pass
            case ast.Assign([ast.Attribute(ast.Name("self"), name)], value):
                values[name] = ast.unparse(value)
                elements.pop(name, None)
            case ast.Assign([ast.Subscript(ast.Attribute(ast.Name("self"), name), key)], value):
                elements.setdefault(name, []).append(f"{ast.unparse(key)}: {ast.unparse(value)}")
            case _:
                return _GENERIC_REMEDY

    edits = []
    for name in values | elements:
        declared = getattr(cls, name, None)
        initial = _map_initializer(declared, elements[name]) if name in elements else values[name]
        if not isinstance(declared, domains.Domain) or initial is None or (name in values and name in elements):
            return _GENERIC_REMEDY
        if "self." in initial:  # A class body has no self.
            initial = f"lambda self: {initial}"
        edits.append(f"{name} with initial={initial}")

    if not edits:
        return f"remove {tree.name}"
    return f"remove {tree.name}, and declare {', and '.join(edits)}"


def _map_initializer(declared: Any, elements: list[str]) -> str | None:
    """Return source code for the declared map with ``elements`` overridden; None if there is no simple form."""
    if not isinstance(declared, domains.Map) or declared.initial is not None or declared.domain.name is None:
        return None

    element = declared.of
    if element is domains.Bool or element is domains.Integer:
        default = "False" if element is domains.Bool else "0"
    elif isinstance(element, domains.Range) and isinstance(element.low, int):
        default = str(element.low)
    elif isinstance(element, domains._EnumClass):
        default = f"{element.of.__name__}.{next(iter(element.of)).name}"
    elif isinstance(element, domains.OptionalOf):
        default = "None"
    else:
        return None
    return f"dict.fromkeys(self.{declared.domain.name}, {default}) | {{{', '.join(elements)}}}"
