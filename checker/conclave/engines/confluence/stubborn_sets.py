"""Stubborn sets: proves for each process in which states a search need take only the steps of that process.

This helps where confluence does not: the process has a real choice, but nothing that others do can add to it or alter
it, typically because a message waits on each of its links. Its *condition* depends on its local state and on the heads
of these links. It is the greatest one for which the following hold in every state t that satisfies it and
``invariant.py``:

1. If a step b of another process leads from t to b(t), the condition holds there. If then a step *a* of the process is
   enabled, it is enabled in t too, and b(a(t)) = a(b(t)). If *a* is then a model error, it is one in t.
2. Some *key* step of the process is enabled in t. It is fair, and hides no violation and no model error of another
   process, as in (2) and (3) of ``conditions.py``.

A stored state in which the condition of some process holds is *partial*. Let a run w lead from a partial state to a
violation, a model error, or a state in which runs may end. If w has a step of the process, then by (1) its first one
can be moved to the front, and a shorter run leads there from a successor. If w has none, append a key step and move
that to the front: a run as long as w leads from a successor to a violation. Confluent steps make no run longer. So the
search finds all of these, **unless partial states form a cycle**, which is checked on the finished graph. Likewise, if
runs of any length start in a state, they do in a successor, so an acyclic graph shows that all runs are finite.
(A. Valmari, *Stubborn Sets for Reduced State Space Generation*, LNCS 483, 1991; these are his weak stubborn sets.)

Normalizing counters counts as a step of another process: it may give a step the room that it lacks. The rest is as in
``conditions.py``. A model with timeouts gets no stubborn sets: they save little there, and its graph usually has
cycles, which only a search of all steps can judge.
"""

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.diagrams import AND
from conclave.engines.confluence.abstract_steps import AbstractStep
from conclave.engines.confluence.commutation import AbstractSystem
from conclave.engines.confluence.variables import Preimage


class StubbornSet:
    """The steps of one process, and what its condition may depend on."""

    def __init__(self, abstract: AbstractSystem, process: int) -> None:
        self._abstract = abstract
        variables = abstract.variables
        is_own = {k: abstract.system.process_of(abstract.instances[k]) == process for k in abstract.steps}
        self._own = {k: step for k, step in abstract.steps.items() if is_own[k]}
        self._others = [step for k, step in abstract.steps.items() if not is_own[k]]

        links = {link for step in self._own.values() for link in step.heads}
        self._key = abstract.local_cells[process].union(links, *map(abstract.scalars_read, self._own.values()))
        bits = [bit for cell in self._key for bit in variables.of(cell)]
        self._hidden = variables.all_but([*bits, *(variables.links[link].has_head for link in links)])

    def condition(self) -> Bdd:
        """Return the condition under which the steps of this process are a stubborn set."""
        abstract = self._abstract
        variables = abstract.variables
        hidden = self._hidden
        variables.begin_task()

        possible = self._known().exists(hidden)
        # Some step is a key step, (2) above.
        condition = variables.false
        for k, step in self._own.items():
            if abstract.is_driving(k):
                condition |= possible & ~self._where_no_key(step)

        # Normalization enables no step of the process, and preserves the condition.
        must_stay: list[tuple[Bdd, Preimage]] = []
        for shift in abstract.shifts:
            for step in self._own.values():
                states, preimage = abstract.lowering(shift, self._key | step.reads)
                enables = _enabling(step, preimage, abstract.opaque_bits)  # it changes opaque values, too
                condition &= ~(states & enables).apply_exists(AND, self._known(step), hidden)
            states, preimage = abstract.lowering(shift, self._key)
            must_stay.append((states & possible, preimage))

        # The same for the steps of other processes, which must also commute, (1) above.
        for other in self._others:
            for step in self._own.values():
                if step.interferes(other) and condition.satisfiable():
                    variables.check_effort(condition, condition)
                    condition &= ~self._conflict(step, other, condition).exists(hidden)
            if other.frozen & other.writes & self._key:
                condition &= ~other.succeeds.exists(hidden)
            if other.writes & self._key and condition.satisfiable():
                must_stay.append((self._known(other) & other.succeeds & condition, abstract.preimage(other)))
        return variables.simplified(variables.greatest_stable(condition, must_stay, hidden), possible)

    def _known(self, *steps: AbstractStep) -> Bdd:
        cells = self._key.union(*(step.reads for step in steps))
        return self._abstract.invariant.about(cells, self._key.union(*(step.heads for step in steps)))

    def _where_no_key(self, step: AbstractStep) -> Bdd:
        """Return the values of the condition's variables with which a step may fail to be a key step."""
        abstract = self._abstract
        reasons = [(~step.succeeds, self._known(step)), *abstract.hiding(step, self._key)]
        for other in self._others:
            if step.interferes(other) and other.fails.satisfiable():
                reasons.append((other.fails & ~abstract.preimage(step)(other.fails), self._known(step, other)))

        unfit = abstract.variables.false
        for states, known in reasons:
            unfit |= states.apply_exists(AND, known, self._hidden)
        return unfit

    def _conflict(self, step: AbstractStep, other: AbstractStep, condition: Bdd) -> Bdd:
        """Return the states of ``condition`` in which a step cannot be moved in front of one of another process."""
        abstract = self._abstract
        states = self._known(step, other) & condition & other.succeeds
        if step.frozen or other.frozen & other.writes & step.reads or not states.satisfiable():
            return states

        preimage = abstract.preimage(other)
        follows = states & step.succeeds & preimage(step.succeeds)
        does_not_commute = follows & ~abstract.compare(step, other, follows).commutes
        return does_not_commute | (states & _enabling(step, preimage, abstract.variables.true))


def _enabling(step: AbstractStep, preimage: Preimage, unknown: Bdd) -> Bdd:
    """Return the states in which an effect, and any change of the ``unknown`` bits, makes a step succeed or fail."""
    enables, breaks = (preimage(states.exists(unknown)) & ~states for states in (step.succeeds, step.fails))
    return enables | breaks
