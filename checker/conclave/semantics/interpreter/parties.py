"""The participants of a run: the nodes, and the other endpoints of networks, such as a server.

A party is identified by its value: 2 in one ``Range`` is the same party as 2 in any other.
"""

import re
from enum import Enum, EnumMeta
from typing import Any

from conclave.language.data.domains import MAX_KEYS, Domain, as_domain
from conclave.language.data.types import IntType, Plain, Type
from conclave.language.model import Model
from conclave.language.party import Parties


def node_type(model: Model) -> Type | None:
    """Return the type of the nodes; None if ``Node`` is not a domain or enum, or is too large to index a map."""
    node = getattr(type(model), "Node", None)
    if not isinstance(node, Domain | EnumMeta):
        return None
    resolved = as_domain(node).resolve(model.parameters, model)
    return resolved if resolved.size <= MAX_KEYS else None


def parties(model: Model) -> tuple[Plain, ...]:
    """Return every process that can send, receive or act: the nodes, then the other network endpoints."""
    # With its type, since False and an enum member can equal 0.
    typed = ((type(party), party) for _, party_type in party_types(model) for party in party_type)
    return tuple(party for _, party in dict.fromkeys(typed))


def is_same_party(a: object, b: object) -> bool:
    """Compare two parties by type and value, since in Python both False and an enum member can equal 0."""
    return type(a) is type(b) and a == b


def is_party_of(party_type: Type, party: Plain) -> bool:
    return party in party_type and not (isinstance(party_type, IntType) and isinstance(party, Enum))


def party_types(model: Model) -> list[tuple[str, Type]]:
    """Return the party types, nodes first, each with a singular noun such as ``node`` or ``server``."""
    nodes = node_type(model)
    named_types = [] if nodes is None else [("node", nodes)]
    named_types += [(party.title, party.resolve(model.parameters, model)) for party in model.declared_parties.values()]

    for name, links in model.networks.items():
        ends: tuple[Domain[Any], ...] = model.declared_variables[name].ends  # type: ignore[attr-defined]
        for end, party_type in zip(ends, links.groups or (links.node,), strict=True):
            if not isinstance(end, Parties):
                fallback = "node" if nodes is None else "party"
                named_types.append((_noun_for(end) or fallback, party_type))
    return named_types


def _noun_for(domain: Domain[Any]) -> str:
    """Derive a noun from a type's name, such as ``lock server`` from ``LockServer``; empty if it has no name."""
    name = domain.name or str(getattr(getattr(domain, "of", None), "__name__", ""))
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|_+", " ", name).strip().lower()
