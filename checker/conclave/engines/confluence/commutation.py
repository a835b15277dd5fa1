"""A system as BDDs, and what confluence and stubborn sets ask of it: where two steps commute, and what a step hides.

``AbstractSystem`` translates all steps, finds the dead cells, and closes the invariant under steps, shifts and resets.
Start with its method ``compare``, which composes two steps in both orders. It compares the results cell by cell,
ignoring dead cells, and compares links by what is cleared, dropped and appended, which is right for any length. If the
effect of a step is not known well enough, that counts as a conflict, and so only costs reduction.

Each condition that soundness needs has its reason beside it. A name after it is that of a model in
``tests/engines/confluence/test_side_conditions.py`` that fails without it. The other conditions say "for speed".
"""

from collections.abc import Collection, Iterator, Mapping, Sequence, Set
from functools import reduce
from operator import or_, xor
from typing import NamedTuple

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.thresholds import threshold
from conclave.engines.bdd.diagrams import AND
from conclave.engines.confluence.abstract_steps import (
    Abstraction,
    AbstractStep,
    LinkEffect,
    Slot,
    appended,
    side_by_side,
)
from conclave.engines.confluence.dead_variables import dead_cells, reset_step
from conclave.engines.confluence.invariant import LocalInvariant
from conclave.engines.confluence.timing import due_cells, waits_for_others, without_timing
from conclave.engines.confluence.variables import Preimage, Variables
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.timed_steps import sending
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.transitions.expr import Expr, cells_in
from conclave.semantics.transitions.system import SHARED, Instance, TransitionSystem

_MAX_CARE_NODES = 2000
"""Comparing results only within a set of states saves work, unless the BDD of that set is larger than this."""


class Comparison(NamedTuple):
    """How a step *a* relates to a step b, as sets of states t in which *a* succeeds.

    conflict: b is enabled or a model error in t, and none of the following holds, nor is it a model error in a(t).
    commutes: b(a(t)) = a(b(t)). The other harmless case is that b absorbs *a*: b(a(t)) = b(t).
    """

    conflict: Bdd
    commutes: Bdd


class _Sequence(NamedTuple):
    """Two steps in a row. It ``succeeds`` if the second one does, and drops only a head that was there at first."""

    succeeds: Bdd
    scalars: Mapping[int, Sequence[Bdd]]
    links: Mapping[int, LinkEffect]


class _Reading(NamedTuple):
    """A condition on a state, with the cells that it reads."""

    holds: Bdd
    cells: Set[int]


def _readings(abstraction: Abstraction, conditions: Sequence[Expr]) -> list[_Reading]:
    return [_Reading(abstraction.truth(expr), cells_in([expr])) for expr in conditions if not expr.is_const]


