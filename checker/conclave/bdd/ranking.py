"""Synthesizes a lexicographic ranking function over the reachable states, to show that no bad run is infinite.

For each step, ``remaining`` has the states in which a bad run may take it infinitely often, and each rank removes some.
Cheap ranks are tried first: a threshold on a variable, the guard of a rule, a message that is never sent. The rest is
pruned by forward closures, as in the fair-cycle fixpoint of Emerson and Lei (LICS 1986).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from functools import reduce
from operator import or_

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.diagrams import AND
from conclave.bdd.duties import Duty
from conclave.bdd.encoding import Step
from conclave.bdd.proof import Kind, Rank
from conclave.bdd.queues import contains
from conclave.bdd.reachable import Reachable
from conclave.bdd.variables import Role, Variable
from conclave.compiler.expr import Expr

MOST_VALUES = 64
"""For a variable with more values, only single bits are tried as ranks."""

Moves = dict[Step, Bdd]
"""A set of transitions: for each step, the states and inputs from which it is taken."""


class Ranking:
    """Removes transitions that lie on no fair cycle, and records the ranks that justify each removal."""

    def __init__(self, search: Reachable, states: Bdd, steps: list[Step], on_progress: Callable[[], None]) -> None:
        self._search, self._diagrams, self._encoding, self._tell = search, search.diagrams, search.encoding, on_progress
        self._relations = {step: search.relation(step) for step in steps}
        self.left: Moves = {}
        self._keep({step: self._diagrams.where(states, [step.there, step.guard]) for step in steps})
        self.ranks: list[Rank] = []

    def by_small_sets(self) -> bool:
        """Prune with ranks from variables, guards and messages. Return whether no transition remains."""
        candidates: list[tuple[Moves, Moves, Bdd | Variable]] = [*self._drains(), *self._flags()]
        is_split = False
        while self.left:
            varying = self._varying() if is_split else None
            if sum(self._use(*candidate, varying) for candidate in candidates):
                is_split = False
            elif is_split:
                break
            else:
                is_split = True
        return not self.left

    def by_closures(self, fairness: Mapping[str, Duty]) -> bool:
        """Remove all transitions that are neither on nor after a fair cycle. Return whether none remains."""
        while not self.by_small_sets():
            if not self._exhaust_a_step() and not sum(self._demand(*item) for item in fairness.items() if self.left):
                return False
        return True

    def _keep(self, edges: Moves) -> None:
        for step, states in edges.items():
            if states.satisfiable():
                self.left[step] = states
            else:
                self.left.pop(step, None)

    # Ranks from simple predicates.

    def _drains(self) -> Iterator[tuple[Moves, Moves, Variable]]:
        """For each message, yield the transitions that send it and those that receive it."""
        terms, steps = self._encoding.terms, list(self.left)
        for link in self._encoding.alphabets:
            sending = [step for step in steps if step.sends.get(link)]
            taking = [step for step in steps if step.link == link]
            for has in self._encoding.variables_of(link):
                sends = {step: contains(terms, step.sends[link], terms.int(has.index)) for step in sending}
                rising = {step: self._diagrams.truth(when) for step, when in sends.items() if when is not terms.false}
                yield rising, {step: self._diagrams.true for step in taking if step.head == has.index}, has

    def _flags(self) -> Iterator[tuple[Moves, Moves, Bdd]]:
        """For each candidate set, yield the transitions that leave it and those that enter it."""
        diagrams, writers = self._diagrams, defaultdict[Variable, list[Step]](list)
        for step in self.left:
            for var in step.updates:
                writers[var].append(step)
        seen = {diagrams.true, diagrams.false}
        for flag, read in self._small_sets([var for var in writers if var.role is Role.SCALAR]):
            if flag not in seen:
                seen |= {flag, ~flag}
                steps = dict.fromkeys(step for var in read for step in writers.get(var, ()))
                leaving = {step: flag & self._relations[step].leads_into(~flag) for step in steps}
                entering = {step: ~flag & self._relations[step].leads_into(flag) for step in steps}
                yield leaving, entering, flag
                yield dict(entering), dict(leaving), ~flag

    def _small_sets(self, scalars: list[Variable]) -> Iterator[tuple[Bdd, list[Variable]]]:
        """Yield simple sets that may serve as ranks, each with the variables that it depends on."""
        diagrams, encoding, terms = self._diagrams, self._encoding, self._encoding.terms
        for var in scalars:
            yield from ((diagrams.manager.var(bit), [var]) for bit in diagrams.bits[var])
            low, high = var.expr.low, var.expr.high
            for value in range(low, high + 1) if 1 < high - low < MOST_VALUES else ():
                yield diagrams.truth(terms.le(var.expr, terms.int(value))), [var]
                if high - low < 8:
                    yield diagrams.truth(encoding.equals(var, value)), [var]
        for guard in dict[Expr, None].fromkeys(step.guard for step in self.left):
            read = encoding.variables.read_by([guard])
            if all(var.role is Role.SCALAR for var in read):
                yield diagrams.truth(guard), read

    def _varying(self) -> Bdd:
        """Return the cube of all bits but those of scalars that no remaining step, and so no cycle, writes."""
        written = frozenset[int]().union(*(self._relations[step].written for step in self.left))
        bits = self._diagrams.bits.items()
        return self._diagrams.cube(k for v, ids in bits for k in ids if k in written or v.role is not Role.SCALAR)

    def _use(self, increasing: Moves, decreasing: Moves, target: Bdd | Variable, varying: Bdd | None) -> bool:
        """Remove the transitions that decrease a rank wherever none increases it. Return whether any were removed.

        If ``varying`` is given, each valuation of the other bits is considered separately.
        """
        diagrams, applies = self._diagrams, self._diagrams.true
        if not any(self._possible(decreasing)):
            return False
        for _, states in self._possible(increasing):
            if varying is None:
                return False
            applies &= ~states.exists(varying)
        pruned = {step: self.left[step] & ~(decreasing[step] & applies) for step, _ in self._possible(decreasing)}
        if all(states == self.left[step] for step, states in pruned.items()):
            return False
        self._keep(pruned)
        if isinstance(target, Variable):
            self.ranks.append(Rank(Kind.DRAINS, diagrams.exported(applies), name=target.name))
        else:
            self.ranks.append(Rank(Kind.ENTERS, diagrams.exported(applies), diagrams.exported(target)))
        return True

    def _possible(self, edges: Moves) -> Iterator[tuple[Step, Bdd]]:
        """Yield the part of ``edges`` that remains, and delete the rest, which can never return."""
        for step, states in list(edges.items()):
            self._pause()
            common = self.left[step] & states if step in self.left else self._diagrams.false
            if common.satisfiable():
                yield step, common
            else:
                del edges[step]

    # Closures.

    def _exhaust_a_step(self) -> bool:
        """Use that a step lies on a cycle only in states reachable after it. Steps with small BDDs are tried first."""
        diagrams = self._diagrams
        for step in sorted((step for step in self.left if step.link is None), key=lambda s: self.left[s].node_count()):
            after = self._closure(self._relations[step].image(self.left[step]), self.left[step])
            if (self.left[step] & ~after).satisfiable():
                self._keep({s: self.left[s] & (after | self._relations[s].leads_into(~after)) for s in self.left})
                self.ranks.append(Rank(Kind.ENTERS, diagrams.exported(diagrams.true), diagrams.exported(after)))
                return True
        return False

    def _demand(self, name: str, constraint: Duty) -> bool:
        """Use that a run which satisfies ``constraint`` infinitely often stays in the states reachable after that."""
        diagrams = self._diagrams
        sources = reduce(or_, self.left.values())
        seeds = sources.apply_exists(AND, diagrams.truth(constraint.excused), diagrams.inputs())
        for step, when in constraint.steps.items():
            if step in self.left:
                seeds |= self._relations[step].image(self.left[step] & diagrams.truth(when))
        after = self._closure(seeds, sources)
        if not (sources & ~after).satisfiable():
            return False
        self._keep({step: states & after for step, states in self.left.items()})
        self.ranks.append(Rank(Kind.FAIR, diagrams.exported(diagrams.true), diagrams.exported(after), name))
        return True

    def _closure(self, states: Bdd, enough: Bdd) -> Bdd:
        """Return the forward closure of ``states`` under the remaining steps, stopping once it covers ``enough``."""
        before = self._diagrams.false
        while states != before and (enough & ~states).satisfiable():
            before = states
            for step, sources in self.left.items():
                self._pause()
                states |= self._relations[step].image(states & sources)
        return states

    def _pause(self) -> None:
        self._diagrams.tidy()
        self._tell()
