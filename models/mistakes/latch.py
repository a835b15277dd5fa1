"""Known bugs in elections by numbered files."""

from __future__ import annotations

from conclave import Bool, Election, Map, override, rule, when
from conclave.models.latch import Latch, Phase


class WatchedTooLate(Latch):
    """A client watches a file without asking whether it still exists, and waits forever if it is gone.

    The recipe of ZooKeeper says to go back to the list in that case.
    """

    shows = "termination"
    where = {"n": 2, "cuts": 1}

    def missed(self, i: int) -> Phase:
        return Phase.WAIT


class LeadsUntilTold(Latch):
    """A leader that has lost its connection leads until the service tells it that its session has ended.

    The service cannot tell it while the connection is lost, and gives the lead to somebody else meanwhile.
    """

    shows = "uniqueness"
    where = {"n": 2, "cuts": 1}

    give_up = override(None)  # type: ignore[assignment]

    def holds_session(self, i: int) -> bool:
        return self.expects_session[i]


class Herd(Latch):
    """Every client watches the leader's file, so that all of them wake up at once.

    The recipe of ZooKeeper calls this the herd effect.
    """

    shows = "one wakes up"
    where = {"n": 3, "cuts": 1}

    def watched(self, place: int) -> int:
        return 0


class FileReplaced(Latch):
    """A client that misses the file before its own deletes its own, and creates another one; so does the next client.

    Apache Curator (CURATOR-645, 2022), seen in Apache Flink.
    """

    shows = "termination"
    where = {"n": 2, "cuts": 1}

    def missed(self, i: int) -> Phase:
        self.delete(i)
        return Phase.CREATE


class OldFileCounts(Latch):
    """After a reconnect, one thread deletes the old file while another one takes it for the lowest.

    Apache Curator (CURATOR-653, 2021).
    """

    shows = "uniqueness"
    where = {"n": 2, "cuts": 1}

    resets = Map(Election.Node, Bool)

    def on_lost(self, i: int) -> None:
        if self.phase[i] == Phase.LEAD:
            self.phase[i] = Phase.LIST

    def on_back(self, i: int) -> None:
        self.resets[i] = self.position(i) is not None

    @rule(i=Election.Node)
    def reset(self, i: int) -> None:
        when(self.resets[i] and self.can_call(i))
        self.resets[i] = False
        self.delete(i)
        if self.phase[i] != Phase.LEAD:
            self.phase[i] = Phase.CREATE

    def on_expired(self, i: int) -> None:
        super().on_expired(i)
        self.resets[i] = False
