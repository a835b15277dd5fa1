"""Encodes a ``TimedSystem`` in Z3. The cells of a location are bit-vectors, and the clocks are integers."""

import operator
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate, chain
from typing import Any

import z3

from conclave.engines.smt.connectives import and_, not_, or_
from conclave.engines.smt.encoding import Substitution
from conclave.engines.smt.numbers import Number, Term
from conclave.engines.smt.state_conditions import equals
from conclave.engines.smt.translate import Translated, Translator
from conclave.engines.smt.variables import flatten, state_vector
from conclave.engines.timed_smt.system import TimedSystem, Transition
from conclave.engines.zones.automaton import Automaton, Move
from conclave.language.properties import Property
from conclave.semantics.transitions.expr import Expr, Op
from conclave.specs.operation import leader_within

_LINEAR: dict[Op, Callable[[Term, Term], Term]] = {
    Op.ADD: operator.add,
    Op.SUB: operator.sub,
    Op.EQ: operator.eq,
    Op.LT: operator.lt,
    Op.LE: operator.le,
}


def forbidden_outage(automaton: Automaton, prop: Property) -> int:
    """Return the shortest outage that violates a property, in ticks, or 0 if it is about something else."""
    limit = automaton.timing.leader_within
    return limit + 1 if prop.function is leader_within and limit is not None else 0


class ClockTranslator(Translator):
    """Translates whatever depends on a clock to integer arithmetic, and the rest to bit-vectors."""

    def integer(self, expr: Expr) -> Term:
        """Translate a number to an integer term."""
        value = self.value(expr)
        if not isinstance(value, Number):
            return value
        if value.term is None:
            return z3.IntVal(value.low)
        if expr.op is Op.ITE or expr.op in _LINEAR:
            return self._linear(expr)
        # The solvers disagree on the name of the conversion, so it is spelled out.
        bits = (z3.If(z3.Extract(k, k, value.term) == 1, 1 << k, 0) for k in range(value.width))
        return z3.Sum(value.low, *bits)

    def _translate(self, expr: Expr, args: list[Any]) -> Translated:
        if expr.op is Op.CELL and z3.is_arith(self._cells[expr.data]):
            return self._cells[expr.data]
        return self._linear(expr) if any(map(z3.is_arith, args)) else super()._translate(expr, args)

    def _linear(self, expr: Expr) -> Term:
        if expr.op is Op.ITE:
            condition, then, otherwise = expr.args
            return z3.If(self.truth(condition), self.integer(then), self.integer(otherwise))
        return _LINEAR[expr.op](*map(self.integer, expr.args))


@dataclass(frozen=True, eq=False)
class TimedMove:
    """A ``Transition`` as terms. ``updates`` has the next values by their index in ``TimedEncoding.variables``."""

    move: Move
    enabled: Term
    error: Term
    updates: dict[int, Term]


class TimedEncoding:
    """The terms of ``system`` over ``variables``, which are the location ``now``, ``is_tied`` and the clocks."""

    def __init__(self, automaton: Automaton) -> None:
        self.automaton = automaton
        system = self.system = TimedSystem(automaton)
        self.now = state_vector(automaton.system)
        self.is_tied: Term = z3.Bool("outage is tied")
        self.clocks: list[list[Term]] = [
            [z3.Int(f"clock {slot}.{place}") for place in range(len(row))] for slot, row in enumerate(system.clocks)
        ]
        self._ages = dict(zip((clock.data for clock in chain(*system.clocks)), chain(*self.clocks), strict=True))
        self._delay = z3.Int("the delay")
        further = {system.is_tied.data: self.is_tied, **self._ages}
        self.translator = ClockTranslator({**self.now.all_values, **further, system.delay.data: self._delay})

        cells = self.now.cell_terms | {cell: [variable] for cell, variable in further.items()}
        self.variables: list[Term] = [*chain(*cells.values())]
        self._first_index = dict(zip(cells, accumulate(map(len, cells.values()), initial=0), strict=False))

        self.is_urgent = self.translator.truth(automaton.is_urgent)
        self.error = self.translator.truth(system.error)
        self.is_cut_off = self.translator.truth(system.is_cut_off)

    @cached_property
    def moves(self) -> list[TimedMove]:
        """The moves, by label."""
        return [*map(self._encode, self.system.transitions)]

    @cached_property
    def initial(self) -> Term:
        """The condition that the state is an initial one, before any delay."""
        locations = (
            and_(*(equals(value, cells[number]) for number, value in self.now.values.items()))
            for cells in self.system.initial_locations()
        )
        ages = (self._ages[cell] == age for cell, age in self.system.initial_ages.items())
        return and_(or_(*locations), not_(self.is_tied), *ages)

    def may_delay(self, ticks: Term) -> Term:
        """Return the condition that so many ticks may pass."""
        return and_(ticks >= 0, z3.substitute(self.translator.truth(self.system.may_delay), (self._delay, ticks)))

    def delayed(self, term: Term, ticks: Term) -> Term:
        """Return the value of a term after a delay."""
        clocks = [*self._ages.values()]
        return Substitution(clocks, [clock + ticks for clock in clocks])(term)

    def violation(self, prop: Property, place: int) -> Term:
        """Return the condition that a property is false or fails. ``place`` is that of its predicate."""
        terms = self.system.terms
        predicate = self.automaton.system.predicates[place]
        fails = terms.or_(predicate.error, terms.not_(predicate.value))
        if outage := forbidden_outage(self.automaton, prop):
            fails = self.system.outage_reaches(outage)
        return self.translator.truth(terms.and_(self.system.in_scope(prop.scope), fails))

    def _encode(self, transition: Transition) -> TimedMove:
        translator = self.translator
        updates = {}
        for cell, expr in transition.updates.items():
            if cell in self.now.values:
                values = flatten(self.automaton.system.cells[cell], translator.value(expr))
            else:
                values = [translator.integer(expr) if cell in self._ages else translator.truth(expr)]
            for index, value in enumerate(values, self._first_index[cell]):
                if not value.eq(self.variables[index]):
                    updates[index] = value
        enabled, error = translator.values([transition.enabled, transition.error])
        return TimedMove(transition.move, enabled, error, updates)
