"""Adjustments of libraries that would make each start of a process slow, with no effect on what it does."""

from __future__ import annotations

import importlib.metadata
import os
import sys
from collections.abc import Callable
from functools import cache
from typing import Any

from conclave.programs.loading import kernel


@cache
def _records(directory: str, package: str | None) -> tuple[str, ...]:
    """Return the names of the metadata in a directory: of one package, or of all."""
    with kernel.guarded(None):
        found = importlib.metadata.MetadataPathFinder._search_paths(package, [directory])  # type: ignore[attr-defined]
        return tuple(path.name for path in found) if os.path.isdir(directory) else ()


@cache
def _version(package: str, directories: tuple[str, ...]) -> str | None:
    with kernel.guarded(None):
        found = importlib.metadata.distributions(name=package, path=list(directories))
        return next((distribution.version for distribution in found), None)


def _adjust_metadata(metadata: Any) -> None:
    """Nothing is installed during a check, so the checker searches once, and no process keeps a cache of that."""

    def search(directory: Any, prepared: Any) -> list[Any]:
        return [directory.joinpath(name) for name in _records(str(directory.root), prepared.name)]

    def version(distribution_name: str) -> Any:
        return _version(distribution_name, tuple(metadata.sys.path)) or exact_version(distribution_name)

    exact_version = metadata.version
    metadata.version = version
    metadata.FastPath.search = search
    metadata.FastPath.__new__ = lambda cls, root: object.__new__(cls)


def _adjust_context_keys(context: Any) -> None:
    """OpenTelemetry draws an id for each key, as libraries are imported. The calling line tells keys apart, too."""

    def create_key(keyname: str) -> str:
        caller = sys._getframe(1)
        if caller.f_code.co_name != "<module>":
            return str(exact(keyname))
        return f"{keyname}-{caller.f_globals['__name__']}-{caller.f_lineno}"

    exact = context.create_key
    context.create_key = create_key


PACKAGES: dict[str, Callable[[Any], None]] = {
    **dict.fromkeys(("importlib.metadata", "importlib_metadata"), _adjust_metadata),
    "opentelemetry.context": _adjust_context_keys,
}
