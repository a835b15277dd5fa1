"""Lemmas that Conclave has found for the proof of termination."""

from conclave import lemma, measure
from highest import Highest


class ProvedHighest(Highest):
    @measure
    def measure_1(self, x):
        """Whether not started[x]."""
        return not self.started[x]

    @measure(in_order=True)
    def measure_2(self, y, x):
        """The number of messages on net from x to y, in ascending order of y."""
        return sum(1 for m in self.net.between(x, y))

    @lemma(proves="termination")
    def guard_1(self):
        """If started[x] and x == (n - 1), then elected[x] or (for some a, b: x is in transit from a to b)."""
        return all(
            self.elected[x] or any(x in self.net.between(a, b) for a in self.Node for b in self.Node)
            for x in self.Node
            if self.started[x] and x == (self.n - 1)
        )
