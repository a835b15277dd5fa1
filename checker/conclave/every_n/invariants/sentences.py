"""Lemmas in words."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import z3

from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.signature import BOOL, COPIES, NOBODY, Kind, Leaf, Term

NOT_NAMED: Mapping[int, str] = {}

_SIGNS = {z3.Z3_OP_EQ: "is", z3.Z3_OP_LT: "<"}


def sentence(lemma: Lemma, leaves: Mapping[str, Leaf]) -> str:
    """Such as "if alive[x] and x < y, then phase[x] is IDLE", for any nodes x and y."""
    conditions = [_words(part, leaves) for part, is_true in lemma.parts if not is_true]
    then = " or ".join(_words(part, leaves) for part, is_true in lemma.parts if is_true)
    if not then:
        return f"never {' and '.join(conditions)}"
    return f"if {' and '.join(conditions)}, then {then}" if conditions else f"always {then}"


def state_in_words(
    places: Sequence[tuple[Term, Term]], leaves: Mapping[str, Leaf], parties: Mapping[int, str] = NOT_NAMED
) -> str:
    """Such as "leads[1] and row is None". parties: the names of those that are no nodes."""
    said = []
    for place, value in places:
        words, leaf = _words(place, leaves, parties), leaves.get(place.decl().name())
        if z3.is_bool(place):
            said.append(words if z3.is_true(value) else f"not {words}")
        elif leaf is not None and leaf.value is COPIES:
            said.append(words if str(value) == "1" else f"{words} {value} times")
        else:
            said.append(f"{words} is {_named(value, leaf.value if leaf else BOOL, leaves, parties)}")
    return " and ".join(said)


def _named(value: Term, kind: Kind, leaves: Mapping[str, Leaf], parties: Mapping[int, str]) -> str:
    """A value of a type, by its name if it is a party that has one."""
    words = _words(value, leaves, parties)
    return parties.get(value.as_long(), words) if kind.bare.is_party and z3.is_int_value(value) else words


def _words(formula: Term, leaves: Mapping[str, Leaf], parties: Mapping[int, str] = NOT_NAMED) -> str:
    """A predicate, or a term in it, as one says it of a model."""
    if formula.eq(NOBODY):
        return "None"
    if z3.is_quantifier(formula):
        return f"({_words(z3.substitute_vars(told_of_most(formula), z3.Int('w')), leaves)} for most nodes w)"
    kind, leaf = formula.decl().kind(), leaves.get(formula.decl().name())
    if kind == z3.Z3_OP_ITE:  # see has_passed
        inside = formula.arg(1)
        start, one, target = inside.arg(0).arg(0), inside.arg(0).arg(1), inside.arg(1).arg(1)
        return f"{one} comes from {start} on before {target}"
    parts = [_words(part, leaves) for part in formula.children()]
    if leaf is not None:
        parts = [_named(*one, leaves, parties) for one in zip(formula.children(), leaf.keys, strict=True)]
    if leaf is not None and leaf.is_network:
        source, target, *message = parts
        return f"{' '.join(message)} is on its way from {source} to {target}"
    if leaf is not None:
        return leaf.title + "".join(f"[{part}]" for part in parts)
    if kind in _SIGNS:
        return f"{parts[0]} {_SIGNS[kind]} {parts[1]}"
    return str(formula).rpartition(".")[2]
