"""A piece of advice before its trial."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum

from conclave.checking.shrinking.changes import Change
from conclave.semantics.results.verdict import Verdict


class Price(IntEnum):
    """What following a suggestion costs. Advice is printed in this order."""

    NOTHING = 0
    ASSUMPTION = 1
    WEAKER_PROPERTY = 2
    DROPPED_PROPERTY = 3


@dataclass(frozen=True)
class Suggestion:
    """``text`` says what to write, and if that has a price, what it gives up. It claims no result.

    change: the model as the author would edit it; None if only the author can write the edit.
    label: names the change in its result: "with *slow_links=0*, termination holds".
    is_guess: whether it is offered only if the trial confirms it.
    retry: given the verdict of a trial that has not helped, returns what to try instead.
    otherwise: what remains to be said if nothing helps.
    """

    text: str
    change: Change | None = None
    label: str = "that"
    price: Price = Price.NOTHING
    is_guess: bool = False
    retry: Callable[[Verdict], Suggestion | None] | None = None
    otherwise: str = ""
