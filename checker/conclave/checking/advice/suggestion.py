"""A piece of advice before its trial."""

from dataclasses import dataclass

from conclave.checking.shrinking.changes import Change


@dataclass(frozen=True)
class Suggestion:
    """``text`` says what to write. It claims no result.

    change: the model as the author would edit it; None if there is nothing to try.
    label: names the change in its result: "with *ttl=31*, uniqueness holds".
    is_guess: whether it is offered only if the trial confirms it.
    """

    text: str
    change: Change | None = None
    label: str = "that"
    is_guess: bool = False
