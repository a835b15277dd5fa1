"""What an engine is, and the list of them: each answers a ``Request`` with a ``Run``.

An engine is a file in ``conclave/checking/engines``, with a class that is derived from ``Engine``. Whoever offers or
asks engines (``conclave run --engine``, ``conclave check --engines``, ``auto``, the cross-checks) reads them here.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import Any, ClassVar

from conclave.language.formula import Formula
from conclave.runs.request import Option, Request
from conclave.runs.verdict import Run

EXPLORER = "explorer"
"""The engine that decides every property, and that checks of suites rest on."""
AUTO = "auto"
"""The engine that people get who choose none."""
DIAGRAMS = "bdd"
"""The engine that proves properties with decision diagrams."""
WITH_SETS, EXACTLY, CONFIRMS = "decision diagrams, links as sets", "decision diagrams, exact", "Z3 confirms a proof"
"""The phases that the engine ``bdd`` reports as its progress."""


class Engine(ABC):
    """One way to answer questions about a model."""

    name: ClassVar[str]
    does: ClassVar[str]
    """What it does, in a line."""
    options: ClassVar[tuple[Option[Any], ...]] = ()
    """What may be said to it besides."""
    proves: ClassVar[bool] = False
    """Whether it may prove a property without an enumeration of states."""
    is_second_opinion: ClassVar[bool] = False
    """Whether cross-checks ask it what it says of a configuration that the explorer has looked at."""

    def decides(self, claim: Formula | None) -> bool:
        """Whether it can decide properties of runs that are such a formula; None for properties of states."""
        return True

    @abstractmethod
    def answer(self, request: Request) -> Run:
        """The verdicts about a model; what it does not decide may be left to ``ask`` (``checking/ask.py``).

        Raises ``UsageError`` where the question makes no sense, ``ModelMistake`` where the model is outside of the
        language.
        """


@cache
def engines() -> Mapping[str, Engine]:
    """All engines by name, the explorer first."""
    from conclave.checking import engines as package

    for module in iter_modules(package.__path__):
        import_module(f"{package.__name__}.{module.name}")
    found = {kind.name: kind() for kind in _kinds_of(Engine)}  # type: ignore[type-abstract]
    return dict(sorted(found.items(), key=lambda item: (item[0] != EXPLORER, item[0])))


def options_of_engines() -> set[str]:
    """The names of all that may be said to one engine or another."""
    return {option.name for engine in engines().values() for option in engine.options}


def _kinds_of(kind: type[Engine]) -> list[type[Engine]]:
    return [below for one in kind.__subclasses__() for below in ([one] if hasattr(one, "name") else _kinds_of(one))]
