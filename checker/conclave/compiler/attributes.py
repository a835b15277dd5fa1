"""Attributes: of the model, of values, of classes and modules."""

from __future__ import annotations

import inspect
from dataclasses import dataclass, replace
from functools import cached_property
from operator import attrgetter
from types import FunctionType
from typing import Any

from conclave.compiler import parts
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.methods import method_of, methods_of
from conclave.compiler.records import no_field
from conclave.compiler.special_methods import ordinary
from conclave.compiler.symbolic_values import (
    Alias,
    Box,
    Cases,
    Display,
    Method,
    NetworkReference,
    Opaque,
    Place,
    SelfReference,
    Static,
    Value,
    describe,
    from_plain,
    integer,
    is_instance_type,
    is_of,
)
from conclave.compiler.tabulation import tabulated
from conclave.frontend.core import Node
from conclave.frontend.source import is_foreign
from conclave.language import types
from conclave.language.counters import counters_in
from conclave.language.data_types import ClassType, field_names, own_attributes
from conclave.language.domains import Domain
from conclave.language.model import Model, nearest
from conclave.language.params import Parameter
from conclave.language.party import OneParty

_OF_MODEL = ("disconnect", "is_up", "forget_party", "wake_party")
"""What a model may ask of the class that all are derived from."""

_ABSENT = object()


def attribute(run: Evaluator, base: Any, name: str, node: Node) -> Any:
    """What an attribute of something stands for."""
    kind = type(base)
    if kind is SelfReference:
        return _of_self(run, base, name, node)
    if kind is NetworkReference:
        return Method(name, base)
    if kind is Opaque:
        return _of_opaque(run, base, name, node)
    if kind is Static and not isinstance(base.value, str | None):
        return _of_static(run, base, name, node)
    if kind in (Place, Alias, Value) and is_instance_type(base.type):
        base = run.rvalue(base, node)
    if type(run.peek(base)) is Cases:
        return run.each_object(base, lambda one: attribute(run, one, name, node), node)
    base = run.present(base, f"None has no {name}", node)
    content = run.peek(base)
    if is_of(content, types.RecordType) and name in content.type.names:
        whole = run.rvalue(base, node) if isinstance(base, Box) else base
        return parts.field(run, whole, content.type.names.index(name), node)
    cls = _class_of(content)
    if isinstance(content, Display) and cls is not None and name in field_names(cls):
        return run.rvalue(base, node).items[field_names(cls).index(name)]
    if is_of(content, types.EnumType):
        return _of_member(run, run.rvalue(base, node), name, node)
    if cls is not None and (name not in methods_of(content) or name in own_attributes(cls)):
        found = inspect.getattr_static(cls, name, _ABSENT)
        if found is _ABSENT:
            raise no_field(run, cls.__name__, name, field_names(cls), node)
        return _computed(run, _of_class(run, found, name, run.held(base, node), cls, node), node)
    if is_of(content, types.RecordType) and name != "copy":
        raise no_field(run, "a record", name, content.type.names, node)
    return method_of(run, run.rvalue(base, node) if is_of(base, types.ScalarType) else base, name, node)


def _class_of(value: Any) -> Any:
    """The dataclass or named tuple that a value is an instance of; None if there is none."""
    if isinstance(value, Display):
        return value.cls if value.kind != "dict" else None
    return value.type.cls if is_of(value, ClassType) else None


def _of_member(run: Evaluator, member: Value, name: str, node: Node) -> Any:
    """An attribute of a member of an enum."""
    of = member.type
    assert isinstance(of, types.EnumType)
    if name == "value" and all(type(one.value) is int for one in of.members):
        return integer(run.terms.pick(member.leaf, [run.terms.int(one.value) for one in of.members]))
    found = inspect.getattr_static(of.of, name, None)
    if isinstance(found, FunctionType | property):
        return _computed(run, _of_class(run, found, name, member, of.of, node), node)
    if all(hasattr(one, name) and not callable(getattr(one, name)) for one in of.members):
        return tabulated(run, attrgetter(name), [member], node)
    return method_of(run, member, name, node)


def _of_opaque(run: Evaluator, constant: Opaque, name: str, node: Node) -> Any:
    """The author's methods are inlined, those of the built-in base are the compiler's, and Python computes the rest."""
    value, cls = constant.value, type(constant.value)
    member = inspect.getattr_static(value, name, None)
    function: Any = member.fget if isinstance(member, property) else getattr(member, "__func__", member)
    if "__getattribute__" not in own_attributes(cls) and name not in getattr(value, "__dict__", ()):
        has_source = isinstance(function, FunctionType) and not function.__code__.co_filename.startswith("<frozen")
        if has_source and not is_foreign(function, type(run.model)):
            return _computed(run, _of_class(run, member, name, constant, cls, node), node)
        if name not in own_attributes(cls) and name in methods_of(constant.base):
            return attribute(run, ordinary(run, constant, (), node), name, node)
    if not hasattr(value, name):
        raise run.fails(f"{describe(constant)} has no {name}", "use one of its attributes", node)
    part = getattr(value, name)
    return Method(name, constant) if getattr(part, "__self__", None) is value else run.static(part, node)


