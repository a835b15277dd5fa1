"""Caches the bytecode of the methods that ``dataclasses`` generates for Conclave's own classes.

Python compiles them from text at every import, which takes a sixth of a small check. The text itself is the key, so an
entry is never stale. If a version of Python does not call ``exec`` for this, nothing is cached.
"""

from __future__ import annotations

import atexit
import dataclasses
import marshal
from importlib.util import MAGIC_NUMBER
from typing import Any

from conclave.base.cache import cache_directory, read_cached, write_cached
from conclave.base.version import VERSION


def cache_dataclass_methods() -> None:
    """Use the cache from here on, and extend it at exit. This changes ``dataclasses``, so only the command calls it."""
    path = cache_directory() / f"dataclasses-{VERSION}-{MAGIC_NUMBER.hex()}"
    content = read_cached(path)
    cached: dict[str, bytes] = {} if content is None else marshal.loads(content)
    new: dict[str, bytes] = {}

    def execute(source: Any, scope: dict[str, Any], *more: Any) -> None:
        if source in cached:
            source = marshal.loads(cached[source])
        elif isinstance(source, str) and (scope or {}).get("__name__", "").startswith("conclave."):
            text = source
            source = compile(source, "<string>", "exec", dont_inherit=True)
            new[text] = marshal.dumps(source)
        exec(source, scope, *more)

    def save() -> None:
        if new:
            write_cached(path, marshal.dumps(cached | new))

    # A global of that module takes precedence over the built-in function.
    vars(dataclasses)["exec"] = execute
    atexit.register(save)
