"""Translates reductions (any, all, sum, len) and set and list comprehensions. See ``least.py`` for the others.

Over a collection of unknown size, ``any`` and ``all`` become quantifiers. A sum has no first-order formula, so it is
exact only over a few known values, or if it counts the copies of a message. Otherwise it is a havoc value, with a
witness that gives validation its real value, and ``cardinality.py`` says what a proof knows of a count.

A comprehension is not built. A filter becomes the membership test of a ``SymbolicCollection``, and other comprehensions
become such a test or an ``Image`` of their source. Start with the table ``REDUCTIONS`` at the end.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

import z3

from conclave.engines.every_n.translation import symbolic_values
from conclave.engines.every_n.translation.cardinality import MessageTotal, fresh_cardinality, number_of_copies
from conclave.engines.every_n.translation.dicts import dict_comprehension
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.evidence import SumWitness
from conclave.engines.every_n.translation.generators import (
    KEEPS_ORDER,
    Case,
    Source,
    as_generator,
    bind_target,
    cases_of_reduction,
    eager_argument,
    elements_of,
    generator_scope,
)
from conclave.engines.every_n.translation.least import extreme, first_yielded, sorted_by_value, sorted_list
from conclave.engines.every_n.translation.operators import is_boolean, number, term, truth
from conclave.engines.every_n.translation.records import AnyKind, SetLiteral, substitute
from conclave.engines.every_n.translation.sequences import has_sequence
from conclave.engines.every_n.translation.signature import N, ScalarKind, Term, as_bool, is_term
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    Image,
    ListValue,
    SymbolicCollection,
    Untranslatable,
    all_of,
)
from conclave.semantics.frontend import core

_ONE_TYPE = "choose among the elements of one type: {j for j in self.Node if ...}"


def reduction(ctx: Evaluator, node: core.Reduce) -> Any:
    if node.kind not in KEEPS_ORDER and node.key is None:
        ctx.order_free.update(clause.over for clause in as_generator(node.over).clauses)
    return REDUCTIONS[node.kind](ctx, node)


# any and all.


def _quantified(ctx: Evaluator, node: core.Reduce) -> Term:
    generator = as_generator(node.over)
    is_all = node.kind == "all"

    def expand(clauses: Sequence[core.Clause]) -> Term:
        if not clauses:
            ctx.branch(generator.element)
            return truth(ctx, ctx.value(generator.element))
        operands = []
        for value, source, _ in elements_of(ctx, clauses[0], ctx.collection(clauses[0].over), node):
            with bind_target(ctx, clauses[0], value, source) as conditions:
                is_never = any(as_bool(test) is False for test in conditions)
                body = term(is_all) if is_never else expand(clauses[1:])
            if conditions and not is_never:
                body = z3.Implies(z3.And(conditions), body) if is_all else z3.And(*conditions, body)
            if source is not None and is_all:
                body = z3.ForAll(list(source.parts), z3.Implies(source.in_range, body))
            elif source is not None:
                body = z3.Exists(list(source.parts), z3.And(source.in_range, body))
            operands.append(body)

        if len(operands) == 1 and z3.is_quantifier(operands[0]):
            return operands[0]
        return z3.And(operands) if is_all else z3.Or(operands)

    with generator_scope(ctx, generator):
        return expand(generator.clauses)


# sum and len.


def _sum(ctx: Evaluator, node: core.Reduce) -> Any:
    totals = [_total(ctx, case) for case in cases_of_reduction(ctx, node)]
    if node.default is not None:
        totals.append(number(eager_argument(ctx, node.default)))
    return sum(totals[1:], totals[0]) if totals else 0


def length(ctx: TranslatorState, items: SymbolicCollection) -> Term:
    if items.is_whole and items.is_in_order and isinstance(items.kind, ScalarKind):
        size = z3.simplify(items.kind.high - items.kind.low)
        return size if ctx.is_valid(size >= 0) else z3.If(size < 0, 0, size)
    element, parts = ctx.fresh_value("x", items.kind)
    return _total(ctx, Case((Source(items, element, parts, items.contains(element)),), (), 1))


def _total(ctx: TranslatorState, case: Case) -> Any:
    conditions = case.conditions
    addend = 1
    if is_term(case.value) and is_boolean(case.value):
        conditions = (*conditions, case.value)
    else:
        addend = number(case.value)

    selector = conditions[0] if len(conditions) == 1 else z3.And(conditions)
    if not case.sources:
        return z3.If(selector, addend, 0) if conditions else addend

    first = case.sources[0].items
    variables = case.variables
    ranges = [source.in_range for source in case.sources]
    guard = z3.And(*ranges, selector) if conditions or len(ranges) > 1 else ranges[0]
    small_domain = first.kind.small_domain if isinstance(first.kind, ScalarKind) else None
    if len(ranges) == 1 and small_domain is not None and not first.may_repeat:  # exact, as for a few lock servers
        summands = (substitute((guard, term(addend)), (variables[0], value)) for value in small_domain)
        return z3.Sum(z3.IntVal(0), *(z3.If(z3.simplify(counts), value, 0) for counts, value in summands))

    if is_term(addend):
        return _with_witness(ctx, ctx.havoc(z3.IntSort()), case, guard, addend)
    count = _count(ctx, case, guard, selector)
    return count if addend == 1 else addend * count


def _count(ctx: TranslatorState, case: Case, guard: Term, selector: Term) -> Term:
    """Return the number of elements of the sources that satisfy ``guard``."""
    source = case.sources[0]
    variables = case.variables
    copies = source.items.copies if len(case.sources) == 1 else None
    if copies is not None and (exact := number_of_copies(source.items.kind, copies, variables, selector)) is not None:
        return exact
    may_repeat = any(other.items.may_repeat or has_sequence(other.items.kind) for other in case.sources)
    count = fresh_cardinality(ctx, variables, guard, may_repeat)
    if copies is not None:
        ctx.vocabulary.totals[str(count)] = MessageTotal(variables, z3.If(guard, copies(source.element), 0))
    return _with_witness(ctx, count, case, guard, None)


def _with_witness(ctx: TranslatorState, total: Term, case: Case, guard: Term, summand: Term | None) -> Term:
    """Record the Python value of a havoc sum. A ``summand`` of None means 1."""
    weight = term(1) if summand is None else summand
    bound = term(1) if summand is None else None

    for source in case.sources:
        items = source.items
        kind = source.items.kind
        if items.may_repeat and items.weight is None:
            return total
        if items.weight is not None:
            weight = weight * items.weight(source.element)

        size = items.capacity
        if isinstance(kind, ScalarKind) and kind.low is not None and not items.may_repeat:
            size = kind.high - kind.low + (kind.optional is not None)
        if bound is None or size is None:
            bound = None
        else:
            bound = z3.simplify(bound * z3.If(size < 0, 0, size))
    return ctx.witness(total, SumWitness(case.variables, guard, weight, bound))


# Comprehensions.


def _comprehension(ctx: Evaluator, node: core.Reduce) -> Any:
    cases = cases_of_reduction(ctx, node)
    is_set = node.kind in ("set", "frozenset")
    if not any(case.sources or case.conditions for case in cases):
        values = (case.value for case in cases)
        if is_set:
            return SetLiteral(values)
        return ListValue(values) if node.kind == "list" else tuple(values)

    # A filter yields the elements themselves, as in ``{j for j in self.Node if ...}``.
    is_filter = len(cases) == 1 and len(cases[0].sources) == 1 and cases[0].value is cases[0].sources[0].element
    if is_set and not is_filter:
        return _image_set(ctx, cases)
    if len(cases) > 1 or len(cases[0].sources) != 1:
        raise Untranslatable(remedy=_ONE_TYPE)

    (case,) = cases
    (source,) = case.sources
    items, result = case.as_piece()
    kind = source.items.kind
    is_for_nodes = items.is_whole and items.is_in_order and as_bool(kind.parts[0].high - kind.parts[0].low == N)
    if node.kind == "list" and is_for_nodes and ctx.is_declaration:
        return symbolic_values.ForEach(source.parts[0], case.value, kind.parts[0].low)
    if is_set:
        return SymbolicCollection(_set_kind(ctx, case), items.contains, is_set=True)

    copies = None
    if items.copies is not None:
        copies = partial(source.at, z3.If(z3.And(case.conditions), items.copies(source.element), 0))
    selected = replace(items, is_set=False, copies=copies, is_list=node.kind == "list")
    return selected if is_filter else Image([(selected, result)], is_set=False)


def _set_kind(ctx: Evaluator, case: Case) -> AnyKind:
    """Return the type of the elements that a filter selects. Those of a ``range`` are nodes if they all can be."""
    (source,) = case.sources
    kind = source.items.kind
    vocabulary = ctx.vocabulary
    if kind in vocabulary.declared.values() or not all_of(kind).is_in_order:
        return kind
    are_nodes = z3.Implies(case.guard, vocabulary.node_kind.contains(source.element))
    return vocabulary.node_kind if ctx.is_valid(are_nodes, on_path=True) else kind


def _image_set(ctx: Evaluator, cases: Sequence[Case]) -> Any:
    """Return the set of the values of ``cases``: a collection if one type has all of them, and else an ``Image``."""
    if all(is_term(case.value) or type(case.value) is int for case in cases):
        for kind in _element_kinds(ctx, [term(case.value) for case in cases]):
            if all(ctx.is_valid(z3.Implies(case.guard, kind.contains(term(case.value)))) for case in cases):
                return SymbolicCollection(kind, lambda x: z3.Or([case.yields(ctx, x) for case in cases]), is_set=True)
    if any(len(case.sources) != 1 for case in cases):
        raise Untranslatable(remedy=_ONE_TYPE)
    return Image([case.as_piece() for case in cases], is_set=True)


def _element_kinds(ctx: Evaluator, values: Sequence[Term]) -> list[ScalarKind]:
    """Return the types that may contain ``values``: those of the variables that they read, and node numbers."""
    leaves = (ctx.vocabulary.leaves.get(value.decl().name()) for value in values if z3.is_app(value))
    end = max((value.as_long() + 1 for value in values if z3.is_int_value(value)), default=0)
    with_constants = ScalarKind("number", z3.IntSort(), z3.IntVal(0), z3.If(end > N, end, N))
    kinds = [*(leaf.value for leaf in leaves if leaf is not None), ctx.vocabulary.node_kind, with_constants]
    return [kind for kind in kinds if kind.element is None and all(value.sort() == kind.sort for value in values)]


def _sorted(ctx: Evaluator, node: core.Reduce) -> Any:
    """Translate ``sorted``. For distinct integers in ascending order, it only fixes the order of iteration."""
    if node.key is not None or node.reverse is not None:
        return sorted_list(ctx, node)
    if isinstance(node.over, core.Generator):
        unsorted = replace(node, kind="list")
        ctx.order_free.add(unsorted)
        items = _comprehension(ctx, unsorted)
    else:
        items = ctx.collection(node.over)

    if isinstance(items, tuple) and all(type(item) is int for item in items):
        return ListValue(sorted(set(items) if isinstance(items, SetLiteral) else items))
    if isinstance(items, SymbolicCollection) and not items.may_repeat and all_of(items.kind).is_in_order:
        return replace(items, is_set=False, is_in_order=True, sorting=None)
    return sorted_by_value(items)


REDUCTIONS: dict[str, Callable[[Evaluator, core.Reduce], Any]] = {
    **dict.fromkeys(("any", "all"), _quantified),
    **dict.fromkeys(("min", "max"), extreme),
    **dict.fromkeys(("set", "frozenset", "list", "tuple"), _comprehension),
    "sum": _sum,
    "next": first_yielded,
    "sorted": _sorted,
    "dict": dict_comprehension,
}
