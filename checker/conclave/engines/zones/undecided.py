"""The exceptions by which zones hand a question over to ticks."""


class Undecided(Exception):
    """Zones do not answer a question, for this reason. Ticks may."""


class UnrealPath(Undecided):
    """The clocks of the model do not follow a path whose phases are stretched by a ``drift_rate``."""

    def __str__(self) -> str:
        return (
            "the setting lies at the border for this drift_rate: such a run exists if each timer drifts by itself, but "
            "none was found with one rate for each clock; give the timers that race a wider margin, or a smaller unit"
        )


class UnsupportedTime(Undecided):
    """A model uses a timer in a way that phases cannot express. The message names the timer and the use."""
