"""Notices if a library that is imported for all processes reads an environment variable that a process sets."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from types import ModuleType
from typing import Any

from conclave.programs.machine.scheduler import Impure


class EnvironmentReads:
    """``module`` is the ``os`` of the programs."""

    def __init__(self, module: ModuleType) -> None:
        self._class = module._Environ
        self._variables = module.environ._data
        self._readers: dict[bytes, str] = {}
        """For each variable that was read, the library that was being imported."""

    def variables(self) -> dict[bytes, bytes]:
        return dict(self._variables)

    @contextmanager
    def watching(self, library: str, expected: Mapping[bytes, bytes]) -> Iterator[None]:
        """Raise ``Impure`` if the import reads what is otherwise in ``expected``, the environment of its process."""
        differing = {name for name, _ in self._variables.items() ^ expected.items()}
        read: set[bytes] = set()
        get_item = self._class.__getitem__
        iterate = self._class.__iter__

        def watched_get_item(environ: Any, key: Any) -> Any:
            name = environ.encodekey(key)
            if name in differing:
                raise Impure
            read.add(name)
            return get_item(environ, key)

        def watched_iterate(environ: Any) -> Any:
            if differing:
                raise Impure
            return iterate(environ)

        self._class.__getitem__ = watched_get_item
        self._class.__iter__ = watched_iterate
        try:
            yield
        finally:
            self._class.__getitem__ = get_item
            self._class.__iter__ = iterate
        self._readers |= dict.fromkeys(read, library)

    def notes_on_change(self, name: bytes, value: bytes | None) -> Iterator[str]:
        """A library that is shared stays so, and whether this process imports it earlier or later is unknown."""
        if name in self._readers and value != self._variables.get(name):
            yield (
                f"{self._readers[name]} has read {os.fsdecode(name)} at import, without the value that a process sets; "
                "if it is to see that, set the variable in every process, before the import"
            )
