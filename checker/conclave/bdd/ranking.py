"""A lexicographic ranking function, found on the reachable states: why no bad run is infinite.

For each step, ``left`` has the states in which a bad run may take it infinitely often. Each rank strikes some off.
Small sets are tried first: a variable that is above a value, a rule that is enabled, a message that nobody sends. What
they leave is closed under the steps, as in the fixed point of Emerson and Lei, which finds all fair cycles.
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
"""Of a variable with more values, only single bits are tried as ranks."""

Moves = dict[Step, Bdd]
"""By step, some of the states and inputs in which it is taken."""


class Ranking:
    """Strikes steps off, and keeps the ranks by which it has. tell: is called whenever some work is done."""

    def __init__(self, search: Reachable, states: Bdd, steps: list[Step], tell: Callable[[], None]) -> None:
        self._search, self._diagrams, self._encoding, self._tell = search, search.diagrams, search.encoding, tell
        self._relations = {step: search.relation(step) for step in steps}
        self.left: Moves = {}
        self._keep({step: self._diagrams.where(states, [step.there, step.guard]) for step in steps})
        self.ranks: list[Rank] = []

    def by_small_sets(self) -> bool:
        """Strike off what variables, guards and messages can; whether nothing is left."""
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

    def by_closures(self, duties: Mapping[str, Duty]) -> bool:
        """Strike off all that is on no fair cycle, nor after one; whether nothing is left."""
        while not self.by_small_sets():
            if not self._exhaust_a_step() and not sum(self._demand(*duty) for duty in duties.items() if self.left):
                return False
        return True

    def _keep(self, moves: Moves) -> None:
        for step, states in moves.items():
            if states.satisfiable():
                self.left[step] = states
            else:
                self.left.pop(step, None)

    # Small sets.

    def _drains(self) -> Iterator[tuple[Moves, Moves, Variable]]:
        """For each message: the steps that send it, and those that take it."""
        terms, steps = self._encoding.terms, list(self.left)
        for link in self._encoding.alphabets:
            sending = [step for step in steps if step.sends.get(link)]
            taking = [step for step in steps if step.link == link]
            for has in self._encoding.variables_of(link):
                sends = {step: contains(terms, step.sends[link], terms.int(has.index)) for step in sending}
                raising = {step: self._diagrams.truth(when) for step, when in sends.items() if when is not terms.false}
                yield raising, {step: self._diagrams.true for step in taking if step.head == has.index}, has

    def _flags(self) -> Iterator[tuple[Moves, Moves, Bdd]]:
        """For each small set: the steps that leave it, and those that enter it."""
        diagrams, writers = self._diagrams, defaultdict[Variable, list[Step]](list)
        for step in self.left:
            for one in step.updates:
                writers[one].append(step)
        seen = {diagrams.true, diagrams.false}
        for flag, read in self._small_sets([one for one in writers if one.role is Role.SCALAR]):
            if flag not in seen:
                seen |= {flag, ~flag}
                steps = dict.fromkeys(step for one in read for step in writers.get(one, ()))
                leaving = {step: flag & self._relations[step].leads_into(~flag) for step in steps}
                entering = {step: ~flag & self._relations[step].leads_into(flag) for step in steps}
                yield leaving, entering, flag
                yield dict(entering), dict(leaving), ~flag

    def _small_sets(self, scalars: list[Variable]) -> Iterator[tuple[Bdd, list[Variable]]]:
        """Sets that may serve as ranks, with the variables that each depends on."""
        diagrams, encoding, terms = self._diagrams, self._encoding, self._encoding.terms
        for one in scalars:
            yield from ((diagrams.manager.var(bit), [one]) for bit in diagrams.bits[one])
            low, high = one.expr.low, one.expr.high
            for value in range(low, high + 1) if 1 < high - low < MOST_VALUES else ():
                yield diagrams.truth(terms.le(one.expr, terms.int(value))), [one]
                if high - low < 8:
                    yield diagrams.truth(encoding.equals(one, value)), [one]
        for guard in dict[Expr, None].fromkeys(step.guard for step in self.left):
            read = encoding.variables.read_by([guard])
            if all(one.role is Role.SCALAR for one in read):
                yield diagrams.truth(guard), read

    def _varying(self) -> Bdd:
        """All bits but those of scalars that no step changes any more: within one value of these, a cycle stays."""
        written = frozenset[int]().union(*(self._relations[step].written for step in self.left))
        bits = self._diagrams.bits.items()
        return self._diagrams.cube(k for one, own in bits for k in own if k in written or one.role is not Role.SCALAR)

    def _use(self, raising: Moves, lowering: Moves, what: Bdd | Variable, varying: Bdd | None) -> bool:
        """Where no step raises a rank, strike off those that lower it; whether there are any.

        varying: if given, each value of all other bits is looked at by itself.
        """
        diagrams, where = self._diagrams, self._diagrams.true
        if not any(self._possible(lowering)):
            return False
        for _, states in self._possible(raising):
            if varying is None:
                return False
            where &= ~states.exists(varying)
        struck = {step: self.left[step] & ~(lowering[step] & where) for step, _ in self._possible(lowering)}
        if all(states == self.left[step] for step, states in struck.items()):
            return False
        self._keep(struck)
        if isinstance(what, Variable):
            self.ranks.append(Rank(Kind.DRAINS, diagrams.exported(where), name=what.name))
        else:
            self.ranks.append(Rank(Kind.ENTERS, diagrams.exported(where), diagrams.exported(what)))
        return True

    def _possible(self, moves: Moves) -> Iterator[tuple[Step, Bdd]]:
        """Those of some moves that are left. The others are forgotten, since they never come back."""
        for step, states in list(moves.items()):
            self._pause()
            found = self.left[step] & states if step in self.left else self._diagrams.false
            if found.satisfiable():
                yield step, found
            else:
                del moves[step]

    # Closures.

    def _exhaust_a_step(self) -> bool:
        """A step is on a cycle only in states that are reachable after it. Those with small diagrams come first."""
        diagrams = self._diagrams
        for step in sorted((step for step in self.left if step.link is None), key=lambda s: self.left[s].node_count()):
            after = self._closure(self._relations[step].image(self.left[step]), self.left[step])
            if (self.left[step] & ~after).satisfiable():
                self._keep(
                    {one: self.left[one] & (after | self._relations[one].leads_into(~after)) for one in self.left}
                )
                self.ranks.append(Rank(Kind.ENTERS, diagrams.exported(diagrams.true), diagrams.exported(after)))
                return True
        return False

    def _demand(self, name: str, duty: Duty) -> bool:
        """A run that does a duty again and again stays within what is reachable after it."""
        diagrams = self._diagrams
        sources = reduce(or_, self.left.values())
        seeds = sources.apply_exists(AND, diagrams.truth(duty.excused), diagrams.inputs())
        for step, when in duty.steps.items():
            if step in self.left:
                seeds |= self._relations[step].image(self.left[step] & diagrams.truth(when))
        after = self._closure(seeds, sources)
        if not (sources & ~after).satisfiable():
            return False
        self._keep({step: states & after for step, states in self.left.items()})
        self.ranks.append(Rank(Kind.FAIR, diagrams.exported(diagrams.true), diagrams.exported(after), name))
        return True

    def _closure(self, states: Bdd, enough: Bdd) -> Bdd:
        """What the steps that are left lead to; only some of it, if that has all states that are ``enough``."""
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
