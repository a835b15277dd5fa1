"""Candidate variable orders. The choice changes the size of BDDs by a factor of ten or more.

Cells that only faults write come first, since all steps read them. The nodes follow one by one. The orders differ in
where they put the link between two nodes, and the state that one node keeps about another.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from conclave.bdd.variables import EncodedVariable, Role
from conclave.compiler.system import TransitionSystem
from conclave.language.rules import RuleKind
from conclave.language.types import MapType, Type

SortKey = tuple[int, ...]
Order = Mapping[int, SortKey]
"""The sort key of each cell."""

_LINK_KEYS: tuple[Callable[[int, int], SortKey], ...] = (
    lambda i, j: (min(i, j), 1, max(i, j), i),  # both directions side by side, after the earlier node
    lambda i, j: (i, 1, j),  # after the sender
    lambda i, j: (max(i, j), -1, min(i, j), i),  # side by side, before the later node
    lambda i, j: (j, -1, i),  # before the receiver
)
"""Sort keys for the link from i to j, where the cells of node i have the key (i, 0)."""


def candidate_orders(system: TransitionSystem) -> list[Order]:
    written: dict[bool, set[int]] = {False: set(), True: set()}
    for instance in system.instances:
        written[system.rules[instance.rule].kind is RuleKind.FAULT] |= instance.updates.keys()
    keys = {cell: key for typ, cells in system.places.values() for cell, key in zip(cells, _keys(typ), strict=True)}
    distinct: dict[tuple[int, ...], Order] = {}
    for sign in (1, -1):
        for link in _LINK_KEYS:
            order: dict[int, SortKey] = {}
            for cell in system.variable_cells:
                nodes = [sign * key for key in keys[cell]]
                if not nodes or cell in written[True] - written[False]:
                    order[cell] = (0, cell)
                elif system.cells[cell].variable in system.model.networks:
                    order[cell] = (1, *link(nodes[0], nodes[1]), 0, cell)
                elif len(set(nodes[:2])) == 2:  # i's state about j follows the link from j to i
                    order[cell] = (1, *link(nodes[1], nodes[0]), 1, cell)
                else:
                    order[cell] = (1, nodes[0], 0, cell)
            distinct.setdefault(tuple(sorted(order, key=order.__getitem__)), order)
    return list(distinct.values())


def sort_key(order: Order, variable: EncodedVariable) -> tuple[SortKey, SortKey]:
    """Return a variable's sort key. Within a cell, inputs come first, then the slots or messages in order."""
    return order[variable.cell], (not variable.is_input, variable.index, variable.role is Role.ITEM, variable.expr.data)


def _keys(value_type: Type) -> Iterator[SortKey]:
    """For each leaf of a type, yield its indices in the enclosing maps."""
    if not isinstance(value_type, MapType):
        return iter([()] * len(value_type.leaves))
    inner = list(_keys(value_type.element_type))
    return ((k, *rest) for k in range(len(value_type.keys)) for rest in inner)
