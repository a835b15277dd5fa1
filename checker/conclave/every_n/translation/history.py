"""What nodes held in earlier states: a proof needs to know it, and no state tells it any more.

A function tells of each node whether a variable ever had a value. It follows from the variable step by step, so that
nothing is assumed.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import z3

from conclave.every_n.translation.changes import Round, Write, value_after
from conclave.every_n.translation.signature import BOOL, FALSE, NOBODY, TRUE, Leaf, Term, as_term
from conclave.every_n.translation.vocabulary import Vocabulary

Writes = Mapping[str, tuple[Write, ...]]


@dataclass(frozen=True, eq=False)
class History:
    """All that some functions of a node have ever held at a time: ``leaf`` is true for the node and these values.

    where: functions that have to be true, for what may be None.
    """

    leaf: Leaf
    of: Sequence[Leaf]
    where: Sequence[Leaf] = ()

    def writes(self, vocabulary: Vocabulary, made: Writes, is_first: bool) -> tuple[Write, ...]:
        """What becomes part of it by a step that makes some writes. is_first: all that is held then is new."""
        if not is_first and not any(one.name in made for one in (*self.of, *self.where)):
            return ()
        node = vocabulary.variable(f"node!{next(vocabulary.numbers)}", self.leaf.keys[0])
        is_some, values = (
            [_held(vocabulary, one, node, made.get(one.name, ())) for one in leaves] for leaves in (self.where, self.of)
        )
        return (Write(z3.simplify(z3.And(is_some)), (node, *values), TRUE, (Round(node, TRUE),)),)

    def holds_now(self, vocabulary: Vocabulary, node: Term) -> Term:
        """That what a node holds now is part of it: true in every state."""
        values = [_held(vocabulary, one, node) for one in self.of]
        is_some = [value != NOBODY for one, value in zip(self.of, values, strict=True) if one.value.optional]
        is_held = z3.simplify(z3.And(*is_some, *(_held(vocabulary, one, node) for one in self.where)))
        return z3.Implies(is_held, self.leaf(node, *values))

    def nothing(self, vocabulary: Vocabulary) -> Write:
        """That nothing is part of it yet."""
        keys = [vocabulary.variable(f"key!{next(vocabulary.numbers)}", kind) for kind in self.leaf.keys]
        return Write(TRUE, tuple(keys), FALSE, tuple(Round(key, TRUE) for key in keys))


def _held(vocabulary: Vocabulary, leaf: Leaf, node: Term, made: Sequence[Write] = ()) -> Term:
    """What a variable holds for a node after some writes."""
    if leaf.name in vocabulary.constants:
        return as_term(vocabulary.constants[leaf.name])
    return value_after(leaf, made, (node,))


def history_of(variables: Sequence[Sequence[Leaf]], name: str = "") -> History:
    """All values but None that a variable ever had for a node, or several at the same time."""
    where = [one[0] for one in variables if one[0].name.endswith(".is_some")]
    held = [leaf for one in variables for leaf in one if leaf not in where]
    keys = (held[0].keys[0], *(one.value.bare for one in held))
    name = name or f"{' and '.join(one[0].variable for one in variables)} ever"
    return History(Leaf(name, keys, BOOL), held, where)
