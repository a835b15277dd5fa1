"""The clocks of a location, as expressions over the cells of the control copy of a model.

Each running timer, message and stall has a clock, which never exceeds its deadline. If time need not wait for it, as
for a message on a stalled link, it *ripens*: a mark in the location replaces the clock. A backlog thus costs no clocks.

A clock without a deadline stops at the highest value that matters. Those of outages and ties are of this kind.
"""

from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass, field

from conclave.engines.search.symmetry.renaming import cells_of
from conclave.engines.zones.kernels_matrix import UNBOUNDED
from conclave.language.election import has_leaders
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.clock import SLOW_LINKS_LEFT, RuleTimer
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.control_steps import KEPT, RIPE
from conclave.semantics.interpreter.clocked_steps import ends_of, is_owed_a_leader
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import TimerState, TransitionSystem


@dataclass(frozen=True, eq=False)
class Slot:
    """The place of some clocks, the oldest first. Only a link has more than one.

    cell: the mark by which a symmetry finds the slot; None if it belongs to no node.
    kept: right after a step, how many of the clocks go on. These are the youngest.
    shortest: no guard asks for a higher value.
    binds: whether time waits at the deadline ``longest``.
    is_due: whether time waits, whatever the clocks say.
    ripened: the marks that replace the oldest clock.
    """

    cell: int | None
    count: Expr
    kept: Expr
    shortest: Expr
    longest: Expr
    binds: Expr
    is_due: Expr
    ripened: Mapping[int, Expr] = field(default_factory=dict)

    @property
    def description(self) -> tuple[Expr, ...]:
        return self.count, self.shortest, self.longest, self.binds


@dataclass(frozen=True)
class LinkCells:
    """``old`` counts the messages that the last step has not sent, and ``ripe`` those of them without a clock."""

    ends: Hashable
    queue: int
    old: int
    ripe: int
    stall: int


