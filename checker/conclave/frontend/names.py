"""What the names in a model's functions stand for, checked before anything is executed.

This finds mistakes also in branches that the parameters at hand switch off.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from enum import Enum
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.frontend import core
from conclave.frontend.core import Attribute, Function, Local, Outer
from conclave.frontend.foreign_calls import foreign_call
from conclave.frontend.library import is_computed
from conclave.frontend.source import is_foreign
from conclave.language.data_types import is_record_class
from conclave.language.domains import Domain
from conclave.language.model import Model, nearest
from conclave.language.source_places import is_tool

_NOTHING = object()


def names_refused(function: Function, model: Model, is_method: bool) -> Iterator[ModelMistake]:
    """Every name in the function that stands for nothing, or for what cannot be called.

    ``is_method``: its first parameter is the model. For other functions only names, not attributes, are looked at.
    """
    me = function.parameters[0] if is_method and function.parameters else None
    for node in function.nodes:
        if isinstance(node, Outer) and _known(node, function) is _NOTHING:
            yield _nothing(node, function, model, me)
        elif isinstance(node, Attribute):
            yield from _attribute(node, function, model, me)
        elif isinstance(node, core.Call) and _is_foreign(callee := _known(node.callee, function), model):
            yield foreign_call(callee, node.callee.text, node)
        elif isinstance(node, core.Assign) and isinstance(node.target, Local) and node.target.name in model.variables:
            name = node.target.name
            targets = {one.target for one in function.nodes if isinstance(one, core.Assign)}
            if not any(isinstance(one, Local) and one.name == name and one not in targets for one in function.nodes):
                problem = f"{name} is a local name here, and nothing reads it"
                yield ModelMistake(problem, f"the variable is self.{name}", node.position)


def _known(node: core.Expression, function: Function) -> Any:
    """What a name outside of the function stands for, with or without the name of a module."""
    if isinstance(node, Attribute):
        base = _known(node.base, function)
        return getattr(base, node.name, _NOTHING) if inspect.ismodule(base) else _NOTHING
    try:
        return function.outer(node.name) if isinstance(node, Outer) else _NOTHING
    except KeyError:
        return _NOTHING


def _is_foreign(callee: Any, model: Model) -> bool:
    if isinstance(callee, FunctionType):
        return is_foreign(callee, type(model)) and not is_tool(callee.__code__.co_filename)
    if isinstance(callee, type) and (issubclass(callee, Enum) or is_record_class(callee)):
        return False
    return (inspect.isroutine(callee) or isinstance(callee, type)) and not is_computed(callee)


def _attribute(node: Attribute, function: Function, model: Model, me: str | None) -> Iterator[ModelMistake]:
    name, cls = node.name, type(model)
    if isinstance(node.base, Local) and node.base.name == me:
        if not hasattr(cls, name) and name not in model.variables:
            if any(name in vars(base).get("__annotations__", {}) for base in cls.__mro__):
                problem = f"{name} is annotated, but not declared"
                remedy = f"write {name} = Map(...), not {name}: Map(...), in the body of the class"
            else:
                known = [*model.variables, *model.parameters, *(n for n in dir(cls) if not n.startswith("_"))]
                problem = f"{cls.__name__} has no {name}{nearest(name, known)}"
                remedy = f"declare it in the body of the class: {name} = Var(...) or Map(...)"
            yield ModelMistake(problem, remedy, node.position)
        return
    owner = _known(node.base, function) if isinstance(node.base, Outer) else None
    if isinstance(owner, type) and issubclass(owner, Enum) and not hasattr(owner, name):
        members = [member.name for member in owner]
        problem = f"{owner.__name__} has no member {name}{nearest(name, members)}"
        yield ModelMistake(problem, f"its members are {', '.join(members)}", node.position)
    elif isinstance(owner, type) and issubclass(owner, Model) and isinstance(getattr(owner, name, None), Domain):
        problem = f"{node.text} is the declaration, not its value in this model"
        yield ModelMistake(problem, f"write self.{name}", node.position)


def _nothing(node: Outer, function: Function, model: Model, me: str | None) -> ModelMistake:
    """A name that stands for nothing."""
    name = node.name
    if hasattr(type(model), name) or name in model.variables:
        return ModelMistake(f"{name} is not defined here", f"write {me or 'self'}.{name}", node.position)
    own = [*model.variables, *(n for n in dir(type(model)) if not n.startswith("_"))]
    known = [*function.local_names, *function.source.function.__globals__, *own]
    remedy = "define it at the top of the file, or give it a value before it is used"
    return ModelMistake(f"{name} is not defined here{nearest(name, known)}", remedy, node.position)


def functions_used(function: Function, model: Model, is_method: bool) -> Iterator[tuple[FunctionType, bool]]:
    """The functions that a function may call, each with whether it is a method of the model."""
    me = function.parameters[0] if is_method and function.parameters else None
    for node in function.nodes:
        if isinstance(node, Attribute) and isinstance(node.base, core.Super):
            yield from _member(node.name, type(model), node.base.after)
        elif isinstance(node, Attribute) and isinstance(node.base, Local) and node.base.name == me:
            yield from _member(node.name, type(model), None)
        elif isinstance(node, Outer):
            value = _known(node, function)
            if isinstance(value, FunctionType) and not is_foreign(value, type(model)):
                yield value, False


def _member(name: str, model: type, after: type | None) -> Iterator[tuple[FunctionType, bool]]:
    """The function that an attribute of the model is, or, as ``super()`` has it, one further up than ``after``."""
    bases = list(model.__mro__)
    if after is not None:
        bases = bases[bases.index(after) + 1 :] if after in bases else []
    base = next((base for base in bases if name in vars(base)), Model)
    value: Any = vars(base).get(name)
    if isinstance(value, staticmethod) and isinstance(value.__func__, FunctionType):
        yield value.__func__, False
    value = value.fget if isinstance(value, property) else value
    if base is not Model and isinstance(value, FunctionType):
        yield value, True
