"""Confluence reduction: proves for each step in which local states a search may take it at once.

A step *a* is *eager* in a state if it is enabled there and its *condition* holds. The search takes eager steps as long
as there are any, and stores only the state at the end, from which it takes all steps. A condition depends on the state
of the step's process, on the message that it receives, and on little else. It is the greatest one for which the
following hold in every state t that satisfies ``invariant.py`` and in which *a* is eager:

1. *Confluence.* For every other step b that is enabled in t, b is enabled in a(t), and either b(a(t)) = b(t), as when a
   crash wipes out all that *a* did; or *a* is eager in b(t), and b(a(t)) = a(b(t)). It also suffices that b is a model
   error in a(t).
2. *Visibility.* If t violates an invariant, so does a(t); if a step or predicate is a model error in t, it is in a(t).
3. *a* is fair and no fault, so that no run ends where it is enabled.

Say that r *covers* t if eager steps lead from t to r. Let the stored state r cover t, and let b lead from t to u. Move
b along the eager steps, by (1). Either it is one of them, and r covers u by a shorter path; or b(r) covers u, and so
does the stored state that follows. So every reachable state is covered by a stored one, or the search meets a model
error. (J. F. Groote, J. van de Pol, *State Space Reduction Using Partial τ-Confluence*, MFCS 2000; S. Blom, J. van de
Pol, *State Space Reduction by Proving Confluence*, CAV 2002.) What follows from that:

* *Invariants, witnesses and properties of steps* are all invariants to an engine. By (2), a stored state violates one
  if any state does.
* *Quiescent and terminal states*, and all in which a run may end, have no eager step by (3), so they are stored.
* *Cycles of eager steps* do no harm. The argument needs no normal form, so the search may stop and store at any point.
* *Fairness.* An infinite run is mirrored by an infinite path of stored states, but not by a fair one. Temporal
  properties are therefore proved only if the stored graph has no cycle, from the states in which runs end.
* *Full links.* Eager receiving hides an overflow. The proof is for links of any length, so if the search meets no
  overflow, it covers the model without capacities, which has all runs of the given one. Whether a declared capacity
  suffices stays open. Overflows of all other sizes are model errors, and are found by (2).
* *The horizon.* A step that a bound cuts off is disabled, so all runs within the bounds are covered. The search may
  miss that a bound is reached, so its scope names all bounds.
* *Counters* are normalized after each step, which enables no fewer steps and changes no result. (1) is proved without
  that, and a condition must stay true under normalization.
* *Dead variables* (``dead_variables.py``) are reset, and states that differ only in them count as equal in (1).
* *Timers* need nothing: the guard of a tick says that no urgent step is enabled.
* *Symmetry.* The images of eager steps under a symmetry satisfy (1) to (3) as well, and so does the union of all.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from itertools import groupby
from operator import methodcaller
from typing import NamedTuple

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.diagrams import AND
from conclave.compiler.expr import Expr, cells_in
from conclave.compiler.system import Instance, Reduction, TransitionSystem
from conclave.confluence.abstract_steps import Abstraction, AbstractStep, LinkEffect, Slot, appended, side_by_side
from conclave.confluence.dead_variables import dead_cells, reset_step
from conclave.confluence.invariant import LocalInvariant
from conclave.confluence.variables import SHARED, Preimage, Variables, process_of
from conclave.language.tables import has_tables
from conclave.runs.horizon import HORIZONS


def find_reduction(
    system: TransitionSystem,
    visible: Sequence[Expr],
    observed: Sequence[Expr],
    open_links: Collection[int],
    memory: int,
) -> Reduction:
    """Return the eager steps and the dead cells of a system. Any subset of the eager steps may be used.

    visible: the conditions that an eager step must not make false.
    observed: all that the properties ask of a state.
    open_links: the links without a capacity, for which ``system`` must be compiled as in ``bdd/subject.py``.

    Raises ``Unsupported``, and ``MemoryError`` if the BDDs grow too large.
    """
    instances = [instance for instance in system.instances if system.rules[instance.rule] not in HORIZONS]
    prover = ConfluenceProver(system, instances, visible, observed, open_links, memory)
    conditions: dict[int, Bdd] = {}
    for _, steps in groupby(filter(prover.may_be_eager, range(len(instances))), lambda k: instances[k].rule):
        with suppress(MemoryError):  # a rule is reduced for all nodes or for none, which keeps the symmetry
            conditions |= {k: prover.condition(k) for k in steps}
    resets = defaultdict[Bdd, dict[int, int]](dict)
    for cell, (states, value) in prover.dead.items():
        resets[states][cell] = value
    decisions = prover.variables.decisions
    eager = {k: decisions(condition) for k, condition in conditions.items() if condition.satisfiable()}
    initially = frozenset(k for k in eager if prover.may_hold_initially(k, conditions[k]))
    return Reduction(eager, [(decisions(states), values) for states, values in resets.items()], initially)


class _Sequence(NamedTuple):
    """Two steps in a row. It ``succeeds`` if the second one does, and drops only a head that was there at first."""

    succeeds: Bdd
    scalars: Mapping[int, Sequence[Bdd]]
    links: Mapping[int, LinkEffect]


class ConfluenceProver:
    """Computes the conditions of the steps of one system."""

    def __init__(
        self,
        system: TransitionSystem,
        instances: Sequence[Instance],
        visible: Sequence[Expr],
        observed: Sequence[Expr],
        open_links: Collection[int],
        memory: int,
    ) -> None:
        self._system, self._instances = system, instances
        self.variables = variables = Variables(system, instances, memory)
        abstraction = Abstraction(variables, open_links)
        self._invariant = LocalInvariant(abstraction)
        self._initial = LocalInvariant(abstraction)
        is_growing = True
        while is_growing:  # the steps of actors are known only within the invariant, so both grow in turns
            variables.begin_task()
            abstraction.begin(self._invariant.about)
            self._steps = [abstraction.step(instance) for instance in instances]
            is_growing = has_tables(system.model) and self._invariant.close(self._steps, [])
        self._shifts = [] if system.normalizer is None else list(abstraction.shifts(system.normalizer()))
        self._visible = [(abstraction.truth(expr), cells_in([expr])) for expr in visible if not expr.is_const]
        asked = [] if has_tables(system.model) else [*observed, *(step.condition for step in system.cut_off)]
        questions = [(abstraction.truth(expr), cells_in([expr])) for expr in asked if not expr.is_const]
        for step in self._steps:
            step.after = abstraction.after(step)
        never_dead = system.variable_cells if has_tables(system.model) else abstraction.opaque_cells
        self.dead = dead_cells(variables, [*self._steps, *self._shifts], questions, never_dead)
        resets = [reset_step(variables, cell, dead) for cell, dead in self.dead.items()]
        self._invariant.close([*self._steps, *resets], self._shifts)
        self._sequences: dict[tuple[AbstractStep, AbstractStep], _Sequence] = {}
        self._no_effect = LinkEffect(variables.false, variables.false, [])
        self._preimages: dict[tuple[AbstractStep, frozenset[int]], Preimage] = {}
        self._heads: dict[AbstractStep, frozenset[int]] = {}
        """For each step that is ever enabled or a model error, the links from which it receives."""
        self._local_cells = {process: set(cells) for process, cells in variables.scalars.items()}
        for instance, step in zip(instances, self._steps, strict=True):
            heads = frozenset(c for c in step.links if step.succeeds.imp(variables.links[c].has_head).valid())
            if (self._invariant.about(step.reads, heads) & (step.succeeds | step.fails)).satisfiable():
                self._heads[step] = heads
            scalars = step.reads & variables.bits.keys() - variables.links.keys()
            self._local_cells.setdefault(process_of(system, instance), set()).update(scalars)

    def may_be_eager(self, k: int) -> bool:
        """Return whether a step is of a kind that can be eager. The slots of an unordered link keep changing places."""
        instance, step = self._instances[k], self._steps[k]
        is_possible = step in self._heads and not step.frozen
        return is_possible and self._system.rules[instance.rule].is_fair and instance.message_code is None

    def may_hold_initially(self, k: int, condition: Bdd) -> bool:
        """Return whether the k-th step may be enabled in an initial state in which its condition holds."""
        step = self._steps[k]
        return (self._initial.about(step.reads) & step.succeeds & condition).satisfiable()

    def condition(self, k: int) -> Bdd:
        """Return the condition of the k-th step."""
        variables, instance, step = self.variables, self._instances[k], self._steps[k]
        variables.begin_task()
        link = self._system.block_of(instance.label).queue
        key = {*self._local_cells[process_of(self._system, instance)], *variables.scalars[SHARED]}
        key |= {link} & variables.links.keys()  # type: ignore[arg-type]
        hidden = variables.all_but(bit for cell in key for bit in variables.of(cell))
        enabled = self._invariant.about(key | step.reads) & step.succeeds
        condition = possible = enabled.exists(hidden)
        after = self._after(step, step)
        for holds, cells in self._visible:
            if cells & step.writes:
                hides = step.succeeds & holds & ~after(holds)
                condition &= ~hides.apply_exists(AND, self._invariant.about(key | step.reads | cells, key), hidden)
        must_stay = [self._after_shift(shift, link, enabled) for shift in self._shifts]
        for other, heads in self._heads.items():
            interferes = other.writes & (key | step.reads | step.writes) or step.writes & (other.reads | other.frozen)
            if other is not step and interferes and condition.satisfiable():
                variables.check_effort(condition, condition)
                known = self._invariant.about(key | step.reads | other.reads, key | heads)
                conflict, diamond = self._compare(step, other, known & condition & step.succeeds)
                condition &= ~conflict.exists(hidden)
                if other.writes & key and diamond.satisfiable():
                    must_stay.append((diamond, self._after(other, step)))
        return variables.simplified(variables.greatest_stable(condition, must_stay, hidden), possible)

    def _after(self, first: AbstractStep, second: AbstractStep) -> Preimage:
        """Return the effect of the first step, right for the states in which both succeed.

        It uses that the links from which the second receives are not empty: sending then leaves their heads alone.
        """
        heads = self._heads[second].intersection(first.links)
        if (first, heads) not in self._preimages:
            cube = self.variables.conjunction(self.variables.links[link].has_head for link in heads)
            values = {bit: value.apply_exists(AND, cube, cube) for bit, value in first.after.items()}
            self._preimages[first, heads] = self.variables.preimage(values, first.succeeds)
        return self._preimages[first, heads]

    def _after_shift(self, shift: AbstractStep, link: int | None, enabled: Bdd) -> tuple[Bdd, Preimage]:
        """Return the states in which counters can be lowered, and what that does to the variables of a condition."""
        states, new_bits = enabled & shift.succeeds, dict(shift.scalars)
        if link is not None and link in shift.links:
            is_possible, new_bits[link] = shift.links[link].appends[0]
            states &= is_possible
        return states, methodcaller("substitute", self.variables.assignment(new_bits))

    def _compare(self, step: AbstractStep, other: AbstractStep, states: Bdd) -> tuple[Bdd, Bdd]:
        """Return the ``states`` in which ``other`` conflicts with ``step``, and those after which it must be eager."""
        variables = self.variables
        fails_later = self._after(step, step)(other.fails)
        hides_error = states & (other.fails & ~fails_later)
        both = states & (other.succeeds & ~fails_later)
        if other.frozen & step.writes or other.frozen & other.writes & step.reads or not both.satisfiable():
            return hides_error | both, variables.false
        eager_first, eager_last = self._sequence(step, other), self._sequence(other, step)

        def agreeing(result: _Sequence | AbstractStep, same: Bdd) -> Bdd:
            """Return where in ``same`` the ``result`` is that of the eager step first, but for dead cells."""
            for cell, effect in eager_first.links.items():
                same = self._where_same(cell, effect, result.links.get(cell, self._no_effect), same)
            state = dict(eager_first.scalars)  # it turns into the other result, cell by cell
            for cell, bits in eager_first.scalars.items():
                other_bits = result.scalars.get(cell) or variables.of(cell)
                is_same = _where_equal(bits, other_bits, same)
                if cell in self.dead and is_same != same:
                    is_same |= same & self.dead[cell].states.substitute(variables.assignment(state))
                    state[cell] = other_bits
                same = is_same
            return same

        # The states are added last, since their BDD is large.
        absorbs = both & agreeing(other, eager_first.succeeds)
        commutes = both & ~absorbs & agreeing(eager_last, eager_first.succeeds & eager_last.succeeds)
        return hides_error | (both & ~absorbs & ~commutes), commutes

    def _sequence(self, first: AbstractStep, second: AbstractStep) -> _Sequence:
        """Compose two steps, for the states in which each succeeds. This is the costly part, and is needed twice."""
        if (first, second) in self._sequences:
            return self._sequences.pop((first, second))
        after, links = self._after(first, second), {}
        succeeds = after(second.succeeds)
        scalars = {cell: [*map(after, bits)] for cell, bits in second.scalars.items()}
        for cell in first.links.keys() | second.links.keys():
            early, late = first.links.get(cell, self._no_effect), second.links.get(cell)
            if late is None:
                links[cell] = early
                continue
            clears, pops = after(late.clears), after(late.pops)
            slots = list(early.appends)
            if clears.satisfiable():
                slots = [Slot(is_used & ~clears, [bit & ~clears for bit in bits]) for is_used, bits in slots]
            for is_used, bits in late.appends:
                slots = appended(slots, Slot(after(is_used), [*map(after, bits)]))
            links[cell] = LinkEffect(early.clears | clears, early.pops | pops, slots)
            succeeds &= pops.imp(self.variables.links[cell].has_head & ~early.clears & ~early.pops)
        sequence = self._sequences[first, second] = _Sequence(succeeds, {**first.scalars, **scalars}, links)
        return sequence

    def _where_same(self, cell: int, first: LinkEffect, second: LinkEffect, states: Bdd) -> Bdd:
        """Return the ``states`` in which two effects leave the same messages on a link."""
        if first == second or not states.satisfiable():
            return states
        keeps_same = first.clears.equiv(second.clears) & (first.clears | first.pops.equiv(second.pops))
        states &= keeps_same | ~self.variables.links[cell].has_head
        for x, y in side_by_side(first.appends, second.appends, self.variables.false):
            states = _where_equal([x.is_used, *x.bits], [y.is_used, *y.bits], states)
        return states


def _where_equal(first: Sequence[Bdd], second: Sequence[Bdd], states: Bdd) -> Bdd:
    for x, y in zip(first, second, strict=True):
        if x != y and states.satisfiable():
            states &= x.equiv(y)
    return states