class Clocks:
    """``slots`` begins with that of an outage. ``settled`` clears the marks of the last step."""

    def __init__(self, system: TransitionSystem, has_stall_clock: bool = True) -> None:
        assert system.deadlines is not None
        terms = self._terms = system.terms
        self._system = system
        self._has_stall_clock = has_stall_clock
        self._timing = timing_of(system.model)
        self._receivable = system.deadlines.receivable
        self.cells = cells_of(terms, system)
        self.settled: dict[int, Expr] = {}

        self.stalls_left = self.cells[system.places[SLOW_LINKS_LEFT][1][0]]
        if system.model.parameters[SLOW_LINKS] == UNLIMITED:
            self.stalls_left = terms.int(UNBOUNDED)

        states = system.deadlines.timers.items()
        self.timer_states = {timer: state for timer, state in states if state.cell not in system.constants}
        self.timers = {timer: self._timer_slot(timer, state) for timer, state in self.timer_states.items()}
        self.ties = self._tie_slots()
        links = [link for link in self._link_cells() if link.queue not in system.constants]
        self.links = {link: self._link_slot(link, links) for link in links}
        self.stalls = {link.stall: self._stall_slot(link) for link in links if link.stall not in system.constants}

        self.is_stalled = terms.or_(*(terms.truth(self.cells[cell]) for cell in self.stalls))

        is_owed = terms.false
        if has_leaders(system.model):
            is_owed = system.compile_predicate("a leader is owed", is_owed_a_leader).value
        outage = self._without_deadline(None, is_owed, terms.true, 0)
        self.with_deadlines = [*self.timers.values(), *self.stalls.values(), *self.links.values()]
        self.slots = [outage, *dict.fromkeys(self.ties.values()), *self.with_deadlines]

    def _has_mark(self, cell: int, mark: int) -> Expr:
        return self._terms.eq(self.cells[cell], self._terms.int(mark))

    def _without_deadline(self, cell: int | None, exists: Expr, is_kept: Expr, highest: int) -> Slot:
        terms = self._terms
        return Slot(cell, exists, is_kept, terms.int(highest), terms.int(UNBOUNDED), terms.false, terms.false)

    def _timer_slot(self, timer: RuleTimer, state: TimerState) -> Slot:
        terms = self._terms
        is_ripe = self._has_mark(state.cell, RIPE)
        self.settled[state.cell] = terms.ite(is_ripe, terms.int(RIPE), terms.int(KEPT))
        runs = state.runs if timer.timeout.has_deadline else terms.false
        binds = terms.not_(state.is_suspended)
        return Slot(
            cell=state.cell,
            count=terms.and_(runs, terms.not_(is_ripe)),
            kept=self._has_mark(state.cell, KEPT),
            shortest=state.shortest,
            longest=state.longest,
            binds=binds,
            is_due=terms.and_(runs, binds, terms.or_(is_ripe, terms.not_(terms.truth(state.longest)))),
            ripened={state.cell: terms.int(RIPE)},
        )

    def _tie_slots(self) -> dict[RuleTimer, Slot]:
        """Each random timer has the time since it has expired. All share one if none can follow itself so soon."""
        terms = self._terms
        places = self._system.places
        marks = {}
        for timer, state in self.timer_states.items():
            if timer.timeout.can_tie:
                cell = places[timer.timeout.recent][1][places[timer.timeout.waited][1].index(state.cell)]
                if cell not in self._system.constants:
                    marks[timer] = cell
        self.settled |= dict.fromkeys(marks.values(), terms.int(0))

        apart = self._timing.latency + 1
        are_kept = {timer: self._has_mark(cell, 0) for timer, cell in marks.items()}
        are_rivals = all(one is other or one.ties_with(other) for one in marks for other in marks)
        if are_rivals and all(self.timer_states[timer].shortest.low >= apart for timer in marks):
            return dict.fromkeys(marks, self._without_deadline(None, terms.true, terms.and_(*are_kept.values()), apart))
        return {timer: self._without_deadline(marks[timer], terms.true, are_kept[timer], apart) for timer in marks}

    def _link_cells(self) -> Iterator[LinkCells]:
        model = self._system.model
        for network, links in self._timing.links.items():
            variables = (self._system.places[name][1] for name in (network, *links.variables))
            for place, cells in enumerate(zip(*variables, strict=True)):
                yield LinkCells(ends_of(model, network, divmod(place, model.networks[network].node.size)), *cells)

    def _while_links_can_stall(self, ticks: int) -> Expr:
        """Only the next stall waits for a message or a stall to grow old. After the last, the younger can do more."""
        terms = self._terms
        return terms.ite(terms.truth(self.stalls_left), terms.int(ticks), terms.int(0))

    def _link_slot(self, link: LinkCells, links: list[LinkCells]) -> Slot:
        terms = self._terms
        latency = self._timing.latency
        counted = [link.old] if latency else [link.old, link.ripe]
        self.settled |= dict.fromkeys(counted, terms.length(self.cells[link.queue]))
        ripe = self.cells[link.ripe]
        count = terms.sub(self.cells[link.old], ripe) if latency else terms.int(0)
        is_flowing = terms.and_(*(self._has_mark(other.stall, 0) for other in links if other.ends == link.ends))
        binds = terms.and_(self._receivable.get(link.queue, terms.false), is_flowing)
        return Slot(
            cell=link.old,
            count=count,
            kept=count,
            shortest=terms.ite(is_flowing, self._while_links_can_stall(latency), terms.int(latency)),
            longest=terms.int(latency),
            binds=binds,
            is_due=terms.and_(binds, terms.truth(ripe)),
            ripened={link.ripe: terms.add(ripe, terms.int(1))},
        )

    def _stall_slot(self, link: LinkCells) -> Slot:
        terms = self._terms
        is_stalled = terms.truth(self.cells[link.stall])
        self.settled[link.stall] = terms.ite(is_stalled, terms.int(KEPT), terms.int(0))
        is_overdue = terms.and_(self._receivable.get(link.queue, terms.false), terms.truth(self.cells[link.ripe]))
        is_only_stall = self._system.model.parameters[SLOW_LINKS] == 1  # else another one may take over
        return Slot(
            cell=link.stall,
            count=is_stalled if self._has_stall_clock else terms.false,
            kept=self._has_mark(link.stall, KEPT),
            shortest=self._while_links_can_stall(self._timing.longest_stall),
            longest=terms.int(self._timing.longest_stall),
            binds=is_overdue if is_only_stall else terms.false,
            is_due=terms.false,
            ripened={link.stall: terms.int(0)},
        )
