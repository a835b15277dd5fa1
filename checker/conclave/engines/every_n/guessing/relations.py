"""The things that rules create: messages of each kind, in transit or ever sent, elements of sets, and past values."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import compress, count, product

import z3

from conclave.engines.every_n.translation.evidence import ChoiceWitness
from conclave.engines.every_n.translation.history import LinkHistory
from conclave.engines.every_n.translation.records import parts_of
from conclave.engines.every_n.translation.signature import COPIES, NIL, Leaf, ScalarKind, Term, as_bool, member_terms
from conclave.engines.every_n.translation.term_views import name_of, subviews
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.vocabulary import Vocabulary

Typed = tuple[Term, ScalarKind]


@dataclass(frozen=True, eq=False)
class EntryRelation:
    """The entries of ``leaf`` at ``keys``. Finite keys, such as kinds of messages, are fixed; numbers are ``slots``.

    ``is_history``: an entry never goes away.
    ``int_nodes``: the indices of the slots that are declared as ``int``, but in which the rules send nodes.
    """

    leaf: Leaf
    keys: Sequence[Term]
    slots: Sequence[Typed]
    is_history: bool
    int_nodes: Sequence[int] = ()

    @property
    def is_message(self) -> bool:
        return self.leaf.message is not None

    @property
    def has_sets(self) -> bool:
        return any(kind.element is not None for _, kind in self.slots)

    def declared_kind(self, slot: Term) -> ScalarKind:
        """Return the type that the model declares for a slot. It differs from that in ``slots`` for ``int_nodes``."""
        return next(kind for key, kind in zip(self.keys, self.leaf.keys, strict=True) if key.eq(slot))

    def keys_at(self, values: Sequence[Term]) -> list[Term]:
        given = {slot.ast.value: value for (slot, _), value in zip(self.slots, values, strict=True)}
        return [given.get(key.ast.value, key) for key in self.keys]

    def __call__(self, *values: Term) -> Term:
        entry = self.leaf(*self.keys_at(values))
        return entry > 0 if self.leaf.value is COPIES else entry


def relations_of(rules: TranslatedRules) -> Iterator[EntryRelation]:
    """Yield the relations, histories first."""
    ghosts = [history.leaf for history in rules.histories]
    networks = {history.leaf: history.tracked[0] for history in rules.histories if isinstance(history, LinkHistory)}
    for leaf in (*ghosts, *(leaf for leaf in rules.leaves.values() if leaf not in ghosts)):
        is_matrix = len(leaf.keys) > 1 and leaf.value.sort == z3.BoolSort()
        if leaf.is_network or leaf in networks:
            for variant, _ in getattr(leaf.message, "variants", ()) or [(leaf.message, ())]:
                for (source, target, *parts), slots in _patterns([*leaf.keys[:2], *variant.parts]):
                    if variant is not leaf.message:
                        parts = [z3.simplify(part) for part in parts_of(leaf.message, variant.value(parts))]
                    relation = EntryRelation(leaf, [source, target, *parts], slots, leaf in ghosts)
                    yield _with_int_nodes(rules, relation, networks.get(leaf, leaf))
        elif is_matrix:
            yield from (EntryRelation(leaf, *pattern, leaf in ghosts) for pattern in _patterns(leaf.keys))


def _with_int_nodes(rules: TranslatedRules, relation: EntryRelation, network: Leaf) -> EntryRelation:
    """Give the type of nodes to a field such as ``candidate: int``."""
    vocabulary = rules.vocabulary
    filled = set()
    for write in (write for step in rules.steps for write in step.writes.get(network.name, ())):
        pairs = list(zip(relation.keys, map(z3.simplify, write.keys), strict=True))
        if not any(as_bool(key == sent) is False for key, sent in pairs):
            filled |= {key.get_id() for key, sent in pairs if _may_be_node(vocabulary, sent)}

    slots = list(relation.slots)
    is_filled = (slot.get_id() in filled and kind.bare in vocabulary.unbounded for slot, kind in slots)
    indices = list(compress(count(), is_filled))
    node = vocabulary.node_kind
    for k in indices:
        slot, kind = slots[k]
        slots[k] = slot, replace(node, optional=node) if kind.optional else node
    return replace(relation, slots=slots, int_nodes=indices)


def _may_be_node(vocabulary: Vocabulary, value: Term) -> bool:
    """Return whether a value has the type of nodes, or is chosen among nodes or from a set in a message."""
    kind = vocabulary.kind_of(value)
    choice = getattr(vocabulary.witnesses.get(name_of(value)), "meaning", None)
    if isinstance(choice, ChoiceWitness):
        is_member = any(view.operator == z3.Z3_OP_SELECT for view in subviews(choice.condition))
        return is_member or _may_be_node(vocabulary, choice.variable)
    return kind is vocabulary.node_kind or (kind is not None and kind.is_party and kind.low.eq(z3.IntVal(0)))


def maps_of_int_nodes(rules: TranslatedRules, relations: Sequence[EntryRelation]) -> Iterator[Leaf]:
    """Yield the variables that are declared as ``int``, but to which a rule assigns a node."""
    vocabulary = rules.vocabulary
    for step in rules.steps:
        parts = step.parameters
        received = set()
        for relation in relations:
            if len(parts) == len(relation.keys):  # the arguments are the ends of a link and a message
                slots = {relation.slots[k][0].get_id() for k in relation.int_nodes}
                received |= {p.get_id() for p, key in zip(parts, relation.keys, strict=True) if key.get_id() in slots}
        for name, leaf in rules.leaves.items():
            if leaf.value.bare in vocabulary.unbounded:
                values = (z3.simplify(write.value) for write in step.writes.get(name, ()))
                if any(v.get_id() in received or vocabulary.kind_of(v) is vocabulary.node_kind for v in values):
                    yield leaf


def _patterns(kinds: Sequence[ScalarKind]) -> Iterator[tuple[Sequence[Term], Sequence[Typed]]]:
    choices = []
    slots = []
    for k, kind in enumerate(kinds):
        if kind.low is None and kind.element is None:
            choices.append(member_terms(kind.sort))
        elif kind.optional and as_bool(kind.high == kind.low + 1):  # a message without content
            choices.append([NIL, kind.low])
        else:
            slots.append((z3.Const(f"slot {k}", kind.sort), kind))
            choices.append([slots[-1][0]])
    return ((keys, slots) for keys in product(*choices))
