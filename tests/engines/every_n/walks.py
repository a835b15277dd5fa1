"""A model whose rules walk around a ring until they find somebody, and whose messages carry sets."""

from __future__ import annotations

from conclave import ANY, Bool, Election, Map, Network, Optional, Range, Record, Set, receive, rule, when


class Walks(Election):
    """No election: each rule is a way to leave a loop early, or to use a set that is a value."""

    claims = ()

    Letter = Record(kind=Range(2), passed=Set(Election.Node), last=Optional(Election.Node))
    busy = Map(Election.Node, Bool)
    chosen = Map(Election.Node, Optional(Election.Node))
    count = Map(Election.Node, Range(3))
    kept = Map(Election.Node, Letter)
    net = Network(Election.Node, carries=Letter, capacity=2, order=ANY)

    @rule(i=Election.Node)
    def begin(self, i: int) -> None:
        when(not self.busy[i])
        self.busy[i] = True
        self.pass_on(i, self.Letter(passed={self.n - 1}))

    @receive(net)
    def hear(self, i: int, sender: int, letter: Record) -> None:
        if i in letter.passed and letter.kind == 0:
            self.chosen[i] = max(j for j in self.Node if j in letter.passed)
            self.kept[i] = letter
        elif letter.last == i or not self.pass_on(i, letter):
            self.busy[i] = False

    def pass_on(self, i: int, letter: Record) -> bool:
        for k in range(1, self.n):
            j = (i + k) % self.n
            if self.count[j] < 2:
                self.net.send(i, j, self.Letter(kind=letter.kind, passed=letter.passed | {i}, last=letter.last))
                return True
        return False

    @rule(i=Election.Node)
    def answer(self, i: int) -> None:
        """One element is taken out of a set."""
        when(self.busy[i] and len(self.kept[i].passed) > 1)
        self.kept[i].passed = self.kept[i].passed - {i}

        self.climb(i)

    def climb(self, i: int) -> None:
        for most in (1, 2):
            if self.count[i] < most:
                self.count[i] += 1
                return

    @rule(i=Election.Node)
    def wake_others(self, i: int) -> None:
        """The rounds before the last one write, too."""
        when(not self.busy[i])
        for j in self.Node:
            if j == i:
                return
            self.busy[j] = True
        self.count[i] = 0  # nobody gets here

    @rule(i=Election.Node)
    def look(self, i: int) -> None:
        """The last of several is noted; a condition that is asked only for some ends the step."""
        for j in self.Node:
            if j != i and not self.busy[j]:
                self.chosen[i] = j
        if self.busy[i] and self.is_free(i):
            self.count[i] += 1

    def is_free(self, i: int) -> bool:
        when(self.count[i] < 2)
        return self.chosen[i] is not None

    @rule(i=Election.Node)
    def rest(self, i: int) -> None:
        when(self.lowest() == i)
        self.count[i] = 0

    def lowest(self) -> int | None:
        for j in self.Node:
            for k in (0, 1):
                if self.busy[j] and self.count[j] <= k:
                    return j
        return None

    def is_leader(self, i: int) -> bool:
        return self.busy[i]

    def leader_of(self, i: int) -> int | None:
        return self.chosen[i]
