"""What is claimed of every election, and which of that a model does not claim."""

from __future__ import annotations

import inspect
import re
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.election import AllBut, Election
from conclave.language.model import Model, nearest
from conclave.language.properties import Property, TemporalProperty, properties_in, temporal_in


def claims_about_elections(of: type[Model]) -> tuple[list[Property], list[TemporalProperty]]:
    """What is claimed of every election, if the model is one."""
    if not issubclass(of, Election):
        return [], []
    from conclave.specs import election

    return properties_in(election), temporal_in(election)


def names_of_claims(of: type[Model]) -> list[str]:
    """The names of what is claimed of every election, if the model is one."""
    states, temporal = claims_about_elections(of)
    return [*(one.name for one in states), *(one.name for one in temporal)]


def not_applicable(of: type[Model]) -> dict[str, str]:
    """What cannot be asked of an election since it does not say whom nodes follow, each with that reason."""
    if not issubclass(of, Election) or of.leader_of is not Election.leader_of:
        return {}
    from conclave.specs.election import ABOUT_FOLLOWERS

    return dict.fromkeys(ABOUT_FOLLOWERS, "the model has no leader_of(i), which says whom a node follows")


def not_claimed(of: type[Model]) -> list[str]:
    """What is claimed of other elections, but not of this one; ``ModelMistake`` where it claims what there is not."""
    if not issubclass(of, Election):
        return []
    known = names_of_claims(of)
    names: Any = of.claims.names if isinstance(of.claims, AllBut) else of.claims
    if not isinstance(names, tuple | list) or not all(isinstance(name, str) for name in names):
        remedy = 'write claims = ("uniqueness", "agreement") or all_but("termination"); give anything else another name'
        raise ModelMistake("claims is a tuple of the claims that the model makes", remedy, _place(of))
    named = [plain(name) for name in names]
    for name in named:
        if name not in known:
            raise ModelMistake(
                f"there is no claim {name or repr(name)}{nearest(name, known)}",
                f"claimed of elections is: {', '.join(known)}; properties of the model itself are asked anyway",
                _place(of),
            )
    lacking = not_applicable(of)
    return [name for name in known if (name in named) is isinstance(of.claims, AllBut) or name in lacking]


def plain(name: str) -> str:
    """The name of a property as it is told: its words may be joined by signs."""
    return name.replace("_", " ").replace("-", " ")


def _place(of: type[Model]) -> Position | None:
    """Where the class that says what is claimed does so, as far as its source can be read."""
    said = next(base for base in of.__mro__ if "claims" in vars(base))
    try:
        lines, first = inspect.getsourcelines(said)
        file = inspect.getsourcefile(said)
    except (OSError, TypeError):
        return None
    places = [(line.index("claims"), number) for number, line in enumerate(lines, first) if _SAYS.match(line)]
    if not file or not places:
        return None
    margin = min(places)[0]  # further in, it is a local name of a method
    return Position(file, max(number for column, number in places if column == margin), margin + 1)


_SAYS = re.compile(r"\s+claims\s*(:[^=]+)?=")
