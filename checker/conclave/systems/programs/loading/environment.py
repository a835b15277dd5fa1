"""Notices if a library that is imported for all processes uses an environment variable that a process sets."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from types import ModuleType
from typing import Any

from conclave.systems.programs.machine.scheduler import Impure


class EnvironmentReads:
    """The environment variables that libraries have used at import. ``module`` is the ``os`` of the programs."""

    def __init__(self, module: ModuleType) -> None:
        self._class = module._Environ
        self._variables = module.environ._data
        self._users: dict[bytes | None, str] = {}
        """For each variable that was read or set, the library that was being imported. None stands for all."""

    def variables(self) -> dict[bytes, bytes]:
        return dict(self._variables)

    @contextmanager
    def watching(self, library: str, expected: Mapping[bytes, bytes]) -> Iterator[None]:
        """Raise ``Impure`` if the import uses a variable that differs in ``expected``, its process's environment."""
        differing = {name for name, _ in self._variables.items() ^ expected.items()}
        used: set[bytes | None] = set()
        get_item = self._class.__getitem__
        set_item = self._class.__setitem__
        iterate = self._class.__iter__

        def use(name: bytes) -> None:
            if name in differing:
                raise Impure
            used.add(name)

        def watched_get_item(environ: Any, key: Any) -> Any:
            use(environ.encodekey(key))
            return get_item(environ, key)

        def watched_set_item(environ: Any, key: Any, value: Any) -> None:
            use(environ.encodekey(key))
            set_item(environ, key, value)

        def watched_iterate(environ: Any) -> Any:
            if differing:
                raise Impure
            used.add(None)
            return iterate(environ)

        self._class.__getitem__ = watched_get_item
        self._class.__setitem__ = watched_set_item
        self._class.__iter__ = watched_iterate
        try:
            yield
        finally:
            self._class.__getitem__ = get_item
            self._class.__setitem__ = set_item
            self._class.__iter__ = iterate
        self._users |= dict.fromkeys(used, library)

    def notes_on_change(self, name: bytes, value: bytes | None) -> Iterator[str]:
        """A library that is shared stays so, and whether this process imports it earlier or later is unknown."""
        library = self._users.get(name) or self._users.get(None)
        if library and value != self._variables.get(name):
            yield (
                f"{library} has used {os.fsdecode(name)} at import, without the value that a process sets; "
                "if it is to see that, set the variable in every process, before the import"
            )
