"""Finds the user's code that a check may run, also as a finalizer, and the open files that it can reach."""

import gc
import io
import logging
import os
import sys
from contextlib import suppress
from functools import cache, partial
from types import CodeType, FrameType, ModuleType
from typing import Any

from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file
from conclave.systems.actors.open_files import OPEN_FILES

CHECKED_FILES: set[str] = set()
"""The source files of that code, over all checks of this process."""

_FILES = (io.FileIO, io.BufferedWriter, io.BufferedRandom, io.TextIOWrapper)
_WRITES = (os.write, os.writev, os.pwrite, os.ftruncate)
_OF_IMPORT_SYSTEM = ("__loader__", "__spec__")
"""The loader of a test leads to pytest's whole session, with all other tests."""


@cache
def is_users(file: object) -> bool:
    return isinstance(file, str) and not file.startswith((*LIBRARY_DIRS, "<")) and not is_checker_file(file)


class CheckedCode:
    """Follows the references from classes and functions, through the user's modules but no others."""

    def __init__(self) -> None:
        self._namespaces: set[int] = set()
        self._descriptors: list[io.FileIO] = []
        """Stands for those that the code holds as numbers."""

    def add_function(self, frame: FrameType) -> None:
        """Add a function that a step calls. It may be a library's."""
        self.add(frame.f_globals)
        self.add_code(frame.f_code)

    def add_code(self, code: CodeType) -> None:
        """Add code, with the loaded modules that it may import."""
        CHECKED_FILES.add(code.co_filename)
        self.add(*map(sys.modules.get, code.co_names))

    def add(self, *roots: Any) -> None:
        seen: dict[int, Any] = {}
        pending = [*roots]
        while pending:
            value = pending.pop()
            if gc.is_tracked(value) and id(value) not in seen:
                seen[id(value)] = value
                pending += self._visit(value)

    def _visit(self, value: Any) -> list[Any]:
        """Note a value, and return those to visit next."""
        cls = type(value)
        if issubclass(cls, _FILES):
            OPEN_FILES.add(value)
            return []
        if cls is partial and value.args and any(value.func is write for write in _WRITES):
            self._add_descriptor(value.args[0])

        if issubclass(cls, ModuleType):
            return [object.__getattribute__(value, "__dict__")]
        if cls is dict and "__name__" in value and "__spec__" in value:
            if id(value) in self._namespaces or not is_users(value.get("__file__")):
                return []
            self._namespaces.add(id(value))
            CHECKED_FILES.add(value["__file__"])
            return [part for name, part in [*value.items()] if name not in _OF_IMPORT_SYSTEM]

        # A logger leads to those of all libraries, and an object of the checker to its own files.
        owner = value if issubclass(cls, type) else cls
        module = sys.modules.get(str(getattr(owner, "__module__", None)))
        file = getattr(module, "__dict__", {}).get("__file__") or "<built in>"
        if issubclass(cls, FrameType | logging.Logger) or is_checker_file(file):
            return []
        return gc.get_referents(value) if owner is cls or is_users(file) else []

    def _add_descriptor(self, descriptor: int) -> None:
        with suppress(OSError, TypeError, ValueError):
            self._descriptors.append(io.FileIO(descriptor, "w", closefd=False))
            OPEN_FILES.add(self._descriptors[-1])
