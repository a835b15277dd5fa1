"""Caches the bytecode of the methods that ``dataclasses`` generates for Conclave's own classes.

Python keeps it in no ``.pyc`` file, so each start would compile over a thousand methods: a tenth of a small check.
The key of an entry is its whole source text, so no entry can be outdated.
"""

import atexit
import dataclasses
import marshal
from importlib.util import MAGIC_NUMBER
from types import CodeType
from typing import Any

from conclave.base.cache import cache_directory, read_cached, write_cached
from conclave.base.version import VERSION


def cache_dataclass_methods() -> None:
    """Use the cache until the process exits. This changes the module ``dataclasses``, so only the command calls it."""
    cache = _MethodCache()
    vars(dataclasses)["exec"] = cache.execute  # hides the built-in function from that module alone
    atexit.register(cache.save)


class _MethodCache:
    def __init__(self) -> None:
        self._path = cache_directory() / "dataclasses" / f"{VERSION}-{MAGIC_NUMBER.hex()}.methods"
        content = read_cached(self._path)
        self._codes: dict[str, bytes] = {} if content is None else marshal.loads(content)
        """Each is unpacked on demand, since the file also has the methods that other commands use."""
        self._has_new = False

    def execute(self, source: Any, namespace: dict[str, Any] | None = None, *arguments: Any, **keywords: Any) -> None:
        """Call ``exec``, with cached bytecode if ``namespace`` is that of a module of Conclave."""
        if isinstance(source, str) and namespace and namespace.get("__name__", "").startswith("conclave."):
            source = self._compiled(source)
        exec(source, namespace, *arguments, **keywords)

    def _compiled(self, source: str) -> CodeType:
        if source not in self._codes:
            self._codes[source] = marshal.dumps(compile(source, "<string>", "exec", dont_inherit=True))
            self._has_new = True
        code: CodeType = marshal.loads(self._codes[source])
        return code

    def save(self) -> None:
        if self._has_new:
            write_cached(self._path, marshal.dumps(self._codes))
