"""Formats lemmas and states as English text."""

from collections.abc import Mapping, Sequence
from enum import Enum
from types import NoneType
from typing import Any

import z3

from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.records import alternatives, is_object
from conclave.engines.every_n.translation.signature import (
    BOOL,
    COPIES,
    NIL,
    Leaf,
    ScalarKind,
    Term,
    as_bool,
    cases_of,
    is_term,
)

NO_PARTY_NAMES: Mapping[int, str] = {}

_OPERATOR_TEXT = {z3.Z3_OP_EQ: "is", z3.Z3_OP_LT: "<", z3.Z3_OP_GE: ">="}


def describe_lemma(lemma: Lemma, leaves: Mapping[str, Leaf]) -> str:
    """Format a clause, such as "if alive[x] and (x < y), then (phase[x] is IDLE)"."""
    texts = [(_format_term(part, leaves), is_true) for part, is_true in lemma.literals]
    phrases = [(f"({text})" if " " in text else text, is_true) for text, is_true in texts]

    # The negative literals of a clause read as premises, the positive ones as its conclusion.
    premises = " and ".join(phrase for phrase, is_true in phrases if not is_true)
    conclusion = " or ".join(phrase for phrase, is_true in phrases if is_true)
    if premises and conclusion:
        return f"if {premises}, then {conclusion}"
    if premises:
        return f"it is never true that {premises}"
    return f"it is always true that {conclusion}"


def describe_state(places: Sequence[tuple[Term, Term]], leaves: Mapping[str, Leaf], parties: Mapping[int, str]) -> str:
    """Format a state, such as "leads[1] and row is None". ``parties`` names the external processes."""
    phrases = []
    for place, value in places:
        text = _format_term(place, leaves, parties)
        leaf = leaves.get(place.decl().name())
        if z3.is_bool(place):
            phrases.append(text if z3.is_true(value) else f"not {text}")
        elif leaf is not None and leaf.value is COPIES:
            phrases.append(text if str(value) == "1" else f"{text} {value} times")
        else:
            kind = leaf.value if leaf else BOOL
            phrases.append(f"{text} is {_format_value(value, kind, leaves, parties)}")
    return " and ".join(phrases)


def _format_value(value: Term, kind: ScalarKind, leaves: Mapping[str, Leaf], parties: Mapping[int, str]) -> str:
    text = _format_term(value, leaves, parties)
    if kind.bare.is_party and z3.is_int_value(value):
        return parties.get(value.as_long(), text)
    return text


def _format_term(formula: Term, leaves: Mapping[str, Leaf], parties: Mapping[int, str] = NO_PARTY_NAMES) -> str:
    if formula.eq(NIL):
        return "None"
    if z3.is_quantifier(formula):
        body = z3.substitute_vars(majority_body(formula), z3.Int("w"))
        return f"{_format_term(body, leaves)} for a majority of nodes w"

    kind = formula.decl().kind()
    leaf = leaves.get(formula.decl().name())
    if kind == z3.Z3_OP_ITE:  # see has_passed
        (start, node), (_, target) = (comparison.children() for comparison in formula.arg(1).children())
        return f"{node} is {start} or lies between {start} and {target} on the ring"
    if leaf is not None:
        return _format_entry(formula, leaf, leaves, parties)
    if kind in _OPERATOR_TEXT:
        return f" {_OPERATOR_TEXT[kind]} ".join(_format_term(part, leaves) for part in formula.children())
    if kind == z3.Z3_OP_DT_CONSTRUCTOR:
        ((_, member),) = cases_of(formula)
        return member.name if isinstance(member, Enum) else repr(member)
    return str(formula).rpartition(".")[2]


def _format_entry(entry: Term, leaf: Leaf, leaves: Mapping[str, Leaf], parties: Mapping[int, str]) -> str:
    """Format an entry of a state variable, or a message on a link."""
    parts = [_format_value(*pair, leaves, parties) for pair in zip(entry.children(), leaf.keys, strict=True)]
    if not leaf.is_network:
        return leaf.title + "".join(f"[{part}]" for part in parts)

    source, target, *message = parts
    if getattr(leaf.message, "has_classes", False):
        _, _, *fields = entry.children()
        message = [_format_object(leaf.message.value(fields), leaves)]
    return f"{' '.join(message)} is in transit from {source} to {target}"


def _format_object(value: Any, leaves: Mapping[str, Leaf]) -> str:
    """Format a message as its author would write it, such as "Vote(term=t)"."""
    if not is_object(value):
        return _format_term(z3.simplify(value), leaves) if is_term(value) else "..."

    case = next(case for case in alternatives(value) if as_bool(case.condition) is not False)
    texts = {name: _format_object(field, leaves) for name, field in case.fields.items()}
    if case.cls in (tuple, NoneType):
        return f"({', '.join(texts.values())})" if texts else "None"
    return f"{case.cls.__name__}({', '.join(f'{name}={text}' for name, text in texts.items())})"
