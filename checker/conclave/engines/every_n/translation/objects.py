"""Translates the creation and inspection of dataclasses and named tuples, including the tests of ``match``."""

import inspect
from collections.abc import Mapping, Sequence
from dataclasses import replace
from enum import Enum, EnumMeta
from types import NoneType, UnionType
from typing import Any, get_args

import z3

from conclave.base.annotations import signature_of
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.formulas import is_unsat
from conclave.engines.every_n.translation.operators import is_concrete, is_sequence, select, special_method
from conclave.engines.every_n.translation.records import Alternative, Object, SetLiteral, alternatives, is_object
from conclave.engines.every_n.translation.signature import NIL, TRUE, Term, cases_of, is_term
from conclave.engines.every_n.translation.symbolic_state import RLIMIT
from conclave.engines.every_n.translation.symbolic_values import DictView, ListValue, Method, Untranslatable
from conclave.language.data.data_types import custom_behavior, field_defaults, field_names, is_record_class
from conclave.semantics.frontend import core
from conclave.semantics.frontend.classes import InvalidPattern, is_sequence_class, matched_attributes, matches_itself

MAX_CONSTANT_ITEMS = 4096
"""A longer collection in the model's module is not converted item by item."""


def from_python(value: Any) -> Any:
    """Convert an object from the model's module or class to a value of the translator."""
    cls: Any = type(value)
    if cls in (tuple, list, range, set, frozenset) and len(value) <= MAX_CONSTANT_ITEMS:
        if isinstance(value, set | frozenset):
            return SetLiteral(map(from_python, sorted(value, key=repr)))  # sorted, so that formulas are reproducible
        items = map(from_python, value)
        return tuple(items) if isinstance(value, tuple) else ListValue(items)

    if is_record_class(cls) and not custom_behavior(cls) and not special_method(cls):
        return Object([Alternative(TRUE, cls, {name: from_python(getattr(value, name)) for name in field_names(cls)})])

    is_subclass = isinstance(value, tuple | int | str) and cls not in (bool, int, str) and not isinstance(value, Enum)
    return object() if is_subclass else value  # opaque, so that it is not taken for a value of its base class


def construct(cls: type, arguments: Sequence[Any], named: Mapping[str, Any]) -> Object:
    if feature := custom_behavior(cls) or special_method(cls):
        raise Untranslatable(f"whose class has {feature}", f"remove {feature}")
    try:
        given = signature_of(cls).bind(*arguments, **named).arguments
    except TypeError:
        raise Untranslatable("with these arguments", f"give the fields {', '.join(field_names(cls))}") from None

    fields = {name: from_python(value) for name, value in field_defaults(cls).items()} | given
    return Object([Alternative(TRUE, cls, {name: fields[name] for name in field_names(cls)})])


def narrow(ctx: Evaluator, value: Any) -> Any:
    """Drop the classes that a value of a union cannot have on the current path, as after ``isinstance``."""
    cases = alternatives(value) if is_object(value) else ()
    if sum(case.cls is not NoneType for case in cases) < 2:
        return value

    possible = [case for case in cases if not is_unsat(RLIMIT, ctx.enabled, ctx.path, *ctx.filters, case.condition)]
    return Object(possible) if 0 < len(possible) < len(cases) else value


def attribute(ctx: Evaluator, value: Any, name: str) -> Any:
    """Read a field, or bind a method. Classes without the attribute are skipped, since they raise a model error."""
    cases = [case for case in alternatives(narrow(ctx, value)) if name in case.fields or hasattr(case.cls, name)]
    if cases and all(name in case.fields for case in cases):
        return select(ctx, [(case.condition, case.fields[name]) for case in cases])

    member = inspect.getattr_static(cases[0].cls, name) if len(cases) == 1 else None
    if isinstance(member, property) and inspect.isfunction(member.fget):
        return ctx.call(member.fget, [Object(cases)])
    if not inspect.isfunction(member):
        raise Untranslatable("which is no field", "read a field, after a test of the class with isinstance or match")
    return Method(member, receiver=Object(cases))


def with_fields(value: Any, fields: Mapping[str, Any]) -> Object:
    """Translate ``dataclasses.replace`` and ``_replace``."""
    cases = [case for case in alternatives(value) if case.cls is not NoneType and fields.keys() <= case.fields.keys()]
    if not cases:
        raise Untranslatable("with a field that the class does not have")
    return Object([replace(case, fields={**case.fields, **fields}) for case in cases])


def replace_builtin(ctx: Evaluator, record: core.Expression, changes: core.CollectionLiteral) -> Object:
    value, *pairs = ctx.operands([record, *changes.items])
    return with_fields(value, dict(pairs))


def _classes(value: Any) -> list[tuple[Term, type]]:
    """Return the classes that a value may have, each with its condition."""
    if is_object(value):
        return [(case.condition, case.cls) for case in alternatives(value)]
    if is_concrete(value) or type(value) is tuple:
        return [(TRUE, type(value))]
    if is_term(value) and z3.is_int(value):
        return [(value == NIL, NoneType), (value != NIL, int)]
    if not is_term(value) or not cases_of(value):
        raise Untranslatable("a test of the class of a collection or Record", "leave it out: the type is declared")
    return [(condition, type(member)) for condition, member in cases_of(value)]


def is_instance(ctx: Evaluator, subject: core.Expression, classes: core.Expression) -> Term:
    return _is_instance(*ctx.operands([subject, classes]))


def _is_instance(value: Any, given: Any) -> Term:
    listed = given if is_sequence(given) else [given]
    wanted: list[Any] = []
    for item in listed:
        wanted += get_args(item) if isinstance(item, UnionType) else [item]

    if not all(type(cls) in (type, EnumMeta) for cls in wanted):  # another metaclass may define the test
        raise Untranslatable("with such a class", "name a dataclass, a named tuple or an Enum")
    return z3.simplify(z3.Or([condition for condition, cls in _classes(value) if issubclass(cls, tuple(wanted))]))


def matches_sequence(ctx: Evaluator, subject: core.Expression) -> Any:
    value = ctx.value(subject)
    if is_sequence(value) and not isinstance(value, DictView):
        return True
    return z3.Or([condition for condition, cls in _classes(value) if is_sequence_class(cls)])


def fits_class(ctx: Evaluator, *operands: core.Expression) -> Term:
    """Return the condition that the subject of a class pattern is an instance, and has the attributes in it."""
    value, cls, count, keywords = ctx.operands(operands)
    try:
        names = matched_attributes(cls, count, keywords)
    except InvalidPattern as problem:
        raise Untranslatable(f"since {problem}", "name the fields: Vote(term=t)") from None

    fits = _is_instance(value, cls)
    if not is_object(value):  # ``attribute`` refuses what it does not find
        return fits
    cases = [case for case in alternatives(value) if issubclass(case.cls, cls)]
    complete = [case for case in cases if all(name in case.fields or hasattr(case.cls, name) for name in names)]
    return fits if len(complete) == len(cases) else z3.simplify(z3.Or([case.condition for case in complete]))


def match_argument(ctx: Evaluator, *operands: core.Expression) -> Any:
    """Return the field for a positional subpattern of a class pattern."""
    value, cls, position = ctx.operands(operands)
    return value if matches_itself(cls) else attribute(ctx, value, cls.__match_args__[position])
