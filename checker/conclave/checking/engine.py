"""What an engine is, and the list of them: each answers a ``Request`` with a ``Run``.

An engine is a file in ``conclave/checking/engines``, with a class that is derived from ``Engine``. Whoever offers or
asks engines (``conclave run --engine``, ``conclave check --engines``, ``auto``, the cross-checks) reads them here.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import Any, ClassVar

from conclave.base.deadline import GaveUp, time_limit
from conclave.base.errors import UsageError
from conclave.base.stack import in_one_piece
from conclave.checking.unknown_verdicts import nothing_known
from conclave.language.formula import Formula
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.sizes import open_sizes
from conclave.language.tables import has_tables
from conclave.language.warnings import distinct, warnings_of
from conclave.runs.request import Option, Request
from conclave.runs.verdict import Run

EXPLORER = "explorer"
"""The engine that decides every property, and that checks of suites rest on."""
AUTO = "auto"
"""The engine that people get who choose none."""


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
        """The verdicts about a model; what it does not decide may be left to ``ask``.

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


def ask(request: Request, name: str = EXPLORER) -> Run:
    """What an engine answers; by the deadline of the request, whatever it is doing then.

    Raises ``UsageError`` for an engine or an option that there is not, and as ``Engine.answer`` does.
    """
    known = engines()
    if name not in known:
        raise UsageError(f"there is no engine {name}: there are {', '.join(known)}")
    engine = known[name]
    for option in request.options.keys() - {one.name for one in engine.options}:
        able = [one.name for one in known.values() if option in {other.name for other in one.options}]
        whose = f"it is for --engine {' or '.join(able)}" if able else "there is no such option"
        raise UsageError(f"--{option.replace('_', '-')} does not work with --engine {name}: {whose}")
    try:
        with time_limit(request.deadline):
            run = _with_open(request, name, in_one_piece(lambda: answer_of(request, name)))
    except GaveUp as problem:  # where nobody expected that time could run out
        run = nothing_known(request, name, f"{problem}; give more with --seconds")
    return replace(run, warnings=distinct([*run.warnings, *warnings_of(request.model, run.model)]))


def answer_of(request: Request, name: str) -> Run:
    """What an engine says, once the sizes that the author has left open suffice."""
    _ = request.chosen  # a model that is refined brings its sizes along
    if request.finds_sizes and has_tables(request.model):
        from conclave.checking.actor_verdicts import answer_about_actors

        return answer_about_actors(request, name)
    if not (request.finds_sizes and open_sizes(request.model)):
        return engines()[name].answer(request)
    from conclave.checking.sizing import with_found_sizes

    return with_found_sizes(request, name)


def _with_open(request: Request, name: str, run: Run) -> Run:
    """An answer that calls unknown what the engine has said nothing of: silence is no consent."""
    told = {one.property for one in run.verdicts} | run.left_out.keys()
    if not request.chosen.errors:
        told.add(NO_MODEL_ERROR.name)
    asked = {one.name for one in request.chosen.states} | {one.name for one, _ in request.chosen.temporal}
    if {NO_MODEL_ERROR.name, *asked} <= told:
        return run
    every = nothing_known(request, name, f"--engine {name} cannot check this property; use --engine {EXPLORER}")
    return replace(run, verdicts=(*run.verdicts, *(one for one in every.verdicts if one.property not in told)))
