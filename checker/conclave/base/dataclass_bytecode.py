"""Caches the bytecode of the methods of Conclave's own dataclasses, as Python caches that of modules.

``dataclasses`` writes these methods as text, and compiles them in every process. That is a fifth of the time that a
check spends on imports. The cache is keyed by that text, so a class gets the very code that it would get without it.
"""

import atexit
import dataclasses
import marshal
import sys
from importlib.util import MAGIC_NUMBER
from types import CodeType
from typing import Any

from conclave.base.cache import cache_directory, read_cached, write_cached
from conclave.base.version import VERSION


def cache_dataclass_bytecode() -> None:
    """Use the cache from here on. This changes the module ``dataclasses``, so only the owner of a process calls it."""
    cache = _BytecodeCache()
    # The module has no hook, but its global hides the builtin. A Python that does not call ``exec`` ignores this.
    vars(dataclasses)["exec"] = cache.execute
    atexit.register(cache.save)


class _BytecodeCache:
    def __init__(self) -> None:
        self._path = cache_directory() / f"dataclasses-{VERSION}-{MAGIC_NUMBER.hex()}-{sys.flags.optimize}"
        content = read_cached(self._path)
        self._bytecode: dict[str, bytes] = marshal.loads(content) if content else {}
        self._has_grown = False

    def execute(self, source: str, namespace: dict[str, Any], *more: Any, **options: Any) -> None:
        is_own = isinstance(source, str) and namespace.get("__name__", "").startswith("conclave.")
        exec(self._compiled(source) if is_own else source, namespace, *more, **options)

    def _compiled(self, source: str) -> CodeType:
        if source not in self._bytecode:
            self._bytecode[source] = marshal.dumps(compile(source, "<string>", "exec"))
            self._has_grown = True
        code: CodeType = marshal.loads(self._bytecode[source])
        return code

    def save(self) -> None:
        if self._has_grown:
            write_cached(self._path, marshal.dumps(self._bytecode))
