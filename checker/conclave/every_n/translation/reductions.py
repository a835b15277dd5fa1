"""Translates reductions (any, all, sum, len, min, max, next) and set and list comprehensions."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation import symbolic_values
from conclave.every_n.translation.cardinality import MessageTotal, fresh_cardinality, number_of_copies
from conclave.every_n.translation.evidence import SumWitness
from conclave.every_n.translation.frames import poisoned
from conclave.every_n.translation.operators import choose, compare_order, equal, is_boolean, number, term, truth
from conclave.every_n.translation.records import SetLiteral, parts_of, substitute
from conclave.every_n.translation.signature import TRUE, N, ScalarKind, Term, as_bool, is_term
from conclave.every_n.translation.statements import store
from conclave.every_n.translation.symbolic_state import TranslatorState
from conclave.every_n.translation.symbolic_values import Image, ListValue, SymbolicCollection, Untranslatable, all_of
from conclave.every_n.translation.writes import LoopVariable
from conclave.frontend import core

if TYPE_CHECKING:
    from conclave.every_n.translation.translator import RuleTranslator

_MISSING = object()
"""Stands for an absent default or result. None cannot, because it is a valid default."""
_ONE_TYPE = "choose among the elements of one type: {j for j in self.Node if ...}"


@dataclass(frozen=True, eq=False)
class _Source:
    """A collection of unknown size that a clause iterates over. ``element`` stands for an arbitrary element."""

    items: SymbolicCollection
    element: Any
    parts: tuple[Term, ...]
    in_range: Term

    def at(self, value: Any, element: Any) -> Any:
        """Return what ``value``, which was computed for the arbitrary element, is for the given one."""
        return substitute(value, *zip(self.parts, parts_of(self.items.kind, element), strict=True))


@dataclass(frozen=True, eq=False)
class _Case:
    """The value that a generator yields for all elements of ``sources`` that satisfy ``conditions``."""

    sources: tuple[_Source, ...]
    conditions: tuple[Term, ...]
    value: Any

    @property
    def variables(self) -> list[Term]:
        return [part for source in self.sources for part in source.parts]

    @property
    def guard(self) -> Term:
        return z3.And([*(source.in_range for source in self.sources), *self.conditions])

    def as_piece(self) -> tuple[SymbolicCollection, Callable[[Any], Any]]:
        """Return the selected elements of the only source, and the function that gives their values."""
        (source,) = self.sources
        is_whole = source.items.is_whole and not self.conditions
        selected = replace(source.items, contains=partial(source.at, self.guard), is_whole=is_whole)
        return selected, partial(source.at, self.value)

    def yields(self, ctx: TranslatorState, element: Term) -> Term:
        """State that ``element`` is among the values. Fresh variables avoid capturing those in ``element``."""
        pairs = [(variable, ctx.fresh("x", ctx.vocabulary.kinds[str(variable)])) for variable in self.variables]
        guard, value = substitute((self.guard, term(self.value)), *pairs)
        is_hit = z3.And(guard, value == element)
        return z3.Exists([fresh for _, fresh in pairs], is_hit) if pairs else is_hit


def reduction(ctx: RuleTranslator, node: core.Reduce) -> Any:
    if node.reverse is not None or (node.key is not None and node.kind not in ("min", "max")):
        raise Untranslatable(remedy="use min(..., key=...) or max(..., key=...)")
    return REDUCTIONS[node.kind](ctx, node)


# Generators.


def _generator(iterable: core.Expression) -> core.Generator:
    if isinstance(iterable, core.Generator):
        return iterable
    element = core.Local(iterable.at, "%x")
    return core.Generator(iterable.at, (core.Clause(iterable.at, element, iterable, ()),), element)


@contextmanager
def _scope(ctx: RuleTranslator, generator: core.Generator) -> Iterator[None]:
    """Open the scope of a generator. Python may stop it early, so it must not write state or outer names."""
    frame = ctx.frame
    assigned = poisoned(core.assigned(generator), "which a comprehension assigns", generator)
    outside = frame.names
    frame.names = frame.names | assigned
    with ctx.read_only():
        yield
    frame.names = outside | assigned


@contextmanager
def _bind_target(
    ctx: RuleTranslator, clause: core.Clause, value: Any, source: _Source | None = None
) -> Iterator[list[Term]]:
    """Bind the target of a clause, and yield its conditions up to the first that is false."""
    names = ctx.frame.names
    loop_vars = ctx.loop_vars
    filters = ctx.filters

    ctx.frame.names = dict(names)
    if source is not None:
        ctx.loop_vars += tuple(LoopVariable(part, source.in_range) for part in source.parts)
    store(ctx, clause.target, value)

    conditions: list[Term] = []
    for test in clause.conditions:
        if not conditions or as_bool(conditions[-1]) is not False:
            conditions.append(ctx.condition(test))
            ctx.filters = (*ctx.filters, conditions[-1])
    yield conditions

    ctx.frame.names = names
    ctx.loop_vars = loop_vars
    ctx.filters = filters


def _elements(ctx: RuleTranslator, clause: core.Clause, may_repeat: bool) -> list[tuple[Any, _Source | None, Term]]:
    """Return the values of a clause's target, each with its source and the condition that it is present.

    ``may_repeat``: the consumer does not mind if an element of a set comes more than once.
    """
    items = ctx.collection(clause.over)
    if isinstance(items, SetLiteral):  # equal elements count once
        repeats = (z3.Or([term(equal(ctx, a, b)) for b in items[:k]]) for k, a in enumerate(items))
        return [(item, None, z3.simplify(z3.Not(repeat))) for item, repeat in zip(items, repeats, strict=True)]
    if isinstance(items, tuple):
        return [(item, None, TRUE) for item in items]
    if isinstance(items, SymbolicCollection):
        items = Image([(items, lambda element: element)], is_set=False)
    if not isinstance(items, Image) or (items.is_set and not may_repeat):
        raise Untranslatable(subject=f"going through {clause.over.text}", remedy="go through self.Node or a Set")

    elements: list[tuple[Any, _Source | None, Term]] = []
    for source, result in items.pieces:
        if source is None:
            elements.append((result[0], None, result[1]))
            continue
        name = clause.target.name if isinstance(clause.target, core.Local) else "x"
        element, parts = ctx.fresh_value(name, source.kind)
        elements.append((result(element), _Source(source, element, parts, source.contains(element)), TRUE))
    return elements


def _cases(ctx: RuleTranslator, node: core.Reduce, then: Callable[[Any], Any] = lambda value: value) -> list[_Case]:
    """Return the cases of a collection or generator in order, applying ``then`` in the scope of each."""
    over = node.over
    generator = _generator(node.over)

    def expand(clauses: Sequence[core.Clause]) -> list[_Case]:
        if not clauses:
            ctx.branch(generator.element)
            return [_Case((), (), then(ctx.value(generator.element)))]

        cases = []
        for value, source, is_present in _elements(ctx, clauses[0], node.kind in ("set", "frozenset")):
            with _bind_target(ctx, clauses[0], value, source) as conditions:
                guards = [guard for guard in (is_present, *conditions) if as_bool(guard) is not True]
                if any(as_bool(guard) is False for guard in guards):
                    continue  # Python never evaluates the later clauses for this element
                for case in expand(clauses[1:]):
                    sources = case.sources if source is None else (source, *case.sources)
                    cases.append(_Case(sources, (*guards, *case.conditions), case.value))
        return cases

    if isinstance(over, core.CollectionLiteral):  # as in max(a, b): Python evaluates every item, once
        values = ctx.value(over)
        if not isinstance(values, SetLiteral):
            with ctx.read_only():
                return [_Case((), (), then(item)) for item in values]
        generator = _generator(core.Constant(over.at, values))
    with _scope(ctx, generator):
        return expand(generator.clauses)


# any and all.


def _quantified(ctx: RuleTranslator, node: core.Reduce) -> Term:
    generator = _generator(node.over)
    is_all = node.kind == "all"

    def expand(clauses: Sequence[core.Clause]) -> Term:
        if not clauses:
            ctx.branch(generator.element)
            return truth(ctx, ctx.value(generator.element))
        operands = []
        for value, source, _ in _elements(ctx, clauses[0], may_repeat=True):
            with _bind_target(ctx, clauses[0], value, source) as conditions:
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

    with _scope(ctx, generator):
        return expand(generator.clauses)


# sum and len.


def _sum(ctx: RuleTranslator, node: core.Reduce) -> Any:
    totals = [_total(ctx, case) for case in _cases(ctx, node)]
    if node.default is not None:
        totals.append(number(_eager_argument(ctx, node.default)))
    return sum(totals[1:], totals[0]) if totals else 0


def _eager_argument(ctx: RuleTranslator, node: core.Expression) -> Any:
    """Evaluate a key or default. Python does so before the generator, which is equivalent if it has no effects."""
    if core.assigned(node):
        raise Untranslatable("with := in its last argument")
    with ctx.read_only():
        return ctx.value(node)


def length(ctx: TranslatorState, items: SymbolicCollection) -> Term:
    if items.is_whole and items.is_in_order and isinstance(items.kind, ScalarKind):
        size = z3.simplify(items.kind.high - items.kind.low)
        return size if ctx.is_valid(size >= 0) else z3.If(size < 0, 0, size)
    element, parts = ctx.fresh_value("x", items.kind)
    return _total(ctx, _Case((_Source(items, element, parts, items.contains(element)),), (), 1))


def _total(ctx: TranslatorState, case: _Case) -> Any:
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


def _count(ctx: TranslatorState, case: _Case, guard: Term, selector: Term) -> Term:
    """Return the number of elements of the sources that satisfy ``guard``."""
    source = case.sources[0]
    variables = case.variables
    copies = source.items.copies if len(case.sources) == 1 else None
    if copies is not None and (exact := number_of_copies(source.items.kind, copies, variables, selector)) is not None:
        return exact
    count = fresh_cardinality(ctx, variables, guard, any(other.items.may_repeat for other in case.sources))
    if copies is not None:
        ctx.vocabulary.totals[str(count)] = MessageTotal(variables, z3.If(guard, copies(source.element), 0))
    return _with_witness(ctx, count, case, guard, None)


def _with_witness(ctx: TranslatorState, total: Term, case: _Case, guard: Term, summand: Term | None) -> Term:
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


# min, max and next.


def _extreme(ctx: RuleTranslator, node: core.Reduce) -> Any:
    key = None if node.key is None else _eager_argument(ctx, node.key)
    cases = _cases(ctx, node, lambda item: (item, item if key is None else ctx.apply(key, [item])))
    if node.key is not None and any(not source.items.is_in_order for case in cases for source in case.sources):
        raise Untranslatable("whose result may depend on the order of a set or a link", "go through self.Node, with if")
    return _best(ctx, node, cases, "<" if node.kind == "min" else ">")


def _next(ctx: RuleTranslator, node: core.Reduce) -> Any:
    """Translate ``next`` as the element with the least position."""
    if not isinstance(node.over, core.Generator):
        raise Untranslatable("of something that is no generator")
    cases = _cases(ctx, node)
    if any(not source.items.is_in_order for case in cases for source in case.sources):
        raise Untranslatable("whose result may depend on the order of a set or a link", "use min(...) or max(...)")
    keyed = [replace(case, value=(case.value, case.variables[0] if case.sources else 0)) for case in cases]
    return _best(ctx, node, keyed, "<")


def _best(ctx: RuleTranslator, node: core.Reduce, cases: Sequence[_Case], order: str) -> Any:
    """Return the first value whose key is extreme under ``order``. Each case yields a (value, key) pair."""
    default = _MISSING if node.default is None else _eager_argument(ctx, node.default)
    if any(case.sources for case in cases):
        if len(cases) > 1 or len(cases[0].variables) > 1:
            raise Untranslatable("over more than one simple variable", "nest the calls: max(max(...) for j in ...)")
        is_empty, best = _best_quantified(ctx, cases[0], order, has_ties=node.key is not None)
    else:
        is_empty, best = _best_unrolled(ctx, cases, order)

    if default is _MISSING and best is _MISSING:
        raise Untranslatable("of no values", "give it a default")
    if default is _MISSING or best is _MISSING:  # the extreme of no values is a model error
        return best if default is _MISSING else default
    return choose(ctx, is_empty, default, best)


def _best_unrolled(ctx: TranslatorState, cases: Sequence[_Case], order: str) -> tuple[Term, Any]:
    """Return the condition that there is no value, and the best value, for a fixed list of cases."""
    if not cases:
        return TRUE, _MISSING

    best = cases[0].value
    is_empty = z3.simplify(z3.Not(cases[0].guard))
    for case in cases[1:]:
        keys = case.value[1], best[1]
        if all(is_term(key) or type(key) is int for key in keys) and all(z3.is_int(term(key)) for key in keys):
            is_better = term(keys[0] < keys[1] if order == "<" else keys[0] > keys[1])  # no rewriting of havoc values
        else:
            is_better = term(compare_order(ctx, order, *keys))
        if case.conditions or as_bool(is_empty) is not False:
            is_better = z3.And(case.guard, z3.Or(is_empty, is_better))
        best = choose(ctx, is_better, case.value, best)
        is_empty = z3.simplify(z3.And(is_empty, z3.Not(case.guard)))
    return is_empty, best[0]


def _best_quantified(ctx: TranslatorState, case: _Case, order: str, has_ties: bool) -> tuple[Term, Any]:
    """Return the condition that there is no value, and the best value, for a collection of unknown size."""
    (variable,) = case.variables
    value, key = case.value

    best = ctx.havoc(variable.sort(), is_determined=True)
    loop_vars = ctx.loop_vars
    ctx.loop_vars = (*ctx.loop_vars, LoopVariable(variable, case.sources[0].in_range))
    is_best = term(compare_order(ctx, f"{order}=", substitute(key, (variable, best)), key))
    if has_ties:
        # Among equal keys Python returns the first, so the best element must beat all earlier ones strictly.
        is_better = term(compare_order(ctx, order, substitute(key, (variable, best)), key))
        is_best = z3.If(variable < best, is_better, is_best)
    ctx.loop_vars = loop_vars

    is_optimal = z3.ForAll([variable], z3.Implies(case.guard, is_best))
    is_empty = z3.ForAll([variable], z3.Not(case.guard))
    constraint = z3.Or(z3.And(substitute(case.guard, (variable, best)), is_optimal), is_empty)
    ctx.require_choice(best, ctx.vocabulary.kinds[str(variable)], constraint)
    return is_empty, substitute(value, (variable, best))


# Comprehensions.


def _comprehension(ctx: RuleTranslator, node: core.Reduce) -> Any:
    cases = _cases(ctx, node)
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
    if items.is_set and not is_set:
        raise Untranslatable(remedy=_ONE_TYPE)
    if is_set:
        return SymbolicCollection(kind, items.contains, is_set=True)

    copies = None
    if items.copies is not None:
        copies = partial(source.at, z3.If(z3.And(case.conditions), items.copies(source.element), 0))
    selected = replace(items, copies=copies)
    return selected if is_filter else Image([(selected, result)], is_set=False)


def _image_set(ctx: RuleTranslator, cases: Sequence[_Case]) -> Any:
    """Return the set of the values of ``cases``: a collection if one type has all of them, and else an ``Image``."""
    if all(is_term(case.value) or type(case.value) is int for case in cases):
        for kind in _element_kinds(ctx, [term(case.value) for case in cases]):
            if all(ctx.is_valid(z3.Implies(case.guard, kind.contains(term(case.value)))) for case in cases):
                return SymbolicCollection(kind, lambda x: z3.Or([case.yields(ctx, x) for case in cases]), is_set=True)
    if any(len(case.sources) != 1 for case in cases):
        raise Untranslatable(remedy=_ONE_TYPE)
    return Image([case.as_piece() for case in cases], is_set=True)


def _element_kinds(ctx: RuleTranslator, values: Sequence[Term]) -> list[ScalarKind]:
    """Return the types that may contain ``values``: those of the variables that they read, and node numbers."""
    leaves = (ctx.vocabulary.leaves.get(value.decl().name()) for value in values if z3.is_app(value))
    end = max((value.as_long() + 1 for value in values if z3.is_int_value(value)), default=0)
    with_constants = ScalarKind("number", z3.IntSort(), z3.IntVal(0), z3.If(end > N, end, N))
    kinds = [*(leaf.value for leaf in leaves if leaf is not None), ctx.vocabulary.node_kind, with_constants]
    return [kind for kind in kinds if kind.element is None and all(value.sort() == kind.sort for value in values)]


def _refused(ctx: RuleTranslator, node: core.Reduce) -> Any:
    raise Untranslatable("which makes a dict", "compute each entry where it is used, in a method")


def _sorted(ctx: RuleTranslator, node: core.Reduce) -> Any:
    """Translate ``sorted`` for distinct integers, which only fixes the order of iteration."""
    is_generator = isinstance(node.over, core.Generator)
    items = _comprehension(ctx, replace(node, kind="list")) if is_generator else ctx.collection(node.over)
    if isinstance(items, tuple) and all(type(item) is int for item in items):
        return ListValue(sorted(set(items) if isinstance(items, SetLiteral) else items))
    if not isinstance(items, SymbolicCollection) or items.may_repeat or not all_of(items.kind).is_in_order:
        raise Untranslatable("which sorts more than a set of numbers", "use min(...) or max(...), or count with sum")
    return replace(items, is_set=False, is_in_order=True)


REDUCTIONS: dict[str, Callable[[RuleTranslator, core.Reduce], Any]] = {
    **dict.fromkeys(("any", "all"), _quantified),
    **dict.fromkeys(("min", "max"), _extreme),
    **dict.fromkeys(("set", "frozenset", "list", "tuple"), _comprehension),
    "sum": _sum,
    "next": _next,
    "sorted": _sorted,
    "dict": _refused,
}
