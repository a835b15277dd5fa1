"""Static analysis that finds the Python files which may define a model, without running them."""

import ast
import re
from collections.abc import Iterable
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path


@dataclass(frozen=True)
class _Outline:
    """The imports and definitions of a file. Dotted names are split into their parts.

    derived: each name that the file defines, with the names from which it is built.
    bases: the base classes of its top-level classes.
    """

    imports: set[str]
    from_conclave: set[str]
    derived: list[tuple[str, set[str]]]
    bases: set[str]


def model_files(files: Iterable[Path]) -> list[Path]:
    """Return the files that import Conclave and subclass one of its classes, directly or indirectly.

    Files that mention Conclave but have a syntax error are included.
    """
    texts = {path: path.read_bytes() for path in files}
    outlines: dict[Path, _Outline] = {}
    unreadable: list[Path] = []

    # First follow the imports backwards, from Conclave to the files that reach it. A search for the name
    # spares parsing most files.
    reached = {"conclave"}
    while reached:
        mention = re.compile(b"|".join(rb"\b%s\b" % re.escape(name.encode()) for name in sorted(reached)))
        wanted = reached
        reached = set()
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

    # Then follow the definitions forwards, from Conclave's names to all that are built from them.
    model_names = {*import_module("conclave").__all__}.union(*(o.from_conclave for o in outlines.values()))
    derived = [pair for outline in outlines.values() for pair in outline.derived]
    while new := {name for name, parts in derived if name not in model_names and parts & model_names}:
        model_names |= new

    return sorted([*unreadable, *(path for path, outline in outlines.items() if outline.bases & model_names)])


def _outline(text: bytes) -> _Outline | None:
    try:
        tree = ast.parse(text)
    except (SyntaxError, ValueError):
        return None

    outline = _Outline(set(), set(), [], set())
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            module = getattr(node, "module", None) or ""
            outline.imports.update(part for alias in node.names for part in f"{module}.{alias.name}".split("."))
            outline.derived.extend((alias.asname, {alias.name}) for alias in node.names if alias.asname)
            if module.startswith(("conclave.models", "conclave.language")):
                outline.from_conclave.update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and not module:  # from . import *
                outline.imports.add("__init__")
        elif isinstance(node, ast.ClassDef):
            outline.derived.append((node.name, names_in(node.bases)))

    for node in _top_level(tree.body):
        if isinstance(node, ast.ClassDef):
            outline.bases.update(names_in(node.bases))
        elif isinstance(node, ast.FunctionDef):  # may be a class factory
            classes = [child for child in ast.walk(node) if isinstance(child, ast.ClassDef)]
            outline.derived.append((node.name, {cls.name for cls in classes}))
        elif isinstance(node, ast.Assign):
            outline.derived.extend((name, names_in([node.value])) for name in names_in(node.targets))
    return outline


def _top_level(statements: Iterable[ast.AST]) -> Iterable[ast.AST]:
    for node in statements:
        yield node
        if isinstance(node, ast.If | ast.Try | ast.With | ast.ExceptHandler):
            yield from _top_level(ast.iter_child_nodes(node))


def names_in(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the identifiers and attribute names that occur in the syntax trees."""
    parts = [part for node in nodes for part in ast.walk(node)]
    names = {part.id for part in parts if isinstance(part, ast.Name)}
    return names | {part.attr for part in parts if isinstance(part, ast.Attribute)}
