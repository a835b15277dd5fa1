"""Symbolic reachability by chaining: each step's image is applied in turn to all states known so far.

The alphabets of abstracted links are discovered along the way. Whenever the BDD has grown substantially, it is copied
into each candidate variable order, and the search continues in the best one.
"""

from collections.abc import Container, Iterator
from contextlib import suppress

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.work import VISITED_NODE, spend
from conclave.engines.bdd.diagrams import AND, Diagrams, TransitionRelation, candidate_orders
from conclave.engines.bdd.encoding import EncodedStep, Encoding
from conclave.engines.bdd.variables import EncodedVariable

FIRST_REORDER_NODES = 1_000
LAST_REORDER_NODES = 20_000
"""BDD sizes between which the order is reconsidered. A copy costs one Python call per node."""
REORDER_GROWTH = 4
"""The factor by which the BDD must grow until the order is reconsidered."""
BETTER_ORDER_RATIO = 0.9
"""Another order is taken only if it shrinks the BDD to less than this share of its size."""
NEW_NODE_COST = 4
"""The work of creating a node, relative to visiting one."""
COMPACT_NODES = 200_000
COMPACT_STATES = 1_000
"""A BDD is compact if it has fewer than ``COMPACT_NODES`` nodes, and more than ``COMPACT_STATES`` states per node.

The BDDs for Bully and Ring soon become compact and stay so. Those for Lamport's algorithm, Paxos and ZooKeeper do not.
"""


class ReachabilitySearch:
    """A resumable fixpoint computation of the reachable states.

    ``is_lossy``: also add states with fewer messages. The result is still an invariant, and its BDD may be far smaller.
    ``work``: the number of nodes visited so far.
    """

    def __init__(self, encoding: Encoding, is_lossy: bool, max_nodes: int) -> None:
        self.encoding = encoding
        self._is_lossy = is_lossy
        self._max_nodes = max_nodes
        self._orders = candidate_orders(encoding.system)
        self.diagrams = Diagrams(encoding.variables, self._orders[0], max_nodes)
        self.diagrams.declare(encoding.state)
        self.states = self.initial()
        self.size = 1
        self.work = 0
        self._choose_at = FIRST_REORDER_NODES
        self._local_sources: dict[EncodedStep, Bdd] = {}

    def initial(self) -> Bdd:
        diagrams = self.diagrams
        return diagrams.restrict(diagrams.true, self.encoding.initial()).exists(diagrams.inputs())

    def is_compact(self) -> bool:
        """Return whether the BDD is small, and far smaller than a list of its states."""
        if self.size >= COMPACT_NODES:
            return False
        bits = self.diagrams.manager.num_vars()
        # Each variable that is no bit of the state doubles the count of assignments.
        unused = bits - sum(var.width for var in self.encoding.state)
        return self.states.sat_count(bits) >> unused > COMPACT_STATES * self.size

    def relation(self, step: EncodedStep, is_lossy: bool = False) -> TransitionRelation:
        """Return the relation of ``step``, restricted to sending known messages."""
        guard = self.encoding.terms.and_(step.precondition, step.guard, self.encoding.fits(step))
        return self.diagrams.relation(guard, step.updates, is_lossy)

    def search(self) -> Iterator[None]:
        """Compute the fixpoint, yielding after each image and each new translation of the steps."""
        while True:
            has_grown = False
            for step in self.encoding.steps:
                if step.updates:
                    nodes = self.diagrams.node_count
                    states = self.states | self._successors(step)
                    if states != self.states:
                        has_grown = True
                        self._set_states(states)

                    self._count_work(nodes)
                    if self._choose_at < self.size and self._choose_at < LAST_REORDER_NODES:
                        self._choose_order()
                    yield
            # A new message may enable more steps, even if this round has added no state.
            if self._discover():
                yield  # the caller may refuse the new steps before their relations are built
            elif not has_grown:
                return

    def conjuncts(self) -> list[Bdd]:
        """Return sets whose intersection is ``states``. The search must be complete."""
        return [self.states]

    def local_sources(self, step: EncodedStep) -> Bdd:
        """Return the states that enable a step, without the messages that it does not read. Only after ``search``."""
        if step not in self._local_sources:
            conditions = [step.precondition, step.guard]
            unread = self.messages_except(set(self.encoding.variables.read_by(conditions)))
            enabled = self.diagrams.restrict(self.diagrams.true, conditions)
            self._local_sources[step] = self.states.apply_exists(AND, enabled, unread)
        return self._local_sources[step]

    def messages_except(self, kept: Container[EncodedVariable]) -> Bdd:
        """Return the cube of the variables that say whether a message is in a set, apart from some."""
        messages = (var for link in self.encoding.alphabets for var in self.encoding.variables_of(link))
        return self.diagrams.cube(self.diagrams.bits[var][0] for var in messages if var not in kept)

    def _successors(self, step: EncodedStep) -> Bdd:
        return self.relation(step, self._is_lossy).image(self.states)

    def _set_states(self, states: Bdd) -> None:
        self.states = states
        self.size = states.node_count()

    def _count_work(self, nodes: int) -> None:
        """Count an operation on the states, which began when the manager had so many nodes."""
        new_nodes = max(self.diagrams.node_count - nodes, 0)
        self.work += self.size + NEW_NODE_COST * new_nodes
        spend(VISITED_NODE, self.size)
        self.diagrams.collect_garbage()

    def _discover(self) -> bool:
        """Add the messages sent from the states found so far to the alphabets. Return whether any was new."""
        encoding = self.encoding
        diagrams = self.diagrams
        messages = set[tuple[int, int]]()
        for step in encoding.steps:
            for link, is_new, message in encoding.unknown_messages(step):
                if not message.is_const or (link, message.data) not in messages:
                    sending = self.states & diagrams.truth(encoding.terms.and_(step.precondition, step.guard, is_new))
                    messages |= {(link, m) for m, _ in diagrams.arithmetic.cases(diagrams.number(message), sending)}
                    self.work += self.size
                    spend(VISITED_NODE, self.size)
                    diagrams.collect_garbage()

        if messages:
            old = set(encoding.state)
            encoding.admit(sorted(messages))
            new = [var for var in encoding.state if var not in old]
            diagrams.declare(new)
            # The new messages are in transit in none of the states found so far.
            self.states &= diagrams.truth(encoding.terms.not_(encoding.terms.or_(*(var.expr for var in new))))
        return bool(messages)

    def _choose_order(self) -> None:
        """Continue in the candidate order in which the states found so far have the smallest BDD."""
        copy = self.diagrams.export_diagram(self.states)
        variables = self.encoding.variables
        best = self.diagrams.order
        for order in self._orders:
            if order is not self.diagrams.order:
                # An order in which the copy does not fit into this budget is no better anyway.
                budget = 1 << (16 + (self.size // 1000).bit_length())
                trial = Diagrams(variables, order, budget)
                trial.declare(self.encoding.state)
                with suppress(MemoryError):
                    size = trial.import_diagram(copy).node_count()
                    if size < BETTER_ORDER_RATIO * self.size:
                        best = order
                        self.size = size

        if best is not self.diagrams.order:
            self.diagrams = Diagrams(variables, best, self._max_nodes)
            self.diagrams.declare(self.encoding.state)
            self.states = self.diagrams.import_diagram(copy)
        self._choose_at = REORDER_GROWTH * max(self.size, self._choose_at)
