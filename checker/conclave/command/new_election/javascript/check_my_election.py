"""Tells Conclave how to start the election in ``election.cjs``."""

from conclave import Executable, Param


class MyElection(Executable):
    """A node that leads a term if a majority has voted for it."""

    command = "node adapter.cjs"
    needs_majority = True

    durable = Param(True, "whether a node still has its term and its vote after a restart")
    leader_within = Param(3, "seconds after the last fault")
    terms = Param(1, "the last term of an exhaustive search")

    def is_within(self):
        return self.term <= self.terms
