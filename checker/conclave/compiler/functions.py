"""The functions of Python and of the language that are no reductions: see ``frontend.library.BUILTINS``."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.compiler import dicts, iterators, records
from conclave.compiler.attributes import attribute
from conclave.compiler.comparison import is_string
from conclave.compiler.conversion import Conversion, as_set, count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.formatting import formatted
from conclave.compiler.iteration import listed, visit
from conclave.compiler.queues import size_of
from conclave.compiler.sequences import demand_order
from conclave.compiler.special_methods import SEQUENCE, classes_of, dispatch, ordinary
from conclave.compiler.symbolic_values import (
    DICT,
    NONE,
    NOTHING,
    Cases,
    Display,
    Static,
    Stream,
    Text,
    Value,
    describe,
    from_plain,
    integer,
    is_of,
    is_sequence,
    is_set_display,
    truth,
    unwrap,
)
from conclave.compiler.tabulation import is_fraction, tabulated
from conclave.frontend.core import Builtin
from conclave.language import types
from conclave.language.data_types import WideSetType


def _when(run: Evaluator, node: Builtin, condition: Value) -> Any:
    _demand_rule(run, node)
    run.context.reach(node, condition.leaf)
    run.context.guard(condition.leaf)
    return NONE


def _within(run: Evaluator, node: Builtin, condition: Value) -> Any:
    _demand_rule(run, node)
    shown = {name: one.show(run.model.parameters[name]) for name, one in run.model.declared_parameters.items()}
    run.context.reach(node, condition.leaf)
    run.context.bound(condition.leaf, node.arguments[0].at.as_read(shown))
    return NONE


def _demand_rule(run: Evaluator, node: Builtin) -> None:
    if not run.context.writable:
        raise run.refuse(f"{node.name} in a property", "properties return a truth value: use if, and, or", node)


def _len(run: Evaluator, node: Builtin, thing: Any) -> Any:
    terms = run.terms
    if (result := dispatch(run, "len", [thing], node, partial(_len, run, node))) is not None:
        return result
    if isinstance(thing, Static) and (isinstance(thing.value, types.Type | range) or run.enum_of(thing)):
        return from_plain(terms, len(thing.value))
    if is_of(thing, types.MapType):
        return from_plain(terms, len(thing.type.keys))
    value = run.rvalue(run.present(thing, "len of None", node), node)
    if isinstance(value, Cases):
        return run.each(value, lambda one: _len(run, node, one), node)
    if is_string(value):
        return tabulated(run, len, [value], node)
    if is_set_display(value):
        with suppress(Conversion):
            value = as_set(terms, run.frozen(value, node))
    if is_of(value, types.SetType) and not is_of(value, WideSetType):
        return integer(terms.popcount(value.leaf))
    if is_of(value, types.BagType | types.FifoType):
        return integer(size_of(run, value))
    is_view = isinstance(value, Stream) and value.is_view
    if is_view or is_of(value, WideSetType) or (isinstance(value, Display) and value.kind != "record"):
        return integer(count_of(terms, listed(run, value, node).entries(terms)))
    remedy = (
        "count its elements: sum(1 for ...)" if isinstance(value, Stream) else "use len with a collection or a domain"
    )
    raise run.fails(f"len of {describe(value)}", remedy, node)


def _abs(run: Evaluator, node: Builtin, value: Any) -> Any:
    if (result := dispatch(run, "abs", [value], node, partial(_abs, run, node))) is not None:
        return result
    if is_fraction(value):
        return tabulated(run, abs, [value], node)
    terms, number = run.terms, run.number(value, node)
    negative = terms.lt(number, terms.int(0))
    return integer(terms.ite(negative, terms.sub(terms.int(0), number), number))


def _int(run: Evaluator, node: Builtin, value: Any) -> Any:
    if (result := dispatch(run, "int", [value], node, partial(_int, run, node))) is not None:
        return result
    is_other = is_fraction(value) or is_string(value)
    return tabulated(run, int, [value], node) if is_other else integer(run.number(value, node))


def _is_sequence(run: Evaluator, node: Builtin, thing: Any) -> Any:
    def asked(value: Any) -> Any:
        if is_of(value, types.OptionalType):
            inner, present = unwrap(run.terms, value)
            return run.terms.and_(present, asked(inner))
        if any(issubclass(cls, Sequence) and not issubclass(cls, str) for cls in classes_of(run, value)):
            value = run.peek(ordinary(run, value, SEQUENCE, node))
        return run.terms.bool(is_sequence(value))

    return truth(run.holds_of(run.rvalue(thing, node), asked, node))


def _match_argument(run: Evaluator, node: Builtin, thing: Any, cls: Static, place: Value) -> Any:
    names = getattr(cls.value, "__match_args__", ())
    if place.leaf.data >= len(names):
        raise run.refuse(
            f"a pattern with more fields than {describe(cls)} has", "name the fields: Class(field=...)", node
        )
    return attribute(run, thing, names[place.leaf.data], node)


def _fold(run: Evaluator, node: Builtin, function: Any, collection: Any, initial: Display) -> Any:
    terms = run.terms
    found, some = (initial.items[0], terms.true) if initial.items else (NOTHING, terms.false)

    def take(item: Any, there: Expr) -> None:
        nonlocal found, some
        both = run.where(terms.and_(there, some), lambda: run.held(run.apply(function, [found, item], {}, node), node))
        found, some = run.choose(there, run.choose(some, both, item), found), terms.or_(some, there)

    demand_order(run, visit(run, collection, node, take), node)
    run.check(some, "reduce of nothing", node)
    return found


def _replace(run: Evaluator, node: Builtin, record: Any, fields: Any) -> Any:
    named = {pair.items[0].value: pair.items[1] for pair in run.peek(fields).items}
    return run.each_object(record, lambda one: records.replaced(run, one, named, node), node)


def _copy(run: Evaluator, node: Builtin, thing: Any) -> Any:
    return run.each_object(thing, lambda one: records.copied(run, one, node, node.name == "deepcopy"), node)


BUILTINS: dict[str, Callable[..., Any]] = iterators.BUILTINS | {
    "when": _when,
    "within": _within,
    "len": _len,
    "abs": _abs,
    "int": _int,
    "isinstance": lambda run, node, thing, classes: truth(records.is_instance(run, thing, classes, node)),
    "type": lambda run, node, thing: records.class_of(run, thing, node),
    "is_sequence": _is_sequence,
    "match_argument": _match_argument,
    "fold": _fold,
    "copy": _copy,
    "deepcopy": _copy,
    "replace": _replace,
    "counter": lambda run, node, collection: run.each_object(
        collection, lambda case: run.box(dicts.counted(run, case, node)), node
    ),
    "defaultdict": lambda run, node, factory: run.box(replace(DICT, missing=factory)),
    "text": lambda run, node, values, template: (
        formatted(run, template.value.format, values.items, node) if template.value else Text()
    ),
    "print": lambda run, node, values: NONE,
}
