"""Records, dataclasses, named tuples and enums: construction, copying, ``type`` and ``isinstance``.

A declared ``Record`` is built as a typed ``Value``, and an instance of a dataclass or named tuple as an ``Aggregate``
of its fields. Mutable ones go into a ``Box``, so that they can be aliased as in Python. An instance is nothing but
its fields here, so a class that customizes construction or copying is tabulated or refused. The class of a value may
depend on the state, as for a union of messages; ``class_of`` then returns ``Cases``.
"""

from collections import defaultdict, deque
from dataclasses import replace
from enum import Enum, EnumMeta
from functools import partial
from types import UnionType
from typing import Any, get_args

from conclave.base.annotations import signature_of
from conclave.base.errors import ModelMistake
from conclave.language.data import types
from conclave.language.data.counters import counters_in
from conclave.language.data.data_types import (
    ClassType,
    LiteralType,
    custom_behavior,
    field_defaults,
    field_names,
    is_frozen,
    is_record_class,
    user_attributes,
)
from conclave.language.model import did_you_mean
from conclave.semantics.compiler import dicts
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import describe, has_type, is_declared, is_none, is_range, is_set
from conclave.semantics.compiler.special_methods import as_builtin, classes_of, unsupported
from conclave.semantics.compiler.symbolic_values import (
    Aggregate,
    Alias,
    Box,
    Cases,
    LocalSetType,
    Opaque,
    Place,
    Static,
    Value,
)
from conclave.semantics.compiler.tabulation import positional_call, tabulate
from conclave.semantics.compiler.typed_values import first_value, from_index, from_plain, instance, to_builtin, unwrap
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr

_COPY_HOOKS = [
    f"__{name}__" for name in ["copy", "deepcopy", "reduce", "reduce_ex", "getstate", "setstate", "getnewargs", "new"]
]


def missing_field(owner: str, name: str, names: tuple[str, ...], node: Node) -> ModelMistake:
    remedy = f"its fields are {', '.join(names)}" if names else "it has no fields"
    return node.would_raise(f"{owner} has no field {name}{did_you_mean(name, names)}", remedy)


def make_record(
    evaluator: Evaluator, record_type: types.RecordType, positional: Any, keywords: dict[str, Any], node: Node
) -> Box:
    """Construct a record. An omitted field takes the first value of its type."""
    if positional:
        fields = ", ".join(f"{name}=..." for name in record_type.names)
        raise node.refuse("a record made without names", f"write {fields}")
    for name in keywords:
        if name not in record_type.names:
            raise missing_field("a record", name, record_type.names, node)

    leaves: list[Expr] = []
    for name, part in record_type.fields:
        if name not in keywords and counters_in(part) and not isinstance(part, types.OptionalType):
            remedy = f"say it: {name}=..., or declare Optional({part})"
            raise node.refuse(f"a record without {name}, an unbounded counter", remedy)
        value = keywords[name] if name in keywords else first_value(evaluator.terms, part)
        leaves += evaluator.convert(value, part, node).leaves
    return evaluator.box(Value(record_type, tuple(leaves)))


def make_instance(evaluator: Evaluator, cls: type, positional: Any, keywords: dict[str, Any], node: Node) -> Any:
    if (extra := custom_behavior(cls)) is not None:
        raise node.refuse(f"{cls.__name__} has {extra}, so it is more than its fields", f"remove {extra}")
    if "__new__" in user_attributes(cls):
        return tabulate(evaluator, *positional_call(cls, positional, keywords), node)
    try:
        fields = signature_of(cls).bind(*positional, **keywords).arguments
    except TypeError as problem:
        raise node.would_raise(
            f"{cls.__name__}(...): {problem}", f"its fields are {', '.join(field_names(cls))}"
        ) from None

    for name, default in field_defaults(cls).items():
        if name not in fields:  # all named tuples share their defaults
            is_shared = issubclass(cls, tuple)
            fields[name] = evaluator.from_python(default, node) if is_shared else new_object(evaluator, default)

    record = instance(cls, tuple(fields[name] for name in field_names(cls)))
    return record if is_frozen(cls) else evaluator.box(record)


