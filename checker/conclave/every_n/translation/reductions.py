"""One value from many: any, all, sum, len, min, max and next, and the comprehensions of sets and lists."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation.changes import Round
from conclave.every_n.translation.copies import Total, number_of_copies
from conclave.every_n.translation.counting import number_of
from conclave.every_n.translation.evidence import Summed
from conclave.every_n.translation.frames import unknown
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.operators import choose, equal, in_order, is_truth, number, term, truth
from conclave.every_n.translation.places import Elements, ForEach, Listed, Untranslatable
from conclave.every_n.translation.records import Fields, OneOf, parts_of
from conclave.every_n.translation.signature import TRUE, Kind, N, Term, is_term, known
from conclave.every_n.translation.statements import store
from conclave.frontend import core

if TYPE_CHECKING:
    from conclave.every_n.translation.execution import Execution

_MISSING = object()


@dataclass(frozen=True, eq=False)
class _Source:
    """A collection of unknown size that a clause goes through: ``element`` is any of its elements."""

    over: Elements
    element: Any
    parts: tuple[Term, ...]
    inside: Term


@dataclass(frozen=True, eq=False)
class _Case:
    """What a generator yields, for all elements of some sources that meet conditions."""

    sources: tuple[_Source, ...]
    conditions: tuple[Term, ...]
    value: Any

    @property
    def variables(self) -> list[Term]:
        return [part for one in self.sources for part in one.parts]

    @property
    def guard(self) -> Term:
        return z3.And([*(one.inside for one in self.sources), *self.conditions])


def reduction(run: Execution, node: core.Reduce) -> Any:
    """The value of a reduction."""
    if node.reverse is not None or (node.key is not None and node.kind not in ("min", "max")):
        raise Untranslatable
    return REDUCTIONS[node.kind](run, node)


# Generators.


def _generator(over: core.Expression) -> core.Generator:
    """A collection as the generator of its elements."""
    if isinstance(over, core.Generator):
        return over
    each = core.Local(over.at, "%x")
    return core.Generator(over.at, (core.Clause(over.at, each, over, ()),), each)


@contextmanager
def _scope(run: Execution, made: core.Generator) -> Iterator[None]:
    """While a generator is evaluated. Python may stop early, so it must change nothing, not even a name around it."""
    frame = run.frame
    assigned = unknown(core.assigned(made), "which a comprehension assigns", made)
    outside, frame.names = frame.names, frame.names | assigned
    with run.looking():
        yield
    frame.names = outside | assigned


@contextmanager
def _element(run: Execution, clause: core.Clause, value: Any, source: _Source | None = None) -> Iterator[list[Term]]:
    """While the target of a clause has a value; its conditions, up to the first that is false."""
    names, rounds, filters = run.frame.names, run.rounds, run.filters
    run.frame.names = dict(names)
    run.rounds = (*rounds, *(Round(part, source.inside) for part in source.parts)) if source else rounds
    store(run, clause.target, value)
    conditions: list[Term] = []
    for one in clause.conditions:
        if not conditions or known(conditions[-1]) is not False:
            conditions.append(run.condition(one))
            run.filters = (*run.filters, conditions[-1])
    yield conditions
    run.frame.names, run.rounds, run.filters = names, rounds, filters


def _elements(run: Execution, clause: core.Clause) -> list[tuple[Any, _Source | None, Term]]:
    """The values that a clause gives its target, each with its source, and with whether it is there at all."""
    over = run.collection(clause.over)
    if isinstance(over, OneOf):  # equal elements are one
        again = [z3.Or([term(equal(run, one, other)) for other in over[:k]]) for k, one in enumerate(over)]
        return [(one, None, z3.simplify(z3.Not(twice))) for one, twice in zip(over, again, strict=True)]
    if isinstance(over, tuple):
        return [(one, None, TRUE) for one in over]
    if not isinstance(over, Elements):
        raise Untranslatable(what=f"going through {clause.over.text}")
    element, parts = run.some(clause.target.name if isinstance(clause.target, core.Local) else "x", over.kind)
    return [(element, _Source(over, element, parts, over.holds(element)), TRUE)]


def _cases(run: Execution, over: core.Expression, then: Callable[[Any], Any] = lambda value: value) -> list[_Case]:
    """All that a collection or a generator yields, in order. then: what is made of each value, in its round."""
    made = _generator(over)

    def below(clauses: Sequence[core.Clause]) -> list[_Case]:
        if not clauses:
            run.branch(made.element)
            return [_Case((), (), then(run.value(made.element)))]
        found = []
        for value, source, is_there in _elements(run, clauses[0]):
            with _element(run, clauses[0], value, source) as conditions:
                own = [one for one in (is_there, *conditions) if known(one) is not True]
                for case in () if any(known(one) is False for one in own) else below(clauses[1:]):
                    sources = case.sources if source is None else (source, *case.sources)
                    found.append(_Case(sources, (*own, *case.conditions), case.value))
        return found

    if isinstance(over, core.Display):  # as in max(a, b): Python evaluates all of it, once
        values = run.value(over)
        if not isinstance(values, OneOf):
            with run.looking():
                return [_Case((), (), then(one)) for one in values]
        made = _generator(core.Constant(over.at, values))
    with _scope(run, made):
        return below(made.clauses)


def _at(value: Any, pairs: Sequence[tuple[Term, Term]]) -> Any:
    """A value for another element."""
    if isinstance(value, Fields):
        return value.kind.value([_at(part, pairs) for part in value.parts])
    if isinstance(value, tuple):
        return tuple.__new__(type(value), (_at(part, pairs) for part in value))
    return z3.substitute(term(value), *pairs)


# any and all.


def _quantified(run: Execution, node: core.Reduce) -> Term:
    made, is_all = _generator(node.over), node.kind == "all"

    def below(clauses: Sequence[core.Clause]) -> Term:
        if not clauses:
            run.branch(made.element)
            return truth(run, run.value(made.element))
        found = []
        for value, source, _ in _elements(run, clauses[0]):
            with _element(run, clauses[0], value, source) as conditions:
                is_never = any(known(one) is False for one in conditions)
                body = term(is_all) if is_never else below(clauses[1:])
            if conditions and not is_never:
                body = z3.Implies(z3.And(conditions), body) if is_all else z3.And(*conditions, body)
            if source is not None and is_all:
                return z3.ForAll(list(source.parts), z3.Implies(source.inside, body))
            if source is not None:
                return z3.Exists(list(source.parts), z3.And(source.inside, body))
            found.append(body)
        return z3.And(found) if is_all else z3.Or(found)

    with _scope(run, made):
        return below(made.clauses)


# sum and len.


def _sum(run: Execution, node: core.Reduce) -> Any:
    totals = [_total(run, case) for case in _cases(run, node.over)]
    if node.default is not None:
        totals.append(number(_last_argument(run, node.default)))
    return sum(totals[1:], totals[0]) if totals else 0


def _last_argument(run: Execution, node: core.Expression) -> Any:
    """Python evaluates it before the elements of a generator: that is the same if it changes nothing."""
    if core.assigned(node):
        raise Untranslatable("with := in its last argument")
    with run.looking():
        return run.value(node)


def length(run: Machine, of: Elements) -> Term:
    """How many elements a collection has."""
    if of.is_whole and of.is_in_order and isinstance(of.kind, Kind):
        size = z3.simplify(of.kind.high - of.kind.low)
        return size if run.is_certain(size >= 0) else z3.If(size < 0, 0, size)
    element, parts = run.some("x", of.kind)
    return _total(run, _Case((_Source(of, element, parts, of.holds(element)),), (), 1))


def _total(run: Machine, case: _Case) -> Any:
    """The sum of what a case yields."""
    conditions, each = case.conditions, 1
    if is_term(case.value) and is_truth(case.value):
        conditions = (*conditions, case.value)
    else:
        each = number(case.value)
    is_meant = conditions[0] if len(conditions) == 1 else z3.And(conditions)
    if not case.sources:
        return z3.If(is_meant, each, 0) if conditions else each
    first, variables = case.sources[0].over, case.variables
    holds = (
        z3.And(*(one.inside for one in case.sources), is_meant)
        if conditions or len(case.sources) > 1
        else case.sources[0].inside
    )
    if len(case.sources) == 1 and isinstance(first.kind, Kind) and first.kind.few is not None and not first.may_repeat:
        few = [[(variables[0], one)] for one in first.kind.few]  # exact, such as a number of lock servers
        return z3.Sum(z3.IntVal(0), *(z3.If(z3.simplify(_at(holds, one)), _at(each, one), 0) for one in few))
    if is_term(each):
        return _witnessed(run, run.anything(z3.IntSort()), case, holds, each)
    found = _counted(run, case, holds, is_meant)
    return found if each == 1 else each * found


def _counted(run: Machine, case: _Case, holds: Term, is_meant: Term) -> Term:
    """For how many elements of its sources a case holds."""
    source, variables = case.sources[0], case.variables
    copies = source.over.copies if len(case.sources) == 1 else None
    if copies is not None and (exact := number_of_copies(source.over.kind, copies, variables, is_meant)) is not None:
        return exact
    found = number_of(run, variables, holds, any(one.over.may_repeat for one in case.sources))
    if copies is not None:
        run.vocabulary.totals[str(found)] = Total(variables, z3.If(holds, copies(source.element), 0))
    return _witnessed(run, found, case, holds, None)


def _witnessed(run: Machine, total: Term, case: _Case, holds: Term, each: Term | None) -> Term:
    """Note what a sum is in Python. each: what each element adds; None: 1."""
    weight, most = term(1) if each is None else each, term(1) if each is None else None
    for one in case.sources:
        over, kind = one.over, one.over.kind
        if over.may_repeat and over.weight is None:
            return total
        weight = weight * over.weight(one.element) if over.weight is not None else weight
        is_range = isinstance(kind, Kind) and kind.low is not None and not over.may_repeat
        room = kind.parts[0].high - kind.parts[0].low + (kind.parts[0].optional is not None) if is_range else over.most
        most = None if most is None or room is None else z3.simplify(most * z3.If(room < 0, 0, room))
    return run.witness(total, Summed(case.variables, holds, weight, most))


# min, max and next.


def _extreme(run: Execution, node: core.Reduce) -> Any:
    key = None if node.key is None else _last_argument(run, node.key)
    cases = _cases(run, node.over, lambda one: (one, one if key is None else run.apply(key, [one])))
    if node.key is not None and any(not source.over.is_in_order for case in cases for source in case.sources):
        raise Untranslatable("whose result may depend on the order of a set or a link", "go through self.Node, with if")
    return _best(run, node, cases, "<" if node.kind == "min" else ">")


def _next(run: Execution, node: core.Reduce) -> Any:
    """The first element is the one with the least place."""
    if not isinstance(node.over, core.Generator):
        raise Untranslatable("of something that is no generator")
    cases = _cases(run, node.over)
    if any(not source.over.is_in_order for case in cases for source in case.sources):
        raise Untranslatable("whose result may depend on the order of a set or a link", "use min(...) or max(...)")
    return _best(
        run, node, [replace(one, value=(one.value, one.variables[0] if one.sources else 0)) for one in cases], "<"
    )


def _best(run: Execution, node: core.Reduce, cases: Sequence[_Case], beats: str) -> Any:
    """The first value whose key no other one beats. cases: of pairs of a value and its key."""
    default = _MISSING if node.default is None else _last_argument(run, node.default)
    if any(one.sources for one in cases):
        if len(cases) > 1 or len(cases[0].variables) > 1:
            raise Untranslatable("over more than one simple variable")
        are_none, found = _best_of_unknown(run, cases[0], beats, has_ties=node.key is not None)
    else:
        are_none, found = _best_of_known(run, cases, beats)
    if default is _MISSING and found is _MISSING:
        raise Untranslatable("of no values", "give it a default")
    if default is _MISSING or found is _MISSING:  # of nothing, Python knows no least: that is a model error
        return found if default is _MISSING else default
    return choose(run, are_none, default, found)


def _best_of_known(run: Machine, cases: Sequence[_Case], beats: str) -> tuple[Term, Any]:
    """Whether there is no value; and the best one."""
    if not cases:
        return TRUE, _MISSING
    best, are_none = cases[0].value, z3.simplify(z3.Not(cases[0].guard))
    for case in cases[1:]:
        keys = case.value[1], best[1]
        if all(is_term(one) or type(one) is int for one in keys) and all(z3.is_int(term(one)) for one in keys):
            is_better = term(keys[0] < keys[1] if beats == "<" else keys[0] > keys[1])  # open numbers stay as they are
        else:
            is_better = term(in_order(run, beats, *keys))
        if case.conditions or known(are_none) is not False:
            is_better = z3.And(case.guard, z3.Or(are_none, is_better))
        best, are_none = choose(run, is_better, case.value, best), z3.simplify(z3.And(are_none, z3.Not(case.guard)))
    return are_none, best[0]


def _best_of_unknown(run: Machine, case: _Case, beats: str, has_ties: bool) -> tuple[Term, Any]:
    """The same of an unknown number of values: that of an element which none beats, if there are any."""
    (variable,), (value, key) = case.variables, case.value
    best = run.anything(variable.sort(), is_told=True)
    as_best = [(variable, best)]
    rounds, run.rounds = run.rounds, (*run.rounds, Round(variable, case.sources[0].inside))
    is_best = term(in_order(run, f"{beats}=", _at(key, as_best), key))
    if has_ties:
        is_best = z3.If(variable < best, term(in_order(run, beats, _at(key, as_best), key)), is_best)
    run.rounds = rounds
    none_beats = z3.ForAll([variable], z3.Implies(case.guard, is_best))
    are_none = z3.ForAll([variable], z3.Not(case.guard))
    told = z3.Or(z3.And(_at(case.guard, as_best), none_beats), are_none)
    run.demand_choice(best, run.vocabulary.kinds[str(variable)], told)
    return are_none, _at(value, as_best)


# Comprehensions.


def _collected(run: Execution, node: core.Reduce) -> Any:
    """A set, a list or a tuple."""
    cases, is_set = _cases(run, node.over), node.kind in ("set", "frozenset")
    if not any(one.sources or one.conditions for one in cases):
        return (OneOf if is_set else Listed if node.kind == "list" else tuple)(one.value for one in cases)
    remedy = "choose among the elements of one type: {j for j in self.Node if ...}"
    if len(cases) > 1 or len(cases[0].sources) != 1:
        raise Untranslatable(remedy=remedy)
    (case,), (source,) = cases, cases[0].sources
    over, kind, chosen = source.over, source.over.kind, case.guard
    is_whole = over.is_whole and not case.conditions
    is_for_nodes = is_whole and over.is_in_order and known(kind.parts[0].high - kind.parts[0].low == N) is True
    if node.kind == "list" and is_for_nodes and (case.value is not source.element or run.is_declaration):
        return ForEach(source.parts[0], case.value, kind.parts[0].low)
    if case.value is not source.element or (over.is_set and not is_set):
        raise Untranslatable(remedy=remedy)

    def at(formula: Term, one: Any) -> Term:
        return z3.substitute(formula, *zip(source.parts, parts_of(kind, one), strict=True))

    if is_set:
        return Elements(kind, lambda one: at(chosen, one), is_set=True)
    copies = over.copies and z3.If(z3.And(case.conditions), over.copies(source.element), 0)
    return replace(
        over, holds=lambda one: at(chosen, one), is_whole=is_whole, copies=over.copies and (lambda one: at(copies, one))
    )


def _refused(run: Execution, node: core.Reduce) -> Any:
    raise Untranslatable(f"which makes {'a dict' if node.kind == 'dict' else 'a sorted list'}")


REDUCTIONS: dict[str, Callable[[Execution, core.Reduce], Any]] = {
    "any": _quantified,
    "all": _quantified,
    "sum": _sum,
    "min": _extreme,
    "max": _extreme,
    "next": _next,
    "set": _collected,
    "frozenset": _collected,
    "list": _collected,
    "tuple": _collected,
    "sorted": _refused,
    "dict": _refused,
}
"""For each kind of ``core.Reduce``."""
