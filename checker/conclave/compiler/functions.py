"""Built-in functions of Python and of the language, except reductions. See ``frontend.library.BUILTINS``."""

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


def _when(evaluator: Evaluator, node: Builtin, condition: Value) -> Any:
    _demand_rule(evaluator, node)
    evaluator.context.reach(node, condition.leaf)
    evaluator.context.guard(condition.leaf)
    return NONE


def _within(evaluator: Evaluator, node: Builtin, condition: Value) -> Any:
    _demand_rule(evaluator, node)
    shown = {
        name: parameter.show(evaluator.model.parameters[name])
        for name, parameter in evaluator.model.declared_parameters.items()
    }
    evaluator.context.reach(node, condition.leaf)
    evaluator.context.bound(condition.leaf, node.arguments[0].at.as_read(shown))
    return NONE


def _demand_rule(evaluator: Evaluator, node: Builtin) -> None:
    if not evaluator.context.writable:
        raise evaluator.refuse(f"{node.name} in a property", "properties return a truth value: use if, and, or", node)


def _len(evaluator: Evaluator, node: Builtin, obj: Any) -> Any:
    terms = evaluator.terms
    if (result := dispatch(evaluator, "len", [obj], node, partial(_len, evaluator, node))) is not None:
        return result
    if isinstance(obj, Static) and (isinstance(obj.value, types.Type | range) or evaluator.enum_of(obj)):
        return from_plain(terms, len(obj.value))
    if is_of(obj, types.MapType):
        return from_plain(terms, len(obj.type.keys))
    value = evaluator.rvalue(evaluator.present(obj, "len of None", node), node)
    if isinstance(value, Cases):
        return evaluator.each(value, lambda case: _len(evaluator, node, case), node)
    if is_string(value):
        return tabulated(evaluator, len, [value], node)
    if is_set_display(value):
        with suppress(Conversion):
            value = as_set(terms, evaluator.frozen(value, node))
    if is_of(value, types.SetType) and not is_of(value, WideSetType):
        return integer(terms.popcount(value.leaf))
    if is_of(value, types.BagType | types.FifoType):
        return integer(size_of(evaluator, value))
    is_view = isinstance(value, Stream) and value.is_view
    if is_view or is_of(value, WideSetType) or (isinstance(value, Display) and value.kind != "record"):
        return integer(count_of(terms, listed(evaluator, value, node).entries(terms)))
    remedy = (
        "count its elements: sum(1 for ...)" if isinstance(value, Stream) else "use len with a collection or a domain"
    )
    raise evaluator.fails(f"len of {describe(value)}", remedy, node)


def _abs(evaluator: Evaluator, node: Builtin, value: Any) -> Any:
    if (result := dispatch(evaluator, "abs", [value], node, partial(_abs, evaluator, node))) is not None:
        return result
    if is_fraction(value):
        return tabulated(evaluator, abs, [value], node)
    terms, number = evaluator.terms, evaluator.number(value, node)
    negative = terms.lt(number, terms.int(0))
    return integer(terms.ite(negative, terms.sub(terms.int(0), number), number))


def _int(evaluator: Evaluator, node: Builtin, value: Any) -> Any:
    if (result := dispatch(evaluator, "int", [value], node, partial(_int, evaluator, node))) is not None:
        return result
    needs_table = is_fraction(value) or is_string(value)
    return tabulated(evaluator, int, [value], node) if needs_table else integer(evaluator.number(value, node))


def _is_sequence(evaluator: Evaluator, node: Builtin, obj: Any) -> Any:
    def test(value: Any) -> Any:
        if is_of(value, types.OptionalType):
            inner, present = unwrap(evaluator.terms, value)
            return evaluator.terms.and_(present, test(inner))
        if any(issubclass(cls, Sequence) and not issubclass(cls, str) for cls in classes_of(evaluator, value)):
            value = evaluator.peek(ordinary(evaluator, value, SEQUENCE, node))
        return evaluator.terms.bool(is_sequence(value))

    return truth(evaluator.holds_of(evaluator.rvalue(obj, node), test, node))


def _match_argument(evaluator: Evaluator, node: Builtin, obj: Any, cls: Static, index: Value) -> Any:
    names = getattr(cls.value, "__match_args__", ())
    if index.leaf.data >= len(names):
        raise evaluator.refuse(
            f"a pattern with more fields than {describe(cls)} has", "name the fields: Class(field=...)", node
        )
    return attribute(evaluator, obj, names[index.leaf.data], node)


def _fold(evaluator: Evaluator, node: Builtin, function: Any, collection: Any, initial: Display) -> Any:
    terms = evaluator.terms
    total, has_total = (initial.items[0], terms.true) if initial.items else (NOTHING, terms.false)

    def take(item: Any, present: Expr) -> None:
        nonlocal total, has_total
        combined = evaluator.where(
            terms.and_(present, has_total),
            lambda: evaluator.held(evaluator.apply(function, [total, item], {}, node), node),
        )
        total, has_total = (
            evaluator.choose(present, evaluator.choose(has_total, combined, item), total),
            terms.or_(has_total, present),
        )

    demand_order(evaluator, visit(evaluator, collection, node, take), node)
    evaluator.check(has_total, "reduce of nothing", node)
    return total


def _replace(evaluator: Evaluator, node: Builtin, record: Any, fields: Any) -> Any:
    keywords = {pair.items[0].value: pair.items[1] for pair in evaluator.peek(fields).items}
    return evaluator.each_object(record, lambda case: records.replaced(evaluator, case, keywords, node), node)


def _copy(evaluator: Evaluator, node: Builtin, obj: Any) -> Any:
    return evaluator.each_object(obj, lambda case: records.copied(evaluator, case, node, node.name == "deepcopy"), node)


BUILTINS: dict[str, Callable[..., Any]] = iterators.BUILTINS | {
    "when": _when,
    "within": _within,
    "len": _len,
    "abs": _abs,
    "int": _int,
    "isinstance": lambda evaluator, node, obj, classes: truth(records.is_instance(evaluator, obj, classes, node)),
    "type": lambda evaluator, node, obj: records.class_of(evaluator, obj, node),
    "is_sequence": _is_sequence,
    "match_argument": _match_argument,
    "fold": _fold,
    "copy": _copy,
    "deepcopy": _copy,
    "replace": _replace,
    "counter": lambda evaluator, node, collection: evaluator.each_object(
        collection, lambda case: evaluator.box(dicts.counted(evaluator, case, node)), node
    ),
    "defaultdict": lambda evaluator, node, factory: evaluator.box(replace(DICT, missing=factory)),
    "text": lambda evaluator, node, values, template: (
        formatted(evaluator, template.value.format, values.items, node) if template.value else Text()
    ),
    "print": lambda evaluator, node, values: NONE,
}
