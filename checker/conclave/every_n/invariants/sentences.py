"""Formats lemmas and states as English text."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import z3

from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.signature import BOOL, COPIES, NOBODY, Kind, Leaf, Term

NOT_NAMED: Mapping[int, str] = {}

_SIGNS = {z3.Z3_OP_EQ: "is", z3.Z3_OP_LT: "<"}


def sentence(lemma: Lemma, leaves: Mapping[str, Leaf]) -> str:
    """Format a clause, such as "if alive[x] and x < y, then phase[x] is IDLE"."""
    premises = [_words(part, leaves) for part, is_true in lemma.parts if not is_true]
    conclusion = " or ".join(_words(part, leaves) for part, is_true in lemma.parts if is_true)
    if not conclusion:
        return f"never {' and '.join(premises)}"
    return f"if {' and '.join(premises)}, then {conclusion}" if premises else f"always {conclusion}"


def state_in_words(
    places: Sequence[tuple[Term, Term]], leaves: Mapping[str, Leaf], parties: Mapping[int, str] = NOT_NAMED
) -> str:
    """Format a state, such as "leads[1] and row is None". ``parties`` names the external processes."""
    phrases = []
    for place, value in places:
        text, leaf = _words(place, leaves, parties), leaves.get(place.decl().name())
        if z3.is_bool(place):
            phrases.append(text if z3.is_true(value) else f"not {text}")
        elif leaf is not None and leaf.value is COPIES:
            phrases.append(text if str(value) == "1" else f"{text} {value} times")
        else:
            phrases.append(f"{text} is {_named(value, leaf.value if leaf else BOOL, leaves, parties)}")
    return " and ".join(phrases)


def _named(value: Term, kind: Kind, leaves: Mapping[str, Leaf], parties: Mapping[int, str]) -> str:
    text = _words(value, leaves, parties)
    return parties.get(value.as_long(), text) if kind.bare.is_party and z3.is_int_value(value) else text


def _words(formula: Term, leaves: Mapping[str, Leaf], parties: Mapping[int, str] = NOT_NAMED) -> str:
    if formula.eq(NOBODY):
        return "None"
    if z3.is_quantifier(formula):
        return f"({_words(z3.substitute_vars(told_of_most(formula), z3.Int('w')), leaves)} for most nodes w)"
    kind, leaf = formula.decl().kind(), leaves.get(formula.decl().name())
    if kind == z3.Z3_OP_ITE:  # see has_passed
        between = formula.arg(1)
        start, node, target = between.arg(0).arg(0), between.arg(0).arg(1), between.arg(1).arg(1)
        return f"{node} comes from {start} on before {target}"
    parts = [_words(part, leaves) for part in formula.children()]
    if leaf is not None:
        parts = [_named(*pair, leaves, parties) for pair in zip(formula.children(), leaf.keys, strict=True)]
    if leaf is not None and leaf.is_network:
        source, target, *message = parts
        return f"{' '.join(message)} is on its way from {source} to {target}"
    if leaf is not None:
        return leaf.title + "".join(f"[{part}]" for part in parts)
    if kind in _SIGNS:
        return f"{parts[0]} {_SIGNS[kind]} {parts[1]}"
    return str(formula).rpartition(".")[2]
