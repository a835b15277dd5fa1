"""The things that rules create: messages of each kind, in transit or ever sent, elements of sets, and past values."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import product

import z3

from conclave.every_n.translation.history import LinkHistory
from conclave.every_n.translation.records import parts_of
from conclave.every_n.translation.signature import COPIES, NIL, Leaf, ScalarKind, Term, as_bool, member_terms
from conclave.every_n.translation.transitions import TranslatedRules

Typed = tuple[Term, ScalarKind]


@dataclass(frozen=True, eq=False)
class Relation:
    """The entries of ``leaf`` at ``keys``. Finite keys, such as kinds of messages, are fixed; numbers are ``slots``.

    ``is_history``: an entry never goes away.
    """

    leaf: Leaf
    keys: Sequence[Term]
    slots: Sequence[Typed]
    is_history: bool

    @property
    def is_message(self) -> bool:
        return self.leaf.message is not None

    def keys_at(self, values: Sequence[Term]) -> list[Term]:
        given = {slot.ast.value: value for (slot, _), value in zip(self.slots, values, strict=True)}
        return [given.get(key.ast.value, key) for key in self.keys]

    def __call__(self, *values: Term) -> Term:
        entry = self.leaf(*self.keys_at(values))
        return entry > 0 if self.leaf.value is COPIES else entry


def relations_of(rules: TranslatedRules) -> Iterator[Relation]:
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
                    yield Relation(leaf, [source, target, *parts], slots, leaf in ghosts)
        elif is_matrix:
            yield from (Relation(leaf, *pattern, leaf in ghosts) for pattern in _patterns(leaf.keys))


def _patterns(kinds: Sequence[ScalarKind]) -> Iterator[tuple[Sequence[Term], Sequence[Typed]]]:
    choices = []
    slots = []
    for k, kind in enumerate(kinds):
        if kind.low is None:
            choices.append(member_terms(kind.sort))
        elif kind.optional and as_bool(kind.high == kind.low + 1):  # a message without content
            choices.append([NIL, kind.low])
        else:
            slots.append((z3.Int(f"slot {k}"), kind))
            choices.append([slots[-1][0]])
    return ((keys, slots) for keys in product(*choices))
