"""The source files on which a result depends: those of the model, of its imports, and of the checker.

The result cache, ``conclave diff --since`` and checkpoints compare source text, not compiled code. That needs no
compilation, and it covers everything that can affect a result: constants, helpers, docstrings and line numbers.

Source text does not reveal outside inputs such as environment variables, data files or the time. The dependencies of a
model are therefore incomplete if it imports a library outside ``_PURE_MODULES`` or uses one of ``_IMPURE_BUILTINS``.
Those of a program always are: only its runs show which scripts, modules and files it reads.
"""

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

from conclave.engines.search.source_info import SourceInfo
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS
from conclave.language.model import Model
from conclave.loading.corrections import corrections_of
from conclave.loading.sibling_modules import has_stale_bytecode, is_user_module, sibling_module
from conclave.semantics.interpreter.subject import Traits

_STARTED_NS = time.time_ns()
"""A time before any model was loaded."""
_fresh_fork_ns = 0
"""In a fork of ``--watch``, a later time before any file of the user's was loaded."""
_CLOCK_SLACK_NS = 20_000_000
"""How far the clock of a file system may lag."""

_PURE_MODULES = {
    *("__future__", "abc", "bisect", "collections", "copy", "dataclasses", "enum", "fractions", "functools", "heapq"),
    *("itertools", "math", "numbers", "operator", "re", "string", "textwrap", "types", "typing"),
}
"""Standard modules that do no input or output."""
_IMPURE_BUILTINS = {"__builtins__", "__import__", "__loader__", "__spec__", "eval", "exec", "input", "open"}
"""Names that need no import and give access to outside input or to other code."""

_PACKAGE = Path(__file__).parents[1]


@cache
def checker_files() -> tuple[Path, ...]:
    """Return the checker's source files, including the election properties but not the shipped models."""
    # ``specs`` may be a symbolic link, which ** does not follow.
    files = {*_PACKAGE.glob("**/*.py"), *(_PACKAGE / "specs").rglob("*.py")}
    return tuple(sorted(files - {*_PACKAGE.glob("models/*.py")}))


@dataclass(frozen=True)
class Dependencies:
    """The source files of a model. ``is_complete`` is false if it may depend on anything else."""

    files: tuple[Path, ...]
    is_complete: bool


def dependencies_of(model: type[Model]) -> Dependencies:
    """Collect the files of the modules that the model's imports have actually loaded, transitively."""
    start = sys.modules.get(model.__module__)
    if start is None or not _has_source(start):
        return Dependencies((), False)

    folder = Path(str(start.__file__)).parent
    visited = {start.__name__}
    stack = [start]
    files = []
    is_complete = Traits.of_class(model).machine_version is None

    while stack:
        module = stack.pop()
        files.append(Path(str(module.__file__)))
        try:
            tree = ast.parse(files[-1].read_bytes())
        except OSError, SyntaxError:  # the file has changed since it was loaded
            is_complete = False
            continue

        is_complete &= not any(isinstance(node, ast.Name) and node.id in _IMPURE_BUILTINS for node in ast.walk(tree))
        for name, is_module in _imports(tree, module.__package__ or "", folder):
            if name in visited or is_checker_module(name):
                continue
            imported = _loaded_module(folder, name)
            # ``from a import b`` also yields ``a.b``, which may be a mere attribute.
            if imported is None:
                is_complete &= not is_module or name.partition(".")[0] in _PURE_MODULES
                continue

            visited.add(name)
            if not is_user_module(imported) and not name.startswith("conclave."):
                is_complete &= name.partition(".")[0] in _PURE_MODULES
            elif _has_source(imported):
                stack.append(imported)
            else:
                is_complete &= getattr(imported, "__file__", None) is None  # a folder without __init__.py
    return Dependencies(tuple(sorted({*files})), is_complete)


def source_fingerprint(model: type[Model]) -> SourceInfo:
    """Return the fingerprint by which a checkpoint recognizes its model."""
    dependencies = dependencies_of(model)
    corrected = frozenset(fix.version for fix in corrections_of(model) if fix.changes_steps)
    if not dependencies.is_complete:
        return SourceInfo("", math.inf, corrected)

    digest = hashlib.sha256("\0".join(sorted(map(_normalized_code, dependencies.files))).encode()).hexdigest()
    edits = [path.stat().st_ctime for path in dependencies.files if not str(path).startswith(SHIPPED_DIRS)]
    return SourceInfo(digest, max(edits, default=0.0), corrected)


def _normalized_code(path: Path) -> str:
    """Return the code of a file without comments, docstrings, formatting and the brief forms of its assumptions."""
    tree = ast.parse(path.read_bytes())
    for node in ast.walk(tree):
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef):
            node.body = [s for s in node.body if not (isinstance(s, ast.Expr) and isinstance(s.value, ast.Constant))]
        match node:
            case ast.Assign(targets=[ast.Name("__assumes__")], value=ast.Dict() as stated):
                stated.keys = [key.elts[-1] if isinstance(key, ast.Tuple) and key.elts else key for key in stated.keys]
    return ast.unparse(tree)


def _imports(tree: ast.AST, package: str, folder: Path) -> Iterator[tuple[str, bool]]:
    """Yield (name, whether it must be a module) for each import in a file and for its parent packages."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and (package or not node.level):
            names = [resolve_name("." * node.level + (node.module or ""), package)]
            parts = [alias.name for alias in node.names]
            members = getattr(_loaded_module(folder, names[0]), "__dict__", {})
            if parts == ["*"]:  # loads the modules of a package that its __all__ names
                parts = list(members.get("__all__", ()))
            yield from ((f"{names[0]}.{part}", "__path__" in members and part not in members) for part in parts)
        else:
            continue

        for name in names:
            yield from ((part, True) for part in accumulate(name.split("."), "{}.{}".format))


def is_checker_module(name: str) -> bool:
    """Return whether a module belongs to Conclave and is not a shipped model."""
    top, _, below = name.partition(".")
    return top == "conclave" and below.partition(".")[0] != "models"


def _loaded_module(folder: Path, name: str) -> ModuleType | None:
    """Return the loaded module to which ``name`` resolves for a model in ``folder``."""
    return sibling_module(folder, name) or sys.modules.get(name)


def _has_source(module: ModuleType) -> bool:
    return str(getattr(module, "__file__", None)).endswith(".py")


def is_as_loaded(path: Path) -> bool:
    """Return whether a file certainly has the content that this process loaded."""
    return are_untouched([path]) and not has_stale_bytecode(path)


def are_untouched(paths: Iterable[Path]) -> bool:
    try:
        return all(os.stat(path).st_ctime_ns <= _time_before_loading(path) - _CLOCK_SLACK_NS for path in paths)
    except FileNotFoundError:
        return False


def _time_before_loading(path: Path) -> int:
    if _fresh_fork_ns and not path.is_relative_to(_PACKAGE):
        return _fresh_fork_ns
    return _STARTED_NS


def note_fresh_fork() -> None:
    """Note that this process has inherited modules of Conclave, but none of the user's."""
    global _fresh_fork_ns
    _fresh_fork_ns = time.time_ns()
