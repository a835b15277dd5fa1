"""The errands of the scouts: all that the search of the counted model and the walks depend on, apart from the model.

Equal errands have equal results, so a report from another process can stand in for the work (``scout.py``).
"""

from collections.abc import Collection, Mapping
from typing import NamedTuple

from conclave.language.data.sizes import INT_SIZE, Size, open_sizes
from conclave.language.model import Model

FEW_STATES = 50_000
"""If the bounded model has more states, the search of the counted copy begins with a spread of 1."""
_MIN_STATES = 400_000
_SHARE = 0.2
"""A search that tests "holds" may explore this share of the states of the bounded model, or ``_MIN_STATES``."""
_FACTOR_IF_UNKNOWN = 10
"""A search for a verdict that is still unknown may explore so many times more."""


class Census(NamedTuple):
    """A search of the counted copy.

    names: the properties to check.
    unknown: those of them that the bounded model leaves unknown.
    is_infinite: whether the states of the model do not end.
    int_size: the size of ``int`` if the spread depends on it, else 0.
    """

    names: tuple[str, ...]
    unknown: frozenset[str]
    is_infinite: bool
    is_large: bool
    max_states: int
    int_size: int


def census_of(
    model: Model, names: Collection[str], states: int | None, unknown: Collection[str] = (), is_infinite: bool = False
) -> Census:
    """states: those of the bounded model, or None if they are too many to count."""
    max_states = max(_MIN_STATES, int(_SHARE * (states or 0)))
    if unknown:
        max_states *= _FACTOR_IF_UNKNOWN

    is_large = (states is None or states > FEW_STATES) and not is_infinite
    sizes = {size.name: value for size, value in open_sizes(model).items()}
    int_size = 0 if is_large and not unknown else sizes.get(INT_SIZE, 0)
    return Census(tuple(names), frozenset(unknown), is_infinite, is_large, max_states, int_size)


class Sample(NamedTuple):
    """The walks in the interpreter.

    names: the properties to test.
    ranges: the sizes that extend ranges from the start.
    is_brief: whether a search has covered the runs in which counters grow together, so that fewer walks suffice.
    """

    names: tuple[str, ...]
    ranges: Mapping[str, int]
    is_brief: bool


class WalkReport(NamedTuple):
    """How the walks of a sample end.

    is_clear: they have met neither a counterexample nor an obstacle.
    is_out_of_work: they still met new states at the end.
    ranges: those of the sample, and those that the walks have extended.
    exceeded: the open sizes at which walks have ended, with their values. The search may enlarge them meanwhile.
    """

    is_clear: bool
    is_out_of_work: bool
    ranges: Mapping[str, int]
    exceeded: Mapping[Size, int]
