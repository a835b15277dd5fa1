"""Who takes part in one configuration: the class of each node and party, and the values of their parameters."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

from conclave.actors.actor import Actor, Declared
from conclave.base.errors import ModelMistake
from conclave.language.params import Parameter, Setting
from conclave.language.party import OneParty, Parties, number_of
from conclave.language.source_places import place_of_class, position_of

_HANDLERS = {
    "__init__": (),
    "on_start": (),
    "on_restart": (),
    "on_message": ("sender", "message"),
    "on_timeout": ("timer",),
    "on_request": ("sender", "request"),
    "run": (),
}


@dataclass(frozen=True)
class Cast:
    """kinds, names: of each node, then of each party. values: of parameters, and the numbers of parties, by name."""

    n: int
    kinds: tuple[type[Actor], ...]
    names: tuple[str, ...]
    values: Mapping[str, Any]
    parties: Mapping[str, Parties]

    @property
    def size(self) -> int:
        """How many nodes and parties there are."""
        return len(self.kinds)

    @property
    def as_model(self) -> Any:
        """What a declaration's ``lambda m: ...`` can read."""
        return SimpleNamespace(parameters=self.values, **self.values)

    def member(self, number: Any) -> int:
        """The number, if a node or a party has it; raises ``ValueError`` otherwise."""
        if not isinstance(number, int) or not 0 <= number < len(self.kinds):
            raise ValueError(f"{number!r} is not the number of a node or a party (0 to {len(self.kinds) - 1})")
        return int(number)


def declarations(kind: type[Actor]) -> dict[str, Parameter | Parties]:
    """The parameters and parties of a class, with the parameters of its parties' classes."""
    found = _declared_in(kind)
    for party in [one for one in found.values() if isinstance(one, Parties)]:
        if not (isinstance(party.actor, type) and issubclass(party.actor, Actor)):
            remedy = f'name a subclass of Actor: Party("{party.title}", actor=Store)'
            raise ModelMistake(f"the party {party.title} has no code", remedy, party.position)
        found = {name: one for name, one in _declared_in(party.actor).items() if isinstance(one, Parameter)} | found
    return found


def _declared_in(kind: type[Actor]) -> dict[str, Parameter | Parties]:
    members = {name: value for base in reversed(kind.__mro__) for name, value in vars(base).items()}
    return {name: value.declaration for name, value in members.items() if isinstance(value, Declared)}


def cast_of(kind: type[Actor], parameters: Mapping[str, Any]) -> Cast:
    """The cast for values of ``n`` and of all parameters of a class; ``ModelMistake`` for a handler that is none."""
    n, declared = parameters["n"], declarations(kind)
    kinds, names, values = [kind] * n, [f"node {i}" for i in range(n)], dict(parameters)
    parties = {name: one for name, one in declared.items() if isinstance(one, Parties)}
    for name, one in declared.items():
        if isinstance(one, Setting):
            given = values[name] if isinstance(values[name], tuple) else (values[name],)
            values[name] = given[:1] * n if len(set(given)) == 1 else given
    for name, party in parties.items():
        count = number_of(party, "count", SimpleNamespace(parameters=values, **parameters))
        is_one = isinstance(party, OneParty)
        values[name] = len(kinds) if is_one else range(len(kinds), len(kinds) + count)
        names += [party.title] if is_one else [f"{party.title} {k}" for k in range(count)]
        kinds += [party.actor] * count
    for each in dict.fromkeys(kinds):
        _check_handlers(each)
    return Cast(n, tuple(kinds), tuple(names), values, parties)


def _check_handlers(kind: type[Actor]) -> None:
    for name, arguments in _HANDLERS.items():
        method = getattr(kind, name)
        if not inspect.isfunction(method):
            continue
        header = f"{'async ' if name == 'run' else ''}def {name}({', '.join(['self', *arguments])})"
        place = place_of_class(kind) if method.__code__.co_filename.startswith("<") else position_of(method)
        if inspect.iscoroutinefunction(inspect.unwrap(method)) != (name == "run") or inspect.isgeneratorfunction(
            method
        ):
            raise ModelMistake(
                f"only run may wait, and it must be async: {name} does not fit", f"write {header}", place
            )
        try:
            inspect.signature(method, follow_wrapped=False).bind("self", *arguments)
        except TypeError:
            remedy = f"write {header}" + ("; declare parameters in the class: lease = Param(3)" * (name == "__init__"))
            raise ModelMistake(f"{kind.__name__}.{name} takes other arguments than it gets", remedy, place) from None
