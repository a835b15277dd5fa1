"""Synthesizes a lexicographic ranking function over the reachable states, to show that no bad run is infinite.

For each step, ``remaining`` has the states in which a bad run may take it infinitely often, and each rank removes some.
Quick ranks are tried first: a threshold on a variable, the guard of a rule, a message that is never sent, a fair step
that is never taken, a timeout that is never enabled again. The rest is pruned by forward closures, as in the fair-cycle
fixpoint of Emerson and Lei (LICS 1986).
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from functools import reduce
from operator import or_
from typing import NamedTuple

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.diagrams import AND
from conclave.engines.bdd.encoding import EncodedStep
from conclave.engines.bdd.proof import Rank, RankKind
from conclave.engines.bdd.properties import FairnessConstraint
from conclave.engines.bdd.queues import contains
from conclave.engines.bdd.reachable import ReachabilitySearch
from conclave.engines.bdd.variables import EncodedVariable, Role
from conclave.semantics.transitions.expr import Expr

MAX_THRESHOLD_VALUES = 64
"""For a variable with more values, only single bits are tried as ranks."""
MAX_EQUALITY_VALUES = 8
"""For a variable with at most this many values, each single value is tried as a rank, too."""
MIN_BACKWARD_NODES = 1_000
BACKWARD_GROWTH = 2
"""A backward closure is given up if it has this many more nodes than this multiple of those of the invariant."""

Edges = dict[EncodedStep, Bdd]
"""A set of transitions: for each step, the states and inputs from which it is taken."""


class _Waiting(NamedTuple):
    """The states in which a constraint is not excused, the transitions into them, and those that leave or serve it."""

    states: Bdd
    beginning: Edges
    ending: Edges
    reads_messages: bool


class Ranking:
    """Removes transitions that lie on no fair cycle, and records the ranks that justify each removal."""

    def __init__(
        self, search: ReachabilitySearch, states: Bdd, steps: list[EncodedStep], on_progress: Callable[[], None]
    ) -> None:
        self._diagrams = search.diagrams
        self._encoding = search.encoding
        self._on_progress = on_progress
        self._relations = {step: search.relation(step) for step in steps}
        self.remaining: Edges = {}
        self._states = states
        # The quick ranks need little of the messages in transit, without which the diagrams are small.
        scalars = states.exists(search.messages_except(()))
        for step in steps:
            self._pause()
            self._keep({step: search.local_sources(step) & scalars})
        self._changing: dict[int, Edges] = {}
        self._waiting: dict[FairnessConstraint, _Waiting | None] = {}
        self.ranks: list[Rank] = []
        self._tried_backward: set[str] = set()
        self._max_backward_nodes = MIN_BACKWARD_NODES + BACKWARD_GROWTH * search.size

    def prune_by_predicates(self) -> bool:
        """Prune with ranks from variables, guards and messages. Return whether no transition remains."""
        candidates: list[tuple[Edges, Edges, Bdd | EncodedVariable]] = [*self._drains(), *self._flags()]

        # Ranks are first applied to all states at once. Only if none helps is each valuation of the constant bits
        # considered separately.
        is_split = False
        while self.remaining:
            varying = self._varying() if is_split else None
            # A sum, not ``any``: every candidate is applied, also after one has removed something.
            if sum(self._apply_rank(*candidate, varying) for candidate in candidates):
                is_split = False
            elif is_split:
                break
            else:
                is_split = True
        return not self.remaining

    def prune_quickly(self, fairness: Mapping[str, FairnessConstraint]) -> bool:
        """Prune without forward closures. These are large diagrams, which Z3 then has to confirm for every step."""
        strong = {name: constraint for name, constraint in fairness.items() if constraint.is_strong}
        while not self.prune_by_predicates():
            starved = {name: one for name, one in strong.items() if self.remaining.keys().isdisjoint(one.steps)}
            if not (self._prune_by_all(starved) or self._prune_by_waiting_rule() or self._prune_by_neglect(fairness)):
                return False
        return True

    def prune(self, fairness: Mapping[str, FairnessConstraint]) -> bool:
        """Remove all transitions that are neither on nor after a fair cycle. Return whether none remains."""
        strong = {name: constraint for name, constraint in fairness.items() if constraint.is_strong}
        self.restrict(self._states)
        while not self.prune_quickly(fairness):
            if not (self._prune_by_step() or self._prune_by_all(strong) or self._prune_by_all(fairness)):
                return False
        return True

    def restrict(self, states: Bdd) -> None:
        """Keep only the transitions from ``states``. The ranks so far stay valid."""
        self._keep({step: sources & states for step, sources in self.remaining.items()})

    def _keep(self, edges: Edges) -> None:
        for step, states in edges.items():
            if states.satisfiable():
                self.remaining[step] = states
            else:
                self.remaining.pop(step, None)

    # Ranks from simple predicates.

    def _drains(self) -> Iterator[tuple[Edges, Edges, EncodedVariable]]:
        """For each message, yield the transitions that send it and those that receive it."""
        terms = self._encoding.terms
        steps = list(self.remaining)
        for link in self._encoding.alphabets:
            sending = [step for step in steps if step.sends.get(link)]
            taking = [step for step in steps if step.link == link]
            for has in self._encoding.variables_of(link):
                sends = {step: contains(terms, step.sends[link], terms.int(has.index)) for step in sending}
                rising = {step: self._diagrams.truth(when) for step, when in sends.items() if when is not terms.false}
                yield rising, {step: self._diagrams.true for step in taking if step.head == has.index}, has

    def _flags(self) -> Iterator[tuple[Edges, Edges, Bdd]]:
        """For each candidate set, yield the transitions that leave it and those that enter it."""
        diagrams = self._diagrams
        writers = defaultdict[EncodedVariable, list[EncodedStep]](list)
        for step in self.remaining:
            for var in step.updates:
                writers[var].append(step)

        seen = {diagrams.true, diagrams.false}
        for flag, read in self._candidate_sets([var for var in writers if var.role is Role.SCALAR]):
            if flag not in seen:
                seen |= {flag, ~flag}
                steps = dict.fromkeys(step for var in read for step in writers.get(var, ()))
                leaving = {step: flag & self._relations[step].preimage(~flag) for step in steps}
                entering = {step: ~flag & self._relations[step].preimage(flag) for step in steps}
                yield leaving, entering, flag
                # The dicts are copied, because ``_still_remaining`` deletes from them.
                yield dict(entering), dict(leaving), ~flag

    def _candidate_sets(self, scalars: list[EncodedVariable]) -> Iterator[tuple[Bdd, list[EncodedVariable]]]:
        """Yield simple sets that may serve as ranks, each with the variables that it depends on."""
        diagrams = self._diagrams
        encoding = self._encoding
        terms = encoding.terms
        for var in scalars:
            yield from ((diagrams.manager.var(bit), [var]) for bit in diagrams.bits[var])
            low = var.expr.low
            high = var.expr.high
            if not 1 < high - low < MAX_THRESHOLD_VALUES:
                continue
            for value in range(low, high + 1):
                yield diagrams.truth(terms.le(var.expr, terms.int(value))), [var]
                if high - low < MAX_EQUALITY_VALUES:
                    yield diagrams.truth(encoding.equals(var, value)), [var]

        for guard in dict[Expr, None].fromkeys(step.guard for step in self.remaining):
            read = encoding.variables.read_by([guard])
            if all(var.role is Role.SCALAR for var in read):
                yield diagrams.truth(guard), read

    def _varying(self) -> Bdd:
        """Return the cube of all bits but those of scalars that no remaining transition, and so no cycle, changes."""
        bits = self._diagrams.bits.items()
        changed = (k for var, ids in bits for k in ids if var.role is not Role.SCALAR or self._may_change(k))
        return self._diagrams.cube(changed)

    def _may_change(self, bit: int) -> bool:
        if bit not in self._changing:
            flips = self._diagrams.manager.var(bit) ^ self._diagrams.manager.var(bit + 1)
            relations = {step: self._relations[step] for step in self.remaining}
            writers = {step: relation for step, relation in relations.items() if bit in relation.written}
            self._changing[bit] = {step: r.pairs.apply_exists(AND, flips, r.after) for step, r in writers.items()}
        return any(self._still_remaining(self._changing[bit]))

    def _apply_rank(
        self, increasing: Edges, decreasing: Edges, target: Bdd | EncodedVariable, varying: Bdd | None
    ) -> bool:
        """Remove the transitions that decrease a rank wherever none increases it. Return whether any were removed.

        If ``varying`` is given, each valuation of the other bits is considered separately.
        """
        diagrams = self._diagrams
        applies = diagrams.true
        if not any(self._still_remaining(decreasing)):
            return False
        for _, states in self._still_remaining(increasing):
            if varying is None:
                return False
            applies &= ~states.exists(varying)

        steps = [step for step, _ in self._still_remaining(decreasing)]
        pruned = {step: self.remaining[step] & ~(decreasing[step] & applies) for step in steps}
        if all(states == self.remaining[step] for step, states in pruned.items()):
            return False

        self._keep(pruned)
        if isinstance(target, EncodedVariable):
            self.ranks.append(Rank(RankKind.DRAINS, diagrams.export_diagram(applies), name=target.name))
        else:
            self.ranks.append(Rank(RankKind.ENTERS, diagrams.export_diagram(applies), diagrams.export_diagram(target)))
        return True

    def _still_remaining(self, edges: Edges) -> Iterator[tuple[EncodedStep, Bdd]]:
        """Yield the part of ``edges`` that remains, and delete the rest, which can never return."""
        for step, states in list(edges.items()):
            self._pause()
            common = self.remaining[step] & states if step in self.remaining else self._diagrams.false
            if common.satisfiable():
                yield step, common
            else:
                del edges[step]

    def _prune_by_neglect(self, fairness: Mapping[str, FairnessConstraint]) -> bool:
        """Use that a fair step cannot wait forever, wherever it is never taken and nothing ends its wait.

        This removes the senders of a message that is never received, and so works its way back along a chain.
        """
        has_pruned = False
        varying = self._varying()
        for name, constraint in fairness.items():
            if self.remaining and not constraint.is_strong and self._prune_neglected(name, constraint, varying):
                has_pruned = True
        return has_pruned

    def _prune_neglected(self, name: str, constraint: FairnessConstraint, varying: Bdd) -> bool:
        diagrams = self._diagrams
        if constraint not in self._waiting:
            self._waiting[constraint] = self._wait_of(constraint)
        wait = self._waiting[constraint]
        if wait is None:
            return False

        applies = diagrams.true
        for _, states in self._still_remaining(wait.ending):
            applies &= ~states.exists(varying)
        if not applies.satisfiable():
            return False

        stuck = applies & wait.states
        # Other steps would gain little but a condition on each message, which makes their diagrams large.
        steps = [step for step in (wait.beginning if wait.reads_messages else self.remaining) if step in self.remaining]
        pruned = {}
        for step in steps:
            beginning = applies & wait.beginning.get(step, diagrams.false)
            pruned[step] = self.remaining[step] & ~(stuck | beginning)
        if all(states == self.remaining[step] for step, states in pruned.items()):
            return False

        self._keep(pruned)
        export = diagrams.export_diagram
        where = export(applies)
        self.ranks.append(Rank(RankKind.ENTERS, where, export(wait.states)))
        self.ranks.append(Rank(RankKind.FAIR, where, export(~wait.states), name))
        return True

    def _wait_of(self, constraint: FairnessConstraint) -> _Waiting | None:
        """Return None if the state alone does not tell whether the constraint is excused."""
        diagrams = self._diagrams
        read = self._encoding.variables.read_by([constraint.excused])
        if any(var.is_input for var in read):
            return None

        states = ~diagrams.truth(constraint.excused)
        bits = (bit for var in read for bit in diagrams.bits[var])
        support = {bit for bit in bits if states.exists(diagrams.manager.var(bit)) != states}
        beginning = {}
        ending = {}
        for step in self.remaining:
            relation = self._relations[step]
            if not relation.written.isdisjoint(support):
                self._pause()
                beginning[step] = ~states & relation.preimage(states)
                ending[step] = states & relation.preimage(~states)
        for step, when in constraint.steps.items():
            ending[step] = ending.get(step, diagrams.false) | diagrams.truth(when)
        return _Waiting(states, beginning, ending, any(var.role is Role.HAS for var in read))

    # Closures.

    def _prune_by_waiting_rule(self) -> bool:
        """Use that a rule which waits for the network, such as a timeout, may never be enabled again after its step.

        The states that lead to its guard are computed backward, and regardless of what is reachable. They mostly form
        a far smaller diagram than the states after the step, in which all that it has sent is under way.
        """
        waiting = defaultdict[str, list[EncodedStep]](list)
        for step in self.remaining:
            read = self._encoding.variables.read_by([step.guard])
            if step.link is None and any(var.role is Role.HAS for var in read):
                waiting[step.rule.name].append(step)

        for name, steps in waiting.items():
            if name in self._tried_backward:
                continue
            self._tried_backward.add(name)
            ahead = self._states_ahead_of(steps)
            if ahead is not None:
                leaving = {step: ahead & self._relations[step].preimage(~ahead) for step in self.remaining}
                self._keep({step: states & ~leaving[step] for step, states in self.remaining.items()})
                export = self._diagrams.export_diagram
                self.ranks.append(Rank(RankKind.ENTERS, export(self._diagrams.true), export(~ahead)))
                return True
        return False

    def _states_ahead_of(self, steps: list[EncodedStep]) -> Bdd | None:
        """Return the states from which one of ``steps`` may be reached; None if all their successors are among them.

        The result is None, too, if the diagram grows too large.
        """
        diagrams = self._diagrams
        successors = reduce(or_, (self._relations[step].image(self.remaining[step]) for step in steps))
        guards = (diagrams.restrict(diagrams.true, [step.precondition, step.guard]) for step in steps)
        states = reduce(or_, (guard.exists(diagrams.inputs()) for guard in guards))
        inputs = diagrams.inputs()

        before = None
        while states != before:
            before = states
            for step in reversed(self.remaining):
                self._pause()
                states |= self._relations[step].preimage(states).exists(inputs)
                if states.node_count() > self._max_backward_nodes:
                    return None
            if not (successors & ~states).satisfiable():
                return None
        return states

    def _prune_by_step(self) -> bool:
        """Use that a step lies on a cycle only in states reachable after it. Steps with small BDDs are tried first."""
        export = self._diagrams.export_diagram
        local_steps = [step for step in self.remaining if step.link is None]
        for step in sorted(local_steps, key=lambda step: self.remaining[step].node_count()):
            after = self._closure(self._relations[step].image(self.remaining[step]), self.remaining[step])
            if (self.remaining[step] & ~after).satisfiable():
                leaving = {other: self._relations[other].preimage(~after) for other in self.remaining}
                self._keep({other: states & (after | leaving[other]) for other, states in self.remaining.items()})
                self.ranks.append(Rank(RankKind.ENTERS, export(self._diagrams.true), export(after)))
                return True
        return False

    def _prune_by_all(self, fairness: Mapping[str, FairnessConstraint]) -> bool:
        pruned = [self._prune_by_fairness(name, constraint) for name, constraint in fairness.items() if self.remaining]
        return any(pruned)

    def _prune_by_fairness(self, name: str, constraint: FairnessConstraint) -> bool:
        """Use that a run which serves ``constraint`` infinitely often stays in the states reachable after that.

        An excused state serves a weak constraint. A strong one leaves the excused states to the runs that ignore it.
        """
        diagrams = self._diagrams
        sources = reduce(or_, self.remaining.values())
        excused = sources.apply_exists(AND, diagrams.truth(constraint.excused), diagrams.inputs())
        seeds = diagrams.false if constraint.is_strong else excused
        for step, when in constraint.steps.items():
            if step in self.remaining:
                seeds |= self._relations[step].image(self.remaining[step] & diagrams.truth(when))

        owing = sources & ~excused
        after = self._closure(seeds, owing)
        unfair = owing & ~after
        if not unfair.satisfiable():
            return False
        self._keep({step: states & ~unfair for step, states in self.remaining.items()})
        export = diagrams.export_diagram
        kind = RankKind.STRONG if constraint.is_strong else RankKind.FAIR
        self.ranks.append(Rank(kind, export(diagrams.true), export(after), name))
        return True

    def _closure(self, states: Bdd, enough: Bdd) -> Bdd:
        """Return the forward closure of ``states`` under the remaining steps, stopping once it covers ``enough``."""
        before = self._diagrams.false
        while states != before and (enough & ~states).satisfiable():
            before = states
            for step, sources in self.remaining.items():
                self._pause()
                states |= self._relations[step].image(states & sources)
        return states

    def _pause(self) -> None:
        self._diagrams.collect_garbage()
        self._on_progress()