def new_object(evaluator: Evaluator, plain: Any) -> Any:
    """Return a Python object as a fresh object, which a rule may mutate. Its parts stay constants."""
    value = evaluator.peek(from_plain(evaluator.terms, plain, "default"))
    if type(plain) is defaultdict:
        factory = plain.default_factory and Static(plain.default_factory)
        value = replace(to_builtin(evaluator.terms, plain, describe(value)), missing=factory)

    is_mutable = isinstance(plain, list | set | dict) and type(value) is not Opaque
    return evaluator.box(value) if is_mutable else value


def replace_fields(evaluator: Evaluator, record: Any, fields: dict[str, Any], node: Node) -> Any:
    old = evaluator.rvalue(record, node)
    if not isinstance(old, Aggregate) or old.kind == "dict" or old.cls is None:
        if is_none(old):
            raise node.would_raise(f"{node.text} on None", "test for None first: if ... is not None")
        remedy = "change a copy: new = copy.deepcopy(old), then new.field = ..."
        raise node.refuse(f"{node.text} on {describe(old)}", remedy)

    keywords = dict(zip(field_names(old.cls), old.items, strict=True)) | fields
    if old.kind == "tuple" and len(keywords) == len(old.items):  # _replace does not call __new__
        as_builtin(evaluator, old, ["__iter__", "_make"], node)
        return instance(old.cls, tuple(keywords.values()))
    return make_instance(evaluator, old.cls, [], keywords, node)


def member_of_value(
    evaluator: Evaluator, members: type[Enum], positional: Any, keywords: dict[str, Any], node: Node
) -> Any:
    """Evaluate an enum call such as ``Status(1)``. A value without a member is a model error."""
    terms = evaluator.terms
    enum = types.EnumType(members)
    if len(positional) != 1 or keywords:
        raise node.refuse(f"{node.text} makes no {enum}", f"write a member: {enum}.{enum.members[0].name}")

    value = evaluator.rvalue(positional[0], node)
    if isinstance(value, Value) and value.type == enum:
        return value

    # Unless each member has exactly one integer, and the lookup is the usual one, let Python find the member.
    by_number = {member.value: member for member in enum.members if type(member.value) is int}
    has_own_lookup = "_missing_" in user_attributes(members) or type(members) is not EnumMeta
    if has_own_lookup or len(by_number) < enum.size or by_number != members._value2member_map_:
        return tabulate(evaluator, members, [value], node)

    number = evaluator.number(value, node)
    hits = [terms.eq(number, terms.int(member.value)) for member in enum.members]
    evaluator.check(terms.or_(*hits), f"no {enum} has this value", node)
    index = terms.int(0)
    for k, hit in enumerate(hits):
        index = terms.ite(hit, terms.int(k), index)
    return Value(enum, (from_index(terms, enum, index),))


def copy_object(evaluator: Evaluator, obj: Any, node: Node, is_deep: bool = False) -> Any:
    """Return an independent copy. The copy of a map is a dict, and the copy of a queue is a list."""
    if type(obj) is Opaque and type(obj.value) is defaultdict:
        as_builtin(evaluator, obj, (), node)
        return new_object(evaluator, obj.value)

    is_record = any(map(is_record_class, classes_of(evaluator, obj)))
    as_builtin(evaluator, obj, _COPY_HOOKS if is_record else _COPY_HOOKS[:2], node)
    if has_type(obj, types.OptionalType) and not obj.type.is_scalar:
        inner, present = unwrap(evaluator.terms, evaluator.rvalue(obj, node))
        return evaluator.choose(present, copy_object(evaluator, inner, node, is_deep), Static(None))

    if has_type(evaluator.peek(obj), types.MapType):
        value: Any = dicts.with_pairs(evaluator, obj, node)
    elif has_type(evaluator.peek(obj), types.FifoType):
        value = to_list(evaluator, obj, node)
    else:
        value = evaluator.rvalue(obj, node)

    if is_deep and isinstance(value, Aggregate) and value.kind != "set":
        copy_deeply = partial(copy_object, evaluator, node=node, is_deep=True)
        copies = (evaluator.map_objects(item, copy_deeply, node) for item in value.items)
        value = replace(value, items=tuple(copies))

    is_mutable = isinstance(obj, (Box, Place, Alias)) or (isinstance(obj, Value) and not has_type(obj, LocalSetType))
    is_scalar = isinstance(value, Value) and value.type.is_scalar
    return evaluator.box(value) if is_mutable and not is_scalar else value


