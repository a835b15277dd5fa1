"""What to declare in place of an ``__init__`` that sets variables."""

from __future__ import annotations

import ast
import inspect
import textwrap
from typing import Any

from conclave.language import domains

_IN_GENERAL = "declare variables in the body of the class: x = Var(Range(8), initial=3)"


def in_place_of(method: Any, cls: type) -> str:
    """The edit that replaces a constructor: exactly, if it only assigns to variables and to elements of maps."""
    try:
        (tree,) = ast.parse(textwrap.dedent(inspect.getsource(method))).body
    except (OSError, TypeError, SyntaxError, ValueError):
        return _IN_GENERAL
    if not isinstance(tree, ast.FunctionDef) or tree.name != "__init__" or len(tree.args.args) != 1:
        return _IN_GENERAL
    values: dict[str, str] = {}
    elements: dict[str, list[str]] = {}
    for statement in tree.body[ast.get_docstring(tree) is not None :]:
        match statement:
            case ast.Expr() if ast.unparse(statement) == "super().__init__()":
                pass
            case ast.Assign([ast.Attribute(ast.Name("self"), name)], value):
                values[name] = ast.unparse(value)
                elements.pop(name, None)
            case ast.Assign([ast.Subscript(ast.Attribute(ast.Name("self"), name), key)], value):
                elements.setdefault(name, []).append(f"{ast.unparse(key)}: {ast.unparse(value)}")
            case _:
                return _IN_GENERAL
    edits = []
    for name in values | elements:
        declared = getattr(cls, name, None)
        initial = _with_elements(declared, elements[name]) if name in elements else values[name]
        if not isinstance(declared, domains.Domain) or initial is None or (name in values and name in elements):
            return _IN_GENERAL
        edits.append(f"{name} with initial={'lambda self: ' * ('self.' in initial)}{initial}")
    return f"remove __init__, and declare {', and '.join(edits)}" if edits else "remove __init__"


def _with_elements(declared: Any, elements: list[str]) -> str | None:
    """An expression for a map that starts as declared, but for some elements; None where none is simple."""
    if not isinstance(declared, domains.Map) or declared.initial is not None or declared.domain.name is None:
        return None
    of = declared.of
    if of is domains.Bool or of is domains.Integer:
        first = "False" if of is domains.Bool else "0"
    elif isinstance(of, domains.Range) and isinstance(of.low, int):
        first = str(of.low)
    elif isinstance(of, domains._EnumClass):
        first = f"{of.of.__name__}.{next(iter(of.of)).name}"
    elif isinstance(of, domains._OptionalOf):
        first = "None"
    else:
        return None
    return f"dict.fromkeys(self.{declared.domain.name}, {first}) | {{{', '.join(elements)}}}"
