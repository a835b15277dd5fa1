"""Lemmas that Conclave has found for the proof of uniqueness."""

from conclave import lemma
from greeting import Greeting, Kind


class ProvedGreeting(Greeting):
    @lemma(proves="uniqueness")
    def provenance_1(self):
        """If y is in heard[x] and y < x, then leader[y] != y."""
        return all(
            self.leader[y] != y
            for x in self.Node
            for y in self.Node
            if y in self.heard[x] and y < x
        )

    @lemma(proves="uniqueness")
    def in_transit_1(self):
        """If Kind.CALL is in transit from x to y and x < y, then leader[x] != x."""
        return all(
            self.leader[x] != x
            for x in self.Node
            for y in self.Node
            if Kind.CALL in self.net.between(x, y) and x < y
        )

    @lemma(proves="uniqueness")
    def state_1(self):
        """In every state, leader[x] is None or x is in heard[x]."""
        return all(
            self.leader[x] is None or x in self.heard[x]
            for x in self.Node
        )
