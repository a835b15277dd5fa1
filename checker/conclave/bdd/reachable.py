"""The reachable states of an encoding, by chaining: the steps take turns, each on all states that are known so far.

The messages of links that are sets are discovered on the way. Whenever the diagram has grown much, it is copied into
each order of the variables, and the search goes on in the best.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.diagrams import Diagrams, Relation
from conclave.bdd.encoding import Encoding, Step
from conclave.bdd.order import orders

FIRST_CHOICE, LAST_CHOICE = 1_000, 20_000
"""Nodes at which the order is chosen first, and beyond which it is kept: a copy takes Python a call for each node."""
NEW_NODE = 4
"""To make a node is so much more work than to visit one."""
COMPACT_NODES, COMPACT_STATES = 200_000, 1_000
"""A diagram is compact with fewer nodes than the first, and more states for each than the second.

Those that prove Bully and Ring soon become compact, and stay so. Those of Lamport's, Paxos and ZooKeeper do not.
"""


class Reachable:
    """A search that can be put aside and taken up again.

    is_lossy: it adds states with fewer messages. That is still an invariant, and its diagram may be far smaller.
    nodes: the most that its manager may hold. work: a count of nodes that were visited.
    """

    def __init__(self, encoding: Encoding, is_lossy: bool, nodes: int) -> None:
        self.encoding, self._is_lossy, self._nodes = encoding, is_lossy, nodes
        self._orders = orders(encoding.system)
        self.diagrams = Diagrams(encoding.variables, self._orders[0], nodes)
        self.diagrams.declare(encoding.state)
        self.states = self.initial()
        self.size, self.work, self._choose_at = 1, 0, FIRST_CHOICE

    def initial(self) -> Bdd:
        """The initial states."""
        diagrams = self.diagrams
        return diagrams.where(diagrams.true, self.encoding.initial()).exists(diagrams.inputs())

    def is_compact(self) -> bool:
        """Whether the diagram is small, and far smaller than a list of its states."""
        if self.size >= COMPACT_NODES:
            return False
        bits = self.diagrams.manager.num_vars()
        unused = bits - sum(one.width for one in self.encoding.state)
        return self.states.sat_count(bits) >> unused > COMPACT_STATES * self.size

    def relation(self, step: Step, is_lossy: bool = False) -> Relation:
        """A step, as far as it sends known messages."""
        guard = self.encoding.terms.and_(step.there, step.guard, self.encoding.fits(step))
        return self.diagrams.relation(guard, step.updates, is_lossy)

    def search(self) -> Iterator[None]:
        """Find all states, with a pause after each step."""
        while True:
            has_grown = False
            for step in self.encoding.steps:
                if step.updates:
                    made = self.diagrams.manager.approx_num_inner_nodes()
                    states = self.states | self.relation(step, self._is_lossy).image(self.states)
                    if states != self.states:
                        has_grown, self.states, self.size = True, states, states.node_count()
                    self.work += self.size + NEW_NODE * max(self.diagrams.manager.approx_num_inner_nodes() - made, 0)
                    if self._choose_at < self.size and self._choose_at < LAST_CHOICE:
                        self._choose_order()
                    self.diagrams.tidy()
                    yield
            if not self._discover() and not has_grown:
                return

    def _discover(self) -> bool:
        """Admit the messages that are sent in the states found so far; whether any is new."""
        encoding, diagrams, found = self.encoding, self.diagrams, set[tuple[int, int]]()
        for step in encoding.steps:
            for link, is_new, message in encoding.strangers(step):
                if not message.is_const or (link, message.data) not in found:
                    sending = self.states & diagrams.truth(encoding.terms.and_(step.there, step.guard, is_new))
                    found |= {(link, m) for m, _ in diagrams.arithmetic.cases(diagrams.number(message), sending)}
                    self.work += self.size
                    diagrams.tidy()
        if found:
            known = set(encoding.state)
            encoding.admit(sorted(found))
            new = [one for one in encoding.state if one not in known]
            diagrams.declare(new)
            self.states &= diagrams.truth(encoding.terms.not_(encoding.terms.or_(*(one.expr for one in new))))
        return bool(found)

    def _choose_order(self) -> None:
        copy, variables, best = self.diagrams.exported(self.states), self.encoding.variables, self.diagrams.order
        for order in self._orders:
            if order is not self.diagrams.order:
                trial = Diagrams(variables, order, 1 << 16 + (self.size // 1000).bit_length())
                trial.declare(self.encoding.state)
                with suppress(MemoryError):
                    size = trial.imported(copy).node_count()
                    if size < 0.9 * self.size:
                        best, self.size = order, size
        if best is not self.diagrams.order:
            self.diagrams = Diagrams(variables, best, self._nodes)
            self.diagrams.declare(self.encoding.state)
            self.states = self.diagrams.imported(copy)
        self._choose_at = 4 * max(self.size, self._choose_at)
