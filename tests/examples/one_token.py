"""A model whose invariant follows from its lemmas."""

from conclave import Crashes, Map, invariant, lemma, rule, when


class Token(Crashes):
    """A node takes the token if no node has it."""

    has = Map(Crashes.Node, bool)
    works = Map(Crashes.Node, bool)

    @rule(i=Crashes.Node)
    def take(self, i: int) -> None:
        when(not any(self.has[j] for j in self.Node))
        self.has[i] = True

    @rule(i=Crashes.Node)
    def work(self, i: int) -> None:
        when(self.has[i] and not self.works[i])
        self.works[i] = True

    @invariant
    def one_works(self) -> bool:
        return not any(self.works[i] and self.works[j] for i in self.Node for j in self.Node if i != j)

    @invariant
    def only_the_low_work(self) -> bool:
        return all(i < 2 for i in self.Node if self.works[i])

    @lemma
    def one_has(self) -> bool:
        """At most one node has the token."""
        return not any(self.has[i] and self.has[j] for i in self.Node for j in self.Node if i != j)

    @lemma
    def workers_have(self) -> bool:
        """A node that works has the token."""
        return all(self.has[i] for i in self.Node if self.works[i])