def class_of(evaluator: Evaluator, obj: Any, node: Node) -> Any:
    """Evaluate ``type(obj)``."""
    value = evaluator.peek(obj)
    # The class of an optional value depends on the state, so it has to be read.
    if isinstance(value, (Place, Alias)) and (value.type.is_scalar or has_type(value, types.OptionalType)):
        value = evaluator.rvalue(value, node)
    if has_type(value, types.OptionalType):
        inner, present = unwrap(evaluator.terms, value)
        return evaluator.choose(present, class_of(evaluator, inner, node), Static(type(None)))
    if isinstance(value, Cases):
        cases = obj if type(obj) is Box else value
        return evaluator.map_objects(cases, lambda case: class_of(evaluator, case, node), node)

    if isinstance(value, Static | Opaque) and not isinstance(value.value, types.Type):
        return Static(type(value.value))
    if is_range(value):
        return Static(range)
    if is_set(value) and not is_declared(value) and not evaluator.in_pure_call:  # whose arguments have no boxes
        return Static(set if type(obj) is Box else frozenset)
    if isinstance(value, Aggregate) and value.missing is not None:
        return Static(defaultdict)
    if isinstance(value, Aggregate) and value.kind != "set":
        return Static(value.cls or {"tuple": tuple, "list": list, "dict": dict, "deque": deque}[value.kind])

    value_type = getattr(value, "type", None)
    if isinstance(value_type, ClassType):
        return Static(value_type.cls)
    if isinstance(value_type, types.EnumType):
        return Static(value_type.element_type)
    for kind, cls in ((types.BoolType, bool), (types.IntType | types.CounterType, int), (LiteralType, str)):
        if isinstance(value_type, kind):
            return Static(cls)
    raise node.refuse(f"the class of {describe(value)}", "its type is declared, so the test can be left out")


def _flattened(classes: Any) -> list[Any]:
    """Return the classes in the second argument of ``isinstance``, whose tuples may be nested."""
    is_tuple = isinstance(classes, Aggregate) and classes.kind == "tuple" and classes.presence is None
    return [cls for item in classes.items for cls in _flattened(item)] if is_tuple else [classes]


def is_instance(evaluator: Evaluator, obj: Any, classes: Any, node: Node) -> Expr:
    candidates = _flattened(classes)
    if not all(isinstance(cls, Static) and isinstance(cls.value, type | UnionType) for cls in candidates):
        raise node.refuse(f"isinstance with {describe(classes)}, which is no class", "name a dataclass or an enum")

    wanted = tuple(candidate.value for candidate in candidates)
    for cls in (cls for candidate in wanted for cls in get_args(candidate) or [candidate]):
        if not isinstance(cls, type):
            raise node.refuse(f"isinstance with type arguments, in {node.text}", "name the class alone")
        if getattr(type(cls).__instancecheck__, "__module__", "abc") not in ("abc", "typing"):
            raise unsupported(f"{type(cls).__name__}.__instancecheck__", node)

    actual = class_of(evaluator, obj, node)
    return evaluator.test_cases(actual, lambda cls: evaluator.terms.bool(issubclass(cls.value, wanted)), node)
