"""Records and instances of classes: how they are made, copied, and told apart."""

from __future__ import annotations

import inspect
from collections import defaultdict
from dataclasses import replace
from enum import Enum, EnumMeta
from types import UnionType
from typing import Any, get_args

from conclave.compiler import dicts
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.iteration import listed
from conclave.compiler.special_methods import classes_of, ordinary, unsupported
from conclave.compiler.symbolic_values import (
    Alias,
    Box,
    Cases,
    Display,
    MadeSet,
    Opaque,
    Place,
    Static,
    Value,
    describe,
    first_value,
    from_index,
    from_plain,
    instance,
    is_of,
    unwrap,
)
from conclave.compiler.tabulation import tabulated
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.counters import counters_in
from conclave.language.data_types import (
    ClassType,
    LiteralType,
    beyond_fields,
    field_defaults,
    field_names,
    is_frozen,
    is_record_class,
    own_attributes,
)
from conclave.language.model import nearest

_COPYING = [
    f"__{name}__" for name in ["copy", "deepcopy", "reduce", "reduce_ex", "getstate", "setstate", "getnewargs", "new"]
]


def no_field(run: Evaluator, what: str, name: str, names: tuple[str, ...], node: Node) -> Exception:
    """A field that a record does not have."""
    return run.fails(f"{what} has no field {name}{nearest(name, names)}", f"its fields are {', '.join(names)}", node)


def make_record(run: Evaluator, of: types.RecordType, plain: Any, named: dict[str, Any], node: Node) -> Box:
    """A record: fields left out take the first value of their type."""
    if plain:
        raise run.refuse("a record made without names", f"write {of.names[0]}=...", node)
    for name in named:
        if name not in of.names:
            raise no_field(run, "a record", name, of.names, node)
    leaves: list[Expr] = []
    for name, part in of.fields:
        if name not in named and counters_in(part) and not isinstance(part, types.OptionalType):
            remedy = f"say it: {name}=..., or declare Optional({part})"
            raise run.refuse(f"a record without {name}, an unbounded counter", remedy, node)
        leaves.extend((run.convert(named[name], part, node) if name in named else first_value(run.terms, part)).leaves)
    return run.box(Value(of, tuple(leaves)))


def make_instance(run: Evaluator, cls: type, plain: Any, named: dict[str, Any], node: Node) -> Any:
    """An instance of a dataclass or of a named tuple."""
    if (more := beyond_fields(cls)) is not None:
        raise run.refuse(f"{cls.__name__} has {more}, so it is more than its fields", f"remove {more}", node)
    if "__new__" in own_attributes(cls):
        count = len(plain)
        return tabulated(
            run,
            lambda *row: cls(*row[:count], **dict(zip(named, row[count:], strict=True))),
            [*plain, *named.values()],
            node,
        )
    try:
        given = inspect.signature(cls).bind(*plain, **named).arguments
    except TypeError as problem:
        raise run.fails(
            f"{cls.__name__}(...): {problem}", f"its fields are {', '.join(field_names(cls))}", node
        ) from None
    for name, default in field_defaults(cls).items():
        if name not in given:  # all named tuples share their defaults
            given[name] = run.static(default, node) if issubclass(cls, tuple) else new_object(run, default)
    made = instance(cls, tuple(given[name] for name in field_names(cls)))
    return made if is_frozen(cls) else run.box(made)


def new_object(run: Evaluator, plain: Any) -> Any:
    """A Python object that nothing else refers to, so that a rule may change it."""
    value = from_plain(run.terms, plain)
    if type(plain) is defaultdict:
        value = replace(value.base, missing=plain.default_factory and Static(plain.default_factory))
    return run.box(value) if isinstance(plain, list | set | dict) and type(value) is not Opaque else value


def replaced(run: Evaluator, record: Any, fields: dict[str, Any], node: Node) -> Any:
    """An instance with other values in some fields."""
    old = run.rvalue(record, node)
    if not isinstance(old, Display) or old.kind == "dict" or old.cls is None:
        raise run.refuse(
            f"{node.text} on {describe(old)}", "change a copy: new = old.copy(), then new.field = ...", node
        )
    named = dict(zip(field_names(old.cls), old.items, strict=True)) | fields
    if old.kind == "tuple" and len(named) == len(old.items):  # _replace does not call __new__
        ordinary(run, old, ["__iter__", "_make"], node)
        return instance(old.cls, tuple(named.values()))
    return make_instance(run, old.cls, [], named, node)


