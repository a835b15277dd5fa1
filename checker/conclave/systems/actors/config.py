"""One configuration of actors: the class of each node and party, and the parameter values."""

import inspect
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from conclave.base.annotations import signature_of
from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.mistakes import raise_all
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.params import Parameter, PerNodeParameter
from conclave.language.party import OneParty, Parties, party_argument
from conclave.systems.actors.actor import HANDLERS, Actor, DeclaredAttribute, overrides

_Check = Callable[[type[Actor]], Iterator[ModelMistake]]


class _Values(SimpleNamespace):
    """Stands for a model in which only the parameters are bound."""

    def __declarer__(self, name: str) -> _Values:
        return self


@dataclass(frozen=True)
class ActorConfig:
    """The actors of one configuration.

    ``classes`` and ``names`` list the nodes, then the parties. ``values`` has parameters and party numbers.
    is_widened: whether the configuration looks beyond the limits of the user's. It ignores ``is_within``.
    """

    n: int
    classes: tuple[type[Actor], ...]
    names: tuple[str, ...]
    values: Mapping[str, Any]
    parties: Mapping[str, Parties]
    is_widened: bool = field(default=False, kw_only=True)

    @property
    def size(self) -> int:
        return len(self.classes)

    @property
    def as_model(self) -> Any:
        """The argument for a declaration's ``lambda m: ...``."""
        return _Values(parameters=self.values, **self.values)

    def has_bound(self, me: int) -> bool:
        return overrides(self.classes[me], "is_within") and not self.is_widened

    def party_crash_limits(self) -> list[tuple[int, int]]:
        """Return for each party the index of its declaration and that declaration's crash limit."""
        return [
            (index, party_argument(party, "crashes", self.as_model))
            for index, party in enumerate(self.parties.values())
            for _ in range(party_argument(party, "count", self.as_model))
        ]

    def member(self, number: Any) -> int:
        """Return ``number`` if it denotes a node or a party; otherwise raise ``ValueError``."""
        if not isinstance(number, int) or not 0 <= number < len(self.classes):
            raise ValueError(f"{number!r} is not the number of a node or a party (0 to {len(self.classes) - 1})")
        return int(number)


def declarations(cls: type[Actor]) -> dict[str, Parameter | Parties]:
    """Return the parameters and parties of a class, including the parameters of its parties' classes."""
    declared = _declared_in(cls)
    for party in [item for item in declared.values() if isinstance(item, Parties)]:
        if not (isinstance(party.actor, type) and issubclass(party.actor, Actor)):
            remedy = f'name a subclass of Actor: Party("{party.title}", actor=Store)'
            raise ModelMistake(f"the party {party.title} has no code", remedy, party.position)
        declared = {name: p for name, p in _declared_in(party.actor).items() if isinstance(p, Parameter)} | declared
    return declared


def _declared_in(cls: type[Actor]) -> dict[str, Parameter | Parties]:
    members = {name: value for base in reversed(cls.__mro__) for name, value in vars(base).items()}
    return {name: value.declaration for name, value in members.items() if isinstance(value, DeclaredAttribute)}


def config_of(cls: type[Actor], parameters: Mapping[str, Any], *checks: _Check) -> ActorConfig:
    """Create a configuration. Raise ``ModelMistake`` for all invalid handlers, and for all that ``checks`` find."""
    n = parameters["n"]
    declared = declarations(cls)
    classes = [cls] * n
    names = [f"node {i}" for i in range(n)]
    values = dict(parameters)
    parties = {name: item for name, item in declared.items() if isinstance(item, Parties)}

    for name, item in declared.items():
        if isinstance(item, PerNodeParameter):
            given = values[name] if isinstance(values[name], tuple) else (values[name],)
            values[name] = given[:1] * n if len(set(given)) == 1 else given

    for name, party in parties.items():
        count = party_argument(party, "count", _Values(parameters=values, **parameters))
        if isinstance(party, OneParty):
            values[name] = len(classes)
            names.append(party.title)
        else:
            values[name] = range(len(classes), len(classes) + count)
            names += [f"{party.title} {k}" for k in range(count)]
        classes += [party.actor] * count

    raise_all(m for member in dict.fromkeys(classes) for check in (_handler_mistakes, *checks) for m in check(member))
    return ActorConfig(n, tuple(classes), tuple(names), values, parties)


def _handler_mistakes(cls: type[Actor]) -> Iterator[ModelMistake]:
    for name in ("__init__", *HANDLERS):
        arguments = list(signature_of(getattr(Actor, name)).parameters)[1:] if name in HANDLERS else []
        method = getattr(cls, name)
        if not inspect.isfunction(method):
            continue

        keyword = "async def" if name == "run" else "def"
        header = f"{keyword} {name}({', '.join(['self', *arguments])})"
        # A generated method, such as the ``__init__`` of a dataclass, has no line in any file.
        position = class_position(cls) if method.__code__.co_filename.startswith("<") else position_of(method)
        is_async = inspect.iscoroutinefunction(inspect.unwrap(method))
        if is_async != (name == "run") or inspect.isgeneratorfunction(method):
            problem = f"only run may wait, and it must be async: {name} does not fit"
            yield ModelMistake(problem, f"write {header}", position)

        try:
            signature_of(method, follow_wrapped=False).bind("self", *arguments)
        except TypeError:
            remedy = f"write {header}"
            if name == "__init__":
                remedy += "; declare parameters in the class: lease = Param(3)"
            yield ModelMistake(f"{cls.__name__}.{name} takes other arguments than it gets", remedy, position)
