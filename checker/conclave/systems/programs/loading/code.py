"""Compiles the files of programs, rewritten so that a waiting function shows its pending values."""

import ast
import hashlib
import marshal
import os
import sys
from functools import cache
from pathlib import Path
from types import CodeType

from conclave.base import syntax
from conclave.base.cache import cache_directory, read_cached, write_cached
from conclave.language.diagnostics.source_positions import LIBRARY_DIRS
from conclave.systems.actors import rewriting, set_reads
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.rewriting import HELD, HIDDEN
from conclave.systems.programs.machine import arithmetic, finalizers, observed

_IDLE_TIMERS = ("kubernetes/config/incluster_config.py",)
"""Modules whose durations do not lengthen the runs. This one reads a token again each minute, which never changes."""


def is_installed(file: str) -> bool:
    """Return whether a file belongs to Python or to an installed package, as after ``pip install --target``, too."""
    return not is_users(file) or "-packages" in file or _has_record(file)


@cache
def _has_record(file: str) -> bool:
    return any(any(path.parent.glob(f"{path.stem}-*.dist-info")) for path in (Path(file), *Path(file).parents[:-1]))


def compile_file(file: str, is_shared: bool) -> CodeType:
    """Return the code of a module. One that all processes share does not wait while it is imported."""
    if file.startswith(LIBRARY_DIRS):
        return _installed_code(file, is_shared)
    return _rewritten(file, Path(file).read_bytes(), is_shared)


@cache
def _installed_code(file: str, is_shared: bool) -> CodeType:
    source = Path(file).read_bytes()
    key = _rewriter_version() + bytes([is_shared]) + os.fsencode(file) + source
    path = cache_directory() / "programs" / hashlib.blake2b(key, digest_size=16).hexdigest()

    if (cached := read_cached(path)) is not None:
        code: CodeType = marshal.loads(cached)
        return code

    code = _rewritten(file, source, is_shared)
    write_cached(path, marshal.dumps(code))
    return code


@cache
def _rewriter_version() -> bytes:
    modules = syntax, rewriting, set_reads, observed, arithmetic, finalizers, sys.modules[__name__]
    sources = b"".join(Path(str(module.__file__)).read_bytes() for module in modules)
    return hashlib.blake2b(sources + sys.version.encode()).digest()


def _rewritten(file: str, source: bytes, is_shared: bool) -> CodeType:
    is_own = not is_shared and is_users(file)
    tree = ast.parse(source, file)
    finalizers.add_tracking(tree, file, source)
    tree = observed.observe(tree, is_own)
    tree = rewriting.rewrite(tree, is_shared)
    # The durations of the standard library end in waits.
    if (is_users(file) or "-packages" in file) and not file.endswith(_IDLE_TIMERS):
        observed.observe_arithmetic(tree, file, is_own)
    set_reads.observe_sets(tree, is_own)

    # The code sets its marks itself, so that it runs in any namespace, such as that of runpy.
    marks: dict[str, ast.expr] = {f"{HIDDEN}rewritten": ast.Constant(True)}
    if not is_shared:
        marks[HELD] = ast.List([], ast.Load())

    start = int(ast.get_docstring(tree, clean=False) is not None)
    start += sum(isinstance(node, ast.ImportFrom) and node.module == "__future__" for node in tree.body)
    for name, value in marks.items():
        tree.body.insert(start, ast.fix_missing_locations(ast.Assign([ast.Name(name, ast.Store())], value)))
    return compile(tree, file, "exec", dont_inherit=True)
