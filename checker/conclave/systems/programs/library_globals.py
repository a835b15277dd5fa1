"""Names the global data of installed libraries that a process has changed, since a counter may grow there."""

from collections.abc import Iterator
from types import ModuleType
from typing import Any

from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors.formatting import has_type


def is_installed(file: str) -> bool:
    return "-packages" in file and not is_checker_file(file)


class LibraryGlobals:
    """Reads only the collections that the journal has seen change, because libraries are large."""

    def __init__(self) -> None:
        self._paths: dict[int, str | None] = {}
        """The code that reads each such collection or its owner, by ``id``. The journal keeps them alive."""
        self._is_namespace: dict[int, bool] = {}

    def changed(self, modules: Any) -> Iterator[tuple[str, Any]]:
        """Yield the changed values of a process, each after the code that reads it."""
        for collection, _, entries in modules.changes():
            if id(collection) not in self._paths:
                self._locate(collection, modules)
            path = self._paths[id(collection)]
            if path and self._is_namespace[id(collection)]:
                yield from ((f"{path}.{name}", value) for name, value in entries if _is_data(name, value))
            elif path:
                yield path, collection

    def _locate(self, collection: Any, modules: Any) -> None:
        self._paths[id(collection)] = None
        for path, value in _top_level(modules):
            if value is collection or _namespace_of(value) is collection:
                self._paths[id(collection)] = path
                self._is_namespace[id(collection)] = value is not collection or has_type(value, type)
                return


def _top_level(modules: Any) -> Iterator[tuple[str, Any]]:
    """Yield each installed module and its globals."""
    for name, module in modules.loaded.items():
        if type(module) is ModuleType and is_installed(vars(module).get("__file__") or ""):
            path = f"sys.modules[{name!r}]"
            yield path, module
            yield from ((f"{path}.{key}", value) for key, value in vars(module).items() if _is_data(key, value))


def _namespace_of(value: Any) -> Any:
    """Return the dictionary of an object, without running its ``__getattr__``."""
    try:
        return object.__getattribute__(value, "__dict__")
    except Exception:  # a proxy may define it as a property
        return None


def _is_data(name: Any, value: Any) -> bool:
    return str(name).isidentifier() and not str(name).startswith("__") and type(value) is not ModuleType
