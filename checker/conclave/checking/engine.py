"""The interface and the registry of engines. An engine takes a ``Request`` and returns a ``Run``.

Each module in ``engines/`` defines subclasses of ``Engine``. The command line, ``auto`` and the cross-checks discover
them through ``engines()``.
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
"""The explicit-state engine. It decides every property, and suites rely on it."""
AUTO = "auto"
BDD = "bdd"
"""The engine that proves properties with binary decision diagrams."""
PHASE_SETS, PHASE_EXACT, PHASE_CONFIRM = (
    "decision diagrams, links as sets",
    "decision diagrams, exact",
    "Z3 confirms a proof",
)
"""The phases that the engine ``bdd`` reports as its progress."""


class Engine(ABC):
    """A method of checking the properties of a model."""

    name: ClassVar[str]
    summary: ClassVar[str]
    """A one-line description for the help text."""
    options: ClassVar[tuple[Option[Any], ...]] = ()
    can_prove: ClassVar[bool] = False
    """Whether it can prove a property without enumerating states."""
    is_cross_checker: ClassVar[bool] = False
    """Whether cross-checks compare its verdicts with those of the explorer."""

    def supports(self, formula: Formula | None) -> bool:
        """Return whether the engine handles this temporal formula. None stands for state properties."""
        return True

    @abstractmethod
    def check(self, request: Request) -> Run:
        """Check the requested properties. ``run_engine`` reports those without a verdict as unknown.

        Raise ``UsageError`` for an invalid request, and ``ModelMistake`` if the model is outside the language.
        """


@cache
def engines() -> Mapping[str, Engine]:
    """Return all engines by name, with the explorer first."""
    from conclave.checking import engines as package

    for module in iter_modules(package.__path__):
        import_module(f"{package.__name__}.{module.name}")
    by_name = {cls.name: cls() for cls in _named_subclasses(Engine)}  # type: ignore[type-abstract]
    return dict(sorted(by_name.items(), key=lambda item: (item[0] != EXPLORER, item[0])))


def engine_option_names() -> set[str]:
    return {option.name for engine in engines().values() for option in engine.options}


def _named_subclasses(base: type[Engine]) -> list[type[Engine]]:
    return [
        leaf for sub in base.__subclasses__() for leaf in ([sub] if hasattr(sub, "name") else _named_subclasses(sub))
    ]
