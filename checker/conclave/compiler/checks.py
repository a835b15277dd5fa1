"""What is looked at when a model is loaded: every function that its rules and properties can reach."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary

from conclave.base.errors import ModelMistake
from conclave.compiler.system import TransitionSystem
from conclave.frontend.class_body import defined_twice, never_called
from conclave.frontend.foreign_calls import ForeignCall
from conclave.frontend.lowering import lower
from conclave.frontend.names import functions_used, names_refused
from conclave.frontend.source import expression_at, source_of
from conclave.language.crashes import Crashes
from conclave.language.model import Action, Model
from conclave.language.rules import when, within
from conclave.language.source_places import is_environment, is_tool, place_of_class
from conclave.language.warnings import ModelWarning, warn

MOST_MISTAKES = 50
"""So many are shown at once."""


_LOOKED_AT: WeakKeyDictionary[Model, dict[tuple[Any, bool], Any]] = WeakKeyDictionary()
"""By model and function, what ``_look_at`` has found: properties call the same functions again and again."""


def mistakes_in_source(model: Model) -> list[ModelMistake]:
    """What is wrong with the class, its rules, invariants, initial conditions and ``is_alive``; see ``mistakes_in``."""
    functions = [rule.function for rule in model.rules if rule.action is Action.METHOD and rule.function]
    names = (*model.invariant_names, *model.initial_names, "is_alive")
    functions += [getattr(type(model), name) for name in names if hasattr(type(model), name)]
    twice = [one for cls in type(model).__mro__ if cls not in Model.__mro__ for one in defined_twice(cls)]
    return [*twice, *never_called(type(model)), *mistakes_in(model, functions)]


def mistakes_in(model: Model, functions: Iterable[Callable[..., Any]]) -> list[ModelMistake]:
    """What the language does not have in functions of the model, and in whatever functions they call."""
    known = _LOOKED_AT.setdefault(model, {})
    waiting = [(function, True) for function in functions]
    seen: set[Callable[..., Any]] = {when, within}
    found: list[ModelMistake] = []
    while waiting:
        function, is_method = waiting.pop(0)
        if function in seen:
            continue
        seen.add(function)
        if (function, is_method) not in known:
            known[function, is_method] = _look_at(function, is_method, model)
        mistakes, further = known[function, is_method]
        found.extend(mistakes)
        waiting.extend(further)
    return found


def may_run(model: Model, mistakes: Sequence[ModelMistake]) -> bool:
    """Whether all mistakes are calls that execution refuses if it gets there; they become warnings then."""
    if not all(isinstance(one, ForeignCall) for one in mistakes):
        return False
    for one in mistakes:
        problem = f"{one.problem}, is refused with parameters that lead there"
        warn(model, ModelWarning("foreign call", problem, one.remedy, one.position))
    return True


def _look_at(
    function: Callable[..., Any], is_method: bool, model: Model
) -> tuple[list[ModelMistake], list[tuple[Callable[..., Any], bool]]]:
    """What is wrong with one function, and the functions that it calls."""
    try:
        if is_tool(source_of(function).file):
            return [], []
    except ModelMistake as mistake:
        return [mistake], []
    lowered = lower(function)
    mistakes = [*lowered.refusals, *names_refused(lowered, model, is_method)]
    mistakes.sort(key=lambda one: (one.position.line, one.position.column) if one.position else (0, 0))
    return mistakes, list(functions_used(lowered, model, is_method))


@contextmanager
def belongs_to(model: Model) -> Iterator[None]:
    """Mistakes that show where the environment or a claim asks something of the model are mistakes of the model."""
    try:
        yield
    except ModelMistake as mistake:
        place, home = mistake.position, place_of_class(type(model))
        if place is None or home is None or not is_environment(place.file):
            raise
        asked = expression_at(place)
        where = f", in {asked} (line {place.line} of {Path(place.file).name})" if asked else ""
        raise ModelMistake(mistake.problem + where, mistake.remedy, home) from None


def all_in_one(mistakes: Iterable[ModelMistake]) -> ModelMistake:
    """The first mistake, the others listed below it, one for each place."""
    by_place: dict[Any, ModelMistake] = {}
    for mistake in mistakes:
        by_place.setdefault(mistake.position or mistake.problem, mistake)
    first, *others = by_place.values()
    if not others:
        return first
    also = [f"also {mistake.text()}" for mistake in others[: MOST_MISTAKES - 1]]
    if len(others) >= MOST_MISTAKES:
        also.append(f"and {len(others) + 1 - MOST_MISTAKES} more")
    return ModelMistake(first.problem, "\n    ".join([first.remedy, *also]), first.position)


def check_somebody_is_up(system: TransitionSystem) -> None:
    """Refuse a model in which no node is up in any reachable state: every property would hold, of dead nodes."""
    model = system.model
    if not isinstance(model, Crashes) or type(model).is_alive is not Crashes.is_alive:
        return
    _, cells = system.places["alive"]
    if all(system.constants.get(cell, True) == 0 for cell in cells):
        raise ModelMistake(
            "no node is ever up: alive says which nodes are, in every model with crashes",
            "choose another name for a variable of your own, or write initial=True",
            model.declared_variables["alive"].position,
        )
