"""The measures that the declarations suggest, and how a step changes each of them.

| a measure of | for example |
| --- | --- |
| a state that nodes leave | the node has not taken part |
| a number | how far the round of a node is from its bound |
| messages of a kind | the requests in transit, or those whose sender is down |
| messages on a ring | the claims that have yet to pass the last node, and those that have, in the order of receivers |
"""

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

import numpy as np
import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.guessing.predicates import NODE_NAMES, Message, Predicates
from conclave.engines.every_n.guessing.related_types import COMPARISONS
from conclave.engines.every_n.guessing.simulation import SampledState, Simulation, Transition
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.termination.measures import Measure, primed_name
from conclave.engines.every_n.translation.formulas import symbols_in
from conclave.engines.every_n.translation.signature import Leaf, N, ScalarKind, Term
from conclave.engines.every_n.translation.term_views import name_of, subviews
from conclave.engines.every_n.translation.writes import mentions
from conclave.language.lemmas import MeasureOptions

LOWERS = -1
RAISES = 1


class Candidate(NamedTuple):
    """A term about the first nodes of the predicates, and perhaps about the parts of a ``message``.

    ``by``: the index of the node in whose order the entries are compared, if they are.
    ``cost``: cheaper candidates are preferred.
    """

    value: Term
    cost: int
    message: Sequence[Term] = ()
    by: int | None = None
    reverse: bool = False
    lowered_by: str | None = None

    def measure(self, predicates: Predicates) -> Measure:
        nodes = [node for node in predicates.nodes if mentions(self.value, node)]
        if self.by:
            nodes.reverse()
        variables = [(name, predicates.vocabulary.kinds[name_of(name)]) for name in (*nodes, *self.message)]
        for name, kind in variables:
            predicates.vocabulary.variable(primed_name(name), kind)
        options = MeasureOptions(self.by is not None, self.reverse, self.lowered_by)
        return Measure("", variables, self.value, len(nodes), options=options)


class TermValues:
    """The values of terms about ``arity`` nodes. Each sample is evaluated once.

    ``alias``: another name of the first node.
    """

    def __init__(self, simulation: Simulation, terms: Sequence[Term], arity: int, alias: str = "") -> None:
        self._alias = alias
        self._evaluate = simulation.evaluator(*terms) if terms else lambda *_: ()
        self._arity = arity
        self._known: dict[int, tuple[SampledState, Values]] = {}  # without the sample, Python reuses its id

    def __call__(self, sample: SampledState) -> Values:
        """Return a row for each tuple of nodes, in lexicographic order, with a column for each term."""
        if id(sample) not in self._known:
            check_deadlines()
            tuples = product(range(sample.constants["n"]), repeat=self._arity)
            names = (self._alias, *NODE_NAMES)
            rows = [self._evaluate(sample, dict(zip(names, nodes[:1] + nodes, strict=False))) for nodes in tuples]
            self._known[id(sample)] = sample, np.array(rows, np.int16)
        return self._known[id(sample)][1]


def effects(changes: Values, ranks: Values | None = None) -> Values:
    """Return for each column whether it is raised, lowered or unchanged, given how each of its entries changes.

    With ``ranks``, only the changed entries of the least rank count.
    """
    if ranks is not None:
        ranked = np.where(changes != 0, ranks[:, np.newaxis], np.inf)
        changes = changes * (ranked == ranked.min(axis=0, initial=np.inf))
    return np.where((changes > 0).any(axis=0), RAISES, (changes < 0).any(axis=0) * LOWERS).astype(np.int8)


def _in_all_orders(plain: Sequence[Candidate], arity: int) -> list[Candidate]:
    orders = product(reversed(range(arity)), (False, True))  # among equals, the order of receivers is chosen
    return [
        *plain,
        *(one._replace(cost=one.cost + 1, by=by, reverse=reverse) for by, reverse in orders for one in plain),
    ]


def _effects_in_all_orders(changes: Values, nodes: Values) -> Values:
    ordered = (effects(changes, sign * column) for column in nodes.T[::-1] for sign in (1, -1))
    return np.concatenate([effects(changes), *ordered])


