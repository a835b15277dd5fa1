"""Static checks when a model is loaded. They cover every function reachable from its rules and properties."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary

from conclave.base.errors import ModelMistake
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.data.variant import variant_of
from conclave.language.diagnostics.source_positions import class_position, is_checker_file, is_environment_file
from conclave.language.diagnostics.warnings import ModelWarning, warn
from conclave.language.faults.crashes import Crashes
from conclave.language.model import Model, RuleAction
from conclave.language.rules import when, within
from conclave.semantics.frontend.class_body import (
    dead_methods,
    defined_twice,
    is_own_file,
    misspelt_methods,
    own_classes,
)
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.frontend.names import ForeignCall, functions_used, name_mistakes
from conclave.semantics.frontend.source import expression_at, source_of
from conclave.semantics.transitions.system import TransitionSystem

_CHECKED: WeakKeyDictionary[Model, dict[tuple[Any, bool], Any]] = WeakKeyDictionary()
"""Results of ``_check_function``, by model and function. Properties share many callees."""


def mistakes_in_source(model: Model) -> list[ModelMistake]:
    """Check the class, its rules, invariants, initial conditions and ``is_alive``. See ``mistakes_in``."""
    functions = [rule.function for rule in model.rules if rule.action is RuleAction.METHOD and rule.function]
    names = (*model.invariant_names, *model.initial_names, "is_alive")
    functions += [getattr(type(model), name) for name in names if hasattr(type(model), name)]

    duplicates: list[ModelMistake] = []
    for cls in type(model).__mro__:
        if not is_environment_class(cls):
            duplicates += defined_twice(cls)
    drawn: list[ModelMistake] = []
    if own_classes(type(model)):
        from conclave.semantics.frontend.drawn_values import drawn_members

        drawn += drawn_members(model)
    return [*duplicates, *dead_methods(type(model)), *drawn, *mistakes_in(model, functions)]


def may_interpret_first(model: Model, predicates: Iterable[Callable[..., Any]] = ()) -> bool:
    """A call of a foreign function is refused only if the compiler gets to it. Python must not run it first."""
    return not mistakes_in_source(model) and not mistakes_in(model, predicates)


def mistakes_in(model: Model, functions: Iterable[Callable[..., Any]]) -> list[ModelMistake]:
    """Return the unsupported constructs in ``functions`` and in their transitive callees."""
    cache = _CHECKED.setdefault(model, {})
    worklist = [(function, True) for function in functions]
    seen: set[Callable[..., Any]] = {when, within}
    collected: list[ModelMistake] = []

    while worklist:
        function, is_method = worklist.pop(0)
        if function in seen:
            continue
        seen.add(function)

        if (function, is_method) not in cache:
            cache[function, is_method] = _check_function(function, is_method, model)
        mistakes, callees = cache[function, is_method]
        collected.extend(mistakes)
        worklist.extend(callees)
    return collected


def demote_to_warnings(model: Model, mistakes: Sequence[ModelMistake]) -> bool:
    """If all mistakes are foreign calls, warn of them and return True. Execution rejects those that it reaches."""
    if not all(isinstance(mistake, ForeignCall) for mistake in mistakes):
        return False
    for mistake in mistakes:
        problem = f"{mistake.problem}, is refused with parameters that lead there"
        # Harmless: the compiler refuses the call if any step or property can reach it.
        warn(model, ModelWarning("foreign call", problem, mistake.remedy, mistake.position))
    return True


def _check_function(
    function: Callable[..., Any], is_method: bool, model: Model
) -> tuple[list[ModelMistake], list[tuple[Callable[..., Any], bool]]]:
    """Return the mistakes in one function, and its callees."""
    try:
        if is_checker_file(source_of(function).file):
            return [], []
    except ModelMistake as mistake:
        return [mistake], []

    lowered = lower(function)
    if lowered.refusals and (misspelt := misspelt_methods(type(model)).get(lowered.name)):  # the model must define it
        return [misspelt], []

    mistakes = [*lowered.refusals, *name_mistakes(lowered, model, is_method)]
    if is_own_file(lowered.source.file):
        from conclave.semantics.frontend.constant_tests import constant_tests
        from conclave.semantics.frontend.drawn_values import drawn_globals

        mistakes += drawn_globals(lowered.source)
        mistakes += constant_tests(lowered, model) if is_method else ()
    mistakes.sort(key=lambda mistake: (mistake.position.line, mistake.position.column) if mistake.position else (0, 0))
    return mistakes, list(functions_used(lowered, model, is_method))


@contextmanager
def blame_model(model: Model) -> Iterator[None]:
    """Relocate mistakes raised in the environment or in a shipped property to the model's class."""
    try:
        yield
    except ModelMistake as mistake:
        position = mistake.position
        if position is None or not is_environment_file(position.file):
            raise

        model_position = class_position(type(model))
        if model_position is None:
            raise
        expression = expression_at(position)
        location = f", in {expression} (line {position.line} of {Path(position.file).name})" if expression else ""
        raise ModelMistake(mistake.problem + location, mistake.remedy, model_position) from None


def check_some_node_is_up(system: TransitionSystem) -> None:
    """Reject a model in which no node is ever up, since every property would hold vacuously."""
    model = system.model
    if not isinstance(model, Crashes) or type(model).is_alive is not Crashes.is_alive:
        return
    variant = variant_of(model)
    if variant.barred or variant.removed_rules:  # the copy may lack the very step that starts a node
        return

    _, cells = system.places["alive"]
    if all(system.constants.get(cell, True) == 0 for cell in cells):
        raise ModelMistake(
            "no node is ever up: alive says which nodes are, in every model with crashes",
            "choose another name for a variable of your own, or write initial=True",
            model.declared_variables["alive"].position,
        )
