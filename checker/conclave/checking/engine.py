"""The interface and the registry of engines. An engine takes a ``Request`` and returns a ``Run``.

Each folder in ``engines/`` has an ``engine.py`` with subclasses of ``Engine``. The command line, ``auto`` and the
cross-checks discover them through ``engines()``.
"""

import math
from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import Any, ClassVar

from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.runs.engine_names import EXPLORER
from conclave.runs.request import Option, Request
from conclave.runs.verdict import Run, Verdict


@dataclass(frozen=True)
class PortfolioRole:
    """How an engine takes part in the default engine; see ``engines/auto/scheduler.py``.

    trial_seconds: how long it may work at first without showing progress.
    memory_share: the share of the memory that it may use until the explorer needs that.
    start_seconds: the explorer's head start, from the start of its search. Most checks end within it.
    max_idle_seconds: it never works longer than this without showing progress.
    outlasts_search: whether it is still of use when the explorer has all states.
    keeps_trial: whether its trial goes on beside a promising engine that needs no lemmas.
    uses_lemmas: whether its promise rests on the model's lemmas, so that it can tell at once.
    yields: whether it pauses for a promising engine that needs no lemmas, as long as temporal properties are open.
    max_promising_seconds: after this much work, its reports of progress count for nothing.
    """

    trial_seconds: float
    memory_share: float
    start_seconds: float = 2.5
    max_idle_seconds: float = math.inf
    outlasts_search: bool = False
    options: Mapping[str, Any] = field(default_factory=dict)
    keeps_trial: bool = False
    uses_lemmas: bool = False
    max_promising_seconds: float = math.inf
    yields: bool = False


class Engine(ABC):
    """A method of checking the properties of a model."""

    name: ClassVar[str]
    summary: ClassVar[str]
    """A one-line description for the help text."""
    options: ClassVar[tuple[Option[Any], ...]] = ()
    is_cross_checker: ClassVar[bool] = False
    """Whether cross-checks compare its verdicts with those of the explorer."""
    role: ClassVar[PortfolioRole | None] = None
    """Set this to have the default engine run it beside the explorer."""

    def supports(self, formula: Formula | None) -> bool:
        """Return whether the engine handles this temporal formula. None stands for state properties."""
        return True

    def can_finish(self, request: Request) -> bool:
        """Return False if it is clear that the engine will leave one of the properties to the explorer."""
        return True

    @abstractmethod
    def check(self, request: Request) -> Run:
        """Check the requested properties. ``run_engine`` reports those without a verdict as unknown.

        Raise ``UsageError`` for an invalid request, and ``ModelMistake`` if the model is outside the language.
        """


def timed_run(request: Request, model: Model, verdicts: Iterable[Verdict], notes: Iterable[str], **more: Any) -> Run:
    """Return the result of an engine that has no statistics, so that a note gives its time."""
    notes = (*notes, f"{request.deadline.elapsed:.2f} s in all")
    return Run(model, request.name, shown_parameters(request.model), tuple(verdicts), notes=notes, **more)


@cache
def engines() -> Mapping[str, Engine]:
    """Return all engines by name, with the explorer first."""
    from conclave.checking import engines as package

    for folder in iter_modules(package.__path__):
        import_module(f"{package.__name__}.{folder.name}.engine")
    by_name = {cls.name: cls() for cls in _named_subclasses(Engine)}  # type: ignore[type-abstract]
    return dict(sorted(by_name.items(), key=lambda item: (item[0] != EXPLORER, item[0])))


def engine_option_names() -> set[str]:
    return {option.name for engine in engines().values() for option in engine.options}


def _named_subclasses(base: type[Engine]) -> list[type[Engine]]:
    """Return the engines below ``base``. A class without a name is only a base of others."""
    named = []
    for subclass in base.__subclasses__():
        if hasattr(subclass, "name"):
            named.append(subclass)
        else:
            named += _named_subclasses(subclass)
    return named
