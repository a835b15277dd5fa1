"""The interface and the registry of engines. An engine takes a ``Request`` and returns a ``Run``.

Each folder in ``adapters/`` has an ``engine.py`` with subclasses of ``Engine``. The command line, ``auto`` and the
cross-checks discover them through ``engines()``.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from importlib.util import find_spec
from pkgutil import iter_modules
from typing import Any, ClassVar

from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.semantics.requests.request import Option, Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.notes import time_note
from conclave.semantics.results.verdict import Run, Verdict
from conclave.workers.log import logged_search


@dataclass(frozen=True)
class PortfolioRole:
    """How an engine takes part in the default engine. ``benchmarks.policy`` has the data behind the shares of time.

    time_share: its time relative to that of the others; see ``base/scheduler.py``.
    memory_share: the share of the memory that it may use until the explorer needs that.
    has_deadline: whether it is told when the time ends, because it then has an answer that it would else improve.
    long_share: replaces ``time_share`` after its first turns, if its chances are different in a long check.
    proves: False if it mostly finds counterexamples, and does not end by itself.
    """

    time_share: float
    memory_share: float
    options: Mapping[str, Any] = field(default_factory=dict)
    has_deadline: bool = False
    long_share: float | None = None
    proves: bool = True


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

    def decidable(self, request: Request) -> frozenset[str]:
        """Return the requested properties that it may decide beside the explorer."""
        chosen = request.selection
        return chosen.names - {prop.name for prop, formula in chosen.temporal if not self.supports(formula)}

    def answer_by_itself(self, request: Request, sized_check: Callable[[Request], Run]) -> Run | None:
        """Return the answer if the engine finds the sizes for this request by its own means.

        After None, ``check`` is repeated until the open sizes suffice, which is also what ``sized_check`` does.
        """
        return None

    @abstractmethod
    def check(self, request: Request) -> Run:
        """Check the requested properties. ``run_engine`` reports those without a verdict as unknown.

        Raise ``UsageError`` for an invalid request, and ``ModelMistake`` if the model is outside the language.
        """


def has_bdd_library() -> bool:
    """Return whether OxiDD is installed. It has no wheel for some platforms."""
    return find_spec("oxidd") is not None


def timed_run(request: Request, model: Model, verdicts: Iterable[Verdict], notes: Iterable[str], **more: Any) -> Run:
    """Return the result of an engine that has no statistics, so that a note gives its time."""
    notes = (*notes, time_note(request.deadline.elapsed))
    return Run(model, request.name, shown_parameters(request.model), tuple(verdicts), notes=notes, **more)


@cache
def engines() -> Mapping[str, Engine]:
    """Return all engines by name, with the explorer first."""
    from conclave.checking import adapters as package

    for folder in iter_modules(package.__path__):
        import_module(f"{package.__name__}.{folder.name}.engine")
    by_name = {cls.name: cls() for cls in _named_subclasses(Engine)}  # type: ignore[type-abstract]
    return dict(sorted(by_name.items(), key=lambda item: (item[0] != EXPLORER, item[0])))


def call_engine(request: Request, engine: str) -> Run:
    """Ask an engine once, and add a row to ``--plan``."""
    return logged_search(engine, engines()[engine].check, request)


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
