"""Orders of the variables of an encoding, on which the size of diagrams depends tenfold and more.

What only faults change comes first, since all steps read it. Then come the nodes one after the other. The orders
differ in where the link between two nodes stands, and what one node keeps about another.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from conclave.bdd.variables import Role, Variable
from conclave.compiler.system import TransitionSystem
from conclave.language.rules import RuleKind
from conclave.language.types import MapType, Type

Place = tuple[int, ...]
Order = Mapping[int, Place]
"""By cell, a key by which cells are sorted."""

_LINK_PLACES: tuple[Callable[[int, int], Place], ...] = (
    lambda i, j: (min(i, j), 1, max(i, j), i),  # both directions side by side, after the earlier node
    lambda i, j: (i, 1, j),  # after the sender
    lambda i, j: (max(i, j), -1, min(i, j), i),  # side by side, before the later node
    lambda i, j: (j, -1, i),  # before the receiver
)
"""Where the link from i to j stands, if the cells of node i stand at (i, 0)."""


def orders(system: TransitionSystem) -> list[Order]:
    """The orders that are worth a try, without repetition."""
    written: dict[bool, set[int]] = {False: set(), True: set()}
    for instance in system.instances:
        written[system.rules[instance.rule].kind is RuleKind.FAULT] |= instance.updates.keys()
    keys = {cell: key for of, cells in system.places.values() for cell, key in zip(cells, _keys(of), strict=True)}
    found: dict[tuple[int, ...], Order] = {}
    for sign in (1, -1):
        for link in _LINK_PLACES:
            order: dict[int, Place] = {}
            for cell in system.variable_cells:
                nodes = [sign * key for key in keys[cell]]
                if not nodes or cell in written[True] - written[False]:
                    order[cell] = (0, cell)
                elif system.cells[cell].variable in system.model.networks:
                    order[cell] = (1, *link(nodes[0], nodes[1]), 0, cell)
                elif len(set(nodes[:2])) == 2:  # what i keeps about j stands after the link from j to i
                    order[cell] = (1, *link(nodes[1], nodes[0]), 1, cell)
                else:
                    order[cell] = (1, nodes[0], 0, cell)
            found.setdefault(tuple(sorted(order, key=order.__getitem__)), order)
    return list(found.values())


def place_of(order: Order, variable: Variable) -> tuple[Place, Place]:
    """A key by which variables are sorted: within a cell the inputs, then slot by slot or message by message."""
    return order[variable.cell], (not variable.is_input, variable.index, variable.role is Role.ITEM, variable.expr.data)


def _keys(of: Type) -> Iterator[Place]:
    """For each leaf of a type, its places in the maps that lead to it."""
    if not isinstance(of, MapType):
        return iter([()] * len(of.leaves))
    inner = list(_keys(of.of))
    return ((k, *rest) for k in range(len(of.keys)) for rest in inner)
