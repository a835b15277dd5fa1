"""What a verdict leaves out. ``semantics/results/covering.py`` decides whether it is an answer nevertheless."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum

from conclave.base.numerals import plural


class LimitKind(Enum):
    """Why some runs are left out. The values are those of ``--json``."""

    WITHIN = "within"
    SPREAD = "spread"
    LAST_TICK = "last tick"
    CAPACITY = "capacity"
    """Runs that overflow a link or a queue of a given size, which is a model error."""
    OPEN_SIZE = "open size"
    """Runs that outgrow the value that Conclave chose for an open size. They are ordinary runs of the model."""
    MODEL_ERRORS = "model errors"
    DUPLICATES = "duplicates"
    """Runs that duplicate a message on a full link of a given capacity. That step is disabled, and no model error."""
    RACES = "races"
    """Runs with more races than the user has asked for."""
    SETTLED = "settled"
    """Runs that do not pass through the settled cluster at which the search has begun."""
    TIMING = "timing"
    """Runs that break the conditions of the verdict's assumptions. It only shows these (``assumptions.py``)."""


@dataclass(frozen=True)
class Limit:
    """One restriction of the runs that a verdict is about.

    text: for a bound its condition, "term[i] < 2"; otherwise the runs that remain, "runs without a model error".
    is_of_engine: whether only the engine has this bound, so that the model has runs beyond it.
    cuts: the rules that a bound may cut off; empty if that is not known.
    is_on_link: whether its condition reads what is in transit.
    chosen: the name of a number and its bound, if Conclave has put this ``within`` into the model.
    """

    kind: LimitKind
    text: str
    is_of_engine: bool = False
    cuts: frozenset[str] = field(default=frozenset(), compare=False)
    is_on_link: bool = field(default=False, compare=False)
    chosen: tuple[str, int] | None = field(default=None, compare=False)

    @property
    def is_horizon(self) -> bool:
        """Whether it cuts runs short, rather than leaving out runs that fail."""
        return self.kind in (LimitKind.WITHIN, LimitKind.SPREAD, LimitKind.LAST_TICK)

    @property
    def excludes_errors(self) -> bool:
        """Whether it leaves out runs that end in a model error or an overflow."""
        return self.kind in (LimitKind.CAPACITY, LimitKind.OPEN_SIZE, LimitKind.MODEL_ERRORS)


ANY_SIZE = "of the sizes that were searched"
"""The bound that a run passes in a model that grows without one of its own."""
WITHOUT_FULL_LINKS = Limit(LimitKind.CAPACITY, "runs without a full link or queue")
WITHOUT_MODEL_ERRORS = Limit(LimitKind.MODEL_ERRORS, "runs without a model error")
ROOM_FOR_DUPLICATES = Limit(LimitKind.DUPLICATES, "runs without a duplicate on a full link")
FROM_SETTLED = Limit(LimitKind.SETTLED, "runs from a settled cluster")
BARRED = Limit(LimitKind.WITHIN, "no barred step is taken")
"""Cuts off the steps that a copy bars (``language/barring.py``). It is a part of the question, and limits no answer."""


def without_bars(bounds: Iterable[Limit]) -> tuple[Limit, ...]:
    return tuple(bound for bound in bounds if bound != BARRED)


def limit_of_races(races: int) -> Limit:
    return Limit(LimitKind.RACES, f"runs with up to {plural(races, 'race')}")


def chosen_among(limits: Iterable[Limit]) -> dict[str, int]:
    """Return the bounds that Conclave has chosen, by the names of their numbers."""
    return dict(limit.chosen for limit in limits if limit.chosen)


def describe_bounds(limits: Iterable[Limit]) -> str:
    """Return the conditions of the limits that make up the horizon; empty if there are none."""
    return " and ".join(limit.text for limit in limits if limit.is_horizon)