def member_of_value(run: Evaluator, members: type[Enum], plain: Any, named: dict[str, Any], node: Node) -> Any:
    """``Status(1)``: the member with this value; none such is a fault of the model."""
    terms, of = run.terms, types.EnumType(members)
    if len(plain) != 1 or named:
        raise run.refuse(f"{node.text} makes no {of}", f"write a member: {of}.{of.members[0].name}", node)
    value = run.rvalue(plain[0], node)
    if isinstance(value, Value) and value.type == of:
        return value
    by_number = {member.value: member for member in of.members if type(member.value) is int}
    has_own_lookup = "_missing_" in own_attributes(members) or type(members) is not EnumMeta
    if has_own_lookup or len(by_number) < of.size or by_number != members._value2member_map_:
        return tabulated(run, members, [value], node)
    number = run.number(value, node)
    hits = [terms.eq(number, terms.int(member.value)) for member in of.members]
    run.check(terms.or_(*hits), f"no {of} has this value", node)
    place = terms.int(0)
    for k, hit in enumerate(hits):
        place = terms.ite(hit, terms.int(k), place)
    return Value(of, (from_index(terms, of, place),))


def copied(run: Evaluator, thing: Any, node: Node, is_deep: bool = False) -> Any:
    """A copy that changes by itself: a dict of a map, and a list of a queue."""
    if type(thing) is Opaque and type(thing.value) is defaultdict:
        ordinary(run, thing, (), node)
        return new_object(run, thing.value)
    is_record = any(map(is_record_class, classes_of(run, thing)))
    ordinary(run, thing, _COPYING if is_record else _COPYING[:2], node)
    if is_of(thing, types.OptionalType) and not thing.type.is_scalar:
        inner, present = unwrap(run.terms, run.rvalue(thing, node))
        return run.choose(present, copied(run, inner, node, is_deep), Static(None))
    if is_of(run.peek(thing), types.MapType):
        value: Any = dicts.of_pairs(run, thing, node)
    elif is_of(run.peek(thing), types.FifoType):
        value = listed(run, thing, node)
    else:
        value = run.rvalue(thing, node)
    if is_deep and isinstance(value, Display) and value.kind != "set":
        inside = (run.each_object(one, lambda it: copied(run, it, node, True), node) for one in value.items)
        value = replace(value, items=tuple(inside))
    may_change = isinstance(thing, (Box, Place, Alias)) or (
        isinstance(thing, Value) and not isinstance(thing.type, MadeSet)
    )
    return run.box(value) if may_change and not (isinstance(value, Value) and value.type.is_scalar) else value


def class_of(run: Evaluator, thing: Any, node: Node) -> Any:
    """The class of a value in Python."""
    value = run.peek(thing)
    if isinstance(value, (Place, Alias)):
        value = run.rvalue(value, node) if value.type.is_scalar or is_of(value, types.OptionalType) else value
    if is_of(value, types.OptionalType):
        inner, present = unwrap(run.terms, value)
        return run.choose(present, class_of(run, inner, node), Static(type(None)))
    if isinstance(value, Cases):
        return run.each(value, lambda one: class_of(run, one, node), node)
    if isinstance(value, Static | Opaque):
        return Static(type(value.value))
    if isinstance(value, Display) and value.missing is not None:
        return Static(defaultdict)
    if isinstance(value, Display) and value.kind != "set":
        return Static(value.cls or {"tuple": tuple, "list": list, "dict": dict}[value.kind])
    of = getattr(value, "type", None)
    if isinstance(of, ClassType | types.EnumType):
        return Static(of.cls if isinstance(of, ClassType) else of.of)
    for kind, cls in ((types.BoolType, bool), (types.IntType | types.CounterType, int), (LiteralType, str)):
        if isinstance(of, kind):
            return Static(cls)
    raise run.refuse(f"the class of {describe(value)}", "its type is declared, so the test can be left out", node)


def is_instance(run: Evaluator, thing: Any, classes: Any, node: Node) -> Expr:
    """``isinstance(thing, classes)``."""
    named = classes.items if isinstance(classes, Display) else (classes,)
    if not all(isinstance(one, Static) and isinstance(one.value, type | UnionType) for one in named):
        raise run.refuse(f"isinstance with {describe(classes)}, which is no class", "name a dataclass or an enum", node)
    wanted = tuple(one.value for one in named)
    for cls in (cls for one in wanted for cls in get_args(one) or [one]):
        if getattr(type(cls).__instancecheck__, "__module__", "abc") not in ("abc", "typing"):
            raise unsupported(run, f"{type(cls).__name__}.__instancecheck__", node)
    return run.holds_of(class_of(run, thing, node), lambda cls: run.terms.bool(issubclass(cls.value, wanted)), node)
