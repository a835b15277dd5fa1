"""Which properties a model is checked for: those of every election, and those that it carries itself."""

from __future__ import annotations

import difflib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeVar

from conclave.base.errors import UsageError
from conclave.language.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import (
    NO_MODEL_ERROR,
    LeftOut,
    Property,
    TemporalProperty,
    invariants_of,
    lemmas_of,
    temporal_of,
)
from conclave.language.witnesses import witnesses_of
from conclave.runs.claims import claims_about_elections, not_applicable, not_claimed, plain
from conclave.runs.step_properties import step_properties_of

P = TypeVar("P", Property, TemporalProperty)


@dataclass(frozen=True)
class Chosen:
    """What a model is checked for.

    states, temporal: its properties, model errors aside. errors: whether model errors were asked about, too, and not
    only looked for on the way. left_out: which properties are not asked with these parameters, and why.
    """

    states: tuple[Property, ...]
    temporal: tuple[tuple[TemporalProperty, Formula], ...]
    errors: bool
    left_out: Mapping[str, str]


def choose(model: Model, names: Sequence[str] = ()) -> Chosen:
    """The properties to check: those named, or all but what the model does not claim. Lemmas have to be named.

    Raises ``UsageError`` for a name that there is not, ``ModelMistake`` for a temporal property without a formula, and
    for a claim that there is not.
    """
    states, temporal = state_properties(model), temporal_properties(model)
    states += further_properties(model)
    if names:
        states += _told_apart(model, lemmas_of(model))
    known = [NO_MODEL_ERROR.name, *(one.name for one in states), *(one.name for one in temporal)]
    unclaimed = not_claimed(type(model))
    left_out = {} if names else dict.fromkeys(unclaimed, "not claimed by the model")
    wanted = [_named(model, known, name) for name in names] or [name for name in known if name not in left_out]
    lacking = {name: why for name, why in not_applicable(type(model)).items() if name in (*wanted, *left_out)}
    wanted, left_out = [name for name in wanted if name not in lacking], left_out | lacking
    asked = []
    for one in temporal:
        if one.name in wanted:
            made = one.formula(model)
            if isinstance(made, LeftOut):
                left_out[one.name] = made.reason
            else:
                asked.append((one, made))
    return Chosen(
        tuple(one for one in states if one.name in wanted), tuple(asked), NO_MODEL_ERROR.name in wanted, left_out
    )


def state_properties(model: Model) -> list[Property]:
    """All properties of states, those of every election first."""
    return [*claims_about_elections(type(model))[0], *_told_apart(model, invariants_of(model))]


def further_properties(model: Model) -> list[Property]:
    """The properties that engines search for like those of states, but that no single state violates."""
    return _told_apart(model, [*step_properties_of(model), *witnesses_of(model)])


def temporal_properties(model: Model) -> list[TemporalProperty]:
    """All temporal properties, those of every election first."""
    return [*claims_about_elections(type(model))[1], *_told_apart(model, temporal_of(model))]


def _told_apart(model: Model, own: Sequence[P]) -> list[P]:
    """The author's own properties; one that is called as a common one is becomes ``own uniqueness``."""
    states, temporal = claims_about_elections(type(model))
    taken = {NO_MODEL_ERROR.name} | {one.name for one in states} | {one.name for one in temporal}
    free = {one.name for one in own} - taken
    found = []
    for one in own:
        name = one.name
        while name in taken or (name != one.name and name in free):
            name = f"own {name}"
        found.append(replace(one, name=name))
    return found


def _named(model: Model, known: Sequence[str], name: str) -> str:
    if not isinstance(name, str):
        raise UsageError(f"{name!r} is not the name of a property, such as {known[-1]!r}")
    told = plain(name)
    if told not in known:
        close = difflib.get_close_matches(told, known, n=1)
        hint = f"; did you mean {close[0]}?" if close else "."
        raise UsageError(
            f"{type(model).__name__} has no property {told or repr(told)}{hint} It has: {', '.join(known)}"
        )
    return told
