"""The exceptions by which zones hand a question over to ticks."""


class Undecided(Exception):
    """Zones do not answer a question, for this reason. Ticks may."""


class UnsupportedTime(Undecided):
    """A model uses a timer in a way that phases cannot express. The message names the timer and the use."""
