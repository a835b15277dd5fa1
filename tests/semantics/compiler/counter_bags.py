"""A model whose bags change their order when a crash takes their counters away."""

from conclave import Bag, Counter, Crashes, Map, Record, rule, when


class Logs(Crashes):
    """The terms order a log, and without them its flags order it the other way round."""

    Term = Counter(spread=2)
    Entry = Record(is_first=bool, term=Term)
    term = Map(Crashes.Node, Term)
    log = Map(Crashes.Node, Bag(Entry, most=2))

    @rule(i=Crashes.Node)
    def append(self, i: int) -> None:
        when(len(self.log[i]) < 2)
        self.log[i].add(self.Entry(is_first=len(self.log[i]) == 0, term=self.term[i]))
        self.term[i] += 1
