"""Expands a generator into cases, each of which stands for all elements of some collections.

A clause over known values is unrolled. One over a collection of unknown size is evaluated once, for an arbitrary
element, and ``Source.at`` gives the result for any other element by substitution. Start with ``cases_of_reduction``.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from itertools import combinations
from typing import Any

import z3

from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.frames import poisoned
from conclave.engines.every_n.translation.operators import equal, term
from conclave.engines.every_n.translation.records import SetLiteral, parts_of, substitute
from conclave.engines.every_n.translation.sets import instantiate
from conclave.engines.every_n.translation.signature import TRUE, Term, as_bool
from conclave.engines.every_n.translation.statements import store
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import Image, SymbolicCollection, Untranslatable
from conclave.engines.every_n.translation.writes import LoopVariable
from conclave.semantics.frontend import core

KEEPS_ORDER = ("next", "list", "tuple", "dict")
"""The reductions whose result depends on the order of the values even without a key."""


@dataclass(frozen=True, eq=False)
class Source:
    """A collection of unknown size that a clause iterates over. ``element`` stands for an arbitrary element."""

    items: SymbolicCollection
    element: Any
    parts: tuple[Term, ...]
    in_range: Term

    def at(self, value: Any, element: Any) -> Any:
        """Return what ``value``, which was computed for the arbitrary element, is for the given one."""
        return instantiate(value, *zip(self.parts, parts_of(self.items.kind, element), strict=True))


@dataclass(frozen=True, eq=False)
class Case:
    """The value that a generator yields for all elements of ``sources`` that satisfy ``conditions``."""

    sources: tuple[Source, ...]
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


def as_generator(iterable: core.Expression) -> core.Generator:
    if isinstance(iterable, core.Generator):
        return iterable
    element = core.Local(iterable.at, "%x")
    return core.Generator(iterable.at, (core.Clause(iterable.at, element, iterable, ()),), element)


@contextmanager
def generator_scope(ctx: Evaluator, generator: core.Generator) -> Iterator[None]:
    """Open the scope of a generator. Python may stop it early, so it must not write state or outer names."""
    frame = ctx.frame
    assigned = poisoned(core.assigned(generator), "which a comprehension assigns", generator)
    outside = frame.names
    frame.names = frame.names | assigned
    with ctx.read_only():
        yield
    frame.names = outside | assigned


@contextmanager
def bind_target(ctx: Evaluator, clause: core.Clause, value: Any, source: Source | None = None) -> Iterator[list[Term]]:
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


def elements_of(
    ctx: Evaluator, clause: core.Clause, items: Any, consumer: core.Reduce
) -> list[tuple[Any, Source | None, Term]]:
    """Return the values of a clause's target, each with its source and the condition that it is present.

    ``consumer``: the reduction that gets the values.
    """
    may_repeat = consumer.kind in ("any", "all", "set", "frozenset", "min", "max") and consumer.key is None
    if isinstance(items, SetLiteral):  # equal elements count once
        repeats = (z3.Or([term(equal(ctx, a, b)) for b in items[:k]]) for k, a in enumerate(items))
        return [(item, None, z3.simplify(z3.Not(repeat))) for item, repeat in zip(items, repeats, strict=True)]
    if isinstance(items, tuple):
        return [(item, None, TRUE) for item in items]
    if isinstance(items, SymbolicCollection):
        items = Image([(items, lambda element: element)], is_set=False)
    if not isinstance(items, Image) or (items.is_set and not may_repeat):
        raise Untranslatable(subject=f"going through {clause.over.text}", remedy="go through self.Node or a Set")

    elements: list[tuple[Any, Source | None, Term]] = []
    for source, result in items.pieces:
        if source is None:
            elements.append((result[0], None, result[1]))
            continue
        name = clause.target.name if isinstance(clause.target, core.Local) else "x"
        element, parts = ctx.fresh_value(name, source.kind)
        elements.append((result(element), Source(source, element, parts, source.contains(element)), TRUE))
    return elements


def cases_of_reduction(
    ctx: Evaluator, node: core.Reduce, then: Callable[[Any], Any] = lambda value: value
) -> list[Case]:
    """Return the cases of a collection or generator in order, applying ``then`` in the scope of each."""
    over = node.over
    generator = as_generator(node.over)

    def expand(clauses: Sequence[core.Clause]) -> list[Case]:
        if not clauses:
            ctx.branch(generator.element)
            return [Case((), (), then(ctx.value(generator.element)))]

        cases = []
        items = ctx.collection(clauses[0].over)
        for value, source, is_present in elements_of(ctx, clauses[0], items, node):
            with bind_target(ctx, clauses[0], value, source) as conditions:
                guards = [guard for guard in (is_present, *conditions) if as_bool(guard) is not True]
                if any(as_bool(guard) is False for guard in guards):
                    continue  # Python never evaluates the later clauses for this element
                for case in expand(clauses[1:]):
                    sources = case.sources if source is None else (source, *case.sources)
                    cases.append(Case(sources, (*guards, *case.conditions), case.value))

        # Python's order may differ from the written one only for large n, where no validation would notice it.
        if isinstance(items, SetLiteral) and len(items) > 1 and _may_show_order(ctx, node, cases):
            raise Untranslatable("whose result may depend on the order of a set", "write a tuple instead of the set")
        return cases

    if isinstance(over, core.CollectionLiteral) and not any(isinstance(item, core.Spread) for item in over.items):
        # As in max(a, b): Python evaluates every item, once.
        values = ctx.collection(over)
        if not isinstance(values, SetLiteral):
            with ctx.read_only():
                return [Case((), (), then(item)) for item in values]
        generator = as_generator(core.Constant(over.at, values))
    with generator_scope(ctx, generator):
        return expand(generator.clauses)


def _may_show_order(ctx: Evaluator, node: core.Reduce, cases: Sequence[Case]) -> bool:
    """Return whether a reduction keeps the order of its cases, and two of them may yield different values."""
    if node.kind not in KEEPS_ORDER or (node.kind in ("list", "tuple") and node in ctx.order_free):
        return False
    return not all(
        ctx.is_valid(z3.Implies(z3.And(a.guard, b.guard), term(equal(ctx, a.value, b.value))))
        for a, b in combinations(cases, 2)
    )


def eager_argument(ctx: Evaluator, node: core.Expression) -> Any:
    """Evaluate a key or default. Python does so before the generator, which is equivalent if it has no effects."""
    if core.assigned(node):
        raise Untranslatable("with := in its last argument")
    with ctx.read_only():
        return ctx.value(node)
