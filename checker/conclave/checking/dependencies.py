"""What an answer depends on: the text of a model and of all that it has loaded, and that of the checker.

The result cache, ``conclave diff --since`` and checkpoints all ask here. They go by this text rather than by what it is
compiled to. Then nothing has to be compiled to know that nothing has changed, and nothing is forgotten that an answer
may depend on: constants, helpers, documentation that reports show, lines that they name.

Text does not tell what a model reads from outside, such as variables of the environment, data files or the time. So the
files are not all for a model that may do so: one that imports a library other than ``_PURE``, or names ``_OPEN``.
"""

from __future__ import annotations

import ast
import hashlib
import math
import os
import sys
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from importlib.util import resolve_name
from itertools import accumulate
from pathlib import Path
from types import ModuleType

from conclave.checking.corrections import corrections_of
from conclave.checking.sibling_modules import has_stale_bytecode, is_of_a_user, neighbor
from conclave.language.model import Model
from conclave.language.source_places import SHIPPED
from conclave.search.persistence import Source

_STARTED = time.time_ns()
"""Before any model was loaded."""
_GRAIN = 20_000_000
"""Nanoseconds by which the clock of a file system may be late."""

_PURE = {
    *("__future__", "abc", "bisect", "collections", "copy", "dataclasses", "enum", "fractions", "functools", "heapq"),
    *("itertools", "math", "numbers", "operator", "re", "string", "textwrap", "types", "typing"),
}
"""Modules of Python that know nothing of the world outside."""
_OPEN = {"__builtins__", "__import__", "__loader__", "__spec__", "eval", "exec", "input", "open"}
"""Names that everybody has, and that lead outside or to other text."""

_PACKAGE = Path(__file__).parent.parent


@cache
def checker_files() -> tuple[Path, ...]:
    """The checker's own files, with the claims about elections; the shipped models are none of it."""
    files = {
        *_PACKAGE.glob("**/*.py"),
        *(_PACKAGE / "specs").rglob("*.py"),
    }  # specs may be a link, which ** does not follow
    return tuple(sorted(files - {*_PACKAGE.glob("models/*.py")}))


@dataclass(frozen=True)
class Dependencies:
    """files: those that a model is made of. are_all: whether it can depend on nothing else."""

    files: tuple[Path, ...]
    are_all: bool


def dependencies_of(model: type[Model]) -> Dependencies:
    """The modules that the imports of a model have really led to, wherever they stand, and what these have loaded."""
    start = sys.modules.get(model.__module__)
    if start is None or not _has_source(start):
        return Dependencies((), False)
    folder = Path(str(start.__file__)).parent
    found, waiting = {start.__name__}, [start]
    files, are_all = [], True
    while waiting:
        module = waiting.pop()
        files.append(Path(str(module.__file__)))
        try:
            tree = ast.parse(files[-1].read_bytes())
        except (OSError, SyntaxError):  # it is not what was loaded
            are_all = False
            continue
        are_all &= not any(isinstance(node, ast.Name) and node.id in _OPEN for node in ast.walk(tree))
        for name, is_module in _imported(tree, module.__package__ or "", folder):
            if name in found or is_of_the_checker(name):
                continue
            other = _module(folder, name)
            if other is None:
                are_all &= not is_module or name.partition(".")[0] in _PURE
                continue
            found.add(name)
            if not is_of_a_user(other) and not name.startswith("conclave."):
                are_all &= name.partition(".")[0] in _PURE
            elif _has_source(other):
                waiting.append(other)
            else:
                are_all &= getattr(other, "__file__", None) is None  # a folder without __init__.py
    return Dependencies(tuple(sorted({*files})), are_all)


def source_of(model: type[Model]) -> Source:
    """What tells whether a model is still the one that a search was saved of."""
    found = dependencies_of(model)
    corrected = frozenset(one.after for one in corrections_of(model) if one.changes_steps)
    if not found.are_all:
        return Source("", math.inf, corrected)
    digest = hashlib.sha256("\0".join(sorted(map(_code_in, found.files))).encode()).hexdigest()
    edits = [path.stat().st_ctime for path in found.files if not str(path).startswith(SHIPPED)]
    return Source(digest, max(edits, default=0.0), corrected)


def _code_in(path: Path) -> str:
    """The text of a file without comments, documentation and layout."""
    tree = ast.parse(path.read_bytes())
    for node in ast.walk(tree):
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef):
            node.body = [
                one for one in node.body if not (isinstance(one, ast.Expr) and isinstance(one.value, ast.Constant))
            ]
    return ast.unparse(tree)


def _imported(tree: ast.AST, package: str, folder: Path) -> Iterator[tuple[str, bool]]:
    """All that is imported anywhere in a file, with the packages around it; whether it has to be a module."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and (package or not node.level):
            names = [resolve_name("." * node.level + (node.module or ""), package)]
            parts = [alias.name for alias in node.names]
            if parts == ["*"]:  # loads the modules of a package that its __all__ names
                parts = list(getattr(_module(folder, names[0]), "__dict__", {}).get("__all__", ()))
            yield from ((f"{names[0]}.{part}", False) for part in parts)
        else:
            continue
        for name in names:
            yield from ((part, True) for part in accumulate(name.split("."), "{}.{}".format))


def is_of_the_checker(name: str) -> bool:
    """Whether a module belongs to Conclave, and is none of the shipped models."""
    top, _, below = name.partition(".")
    return top == "conclave" and below.partition(".")[0] != "models"


def _module(folder: Path, name: str) -> ModuleType | None:
    """The module that a name stands for in a model of a folder, if it has been loaded."""
    return neighbor(folder, name) or sys.modules.get(name)


def _has_source(module: ModuleType) -> bool:
    return str(getattr(module, "__file__", None)).endswith(".py")


def is_as_loaded(path: Path) -> bool:
    """Whether a file surely says what it said when this process loaded it."""
    return are_untouched([path]) and not has_stale_bytecode(path)


def are_untouched(paths: Iterable[Path]) -> bool:
    """Whether files have surely not changed since this process began."""
    try:
        return all(os.stat(path).st_ctime_ns <= _STARTED - _GRAIN for path in paths)
    except FileNotFoundError:
        return False
