"""Which of a repository's Python files may define a model, found out without running any of them."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path


@dataclass(frozen=True)
class _Outline:
    """What a file imports and derives, by the last parts of names. derived: new names, each with what it is made of."""

    imports: set[str]
    from_conclave: set[str]
    derived: list[tuple[str, set[str]]]
    bases: set[str]


def model_files(files: Iterable[Path]) -> list[Path]:
    """Those that import Conclave, be it through others, and derive a class from one of its, be it through others.

    A file that mentions Conclave and that Python cannot read is among them.
    """
    texts = {path: path.read_bytes() for path in files}
    outlines: dict[Path, _Outline] = {}
    unreadable: list[Path] = []
    reached = {"conclave"}
    while reached:
        mention = re.compile(b"|".join(rb"\b%s\b" % re.escape(name.encode()) for name in sorted(reached)))
        wanted, reached = reached, set()
        for path in [path for path, text in texts.items() if mention.search(text)]:
            outline = _outline(texts[path])
            if outline is None:
                unreadable.append(path)
            elif outline.imports & wanted:
                outlines[path] = outline
                reached.add(path.parent.name if path.stem == "__init__" else path.stem)
            else:
                continue
            del texts[path]
    known = {*import_module("conclave").__all__}.union(*(one.from_conclave for one in outlines.values()))
    derived = [pair for one in outlines.values() for pair in one.derived]
    while new := {name for name, parts in derived if name not in known and parts & known}:
        known |= new
    return sorted([*unreadable, *(path for path, one in outlines.items() if one.bases & known)])


def _outline(text: bytes) -> _Outline | None:
    try:
        tree = ast.parse(text)
    except (SyntaxError, ValueError):
        return None
    found = _Outline(set(), set(), [], set())
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            module = getattr(node, "module", None) or ""
            found.imports.update(part for alias in node.names for part in f"{module}.{alias.name}".split("."))
            found.derived.extend((alias.asname, {alias.name}) for alias in node.names if alias.asname)
            if module.startswith(("conclave.models", "conclave.language")):
                found.from_conclave.update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and not module:  # from . import *
                found.imports.add("__init__")
        elif isinstance(node, ast.ClassDef):
            found.derived.append((node.name, _names_in(node.bases)))
    for node in _at_top(tree.body):
        if isinstance(node, ast.ClassDef):
            found.bases.update(_names_in(node.bases))
        elif isinstance(node, ast.FunctionDef):  # which may make a class
            classes = [one for one in ast.walk(node) if isinstance(one, ast.ClassDef)]
            found.derived.append((node.name, {one.name for one in classes}))
        elif isinstance(node, ast.Assign):
            found.derived.extend((name, _names_in([node.value])) for name in _names_in(node.targets))
    return found


def _at_top(statements: Iterable[ast.AST]) -> Iterable[ast.AST]:
    """The statements that run when a file is imported, other than those in a class."""
    for node in statements:
        yield node
        if isinstance(node, ast.If | ast.Try | ast.With | ast.ExceptHandler):
            yield from _at_top(ast.iter_child_nodes(node))


def _names_in(nodes: Iterable[ast.AST]) -> set[str]:
    parts = [part for node in nodes for part in ast.walk(node)]
    return {part.id for part in parts if isinstance(part, ast.Name)} | {
        part.attr for part in parts if isinstance(part, ast.Attribute)
    }
