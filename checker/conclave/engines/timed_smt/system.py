"""The semantics of a timed automaton as expressions: a state is a location with a value for each clock.

The clocks are further cells, which hold ages in ticks. A slot has as many as it can ever need, the oldest first. Those
beyond its present count may have any value, and nothing depends on them.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cached_property, partial
from itertools import count
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.engines.zones.automaton import Automaton, Bound, Kind, Move
from conclave.engines.zones.clocks import Slot
from conclave.engines.zones.undecided import Undecided
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.semantics.transitions.evaluate_expr import evaluator
from conclave.semantics.transitions.expr import Expr, Sort, cells_in
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import CellState

_MAX_AGE = 1 << 60
"""An expression needs a range. This one exceeds every constant of a guard, and the solver's integers ignore it."""


class Transition(NamedTuple):
    """A move with its clock guard. ``updates`` has the next values by cell, clocks included, with all marks settled."""

    move: Move
    enabled: Expr
    error: Expr
    updates: Mapping[int, Expr]


class TimedSystem:
    """The states, delays and transitions of an automaton whose links are not folded.

    clocks: by the number of a slot, its clocks. ``exists`` says which of them the location has.
    is_tied: a further cell, which says that the present outage has had a tie.
    delay: a cell that is no part of the state, for the length of a delay.
    transitions: by label. Only those whose move has a target lead to a state.
    """

    def __init__(self, automaton: Automaton) -> None:
        assert not automaton.is_folded
        if automaton.phases is not None and automaton.phases.boundary is not None:
            # Its clock begins with a range, and never lets a state rest.
            raise Undecided("the solver engines do not encode a Truncation", "use the default engine")
        self.automaton = automaton
        system = automaton.system
        terms = self.terms = system.terms
        self._slots = automaton.clocks.slots
        self._numbers = {slot: number for number, slot in enumerate(self._slots)}
        self._settled = {cell: new for cell, new in automaton.clocks.settled.items() if cell not in system.constants}
        self._read_by_settling = {cell: cells_in([new]) | {cell} for cell, new in self._settled.items()}
        self._read_by_slots = {slot: cells_in([slot.count, slot.kept, *slot.copies.values()]) for slot in self._slots}

        further = count(len(system.cells))
        self.is_tied = terms.cell(next(further), 0, 1, Sort.BOOL)
        counts = [terms.number(slot.count) for slot in self._slots]
        self.exists = [[terms.lt(terms.int(k), present) for k in range(present.high)] for present in counts]
        self.clocks = [[terms.cell(next(further), 0, _MAX_AGE, Sort.INT) for _ in row] for row in self.exists]
        self.delay = terms.cell(next(further), 0, _MAX_AGE, Sort.INT)
        self.outage = self.clocks[0][0] if self.clocks[0] else terms.int(0)
        self.transitions = [*map(self._transition, automaton.moves)]

    def initial_locations(self) -> Iterator[CellState]:
        """Yield the location of each initial state of the control copy."""
        phases = self.automaton.phases
        settle = evaluator(*self._settled.values())
        for initial in self.automaton.system.initial_states():
            check_deadlines()
            cells = initial if phases is None else phases.completed(initial)
            marks = dict(zip(self._settled, settle(cells), strict=True))
            yield tuple(marks.get(number, value) for number, value in enumerate(cells))

    @cached_property
    def initial_ages(self) -> dict[int, int]:
        """The first value of each clock, by its cell. The first expiry of a random timer is no tie."""
        ties = self.automaton.clocks.ties.values()
        apart = self.automaton.timing.latency + 1
        return {clock.data: apart if slot in ties else 0 for slot in self._slots for clock in self._clocks_of(slot)}

    @cached_property
    def may_delay(self) -> Expr:
        """The condition that ``delay``, which is not negative, may be added to all clocks."""
        terms = self.terms
        conditions = [terms.implies(self.automaton.is_urgent, terms.le(self.delay, terms.int(0)))]
        for slot in self.automaton.clocks.with_deadlines:
            for clock, exists in zip(self._clocks_of(slot), self.exists[self._numbers[slot]], strict=True):
                conditions.append(terms.implies(exists, terms.le(terms.add(clock, self.delay), slot.invariant)))
        return terms.and_(*conditions)

    @cached_property
    def error(self) -> Expr:
        """The condition that some step is a model error. A full link is one."""
        return self.terms.or_(*(transition.error for transition in self.transitions))

    @cached_property
    def is_cut_off(self) -> Expr:
        """The condition that a bound of the model forbids some step."""
        return self.terms.or_(*(one.enabled for one in self.transitions if one.move.kind is Kind.CUT_OFF))

    def outage_reaches(self, ticks: int) -> Expr:
        """Return the condition that a leader has been owed for so long, without a fault or a tie."""
        terms = self.terms
        is_owed = terms.truth(self._slots[0].count)
        return terms.and_(is_owed, terms.not_(self.is_tied), terms.le(terms.int(ticks), self.outage))

    def in_scope(self, scope: Scope) -> Expr:
        """Return the condition under which the properties of a scope are checked. While a clock runs, time passes."""
        terms = self.terms
        if scope is Scope.ALWAYS:
            return terms.true
        clocks = self.automaton.clocks
        busy = [state.runs for state in clocks.timer_states.values()]
        busy += (terms.truth(slot.count) for slot in clocks.with_deadlines)
        for move, enabled, error, _ in self.transitions:
            busy.append(error)
            if move.kind is not Kind.IDLING and not is_checked_if_enabled(move.rule, scope):
                busy.append(enabled)
        return terms.not_(terms.or_(*busy))

    def _clocks_of(self, slot: Slot) -> list[Expr]:
        return self.clocks[self._numbers[slot]]

    def _transition(self, move: Move) -> Transition:
        check_deadlines()
        terms = self.terms
        instance = move.instance
        is_in_time = terms.and_(*map(self._satisfies, self.automaton.guard_of(move)))
        enabled = terms.and_(instance.guard, terms.not_(instance.error), is_in_time)
        if move.kind in (Kind.RIPENING, Kind.IDLING):
            enabled = terms.and_(enabled, terms.not_(self.automaton.is_urgent))
        error = enabled if move.kind is Kind.ERROR else terms.and_(instance.error, is_in_time)
        return Transition(move, enabled, error, self._updates(move) if move.has_target else {})

    def _satisfies(self, bound: Bound) -> Expr:
        terms = self.terms
        if not self._clocks_of(bound.slot):
            return terms.true
        oldest = self._clocks_of(bound.slot)[0]
        is_within = terms.le(oldest, bound.ticks) if bound.is_upper else terms.le(bound.ticks, oldest)
        return terms.implies(self.exists[self._numbers[bound.slot]][0], is_within)

    def _updates(self, move: Move) -> dict[int, Expr]:
        """Return the next values. The source is settled, so only what depends on a written cell can change."""
        terms = self.terms
        constants = self.automaton.system.constants
        updates = {cell: new for cell, new in move.instance.updates.items() if cell not in constants}
        marked: Callable[[Expr], Expr] = partial(substitute, terms, cells=dict(updates), cache={})
        unsettled = [cell for cell, read in self._read_by_settling.items() if not read.isdisjoint(updates)]
        updates |= {cell: marked(self._settled[cell]) for cell in unsettled}

        outage, *others = self._slots
        for slot in others:
            if not self._read_by_slots[slot].isdisjoint(updates):
                kept = terms.number(marked(slot.kept))
                for place, clock in enumerate(self._clocks_of(slot)):
                    age = self._age_after(move, slot, kept, place)
                    for cell, is_copied in slot.copies.items():
                        age = terms.ite(marked(is_copied), self._age_of_phase(cell), age)
                    updates[clock.data] = age

        if self._clocks_of(outage):
            goes_on = terms.false if move.is_fault else terms.truth(outage.count)
            updates[self.outage.data] = terms.ite(goes_on, self.outage, terms.int(0))
            updates[self.is_tied.data] = goes_on if move.rule.is_clocked_tie else terms.and_(goes_on, self.is_tied)
        return updates

    def _age_after(self, move: Move, slot: Slot, kept: Expr, place: int) -> Expr:
        """Return the value of a clock after a move, given the value of ``Slot.kept``.

        Messages up to the one that the move takes or doubles stay in their places. The others keep their distance from
        the youngest.
        """
        terms = self.terms
        clocks = self._clocks_of(slot)
        here = terms.int(place)
        present = terms.number(slot.count)

        origin = terms.add(terms.sub(present, kept), here)
        age = clocks[0]
        for number, clock in enumerate(clocks[1:], start=1):
            age = terms.ite(terms.eq(origin, terms.int(number)), clock, age)
        if (behind := self._messages_behind(move)) is not None:
            last = terms.add(here, behind)
            age = terms.ite(terms.and_(terms.lt(last, kept), terms.lt(last, present)), clocks[place], age)
        return terms.ite(terms.and_(terms.truth(slot.count), terms.lt(here, kept)), age, terms.int(0))

    def _age_of_phase(self, cell: int) -> Expr:
        """Return the clock of the time in a cell, or 0 while it has none."""
        terms = self.terms
        slot = self.automaton.clocks.phases[cell]
        clocks = self._clocks_of(slot)
        return terms.ite(slot.count, clocks[0], terms.int(0)) if clocks else terms.int(0)

    def _messages_behind(self, move: Move) -> Expr | None:
        """Return how many messages follow the one that a move takes or doubles, or None if that is the head."""
        terms = self.terms
        block = move.block
        if block.place and block.queue is not None:
            return terms.sub(terms.length(self.automaton.clocks.cells[block.queue]), terms.int(block.place + 1))
        if self.automaton.is_unsent(move):
            return terms.int(0)  # those that follow it are just as young
        return terms.int(block.arguments[2].value) if move.rule.at_head else None