class NodeCandidates:
    """The candidates about the variables of no node (``arity`` 0), or of one."""

    def __init__(self, predicates: Predicates, simulation: Simulation, arity: int) -> None:
        self._predicates = predicates
        self._arity = arity
        plain = list(self._plain(predicates.nodes[:arity]))
        self.candidates = _in_all_orders(plain, arity)
        self._values = TermValues(simulation, [one.value for one in plain], arity)

    def effects(self, transition: Transition) -> Values:
        changes = self._values(transition.after) - self._values(transition.before)
        return _effects_in_all_orders(changes, np.arange(len(changes))[:, np.newaxis][:, : self._arity])

    def _plain(self, nodes: Sequence[Term]) -> Iterator[Candidate]:
        predicates = self._predicates
        for one in predicates.all:
            if one.arity == len(nodes) and self._reads_own_variables(one.formula):
                yield from (Candidate(one.formula, 0), Candidate(z3.Not(one.formula), 0))
        for entry, kind in predicates.entries(*nodes):
            if kind.low is not None and not kind.optional:
                for bound in self._bounds(entry, kind):
                    yield Candidate(z3.If(entry < bound, bound - entry, 0), 1)
                    yield Candidate(z3.If(entry > bound, entry - bound, 0), 1)

    def _reads_own_variables(self, formula: Term) -> bool:
        return not z3.is_quantifier(formula) and not symbols_in(formula).isdisjoint(self._predicates.rules.leaves)

    def _bounds(self, entry: Term, kind: ScalarKind) -> list[Term]:
        """Return the ends of a number's type, and the constants next to those with which the rules compare it."""
        rules = self._predicates.rules
        bounds = [z3.IntVal(0)] if kind in rules.vocabulary.unbounded else [kind.low, kind.high - 1]
        for view in subviews(z3.And([step.mentioned for step in rules.steps])):
            if view.operator in COMPARISONS and entry.decl().name() in symbols_in(view.term):
                constants = [part.term for part in view.parts if _depends_on_n_alone(part.term)]
                bounds += [constant + offset for constant in constants for offset in (-1, 0, 1)]
        return list({bound.get_id(): bound for bound in map(z3.simplify, bounds)}.values())


def _depends_on_n_alone(term: Term) -> bool:
    symbols = (view.term for view in subviews(term) if view.operator in (None, z3.Z3_OP_UNINTERPRETED))
    return z3.is_int(term) and all(map(N.eq, symbols))


class MessageCandidates:
    """The candidates that count messages of one network from x to y."""

    def __init__(self, predicates: Predicates, simulation: Simulation, network: Leaf) -> None:
        self._predicates = predicates
        self._network = network
        self._index = list(predicates.rules.leaves).index(network.name)
        variable = predicates.vocabulary.variable
        self._parts = [variable(f"part {k} of {network.name} counted", kind) for k, kind in enumerate(network.keys[2:])]
        self._names = [*NODE_NAMES[:2], *map(name_of, self._parts)]
        plain = list(self._plain())
        self.candidates = _in_all_orders(plain, 2)
        self._evaluate = simulation.evaluator(*(one.value for one in plain))
        self._unchanged = np.zeros(len(self.candidates), np.int8)

    def effects(self, transition: Transition) -> Values:
        """Only faults change whether a message is counted, so the entries that change are those of the network."""
        before = transition.before.tables[self._index]
        after = transition.after.tables[self._index]
        keys = [key for key in {*before, *after} if before[key] != after[key]]
        if not keys:
            return self._unchanged
        bindings = [dict(zip(self._names, key, strict=True)) for key in keys]
        changes = np.array([self._evaluate(transition.after, binding) for binding in bindings])
        changes -= np.array([self._evaluate(transition.before, binding) for binding in bindings])
        return _effects_in_all_orders(changes, np.array([key[:2] for key in keys]))

    def _plain(self) -> Iterator[Candidate]:
        predicates = self._predicates
        x, y, _ = predicates.nodes
        copies = self._network(x, y, *self._parts)
        yield Candidate(copies, 0, self._parts)
        if predicates.alive is not None:
            yield Candidate(z3.If(z3.Not(predicates.alive(x)), copies, 0), 0, self._parts)

        for message in predicates.messages:
            if message.relation.leaf is self._network:
                slots = {slot.get_id() for slot, _ in message.relation.slots}
                pairs = list(zip(self._parts, message.relation.keys[2:], strict=True))
                fields = [part for part, key in pairs if key.get_id() in slots]
                copies = self._network(x, y, *(part if key.get_id() in slots else key for part, key in pairs))
                yield Candidate(copies, 0, fields)
                for condition in self._conditions(message, fields):
                    yield Candidate(z3.If(condition, copies, 0), 1, fields)

    def _conditions(self, message: Message, fields: Sequence[Term]) -> Iterator[Term]:
        """Yield where the receiver is in relation to the sender, and to the node that the message is about."""
        predicates = self._predicates
        x, y, _ = predicates.nodes
        owner = predicates.other
        yield from (x < y, x > y)
        for field, (_, kind) in zip(fields, message.fields, strict=True):
            if kind.optional:
                continue
            if kind is predicates.node:
                yield from (field < y, field <= y, field > y, field >= y)
            for leaf in predicates.rules.identifiers:
                if kind is leaf.value or kind in predicates.vocabulary.unbounded:
                    for place in (owner < y, owner <= y, owner > y, owner >= y):
                        yield predicates.exists([owner], leaf(owner) == field, place)
