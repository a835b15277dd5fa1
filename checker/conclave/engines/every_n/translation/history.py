"""History (ghost) variables: relations that record which values a node's variables, or links, have ever held.

Every step updates them from the variables that they track, so they add no assumption.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

import z3

from conclave.engines.every_n.translation.signature import BOOL, COPIES, FALSE, NIL, TRUE, Leaf, Term, as_term
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.engines.every_n.translation.writes import LoopVariable, Write, value_after

Writes = Mapping[str, tuple[Write, ...]]


@dataclass(frozen=True, eq=False)
class History:
    """A ghost relation ``leaf`` over a node and the values that its ``tracked`` functions have held simultaneously.

    ``presence_flags``: the ``is_some`` functions of optional records. Values are recorded only while these are true.
    """

    leaf: Leaf
    tracked: Sequence[Leaf]
    presence_flags: Sequence[Leaf] = ()

    def writes(self, vocabulary: Vocabulary, updates: Writes, is_first: bool) -> tuple[Write, ...]:
        """Return the ghost update for a step. If it is the initial step, all current values are recorded."""
        if not is_first and not any(leaf.name in updates for leaf in (*self.tracked, *self.presence_flags)):
            return ()

        # The values of all nodes are recorded, since those that the step leaves alone are in the relation already.
        node = vocabulary.variable(f"node!{next(vocabulary.fresh_ids)}", self.leaf.keys[0])
        is_some = [_value_at(vocabulary, leaf, node, updates.get(leaf.name, ())) for leaf in self.presence_flags]
        values = [_value_at(vocabulary, leaf, node, updates.get(leaf.name, ())) for leaf in self.tracked]
        return (Write(z3.simplify(z3.And(is_some)), (node, *values), TRUE, (LoopVariable(node, TRUE),)),)

    def holds_now(self, vocabulary: Vocabulary, node: Term) -> Term:
        """Return the invariant that the current values of ``node`` are recorded."""
        values = [_value_at(vocabulary, leaf, node) for leaf in self.tracked]
        is_some = [value != NIL for leaf, value in zip(self.tracked, values, strict=True) if leaf.value.optional]
        is_held = z3.simplify(z3.And(*is_some, *(_value_at(vocabulary, leaf, node) for leaf in self.presence_flags)))
        return z3.Implies(is_held, self.leaf(node, *values))

    def empty_write(self, vocabulary: Vocabulary) -> Write:
        """Return the write that empties the relation, with which the initial step begins."""
        keys = [vocabulary.variable(f"key!{next(vocabulary.fresh_ids)}", kind) for kind in self.leaf.keys]
        return Write(TRUE, tuple(keys), FALSE, tuple(LoopVariable(key, TRUE) for key in keys))


class LinkHistory(History):
    """The messages that were ever in transit on each link of the network in ``tracked``."""

    def writes(self, vocabulary: Vocabulary, updates: Writes, is_first: bool) -> tuple[Write, ...]:
        writes = updates.get(self.tracked[0].name, ())
        if is_first or not writes:
            return ()
        everywhere = self.empty_write(vocabulary)
        return (replace(everywhere, condition=self.is_in_transit(vocabulary, everywhere.keys, writes), value=TRUE),)

    def is_in_transit(self, vocabulary: Vocabulary, keys: Sequence[Term], writes: Sequence[Write] = ()) -> Term:
        (network,) = self.tracked
        if network.name in vocabulary.constants:
            return FALSE
        copies = value_after(network, writes, tuple(keys))
        return copies > 0 if network.value is COPIES else copies


def link_history(network: Leaf) -> LinkHistory:
    return LinkHistory(Leaf(f"{network.title} ever", network.keys, BOOL, message=network.message), [network])


def _value_at(vocabulary: Vocabulary, leaf: Leaf, node: Term, writes: Sequence[Write] = ()) -> Term:
    if leaf.name in vocabulary.constants:
        return as_term(vocabulary.constants[leaf.name])
    return value_after(leaf, writes, (node,))


def history_of(variables: Sequence[Sequence[Leaf]], name: str = "") -> History:
    """Return the history of the values other than None that ``variables`` hold simultaneously."""
    flags = [leaves[0] for leaves in variables if leaves[0].name.endswith(".is_some")]
    tracked = [leaf for leaves in variables for leaf in leaves if leaf not in flags]
    keys = (tracked[0].keys[0], *(leaf.value.bare for leaf in tracked))
    name = name or f"{' and '.join(leaves[0].variable for leaves in variables)} ever"
    return History(Leaf(name, keys, BOOL), tracked, flags)
