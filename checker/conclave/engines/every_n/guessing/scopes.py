"""The beginnings of guessed lemmas, such as "for each Grant(t) that x has sent to y".

| a lemma about | says, for example |
| --- | --- |
| one or two nodes | the guard of a role is still true |
| a message that was sent | its fields are at most the variables that they were copied from; its condition still holds |
| two messages that were sent | a node sends one for each term, to one receiver |
| an element of a set | it comes from a message (provenance) |
| a message in transit, alone or with another one or a node | a token is in one place |

The basic scopes have only what the usual argument about votes needs. In the others, much is true that does not help.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import chain, combinations_with_replacement, count, permutations
from typing import ClassVar

import z3

from conclave.engines.every_n.guessing.atoms import Atoms, Reach
from conclave.engines.every_n.guessing.relations import EntryRelation, Typed
from conclave.engines.every_n.invariants.lemmas import Lemma, Literal, clause
from conclave.engines.every_n.translation.formulas import has_quantifier
from conclave.engines.every_n.translation.history import LinkHistory
from conclave.engines.every_n.translation.signature import COPIES, NIL, Leaf, N, ScalarKind, Term
from conclave.engines.every_n.translation.vocabulary import Vocabulary

LITERAL = 2
SIDE_CONDITION = 1
FURTHER_MESSAGE = 3
"""The costs of atoms. Cheap clauses are tried first. A side condition only says which nodes are meant."""


@dataclass(frozen=True, eq=False)
class Premise:
    """A relation, with a variable in each slot."""

    relation: EntryRelation
    variables: Sequence[Typed]

    @property
    def leaf(self) -> Leaf:
        return self.relation.leaf

    @cached_property
    def keys(self) -> Sequence[Term]:
        return self.relation.keys_at([variable for variable, _ in self.variables])

    @cached_property
    def atom(self) -> Term:
        return self.relation(*(variable for variable, _ in self.variables))


@dataclass(eq=False)
class Scope(ABC):
    """Premises, ``free`` variables that they do not bind, and the atoms that a clause over these variables may have."""

    premises: Sequence[Premise]
    free: Sequence[Typed]

    max_rows: ClassVar[int | None] = None
    """If the samples have more rows, this many are chosen at random."""

    is_symmetric: ClassVar[bool] = False
    """Whether exchanging free variables only exchanges atoms."""

    @property
    def width(self) -> int:
        return len(self.premises) + len(self.free)

    @cached_property
    def variables(self) -> list[Typed]:
        pairs = chain(*(premise.variables for premise in self.premises), self.free)
        return list({variable.get_id(): (variable, kind) for variable, kind in pairs}.values())

    @cached_property
    @abstractmethod
    def atoms(self) -> list[Term]: ...

    @abstractmethod
    def cost_of(self, atom: int, is_premise: bool, is_about_cause: bool) -> int | None:
        """Return what it costs a clause to use the atom with this index, or None if it may not."""

    @abstractmethod
    def rank(self, literals: Sequence[Literal]) -> tuple[int, ...]:
        """Return a key that sorts clauses of equal cost, the most promising first."""

    def costs(self, truths: Sequence[bool], usable: Iterable[int], is_about_cause: bool = False) -> dict[int, int]:
        """Return the costs of the atoms for a clause that excludes a row. Those that are true in it become premises."""
        costs = {atom: self.cost_of(atom, truths[atom], is_about_cause) for atom in usable}
        return {atom: cost for atom, cost in costs.items() if cost is not None}

    def lemma(self, literals: Sequence[Literal]) -> Lemma:
        return clause(self.variables, [*((premise.atom, False) for premise in self.premises), *literals])


@dataclass(eq=False)
class RuleScope(Scope):
    """A scope with the atoms that the rules suggest. Its lemmas count as if they had ``cost`` further literals."""

    reach: Reach
    cost: int
    maker: Atoms

    max_rows = 25_000  # pairs of messages have far more; with fewer rows, more false clauses seem to hold

    @cached_property
    def atoms(self) -> list[Term]:
        return [*self.maker.over(self.variables, self.reach), *self._has_copies()]

    def cost_of(self, atom: int, is_premise: bool, is_about_cause: bool) -> int | None:
        if is_premise and has_quantifier(self.atoms[atom]):
            return None  # a majority would need a Skolem node for each node, and Z3 would not terminate
        if is_about_cause and atom in self._side_conditions:
            return SIDE_CONDITION
        if is_about_cause and atom in self._further_messages:
            return FURTHER_MESSAGE
        return LITERAL

    def rank(self, literals: Sequence[Literal]) -> tuple[int, ...]:
        return (-len(self.variables),)  # with more variables, a lemma covers more cases

    @cached_property
    def _side_conditions(self) -> set[int]:
        return {k for k, atom in enumerate(self.atoms) if self.maker.is_side_condition(atom)}

    @cached_property
    def _further_messages(self) -> set[int]:
        """The atoms about a message besides that of a premise."""
        if not any(premise.relation.is_message for premise in self.premises):
            return set()
        return {k for k, atom in enumerate(self.atoms) if self.maker.is_about_message(atom)}

    def _has_copies(self) -> Iterator[Term]:
        if len(self.premises) == 1 and self.premises[0].leaf.value is COPIES:
            yield self.premises[0].leaf(*self.premises[0].keys) > 1


class _BasicScope(RuleScope):
    """Relates a message to variables, to another one of its kind, or to its answer."""

    @cached_property
    def atoms(self) -> list[Term]:
        if len(self.premises) > 1:
            pairs = zip(*(premise.variables[1:] for premise in self.premises), strict=True)
            return [a == b for (a, _), (b, _) in pairs]
        voter, _ = self.variables[:2][-1]
        atoms = self.maker.over(self.variables, self.reach)
        return [*(atom for atom in atoms if self.maker.is_basic(atom, voter)), *self._has_copies()]


class _Names:
    """Makes the variables of one scope. A name is a letter, followed by what tells the types apart."""

    def __init__(self, vocabulary: Vocabulary, atoms: Atoms) -> None:
        self._vocabulary = vocabulary
        self._atoms = atoms
        self._nodes = chain("xyzabc", (f"x{k}" for k in count(2)))
        self._sets = chain("ST", (f"S{k}" for k in count(2)))
        self._numbers = chain("tusr", (f"t{k}" for k in count(2)))

    def variable(self, kind: ScalarKind) -> Typed:
        if kind.element:
            letter = next(self._sets)
        else:
            letter = next(self._nodes if self._atoms.is_node(kind) else self._numbers)
        names = (f"{letter} {k}" for k in count())
        name = next(name for name in names if self._vocabulary.kinds.get(name, kind) is kind)
        return self._vocabulary.variable(name, kind), kind

    def premise(self, relation: EntryRelation, ends: Sequence[ScalarKind], shared: Sequence[Typed] = ()) -> Premise:
        kinds = [*ends, *(kind for _, kind in relation.slots[len(ends) :])]
        return Premise(relation, [*shared, *map(self.variable, kinds[len(shared) :])])


Source = tuple[EntryRelation, Sequence[ScalarKind]]
"""A relation and, if its network links several types, the types of sender and receiver."""


def sources_of(vocabulary: Vocabulary, relations: Sequence[EntryRelation]) -> Iterator[Source]:
    for relation in relations:
        network = vocabulary.histories[relation.leaf.name].tracked[0] if _is_sent(relation) else relation.leaf
        ends = vocabulary.variable_of(network).ends if relation.is_message else ()
        links: list[Sequence[ScalarKind]] = [*permutations(ends, 2)]
        yield from ((relation, pair) for pair in links or [()])


def _is_sent(relation: EntryRelation) -> bool:
    return relation.is_history and relation.is_message


def scope_of(vocabulary: Vocabulary, atoms: Atoms, source: Source) -> RuleScope:
    """Return the scope of the lemmas about one message or element."""
    reach = Reach.QUORUMS if _is_sent(source[0]) else Reach.MESSAGES
    return RuleScope([_Names(vocabulary, atoms).premise(*source)], (), reach, 0, atoms)


def evident_lemmas(vocabulary: Vocabulary, atoms: Atoms, source: Source) -> Iterator[Lemma]:
    """Yield that a message in transit was sent, and that it has nodes in its ``int_nodes``."""
    relation, ends = source
    if not relation.leaf.is_network:
        return

    def implies(premise: Premise, claim: Term) -> Lemma:
        return Lemma(premise.variables, z3.Or(z3.Not(premise.atom), claim), [(premise.atom, False), (claim, True)])

    names = _Names(vocabulary, atoms)
    premise = names.premise(relation, ends)
    for history in vocabulary.histories.values():
        if isinstance(history, LinkHistory) and history.tracked[0] is relation.leaf:
            yield implies(premise, history.leaf(*premise.keys))

    fields = {k: names.variable(relation.declared_kind(relation.slots[k][0])) for k in relation.int_nodes}
    premise = Premise(relation, [fields.get(k, pair) for k, pair in enumerate(premise.variables)])
    for field, kind in fields.values():
        yield implies(premise, z3.Or(field == NIL, field >= 0) if kind.optional else field >= 0)
        yield implies(premise, field < N)


def basic_scopes(vocabulary: Vocabulary, atoms: Atoms, sources: Sequence[Source]) -> Iterator[RuleScope]:
    """Yield the scopes that say that a leader has a majority, that votes come from messages, and are given once."""
    names = _Names(vocabulary, atoms)
    nodes = [names.variable(vocabulary.node_kind) for _ in range(2)]
    yield _BasicScope((), nodes[:1], Reach.QUORUMS, -1, atoms)
    if any(len(leaf.keys) == 2 and leaf.value.sort != z3.BoolSort() for leaf in vocabulary.leaves.values()):
        yield _BasicScope((), nodes, Reach.MESSAGES, 0, atoms)

    for source in sources:
        relation, _ = source
        names = _Names(vocabulary, atoms)
        one = names.premise(*source)
        if not relation.is_message:
            yield _BasicScope([one], (), Reach.MESSAGES, -1, atoms)
        elif relation.is_history:
            yield _BasicScope([one], (), Reach.SETS, 0, atoms)
            yield _BasicScope([one, names.premise(*source, one.variables[:1])], (), Reach.FIELDS, -1, atoms)
        elif vocabulary.tallies:  # a vote that is on its way is not counted yet, and a request not answered
            yield _BasicScope([one], (), Reach.MESSAGES, 0, atoms)


def wider_scopes(vocabulary: Vocabulary, atoms: Atoms, sources: Sequence[Source]) -> Iterator[RuleScope]:
    """Yield the scopes about nodes, about a source and a further node, and about two sources."""
    node = vocabulary.node_kind
    yield RuleScope((), [_Names(vocabulary, atoms).variable(node)], Reach.QUORUMS, -1, atoms)
    for other in (node, *(vocabulary.declared[id(party)] for party in vocabulary.cls.declared_parties.values())):
        names = _Names(vocabulary, atoms)
        yield RuleScope((), [names.variable(node), names.variable(other)], Reach.MESSAGES, 0, atoms)

    for source in sources:
        names = _Names(vocabulary, atoms)
        yield RuleScope([names.premise(*source)], [names.variable(node)], Reach.SETS, 1, atoms)

    without_sets = [source for source in sources if not source[0].has_sets]  # their pairs are too many
    for first, second in combinations_with_replacement(without_sets, 2):
        if first[0].is_history == second[0].is_history:
            names = _Names(vocabulary, atoms)
            yield RuleScope([names.premise(*first), names.premise(*second)], (), Reach.FIELDS, 1, atoms)
        if first[0].is_history and second[0].is_history and first[1][:1] == second[1][:1]:
            names = _Names(vocabulary, atoms)
            one = names.premise(*first)
            yield RuleScope([one, names.premise(*second, one.variables[:1])], (), Reach.FIELDS, 0, atoms)
