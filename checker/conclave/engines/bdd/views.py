"""An invariant that relates each message to the variables of the nodes, but never to another message.

A *view* is a state with at most one message in transit (Abdulla, Haziza and Holík, *All for the Price of Few*, VMCAI
2013). A message can arrive wherever it has a view, also in the view of another one. The invariant has the states whose
messages all have a view there. It is a conjunction of small diagrams, which Z3 confirms far sooner than a large one.

The views are a guess, since a step may also look at messages that it does not receive. So the search ends by checking
that no such step leaves the invariant.
"""

from collections.abc import Iterator

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.diagrams import AND
from conclave.engines.bdd.encoding import EncodedStep, Encoding
from conclave.engines.bdd.reachable import COMPACT_NODES, ReachabilitySearch
from conclave.engines.bdd.variables import EncodedVariable, Role, Unsupported
from conclave.semantics.transitions.expr import Expr

FAILS_EARLY_WORK = 300_000
"""If views are too coarse, a bad state mostly turns up within this much work."""


class ViewSearch(ReachabilitySearch):
    """``states`` has the views found so far, and in the end the invariant."""

    def __init__(self, encoding: Encoding, max_nodes: int) -> None:
        super().__init__(encoding, is_lossy=True, max_nodes=max_nodes)
        self._conjuncts: list[Bdd] = []
        self._masks: dict[tuple[object, int], tuple[Bdd, Bdd]] = {}
        self.states = self._initial_views()

    def conjuncts(self) -> list[Bdd]:
        return self._conjuncts

    def is_compact(self) -> bool:
        """Judge the diagram by its size, and not by its states, since each view stands for many."""
        return self.size < COMPACT_NODES and self.work > FAILS_EARLY_WORK

    def search(self) -> Iterator[None]:
        yield from super().search()
        self._conjuncts = self._invariant()
        has_empty_views = self._has_empty_views()

        invariant = self.diagrams.true
        for conjunct in self._conjuncts:
            nodes = self.diagrams.node_count
            invariant &= conjunct
            self._count_work(nodes)
            yield
        self._set_states(invariant)

        for step in self.encoding.steps:
            if has_empty_views and self._sees_one_message(step):
                continue
            nodes = self.diagrams.node_count
            if (self.relation(step).image(self.states) & ~self.states).satisfiable():
                raise Unsupported(f"{step.name} depends on several messages")
            self._count_work(nodes)
            yield

        if (self.initial() & ~self.states).satisfiable() or self._discover():
            raise Unsupported("a state depends on several messages")

    def _has_empty_views(self) -> bool:
        """Return whether the variables of each view also occur without a message."""
        all_messages, _ = self._message_masks()
        none = self.diagrams.restrict(self.diagrams.true, (self.encoding.terms.not_(m.expr) for m in self._messages()))
        return self.states.exists(all_messages) == self.states.apply_exists(AND, none, all_messages)

    def _sees_one_message(self, step: EncodedStep) -> bool:
        """Return whether a step treats each message by itself and the one received, so that views miss nothing."""
        encoding = self.encoding
        head = None
        if step.link is not None and step.head is not None:
            head = encoding.variables.intern(Role.HAS, step.link, step.head)
            if self.diagrams.bits[head][0] not in self.relation(step, is_lossy=True).written:
                return False  # it stays beside the other message, and that is no view

        def reads_only(own: EncodedVariable | None, *roots: Expr) -> bool:
            return all(var.role is not Role.HAS or var in (head, own) for var in encoding.variables.read_by([*roots]))

        is_guard_local = reads_only(None, step.precondition, step.guard, encoding.fits(step))
        return is_guard_local and all(reads_only(var, new) for var, new in step.updates.items())

    def _successors(self, step: EncodedStep) -> Bdd:
        all_messages, at_most_one = self._message_masks()
        views = self.states
        if step.link is not None and step.head is not None:
            has = self._bit(self.encoding.variables.intern(Role.HAS, step.link, step.head))
            views = views.exists(has) & views.apply_exists(AND, has, all_messages) & has
        return self.relation(step, is_lossy=True).image(views) & at_most_one

    def _initial_views(self) -> Bdd:
        initial = self.initial()
        all_messages, at_most_one = self._message_masks()

        views = initial.exists(all_messages) & at_most_one
        for has in map(self._bit, self._messages()):
            views &= has.imp(initial.apply_exists(AND, has, all_messages))
        return views

    def _invariant(self) -> list[Bdd]:
        """Return the values that the variables can have, and for each message those with which it is in transit."""
        diagrams = self.diagrams
        all_messages, _ = self._message_masks()
        possible = self.states.exists(all_messages)
        scalars = [diagrams.cube(diagrams.bits[var]) for var in self.encoding.state if var.role is not Role.HAS]

        conjuncts = [possible]
        for message in self._messages():
            diagrams.collect_garbage()
            has = self._bit(message)
            views = self.states.apply_exists(AND, has, all_messages)

            # What the first conjunct says need not be repeated, so a variable goes if that changes nothing.
            condition = views
            for scalar in scalars:
                weaker = condition.exists(scalar)
                if weaker & possible == views:
                    condition = weaker
            conjuncts.append(has.imp(condition))
        return conjuncts

    def _messages(self) -> list[EncodedVariable]:
        return [var for link in self.encoding.alphabets for var in self.encoding.variables_of(link)]

    def _bit(self, message: EncodedVariable) -> Bdd:
        return self.diagrams.manager.var(self.diagrams.bits[message][0])

    def _message_masks(self) -> tuple[Bdd, Bdd]:
        """Return the cube of all messages, and the states with at most one of them."""
        diagrams = self.diagrams
        key = diagrams, sum(map(len, self.encoding.alphabets.values()))
        if key not in self._masks:
            bits = [diagrams.bits[var][0] for var in self._messages()]
            none = diagrams.true
            at_most_one = diagrams.true
            for bit in sorted(bits, key=diagrams.manager.var_to_level, reverse=True):
                has = diagrams.manager.var(bit)
                at_most_one = has.ite(none, at_most_one)
                none &= ~has
            self._masks = {key: (diagrams.cube(bits), at_most_one)}
        return self._masks[key]
