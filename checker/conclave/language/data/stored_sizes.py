"""The table "sizes" of checkpoints and certificates, whose released format holds the variant of a model, too.

A field of ``Variant`` needs a key here only if a search of such a copy can write one of these files.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import AS_WRITTEN, LeafCeiling, Variant, variant_of

_NUMBERS = {
    "lifted bounds": "lifted_room",
    "saturated": "gap_limit",
    "widening of bounds": "widening",
    "patience": "extra_stall",
}
_SWITCHES = {
    "in place of bounds": "replaces_bounds",
    "known progress": "has_known_progress",
    "lasting faults": "has_lasting_faults",
    "endless ties": "has_endless_ties",
    "only untied outages": "asks_only_untied",
    "lasting leader": "requires_lasting_leader",
    "control": "is_control",
}
_LINE = "lifted line "
_BOUND = "bound of "
_CEILING = "ceiling of "


def stored_sizes(model: Any) -> dict[str, int]:
    """Return the table for the enlarged sizes and the variant of a model."""
    variant = variant_of(model)
    table = dict(size_overrides(model))
    for key, field in (_NUMBERS | _SWITCHES).items():
        value = getattr(variant, field)
        if value != getattr(AS_WRITTEN, field):
            table[key] = int(value) if key in _SWITCHES else value
    table |= {f"{_LINE}{line}": line for line in sorted(variant.lifted_lines)}
    table |= {f"{_BOUND}{slot}": bound for slot, bound in variant.chosen_bounds}
    table |= {f"{_CEILING}{variable} {leaf} {slot}": limit for variable, leaf, slot, limit in variant.ceilings}
    return table


def parse_stored_sizes(table: Mapping[str, int]) -> tuple[dict[str, int], Variant]:
    """Split a table into the sizes and the variant. Raise ``ValueError`` if a key is damaged."""
    sizes = {}
    fields: dict[str, Any] = {}
    variant = AS_WRITTEN
    for key, value in table.items():
        if key in _NUMBERS:
            fields[_NUMBERS[key]] = value
        elif key in _SWITCHES:
            fields[_SWITCHES[key]] = bool(value)
        elif key.startswith(_LINE):
            variant = replace(variant, lifted_lines=variant.lifted_lines | {value})
        elif key.startswith(_BOUND):
            variant = variant.with_bounds({key.removeprefix(_BOUND): value})
        elif key.startswith(_CEILING):
            variable, leaf, slot = key.removeprefix(_CEILING).split()
            ceiling = LeafCeiling(variable, int(leaf), slot, value)
            variant = replace(variant, ceilings=(*variant.ceilings, ceiling))
        else:
            sizes[key] = value
    return sizes, replace(variant, **fields)
