"""The exceptions by which zones hand a question over to ticks."""

from conclave.base.errors import Position, with_position
from conclave.language.timeouts.waits import NO_TICKS_FOR_INSTANTS

_USE_TIMERS = "replace the instants by timeouts or a Timer with short durations, which ticks can search"


class Undecided(Exception):
    """Zones do not answer a question, for this reason. Ticks may.

    remedy: an imperative that says how zones would answer, if that is known.
    position: the line of the model that is the cause, if there is one.
    """

    def __init__(self, problem: str = "", remedy: str = "", position: Position | None = None) -> None:
        super().__init__(problem)
        self.remedy = remedy
        self.position = position

    def __str__(self) -> str:
        return with_position(super().__str__(), self.position)

    def with_remedy(self) -> str:
        return f"{self}: {self.remedy}" if self.remedy else str(self)

    def without_ticks(self) -> str:
        """Return the reason for an *unknown* of a model with an ``Instant``, which ticks cannot take over."""
        return self.with_remedy() if self.remedy else f"{self}, and {NO_TICKS_FOR_INSTANTS}: {_USE_TIMERS}"


class UnrealPath(Undecided):
    """The clocks of the model do not follow a path whose phases are stretched by a ``drift_rate``."""

    def __str__(self) -> str:
        return (
            "the setting lies at the border for this drift_rate: such a run exists if each timer drifts by itself, but "
            "none was found with one rate for each clock; give the timers that race a wider margin, or a smaller unit"
        )


class NeverSettles(Undecided):
    """No run without faults has come to rest with a leader."""


class UnsupportedTime(Undecided):
    """A model uses a timer in a way that phases cannot express. The message names the timer and the use."""
