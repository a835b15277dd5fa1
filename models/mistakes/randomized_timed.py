"""Known bugs in the randomized election with heartbeats."""

from conclave.models.randomized_timed import RandomizedTimed


class StaleNumbers(RandomizedTimed):
    """A node keeps the numbers of the last round, and expects the new ones to overwrite them.

    That works without faults, since all nodes send a number in every round. But a crashed leader sends no further
    number, so its winning one counts in all later rounds. The others tie with it or follow the crashed node, forever.
    """

    shows = "recovery"
    where = {"n": 3, "crashes": 1}

    def clear_numbers(self, i: int) -> None:
        pass
