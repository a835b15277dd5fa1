"""A piece of advice before its trial."""

from dataclasses import dataclass

from conclave.explaining.shrinking.changes import Change


@dataclass(frozen=True)
class Suggestion:
    """A change to try. Nothing of it is printed unless a property then holds.

    change: the model as the author would edit it.
    label: names the change in its result: "with *ttl=31*, uniqueness holds".
    sums: the contest from which the change is computed, if any.
    fallback: tried if no property holds with this change.
    """

    change: Change
    label: str
    sums: str = ""
    fallback: Suggestion | None = None
