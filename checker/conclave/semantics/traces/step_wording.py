"""The words with which an explanation points to the steps of a run."""

from conclave.base.numerals import plural


class StepWording:
    """Names steps by their numbers. A subject whose runs are shown without numbers has a subclass."""

    names_rules = True
    """Whether the names of rules mean anything to the reader."""

    def name(self, number: int) -> str:
        """Return what follows "from", "since" or "up to"."""
        return f"step {number}"

    def during(self, number: int) -> str:
        return f"in step {number}"

    def after(self, number: int) -> str:
        return f"after step {number}"

    def interval(self, first: int, last: int) -> str:
        return f"from step {first} to {last}"

    def at_end(self, length: int) -> str:
        """Return the beginning of a sentence about the last state of a run."""
        return f"After {plural(length, 'step')}"

    def repetition(self, first: int, last: int) -> str:
        if first == last:
            return f"step {first} repeats"
        connective = "and" if last == first + 1 else "to"
        return f"steps {first} {connective} {last} repeat"


BY_NUMBER = StepWording()