def _of_static(run: Evaluator, base: Static, name: str, node: Node) -> Any:
    inside = base.value
    is_fixed = inspect.ismodule(inside) or isinstance(inside, type) or type(inside).__module__ == "logging"
    if not is_fixed or not hasattr(inside, name):
        known = [name for name in dir(inside) if not name.startswith("_")] if isinstance(inside, type) else []
        remedy = (
            f"it has {', '.join(known[:9])}" if known else "a model uses the language alone (conclave help language)"
        )
        raise run.refuse(f"{describe(base)} has no {name}", remedy, node)
    found = inspect.getattr_static(inside, name, None)
    if isinstance(found, classmethod):
        return Method(name, base, found.__func__)
    return run.static(getattr(inside, name), node)


def _of_self(run: Evaluator, base: SelfReference, name: str, node: Node) -> Any:
    """An attribute of the model, or, for ``super()``, of one of the classes after ``base.after``."""
    known, key = run.context.cells.members, (name, base.after)
    found = known.get(key)
    if found is None:
        found = known[key] = _member(run, base, name, node)
    return _computed(run, found, node) if type(found) is Property else found


@dataclass(frozen=True)
class Property:
    """A property of a class, which is computed whenever it is read."""

    getter: Method


def _computed(run: Evaluator, found: Any, node: Node) -> Any:
    return run.apply(found.getter, [], {}, node) if type(found) is Property else found


def _member(run: Evaluator, base: SelfReference, name: str, node: Node) -> Any:
    """What an attribute of the model stands for, wherever it is read."""
    model, places = run.model, run.context.cells.places
    classes = type(model).__mro__
    if base.after is not None:
        classes = classes[classes.index(base.after) + 1 :]
    for owner in classes:
        if name in vars(owner):
            value = vars(owner)[name]
            if isinstance(value, OneParty):
                return from_plain(run.terms, model.read_domain(value, name))
            if isinstance(value, Domain) and name not in places:
                of = model._resolve(value)
                if counters_in(of) and not isinstance(of, types.RecordType):
                    problem = f"{name} holds unbounded counters, which cannot be listed"
                    raise run.refuse(problem, "compare the values that nodes have", node)
                return Static(of)
            if isinstance(value, (Domain, Parameter)):
                break
            if owner in Model.__mro__[:-1] and name not in _OF_MODEL:
                raise run.refuse(f"self.{name} belongs to the tool", "a model has its own variables only", node)
            return _of_class(run, value, name, SelfReference(), type(model), node)
    if name in model.networks:
        return NetworkReference(name)
    if name in places:
        return places[name]
    if name in model.parameters:
        return run.static(model.parameters[name], node)
    known = [*places, *model.parameters, *(n for n in dir(type(model)) if n[0] != "_")]
    problem = f"{type(model).__name__} has no {name}{nearest(name, known)}"
    raise run.refuse(problem, "declare it in the body of the class", node)


def _of_class(run: Evaluator, value: Any, name: str, instance: Any, cls: type, node: Node) -> Any:
    """Something in the body of a class, as an instance has it."""
    if isinstance(value, staticmethod):
        return Static(value.__func__)
    if isinstance(value, classmethod):
        return Method(name, Static(cls), value.__func__)
    if isinstance(value, cached_property):
        raise run.refuse(f"{name} is cached, but states change", "write @property", node)
    if isinstance(value, property) and isinstance(value.fget, FunctionType):
        return Property(Method(name, instance, value.fget))
    if isinstance(value, FunctionType):
        return Method(name, instance, value)
    return run.static(value, node)


def assign_attribute(run: Evaluator, base: Any, name: str, value: Any, node: Node) -> None:
    """``base.name = value``, for all but the model itself."""
    if isinstance(base, (Place, Alias, Value)) and is_instance_type(base.type):
        run.each(run.rvalue(base, node), lambda one: assign_attribute(run, one, name, value, node), node)
        return
    base = run.present(base, f"None has no {name}", node)
    content = run.peek(base)
    if not is_of(content, types.RecordType) and _class_of(content) is None:
        raise run.refuse(
            f"an assignment to {node.text}, which is not part of the state", "assign to a variable through self", node
        )
    target = run.changeable(base, node)
    names = field_names(content.cls) if isinstance(content, Display) else content.type.names
    if name not in names:
        raise no_field(run, describe(base), name, names, node)
    k = names.index(name)
    if isinstance(target, Place):
        run.write(parts.field(run, target, k, node), value, node, in_place=False)
    elif isinstance(content, Display):
        run.write(target, replace(content, items=(*content.items[:k], value, *content.items[k + 1 :])), node)
    else:
        of, leaves = content
        part = run.stored(value, of.types[k], node).leaves
        run.write(target, Value(of, (*leaves[: of.starts[k]], *part, *leaves[of.starts[k + 1] :])), node)
