"""Divides the variables of a model into *cells*: one for each leaf of a type, such as a number or a queue."""

from collections.abc import Iterator, Mapping
from itertools import product
from typing import Any

from conclave.language.data import types
from conclave.language.data.data_types import WideSetType
from conclave.language.data.types import Type
from conclave.language.model import InitialKind, Model
from conclave.language.timeouts.expansion import DUE
from conclave.language.timers import has_instants
from conclave.semantics.compiler.symbolic_values import Place
from conclave.semantics.compiler.typed_values import (
    bool_leaves,
)
from conclave.semantics.transitions.system import Cell

_MIN_SPARSE_SET = 16
"""The elements of a set of records are tracked one by one if its type allows at least this many."""


def lay_out(model: Model) -> tuple[list[Cell], dict[str, Place]]:
    """Return the cells, and the place of each variable among them."""
    cells: list[Cell] = []
    places: dict[str, Place] = {}
    for name, value_type in model.variables.items():
        first = len(cells)
        leaves = zip(_leaf_names(value_type, name), value_type.leaves, bool_leaves(value_type), strict=True)
        for text, leaf, is_bool in leaves:
            cells.append(Cell(len(cells), text, name, leaf, is_bool))
        places[name] = Place(value_type, None, (tuple(range(first, len(cells))),), f"self.{name}")
    return cells, places


def cells_between(node: Type, network: Place, source: Any, target: Any) -> tuple[int, ...]:
    """Return the cells of one link."""
    cells = network.rows[0]
    width = len(cells) // node.size**2
    start = (node.index(source) * node.size + node.index(target)) * width
    return cells[start : start + width]


def absent_link_cells(model: Model, places: Mapping[str, Place]) -> frozenset[int]:
    return frozenset(
        number
        for name, links in model.networks.items()
        for source, target in product(links.node, repeat=2)
        if not links.has_link(source, target)
        for number in cells_between(links.node, places[name], source, target)
    )


def initial_constants(model: Model, places: Mapping[str, Place]) -> dict[int, Any]:
    """Return the cells that have the same value in all initial states."""
    constants: dict[int, Any] = {}
    for name, place in places.items():
        values = model.initial_values[name]
        # Only ``TimedSteps`` changes ``DUE``, after the constants are known.
        if values.kind is InitialKind.LISTED and name != DUE:
            splits = [place.type.split(value) for value in values.listed]
            for k, number in enumerate(place.rows[0]):
                if all(split[k] == splits[0][k] for split in splits):
                    constants[number] = splits[0][k]
    if has_instants(model):
        from conclave.language.instants import instant_leaves, is_reading

        # Zones keep a reading relative to the present, so it changes even if no step assigns it.
        for cell in (place.rows[0][leaf] for place in places.values() for leaf, _ in instant_leaves(place.type)):
            if is_reading(constants.get(cell, 0)):
                del constants[cell]
    return constants


def sparse_set_cells(places: Mapping[str, Place]) -> list[int]:
    return [place.rows[0][k] for place in places.values() for k in _sparse_leaves(place.type)]


def _sparse_leaves(value_type: Type) -> Iterator[int]:
    """Yield the indices of the leaves that are masks of large sets of records."""
    if isinstance(value_type, types.MapType):
        width = len(value_type.element_type.leaves)
        for k in _sparse_leaves(value_type.element_type):
            yield from range(k, len(value_type.leaves), width)
    elif isinstance(value_type, types.RecordType):
        for start, part in zip(value_type.starts, value_type.types, strict=False):
            yield from (start + k for k in _sparse_leaves(part))
    elif type(value_type) is types.SetType and not value_type.element_type.is_scalar:
        is_large = value_type.element_type.size >= _MIN_SPARSE_SET
        if is_large:
            yield 0


def _leaf_names(value_type: Type, text: str) -> list[str]:
    if isinstance(value_type, types.MapType):
        prefixes = (f"{text}[{value_type.domain.show(key)}]" for key in value_type.keys)
        return [name for prefix in prefixes for name in _leaf_names(value_type.element_type, prefix)]
    if isinstance(value_type, types.RecordType):
        return [name for field, part in value_type.fields for name in _leaf_names(part, f"{text}.{field}")]
    if isinstance(value_type, WideSetType):
        return [f"{text}.has({value_type.element_type.show(element)})" for element in value_type.element_type.values()]
    if isinstance(value_type, types.BagType):
        return [f"{text}.slot{k}" for k in range(value_type.most)]
    if isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
        return [f"{text}.present", *_leaf_names(value_type.element_type, text)]
    return [text]
