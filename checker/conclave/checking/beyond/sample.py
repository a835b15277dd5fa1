"""What the walks in the interpreter depend on, and how they end. It imports little, since a check begins with it."""

from collections.abc import Mapping
from typing import NamedTuple

from conclave.checking.asking.background import Key, key_of
from conclave.language.model import Model

WALKS = "walks"
RANDOM_RUNS = "random runs"
"""The name of that engine in ``--plan``."""


class WalksBeyond(NamedTuple):
    """The walks that test the named properties.

    ranges: the sizes that extend ranges from the start.
    is_brief: whether a search has covered the runs in which counters grow together, so that fewer walks suffice.
    has_walks: if not, only the counterexamples of a search are repeated. Walks would not begin at a settled cluster.
    """

    names: tuple[str, ...]
    ranges: Mapping[str, int]
    is_brief: bool
    has_walks: bool = True


class WalkReport(NamedTuple):
    """How walks end that have found no violation.

    is_out_of_work: they still met new states at the end.
    ranges: those of the sample, and those that the walks have extended.
    """

    is_out_of_work: bool
    ranges: Mapping[str, int]


def walks_key(model: Model, sample: WalksBeyond) -> Key:
    """Walks that began before the search had found the sizes count only if they were taken in the same lifted model."""
    from conclave.checking.lifted.lifting import lift

    return key_of(RANDOM_RUNS, lift(model, sample.ranges) or model, sample.names, sample.is_brief)
