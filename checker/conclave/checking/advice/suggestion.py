"""A piece of advice before its trial."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from conclave.checking.shrinking.changes import Change
from conclave.semantics.results.verdict import Verdict


@dataclass(frozen=True)
class Suggestion:
    """``text`` says what to write. It claims no result.

    change: the model as the author would edit it; None if there is nothing to try.
    label: names the change in its result: "with *ttl=31*, uniqueness holds".
    is_guess: whether it is offered only if the trial confirms it.
    retry: given the verdict of a trial that has not helped, returns what to try instead.
    """

    text: str
    change: Change | None = None
    label: str = "that"
    is_guess: bool = False
    retry: Callable[[Verdict], Suggestion | None] | None = None
