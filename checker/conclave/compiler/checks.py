"""What is looked at when a model is loaded: every function that its rules and properties can reach."""

from __future__ import annotations

import ast
import linecache
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.compiler.names import functions_used, names_refused
from conclave.compiler.subset import constructs_refused
from conclave.compiler.system import TransitionSystem
from conclave.frontend.source import body_of, expression_at, place_of, source_of
from conclave.language.crashes import Crashes
from conclave.language.model import Action, Model
from conclave.language.rules import when, within
from conclave.language.source_places import is_environment, is_tool, place_of_class


def check_source(model: Model) -> None:
    """Look at the rules, invariants, initial conditions and ``is_alive`` of a model; see ``check_functions``."""
    functions = [rule.function for rule in model.rules if rule.action is Action.METHOD and rule.function]
    names = (*model.invariant_names, *model.initial_names, "is_alive")
    functions += [getattr(type(model), name) for name in names if hasattr(type(model), name)]
    for cls in type(model).__mro__:
        if cls not in (object, Model):
            for mistake in defined_twice(cls):
                raise mistake
    for mistake in never_called(type(model)):
        raise mistake
    check_functions(model, functions)


def check_functions(model: Model, functions: Iterable[Callable[..., Any]]) -> None:
    """Look at functions of the model, and at whatever functions they call.

    Raises ``ModelMistake`` for the first thing that the language does not have, naming up to ten.
    """
    waiting = [(function, True) for function in functions]
    seen: set[Callable[..., Any]] = {when, within}
    found: list[ModelMistake] = []
    while waiting:
        function, is_method = waiting.pop(0)
        if function in seen:
            continue
        seen.add(function)
        mistakes, further = _look_at(function, is_method, model)
        found.extend(mistakes)
        waiting.extend(further)
    if found:
        raise all_in_one(found)


def _look_at(
    function: Callable[..., Any], is_method: bool, model: Model
) -> tuple[list[ModelMistake], list[tuple[Callable[..., Any], bool]]]:
    """What is wrong with one function, and the functions that it calls."""
    source = source_of(function)
    if is_tool(source.file):
        return [], []
    mistakes = list(constructs_refused(source)) or list(names_refused(source, model, is_method))
    return mistakes, list(functions_used(source, model, is_method))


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
    """The first mistake, the others listed below it, each once."""
    first, *others = {mistake.text(): mistake for mistake in mistakes}.values()
    if not others:
        return first
    also = [f"also {mistake.text()}" for mistake in others[:9]]
    if len(others) > 9:
        also.append(f"and {len(others) - 9} more")
    return ModelMistake(first.problem, "\n    ".join([first.remedy, *also]), first.position)


def defined_twice(cls: type) -> Iterator[ModelMistake]:
    """Names that the body of a class gives a meaning to twice: the second one hides the first."""
    body, file = body_of(cls)
    seen: dict[str, int] = {}
    for node in body:
        names: list[str] = []
        if isinstance(node, ast.FunctionDef) and not any(_is_accessor(d) for d in node.decorator_list):
            names = [node.name]
        elif isinstance(node, ast.Assign):
            names = [target.id for target in node.targets if isinstance(target, ast.Name)]
        elif isinstance(node, ast.AnnAssign) and node.value is not None and isinstance(node.target, ast.Name):
            names = [node.target.id]
        for name in names:
            if name in seen:
                yield ModelMistake(
                    f"{name} is defined a second time in {cls.__name__}, which hides what it is in line {seen[name]}",
                    "give one of the two another name",
                    place_of(node, file),
                )
            seen[name] = node.lineno


def never_called(model: type[Model]) -> Iterator[ModelMistake]:
    """Methods that return nothing, as rules do, but are none."""
    for node, file in _loose(model):
        if not any(isinstance(inner, ast.Return) and inner.value for inner in ast.walk(node)):
            yield ModelMistake(
                f"{node.name} is no rule, and nothing calls it",
                "write @rule(...) or @receive(...) above it, or remove it",
                place_of(node, file),
            )


def never_asked(model: type[Model]) -> dict[str, str]:
    """Methods that look like properties, but are none, each with what to do about it."""
    return {
        node.name.replace("_", " "): "nothing calls it; write @invariant above it if it is to hold"
        for node, _ in _loose(model)
        if len(node.args.args) == 1 and _returns_truth(node)
    }


def _returns_truth(node: ast.FunctionDef) -> bool:
    """Whether a method returns truth values, as far as one sees that."""
    if node.returns is not None:
        return ast.unparse(node.returns) == "bool"
    values = [inner.value for inner in ast.walk(node) if isinstance(inner, ast.Return)]
    return bool(values) and all(
        isinstance(value, ast.Compare | ast.BoolOp)
        or (isinstance(value, ast.UnaryOp) and isinstance(value.op, ast.Not))
        or (isinstance(value, ast.Call) and ast.unparse(value.func) in ("all", "any"))
        for value in values
    )


def _loose(model: type[Model]) -> Iterator[tuple[ast.FunctionDef, str]]:
    """Methods without a decorator that override nothing, and whose names occur nowhere else, with their file.

    Only those in the module of the model: a base elsewhere may be there for others. What the file of the module says
    counts, too, for a mutant that lacks a call: that is for properties to notice.
    """
    bodies = [(cls, *body_of(cls)) for cls in model.__mro__ if cls not in (object, Model)]
    files = {file for _, _, file in bodies} | {getattr(sys.modules.get(model.__module__), "__file__", None) or ""}
    text = "".join(line for file in files for line in linecache.getlines(file))
    for cls, body, file in bodies:
        for node in body if cls.__module__ == model.__module__ else ():
            if not isinstance(node, ast.FunctionDef) or node.decorator_list or f".{node.name}" in text:
                continue
            if sum(node.name in vars(base) for base in model.__mro__) == 1:
                yield node, file


def _is_accessor(decorator: ast.expr) -> bool:
    """Whether a decorator adds to what the name means already: ``@x.setter``, ``@overload``."""
    return isinstance(decorator, ast.Attribute) or (isinstance(decorator, ast.Name) and decorator.id == "overload")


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
