"""Built-in functions of Python and of the language, such as ``len``, ``isinstance`` and ``when``.

``BUILTINS`` implements each name of a ``Builtin`` node that ``frontend/library.py`` emits, for arguments that are
already evaluated. ``when`` adds a guard to the step, and ``within`` a bound. The functions that return iterators are
in ``iterators.py``, the tests of ``match`` in ``patterns.py``, and the reductions in ``reductions.py``.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.base.exact import OpenNumber
from conclave.language.data import types
from conclave.language.data.data_types import WideSetType
from conclave.language.data.lifted_bounds import ceilings_by_slot, ceilings_of, ignores_bounds, lifted_lines
from conclave.semantics.compiler import dicts, iterators, patterns, records
from conclave.semantics.compiler.conversion import ConversionError, as_set
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list, visit
from conclave.semantics.compiler.kinds import (
    describe,
    enum_of,
    has_type,
    is_float,
    is_none,
    is_set_literal,
    is_string,
)
from conclave.semantics.compiler.queues import size_of
from conclave.semantics.compiler.sequences import require_order
from conclave.semantics.compiler.special_methods import as_builtin, dispatch
from conclave.semantics.compiler.symbolic_values import (
    NONE,
    NOTHING,
    Aggregate,
    Cases,
    Static,
    Stream,
    Text,
    Value,
)
from conclave.semantics.compiler.tabulation import tabulate
from conclave.semantics.compiler.typed_values import from_plain, integer, truth
from conclave.semantics.frontend.core import Builtin
from conclave.semantics.results.limits import Limit
from conclave.semantics.transitions.expr import Expr, cells_in


def _when(evaluator: Evaluator, node: Builtin, condition: Value) -> Any:
    _require_rule(evaluator, node)
    evaluator.context.reach(node, condition.leaf)
    evaluator.context.guard(condition.leaf)
    return NONE


def _within(evaluator: Evaluator, node: Builtin, condition: Value) -> Any:
    _require_rule(evaluator, node)
    model = evaluator.model
    fixed = (name for name in model.declared_parameters if not isinstance(model.parameters[name], OpenNumber))
    shown = {name: model.declared_parameters[name].show(model.parameters[name]) for name in fixed}
    evaluator.context.reach(node, condition.leaf)
    from conclave.semantics.results.last_tick import kind_of_bounds_in

    if not ignores_bounds(model) and node.position.line not in lifted_lines(model):
        ceilings = " and ".join(f"{slot} <= {limit}" for slot, limit in ceilings_by_slot(model).items())
        text = ceilings or node.arguments[0].at.simplified_text(shown)
        kind = kind_of_bounds_in(evaluator.call_stack[-1].function.source.function)
        cells = evaluator.context.cells
        read = (cells.cells[number].variable for number in cells_in([condition.leaf]) if number >= 0)
        is_on_link = not cells.inspected_networks.isdisjoint(read)
        evaluator.terms.note_bound(node.position.line, condition.leaf)
        is_within = evaluator.terms.or_(condition.leaf, _is_under_ceilings(evaluator))
        evaluator.context.bound(is_within, Limit(kind, text, is_on_link=is_on_link))
    return NONE


def _is_under_ceilings(evaluator: Evaluator) -> Expr:
    terms = evaluator.terms
    cells = evaluator.context.cells
    are_under = [
        terms.le(cells.read(cells.places[name].rows[0][leaf], evaluator.context.usage.assumed), terms.int(limit))
        for (name, leaf), limit in ceilings_of(evaluator.model).items()
    ]
    return terms.and_(*are_under) if are_under else terms.false


def _require_rule(evaluator: Evaluator, node: Builtin) -> None:
    if not evaluator.context.writable:
        raise node.refuse(f"{node.name} in a property", "properties return a truth value: use if, and, or")


def _len(evaluator: Evaluator, node: Builtin, obj: Any) -> Any:
    terms = evaluator.terms
    if (result := dispatch(evaluator, "len", [obj], node, partial(_len, evaluator, node))) is not None:
        return result
    if isinstance(obj, Static) and (isinstance(obj.value, types.Type | range) or enum_of(obj)):
        return from_plain(terms, len(obj.value))
    if has_type(obj, types.MapType):
        return from_plain(terms, len(obj.type.keys))

    value = evaluator.rvalue(evaluator.not_none(obj, "len of None", node), node)
    if isinstance(value, Cases):
        return evaluator.map_cases(value, lambda case: _len(evaluator, node, case), node)
    if is_string(value):
        return tabulate(evaluator, len, [value], node)

    # The items of a set literal may be equal. A mask counts each only once.
    if is_set_literal(value):
        with suppress(ConversionError):
            value = as_set(terms, evaluator.snapshot(value, node))
    if has_type(value, types.SetType) and not has_type(value, WideSetType):
        return integer(terms.popcount(value.leaf))
    if has_type(value, types.BagType | types.FifoType):
        return integer(size_of(evaluator, value))
    is_view = isinstance(value, Stream) and value.is_view
    if is_view or has_type(value, WideSetType) or (isinstance(value, Aggregate) and value.kind != "record"):
        return integer(to_list(evaluator, value, node).length(terms))

    if isinstance(value, Stream):
        raise node.would_raise(f"len of {describe(value)}", "count its elements: sum(1 for ...)")
    raise node.would_raise(f"len of {describe(value)}", "use len with a collection or a domain")


def _abs(evaluator: Evaluator, node: Builtin, value: Any) -> Any:
    if (result := dispatch(evaluator, "abs", [value], node, partial(_abs, evaluator, node))) is not None:
        return result
    if is_float(value):
        return tabulate(evaluator, abs, [value], node)
    terms = evaluator.terms
    number = evaluator.number(value, node)
    negative = terms.lt(number, terms.int(0))
    return integer(terms.ite(negative, terms.sub(terms.int(0), number), number))


def _int(evaluator: Evaluator, node: Builtin, value: Any) -> Any:
    if (result := dispatch(evaluator, "int", [value], node, partial(_int, evaluator, node))) is not None:
        return result
    if is_float(value) or is_string(value):
        return tabulate(evaluator, int, [value], node)
    return integer(evaluator.number(value, node))


def _fold(evaluator: Evaluator, node: Builtin, function: Any, collection: Any, initial: Aggregate) -> Any:
    terms = evaluator.terms
    total = initial.items[0] if initial.items else NOTHING
    has_total = terms.bool(bool(initial.items))

    def take(item: Any, present: Expr) -> None:
        nonlocal total, has_total
        combined = evaluator.apply_under(terms.and_(present, has_total), function, [total, item], node)
        total = evaluator.choose(present, evaluator.choose(has_total, combined, item), total)
        has_total = terms.or_(has_total, present)

    require_order(visit(evaluator, collection, node, take), node)
    evaluator.check(has_total, "reduce of nothing", node)
    return total


def _replace(evaluator: Evaluator, node: Builtin, record: Any, fields: Any) -> Any:
    keywords = {pair.items[0].value: pair.items[1] for pair in evaluator.peek(fields).items}
    return evaluator.map_objects(record, lambda case: records.replace_fields(evaluator, case, keywords, node), node)


def _replace_by_method(evaluator: Evaluator, node: Builtin, record: Any, fields: Any) -> Any:
    return _replace(evaluator, node, as_builtin(evaluator, record, ["__replace__"], node), fields)


def _defaultdict(evaluator: Evaluator, node: Builtin, factory: Any, entries: Any) -> Any:
    if is_none(factory):
        raise node.refuse("a defaultdict without a factory", "use a dict")
    return evaluator.box(replace(evaluator.rvalue(entries, node), missing=factory))


def _copy(evaluator: Evaluator, node: Builtin, obj: Any) -> Any:
    is_deep = node.name == "deepcopy"
    return evaluator.map_objects(obj, lambda case: records.copy_object(evaluator, case, node, is_deep), node)


def _text(evaluator: Evaluator, node: Builtin, values: Any, template: Any) -> Text:
    from conclave.semantics.compiler.formatting import format_values

    return format_values(evaluator, template.value.format, values.items, node) if template.value else Text()


BUILTINS: dict[str, Callable[..., Any]] = {
    **iterators.BUILTINS,
    **patterns.BUILTINS,
    "when": _when,
    "within": _within,
    "len": _len,
    "abs": _abs,
    "int": _int,
    "parse_int": lambda evaluator, node, string, base: tabulate(evaluator, int, [string, base], node),
    "isinstance": lambda evaluator, node, obj, classes: truth(records.is_instance(evaluator, obj, classes, node)),
    "type": lambda evaluator, node, obj: records.class_of(evaluator, obj, node),
    "fold": _fold,
    "copy": _copy,
    "deepcopy": _copy,
    "replace": _replace,
    "copy.replace": _replace_by_method,
    "counter": lambda evaluator, node, collection: evaluator.map_objects(
        collection, lambda case: evaluator.box(dicts.make_counter(evaluator, case, node)), node
    ),
    "deque": lambda evaluator, node, items: evaluator.box(replace(to_list(evaluator, items, node), kind="deque")),
    "defaultdict": _defaultdict,
    "text": _text,
    "print": lambda evaluator, node, values: NONE,
}
