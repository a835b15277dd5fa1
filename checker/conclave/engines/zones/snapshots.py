"""Says which saved zones a search can resume: those of the same ``FORMAT``, and of a space with the same digest.

``ZoneSpace`` and ``ZoneSearch`` each save their own state. ``counters`` returns a few numbers, ``arrays`` returns views
of the memory, and ``restore`` takes both back. For example, this continues a search in a new space::

    def loader(arrays):
        def load(views):
            for name, view in views.items():
                view[:] = arrays[name]

        return load

    assert digest_of(space) == saved_digest
    if space.move_heap(saved_address):
        space.restore(space_counters, loader(space_arrays))
        search.restore(search_counters, loader(search_arrays))

The records in the heap refer to each other by their addresses. A resumed space moves its heap to the saved address, so
that no record has to be rewritten. ``checking/adapters/explorer/zones/resuming.py`` does all this with a checkpoint.
"""

import hashlib
from collections.abc import Mapping
from typing import Any

from conclave.engines.zones.search import level_costs
from conclave.engines.zones.space import ZoneSpace

FORMAT = 1
"""The number of what a snapshot's bytes mean: the records, the packing of matrices, the hash of locations, the arrays
and the counters. Raise it with any change to these, and with a correction of the search that leaves saved zones wrong.
``tests/released/test_saved_zones.py`` watches it."""
FORMAT_KEY = "format_of_zones"
"""The key of that number in the manifest of a checkpoint."""


def format_of(manifest: Mapping[str, Any]) -> int | None:
    """Return the format of the zones in a checkpoint. Version 0.13.0 wrote format 1 without its number."""
    if FORMAT_KEY in manifest:
        return int(manifest[FORMAT_KEY])
    return 1 if manifest.get("version") == "0.13.0" else None


def digest_of(space: ZoneSpace) -> str:
    """Return a hash of all that determines the zones: the steps, clocks, guards, symmetries and initial states."""
    automaton = space.automaton
    tables = [*space.move_tables.values(), space.initial_states, level_costs(space)]
    tables += [renaming.old_nodes for renaming in space.renamings]
    kinds = [move.kind.name for move in automaton.moves]
    facts = space.native.assembly, space.clock_code, kinds, automaton.is_folded, automaton.timing.latency
    return hashlib.sha256(repr((facts, [table.tolist() for table in tables])).encode()).hexdigest()
