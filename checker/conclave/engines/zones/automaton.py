"""A model with durations as a timed automaton: steps between locations, each with bounds on clocks as its guard.

A step that fails or is cut off becomes a move of its own, since its timer may never get to expire.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator
from dataclasses import replace
from enum import Enum
from functools import reduce
from typing import NamedTuple

from conclave.engines.liveness.graph.labels import is_tick
from conclave.engines.zones.clocks import Clocks, Slot
from conclave.engines.zones.kernels_matrix import UNBOUNDED
from conclave.language.classes.bound_rules import Expiry, Rule
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import Instance, LabelBlock, TransitionSystem


class Kind(Enum):
    STEP = 0
    RIPENING = 1
    IDLING = 2
    """No clock has a deadline, so time may pass forever."""
    CUT_OFF = 3
    ERROR = 4


class Bound(NamedTuple):
    """A limit on the oldest clock of a slot, if it has any."""

    slot: Slot
    ticks: Expr
    is_upper: bool = False


class Move(NamedTuple):
    kind: Kind
    rule: Rule
    block: LabelBlock
    instance: Instance
    bounds: tuple[Bound, ...] = ()

    @property
    def is_fault(self) -> bool:
        return self.rule.kind is RuleKind.FAULT

    @property
    def has_target(self) -> bool:
        return self.kind not in (Kind.CUT_OFF, Kind.ERROR)


class Automaton:
    """``control`` is the compiled control copy. ``system`` has an instance for each move, whose index is its label.

    is_folded: a stall has no clock, and may last for any time; see ``folding.py``.
    """

    def __init__(self, control: TransitionSystem, is_folded: bool = False) -> None:
        terms = self._terms = control.terms
        self.control = control
        self.timing = timing_of(control.model)
        self.is_folded = is_folded
        self.clocks = Clocks(control, has_stall_clock=not is_folded)
        self._ended_by_step: set[Slot] = set()
        moves = (*self._steps(), *self._cut_off_steps(), *self._passing_time())
        possible = (move for move in moves if terms.or_(move.instance.guard, move.instance.error) is not terms.false)
        self.moves = sorted(possible, key=lambda move: move.block.rule)

        prompt = (move.instance.guard for move in self.moves if move.rule.timing is Pace.PROMPT)
        self.is_urgent = terms.or_(*prompt, *(slot.is_due for slot in self.clocks.slots))

        # The proof of symmetry tells the kinds apart by ``sends``.
        instances = (replace(m.instance, label=k, sends=terms.int(m.kind.value)) for k, m in enumerate(self.moves))
        self.system = replace(
            control,
            instances=tuple(instances),
            blocks=tuple(replace(move.block, first=label) for label, move in enumerate(self.moves)),
            rule_start=tuple(sum(move.block.rule < k for move in self.moves) for k in range(len(control.rules) + 1)),
            cut_off=(),
        )

    def _steps(self) -> Iterator[Move]:
        terms = self._terms
        for step in self.control.instances:
            rule = self.control.rules[step.rule]
            if rule in HORIZONS or rule.timing is Pace.TICK:
                continue
            block = self.control.block_of(step.label)
            move = Move(Kind.STEP, rule, block, step, tuple(self._bounds_of_expiry(rule, block)))
            if self.timing.stalled_by(rule) is not None:
                yield self._stall(move)
            elif self.timing.released_by(rule) is not None:
                (stall,) = (slot for cell, slot in self.clocks.stalls.items() if cell in step.own_updates)
                self._ended_by_step.add(stall)
                yield move._replace(bounds=(Bound(stall, terms.sub(stall.longest, terms.int(1)), is_upper=True),))
            elif move.bounds:
                yield self._ending(Kind.ERROR, block, step.error)
                guard = terms.and_(step.guard, terms.not_(step.error))
                yield move._replace(instance=replace(step, guard=guard, checks=(), error=terms.false))
            else:
                yield move

    def _cut_off_steps(self) -> Iterator[Move]:
        return (self._ending(Kind.CUT_OFF, step.block, step.condition) for step in self.control.cut_off)

    def _ending(self, kind: Kind, block: LabelBlock, condition: Expr) -> Move:
        """Its successor is never stored. The mark tells the proof of symmetry whose timer it waits for."""
        bounds = tuple(self._bounds_of_expiry(self.control.rules[block.rule], block))
        marks = {bound.slot.cell: self._terms.int(0) for bound in bounds[:1] if bound.slot.cell is not None}
        return self._move(kind, block, condition, marks, *bounds)

    def _move(self, kind: Kind, block: LabelBlock, guard: Expr, updates: dict[int, Expr], *bounds: Bound) -> Move:
        terms = self._terms
        instance = Instance(block.rule, 0, block.arguments, guard, terms.int(0), (), terms.false, updates)
        return Move(kind, self.control.rules[block.rule], block, instance, bounds)

    def _bounds_of_expiry(self, rule: Rule, block: LabelBlock) -> Iterator[Bound]:
        terms = self._terms
        timer = self.timing.timer_of(rule, block.arguments)
        if timer is None or timer not in self.clocks.timers:
            return
        slot = self.clocks.timers[timer]
        if rule.expiry is Expiry.EARLY:
            yield Bound(slot, terms.sub(slot.shortest, terms.int(1)), is_upper=True)
            return

        yield Bound(slot, slot.shortest)
        is_random = self.clocks.timer_states[timer].is_random
        if rule.expiry is Expiry.ON_TIME and is_random is not terms.false:
            for tie in dict.fromkeys(tie for rival, tie in self.clocks.ties.items() if timer.ties_with(rival)):
                yield Bound(tie, terms.ite(is_random, tie.shortest, terms.int(0)))

    def _stall(self, move: Move) -> Move:
        """A link stalls when its head is due, and only if time can then pass, given the slow links that are left."""
        terms = self._terms
        clocks = self.clocks
        link = next((link for link in clocks.links if link.stall in move.instance.own_updates), None)
        if link is None:
            return move
        own = clocks.links[link]
        is_ripe = terms.truth(clocks.cells[link.ripe])

        due = defaultdict[Hashable, list[Expr]](list)
        for other, slot in clocks.links.items():
            due[other.ends].append(slot.binds if other is link else slot.is_due)
        needed = reduce(terms.add, (terms.number(terms.or_(*conditions)) for conditions in due.values()))
        guard = terms.and_(
            move.instance.guard,
            terms.not_(terms.truth(clocks.cells[link.stall])),
            terms.le(needed, clocks.stalls_left),
            *(terms.not_(timer.is_due) for timer in clocks.timers.values()),
        )

        # With stalls to spare, the condition is no conjunction. Leaving it out adds stalls in which no time passes.
        is_last = terms.eq(clocks.stalls_left, terms.int(1))
        if len(due) < len(clocks.links):
            is_last = terms.and_(is_last, own.binds)
        bounds = (
            Bound(own, terms.ite(is_ripe, terms.int(0), own.longest)),
            *(self._not_due(timer) for timer in clocks.timers.values()),
            *(self._not_due(slot, is_last) for other, slot in clocks.links.items() if other.ends != link.ends),
        )
        marks = {link.ripe: terms.ite(is_ripe, clocks.cells[link.ripe], terms.int(1))}
        return self._move(Kind.STEP, move.block, guard, {**move.instance.own_updates, **marks}, *bounds)

    def _not_due(self, slot: Slot, *conditions: Expr) -> Bound:
        terms = self._terms
        latest = terms.sub(slot.longest, terms.int(1))
        return Bound(slot, terms.ite(terms.and_(*conditions, slot.binds), latest, terms.int(UNBOUNDED)), True)

    def _passing_time(self) -> Iterator[Move]:
        """A clock may ripen before its deadline, if no guard asks for more. That only makes it due sooner.

        A run needs a ripening only in order to let time pass. So a message on a stalled link waits for that, or k young
        ones would give k + 1 copies of all that happens meanwhile.
        """
        terms = self._terms
        tick = LabelBlock(0, 1, next(k for k, rule in enumerate(self.control.rules) if is_tick(rule)), ())
        slots = self.clocks.with_deadlines
        for slot in slots:
            may_ripen = terms.and_(terms.truth(slot.count), terms.not_(slot.binds))
            bounds = [Bound(slot, slot.longest if slot in self._ended_by_step else slot.shortest)]
            if slot in self.clocks.links.values():
                bounds += (self._not_due(other) for other in slots if other is not slot)
            yield self._move(Kind.RIPENING, tick, may_ripen, {**slot.ripened}, *bounds)
        for cell, stall in self.clocks.stalls.items() if self.is_folded else ():
            # While a message is overdue, its receipt ends the stall.
            may_end = terms.and_(terms.truth(self.clocks.cells[cell]), terms.not_(stall.binds))
            yield self._move(Kind.RIPENING, tick, may_end, {**stall.ripened})
        yield self._move(Kind.IDLING, tick, terms.and_(*(terms.not_(terms.truth(slot.count)) for slot in slots)), {})