class AbstractSystem:
    """The steps of a system, with their invariant and the dead cells.

    visible: the conditions that must not be made false unnoticed.
    observed: all that the properties ask of a state.
    open_links: the links without a capacity, for which ``system`` must be compiled as in ``engines/bdd/subject.py``.
    """

    def __init__(
        self,
        system: TransitionSystem,
        instances: Sequence[Instance],
        visible: Sequence[Expr],
        observed: Sequence[Expr],
        open_links: Collection[int],
        memory: int,
    ) -> None:
        self.system = system
        self.instances = [without_timing(system, instance) for instance in instances]
        self.variables = Variables(system, self.instances, memory)
        abstraction = Abstraction(self.variables, open_links)
        self.invariant = LocalInvariant(abstraction)
        self.initial = LocalInvariant(abstraction)

        # Translate. Each translation may add variables, and the effects must cover all of them, so these come last.
        steps = self._translate_steps(abstraction)
        self.shifts = [] if system.normalizer is None else list(abstraction.shifts(system.normalizer()))
        self._visible = _readings(abstraction, visible)
        asked = _readings(abstraction, self._asked(observed))
        self.prevents_halt, halts = self._translate_halts(abstraction, steps)
        """By index, the steps that timeouts wait for, each with states in which it has an effect; see ``timing.py``."""
        for step in steps:
            step.after = abstraction.after(step)
        self.opaque_bits = abstraction.opaque_bits

        # Analyze. A search resets dead cells, so the invariant has to hold after a reset, too.
        self.dead = dead_cells(self.variables, [*steps, *self.shifts], [*asked, *halts], self._never_dead(abstraction))
        resets = [reset_step(self.variables, cell, dead) for cell, dead in self.dead.items()]
        self.invariant.close([*steps, *resets], self.shifts)
        self.steps = self._possible_steps(steps)
        """By the index of its instance, each step that is ever enabled or a model error, except as in ``timing.py``."""
        self.local_cells = self._local_cells(steps)
        """For each process, the scalars that it owns, the shared ones, the fault cells, and the flags that it reads."""
        self.none_is_due = self.variables.conjunction(
            ~bit for cell in due_cells(system) for bit in self.variables.of(cell)
        )

        self._no_effect = LinkEffect(self.variables.false, self.variables.false, [])
        self._preimages: dict[tuple[AbstractStep, frozenset[int]], Preimage] = {}
        self._unpaired: dict[tuple[AbstractStep, AbstractStep], tuple[_Sequence, _Sequence]] = {}

    @property
    def _calls_python(self) -> bool:
        return not Traits.of(self.system.model).has_compiled_steps

    def _translate_steps(self, abstraction: Abstraction) -> list[AbstractStep]:
        """The steps of actors are known only within the invariant, so both grow in turns."""
        while True:
            self.variables.begin_task()
            abstraction.begin(self.invariant.about)
            steps = [abstraction.step(instance) for instance in self.instances]
            if not self._calls_python or not self.invariant.close(steps, []):
                return steps

    def _asked(self, observed: Sequence[Expr]) -> list[Expr]:
        """Return what is read of a state outside of its steps. The reset of a dead cell must not change it."""
        if self._calls_python:  # for speed: no cell is dead
            return []
        # A step that a bound cuts off is no step, but decides whether a run ends or is cut off.
        bounds = [step.condition if step.untimed is None else step.untimed for step in self.system.cut_off]
        return [*observed, *bounds]

    def _translate_halts(
        self, abstraction: Abstraction, steps: Sequence[AbstractStep]
    ) -> tuple[dict[int, Bdd], list[_Reading]]:
        """Return ``prevents_halt``, and what it reads."""
        system = self.system
        prevents_halt = {}
        readings = []
        for k, (instance, step) in enumerate(zip(self.instances, steps, strict=True)):
            rule = system.rules[instance.rule]
            if rule.delays_timeouts and rule.network is None:
                # A timeout may expire beside a step that changes nothing, which so is not confluent (``DropsBeside``).
                sends = sending(system.terms, system.model, instance)
                prevents_halt[k] = step.succeeds & (abstraction.truth(sends) | self._changes_variable(step))
                # A cell that is only written still decides whether that write is a change.
                readings.append(_Reading(prevents_halt[k], step.reads | step.writes | cells_in([sends])))
            elif rule.delays_timeouts or not timing_of(system.model).waits_for_halts:  # receiving always has an effect
                prevents_halt[k] = self.variables.true
        return prevents_halt, readings

    def _never_dead(self, abstraction: Abstraction) -> Collection[int]:
        """Return the cells with readers that the BDDs do not show."""
        if self._calls_python:
            return self.system.variable_cells
        # An expression without a translation may read a cell in any way.
        # The flags of due timeouts are left out of all steps; see ``timing.py``.
        return {*abstraction.opaque_cells, *due_cells(self.system)}

    def _changes_variable(self, step: AbstractStep) -> Bdd:
        """Return where a step changes a scalar, except in a network or a counter, which may shift back."""
        variables = self.variables
        model = self.system.model
        ignored = {*model.networks, *last_sent_variables(model), *(variable.name for variable in model.counting)}
        changes = list[Bdd]()
        for cell, bits in step.scalars.items():
            if self.system.cells[cell].variable not in ignored:
                changes += map(xor, bits, variables.of(cell))
        return reduce(or_, changes, variables.false)

    def _possible_steps(self, steps: Sequence[AbstractStep]) -> dict[int, AbstractStep]:
        """Return the steps with which a confluent one has to commute, and note from which links each must receive."""
        possible = {}
        for k, step in self._without_waiting(steps):
            links = self.variables.links
            step.heads = frozenset(cell for cell in step.links if step.succeeds.imp(links[cell].has_head).valid())
            # A step that can only fail stays, since a confluent one may hide its error (``OnlyFails``).
            if (self.invariant.about(step.reads, step.heads) & (step.succeeds | step.fails)).satisfiable():
                possible[k] = step
        return possible

    def _local_cells(self, steps: Sequence[AbstractStep]) -> dict[int, set[int]]:
        """Any choice is sound. With more cells, a condition is true more often, but takes longer to prove."""
        variables = self.variables
        local: dict[int, set[int]] = {}
        for k, step in self._without_waiting(steps):
            process = self.system.process_of(self.instances[k])
            cells = local.setdefault(process, {*variables.scalars[process], *variables.scalars[SHARED]})
            cells |= variables.fault_cells
            cells |= {cell for cell in self.scalars_read(step) if len(variables.bits[cell]) <= 1}
        return local

    def _without_waiting(self, steps: Sequence[AbstractStep]) -> Iterator[tuple[int, AbstractStep]]:
        """Leave out the timeouts that are never enabled beside a confluent step; see ``timing.py``."""
        return ((k, step) for k, step in enumerate(steps) if not waits_for_others(self.system, self.instances[k]))

    def scalars_read(self, step: AbstractStep) -> set[int]:
        return (self.variables.bits.keys() - self.variables.links.keys()) & step.reads

    def is_driving(self, k: int) -> bool:
        """Return whether no run ends where the k-th step is enabled, and all that it does is known."""
        # A run may end before an optional step, and the search has to store that state (``NeedNotReceive``).
        is_fair = self.system.rules[self.instances[k].rule].is_fair
        # The BDDs lack what a step does to its frozen cells, so they cannot show that it commutes (``LogsOnReceipt``).
        return is_fair and not self.steps[k].frozen

    def hiding(self, step: AbstractStep, key: set[int]) -> Iterator[tuple[Bdd, Bdd]]:
        """Yield the states in which a step makes a visible condition false, each with the invariant that matters."""
        for holds, cells in self._visible:
            # The search would pass the violation without storing it (``PassingViolation``).
            if cells & step.writes:
                hides = step.succeeds & holds & ~self.preimage(step)(holds)
                yield hides, self.invariant.about(key | step.reads | cells, key)

    def preimage(self, step: AbstractStep, following: AbstractStep | None = None) -> Preimage:
        """Return the effect of a step, right for the states in which it succeeds, and the ``following`` one too.

        It uses that the links from which that receives are not empty: sending then leaves their heads alone.
        """
        heads = (following or step).heads.intersection(step.links)
        if (step, heads) not in self._preimages:
            cube = self.variables.conjunction(self.variables.links[link].has_head for link in heads)
            values = {bit: value.apply_exists(AND, cube, cube) for bit, value in step.after.items()}
            self._preimages[step, heads] = self.variables.preimage(values, step.succeeds)
        return self._preimages[step, heads]

    def lowering(self, shift: AbstractStep, cells: Collection[int]) -> tuple[Bdd, Preimage]:
        """Return the states in which counters can be lowered, and what that does to scalars and to these heads."""
        states = shift.succeeds
        new_bits = dict(shift.scalars)
        for link in shift.links.keys() & cells:
            is_possible, new_bits[link] = shift.links[link].appends[0]
            states &= self.variables.links[link].has_head.imp(is_possible)
        return states, self.variables.assignment(new_bits)

    def compare(self, step: AbstractStep, other: AbstractStep, states: Bdd) -> Comparison:
        """Compare two steps in some ``states``, in all of which the first one succeeds."""
        variables = self.variables
        fails_later = self.preimage(step)(other.fails)
        # An error of the other step must still be there after this one (``PassingError``).
        hides_error = states & (other.fails & ~fails_later)
        both = states & (other.succeeds & ~fails_later)

        # The effect of a step that scrambles a queue is not known well enough (``LogsWhatItSees``).
        is_unknown = other.frozen & step.writes or other.frozen & other.writes & step.reads
        if is_unknown or not both.satisfiable():
            return Comparison(hides_error | both, variables.false)

        step_first, step_last = self._both_orders(step, other)

        def agreeing(result: _Sequence | AbstractStep, same: Bdd) -> Bdd:
            """Return where in ``same`` the ``result`` is that of ``step`` first, but for dead cells."""
            # The order of two sends on one link shows later (``OrderOfSends``).
            for cell, effect in step_first.links.items():
                same = self._where_same(cell, effect, result.links.get(cell, self._no_effect), same)
            state = dict(step_first.scalars)  # it turns into the other result, cell by cell
            for cell, bits in step_first.scalars.items():
                other_bits = result.scalars.get(cell) or variables.of(cell)
                is_same = _where_equal(bits, other_bits, same)
                if cell in self.dead and is_same != same:
                    is_same |= same & variables.assignment(state)(self.dead[cell].states)
                    state[cell] = other_bits
                same = is_same
            return same

        # For speed: see ``_MAX_CARE_NODES``.
        is_small = both.node_count() < threshold(_MAX_CARE_NODES, low=20)
        # The other step must stay enabled (``DisabledByReceiving``).
        care = step_first.succeeds & (both if is_small else variables.true)
        absorbs = both & agreeing(other, care)
        commutes = both & ~absorbs & agreeing(step_last, care & step_last.succeeds)
        return Comparison(hides_error | (both & ~absorbs & ~commutes), commutes)

    def _both_orders(self, step: AbstractStep, other: AbstractStep) -> tuple[_Sequence, _Sequence]:
        """Return two steps in this order and in the other.

        Composing them is the costly part of a proof, and the condition of each needs both orders. So the first
        comparison keeps them for the second, which releases their BDDs. That is only for speed and memory.
        """
        if (other, step) in self._unpaired:
            step_last, step_first = self._unpaired.pop((other, step))
            return step_first, step_last
        if (step, other) not in self._unpaired:
            self._unpaired[step, other] = self._sequence(step, other), self._sequence(other, step)
        return self._unpaired[step, other]

    def _sequence(self, first: AbstractStep, second: AbstractStep) -> _Sequence:
        """Compose two steps, for the states in which each succeeds."""
        after = self.preimage(first, second)
        links = {}
        succeeds = after(second.succeeds)
        scalars = {cell: [*map(after, bits)] for cell, bits in second.scalars.items()}

        for cell in first.links.keys() | second.links.keys():
            early = first.links.get(cell, self._no_effect)
            late = second.links.get(cell)
            if late is None:
                links[cell] = early
                continue
            clears = after(late.clears)
            pops = after(late.pops)
            slots = list(early.appends)
            if clears.satisfiable():
                slots = [Slot(is_used & ~clears, [bit & ~clears for bit in bits]) for is_used, bits in slots]
            for is_used, bits in late.appends:
                slots = appended(slots, Slot(after(is_used), [*map(after, bits)]))
            links[cell] = LinkEffect(early.clears | clears, early.pops | pops, slots)
            # An effect can drop only the head that was there at first, and not a second message.
            succeeds &= pops.imp(self.variables.links[cell].has_head & ~early.clears & ~early.pops)

        return _Sequence(succeeds, {**first.scalars, **scalars}, links)

    def _where_same(self, cell: int, first: LinkEffect, second: LinkEffect, states: Bdd) -> Bdd:
        """Return the ``states`` in which two effects leave the same messages on a link."""
        if first == second or not states.satisfiable():
            return states
        keeps_same = first.clears.equiv(second.clears) & (first.clears | first.pops.equiv(second.pops))
        # On an empty link, clearing and dropping the head make no difference.
        states &= keeps_same | ~self.variables.links[cell].has_head
        for x, y in side_by_side(first.appends, second.appends, self.variables.false):
            states = _where_equal([x.is_used, *x.bits], [y.is_used, *y.bits], states)
        return states


def _where_equal(first: Sequence[Bdd], second: Sequence[Bdd], states: Bdd) -> Bdd:
    for x, y in zip(first, second, strict=True):
        if x != y and states.satisfiable():
            states &= x.equiv(y)
    return states
