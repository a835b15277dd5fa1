"""``FailureDetector``: a mix-in on top of ``Crashes`` that gives each node an unreliable failure detector.

The detector classes follow Chandra and Toueg, "Unreliable Failure Detectors for Reliable Distributed Systems", 1996.
"""

from conclave.language.data.domains import Bool, Map, Range, Var
from conclave.language.faults.crashes import Crashes
from conclave.language.params import UNLIMITED, Param
from conclave.language.partitions import Partitions
from conclave.language.rules import fault, rule, when


class FailureDetector(Partitions):
    """A failure detector at each node: ``suspects(i, j)`` is whether ``i`` suspects that ``j`` is down.

    A crashed node is always suspected immediately, though a rule that reacts to this can be arbitrarily late. With
    ``wrong_suspicions=0``, the detector is *perfect* and adds no state bits. Otherwise it wrongly suspects a live node
    up to that many times per run (``UNLIMITED``: without limit). Each wrong suspicion is eventually revoked
    (``trust_again``, weakly fair), so the detector is *eventually perfect* in a run with finitely many of them.
    ``suspected[i][j]`` is true during a wrong suspicion. A rule may set it to False, as when ``i`` hears from ``j``.

    Example::

        class Monitor(FailureDetector):
            has_alerted = Var(bool)

            @rule(i=FailureDetector.Node)
            def alert(self, i):
                when(not self.has_alerted and self.suspects(i, 0))
                self.has_alerted = True

            @invariant
            def no_false_alarm(self):
                return not (self.has_alerted and self.is_alive(0))

        assert check(Monitor, n=2, crashes=1).holds
        assert not check(Monitor, n=2, wrong_suspicions=1).holds
    """

    wrong_suspicions = Param(0, "wrong suspicions of live nodes in a run", least=0, unlimited=True)

    suspected = Map(Crashes.Node, Map(Crashes.Node, Bool))  # suspected[i][j]: i wrongly suspects j
    wrong_suspicions_left = Var(
        Range(lambda m: max(m.wrong_suspicions, 0) + 1), initial=lambda m: max(m.wrong_suspicions, 0)
    )

    def suspects(self, i: int, j: int) -> bool:
        """Return whether ``i`` suspects ``j``: ``j`` is down, unreachable in either direction, or wrongly suspected."""
        return not self.alive[j] or self.suspected[i][j] or not (self.reaches(i, j) and self.reaches(j, i))

    @fault(i=Crashes.Node)
    def crash(self, i: int) -> None:
        """A node crashes. The messages in transit to it are lost, and wrong suspicions by it or of it end."""
        super().crash(i)
        for j in self.Node:
            self.suspected[i][j] = False
            self.suspected[j][i] = False

    @fault(i=Crashes.Node, j=Crashes.Node)
    def suspect_wrongly(self, i: int, j: int) -> None:
        """The failure detector of ``i`` wrongly suspects the live node ``j``."""
        when(i != j and self.alive[i] and self.alive[j] and not self.suspected[i][j])
        if self.wrong_suspicions != UNLIMITED:
            when(self.wrong_suspicions_left > 0)
            self.wrong_suspicions_left -= 1
        self.suspected[i][j] = True

    @rule(i=Crashes.Node, j=Crashes.Node)
    def trust_again(self, i: int, j: int) -> None:
        """The failure detector of ``i`` hears from ``j`` and stops suspecting it."""
        when(self.suspected[i][j])
        self.suspected[i][j] = False
