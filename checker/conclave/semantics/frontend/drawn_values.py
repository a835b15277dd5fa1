"""Rejects a model that reads a value which Python has drawn at import, as in ``initial=random.choice(...)``."""

import ast
import sys
from collections.abc import Iterator

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.import_draws import Namespace, find_draw
from conclave.language.model import Model
from conclave.semantics.frontend.class_body import own_classes
from conclave.semantics.frontend.source import FunctionSource

_REMEDY = "write a fixed value, or let Conclave try all: with a parameter of a rule, initial=Among(...) or a range"


def drawn_members(model: Model) -> Iterator[ModelMistake]:
    """Yield a mistake for each declaration that depends on a draw, unless the user has given its value."""
    seen = {*model.__given__}
    for cls in own_classes(type(model)):
        namespace = getattr(sys.modules.get(cls.__module__), "__dict__", {})
        for name in [name for name in vars(cls) if name not in seen and not name.startswith("__")]:
            yield from _drawn(namespace, f"{cls.__qualname__}.{name}")
        seen.update(vars(cls))


def drawn_globals(source: FunctionSource) -> Iterator[ModelMistake]:
    """Yield a mistake for each global that a function reads, and that depends on a draw."""
    namespace = source.function.__globals__
    paths = (node for node in source.nodes if isinstance(node, ast.Name | ast.Attribute))
    for path in dict.fromkeys(map(ast.unparse, paths)):
        root = path.partition(".")[0]
        if root in namespace and root not in source.local_names and not callable(namespace[root]):
            yield from _drawn(namespace, path)


def _drawn(namespace: Namespace, name: str) -> Iterator[ModelMistake]:
    if draw := find_draw(namespace, name):
        yield ModelMistake(f"{name} depends on {draw[0]}, so a check would cover only one value", _REMEDY, draw[1])
