"""Known bugs in elections by numbered files."""

from conclave import Bool, Election, Map, override, rule, when
from conclave.models.latch import Latch, Phase


class WatchedTooLate(Latch):
    """A client watches a file without asking whether it still exists, and waits forever if it is gone.

    If the file is deleted between listing and watching, no event ever comes. ZooKeeper's recipe *leader election* says
    to list the files again in that case.
    """

    shows = "termination"
    where = {"n": 2, "party_cuts": 1}

    def missed(self, i: int) -> Phase:
        return Phase.WAIT


class LeadsUntilTold(Latch):
    """A leader that has lost its connection leads until the service tells it that its session has ended.

    The service cannot tell it while the connection is lost, and lets the next client lead meanwhile. In ``latch``, a
    leader steps down by its own clock.
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1}

    give_up = override(None)  # type: ignore[assignment]

    def holds_session(self, i: int) -> bool:
        return self.expects_session[i]


class OwnFileUnchecked(Latch):
    """A client leads once all older files are gone, without checking that its own file still exists.

    If its session ends while it waits, it leads beside a client that came later. ``Election.Campaign`` of etcd 3.7 does
    that (https://github.com/etcd-io/etcd/issues/11051), so its caller has to cancel it when the session ends.
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1}

    is_older = Map(Election.Node, Map(Election.Node, Bool))  # [i][j]: j still has a file from before i's
    is_orphaned = Map(Election.Node, Bool)  # the session has ended, and the client still waits

    def create(self, i: int) -> None:
        for j in self.Node:
            self.is_older[i][j] = self.position(j) is not None
        super().create(i)

    def delete(self, i: int) -> None:
        super().delete(i)
        for j in self.Node:
            self.is_older[j][i] = False

    def on_expired(self, i: int) -> None:
        self.is_orphaned[i] = self.phase[i] not in (Phase.CREATE, Phase.LEAD)
        self.phase[i] = Phase.WAIT if self.is_orphaned[i] else Phase.CREATE

    @rule(i=Election.Node)
    def find_no_older_file(self, i: int) -> None:
        when(self.is_orphaned[i] and self.can_call(i) and not any(self.is_older[i][j] for j in self.Node))
        self.is_orphaned[i] = False
        self.phase[i] = Phase.LEAD

    def forget(self, i: int) -> None:
        self.is_orphaned[i] = False
        self.phase[i] = Phase.CREATE


class Herd(Latch):
    """Every client watches the leader's file, so that all of them wake up at once.

    Only one of them can lead next. ZooKeeper's recipe *leader election* calls this the herd effect, and has each client
    watch the file just before its own.
    """

    shows = "one wakes up"
    where = {"n": 3, "party_cuts": 1}

    def watched(self, place: int) -> int:
        return 0


class FileReplaced(Latch):
    """A client that misses the file before its own deletes its own, and creates another one; so does the next client.

    The clients replace their files (znodes) in turn, and none ever leads. Apache Curator had this bug, which was seen
    in Apache Flink: CURATOR-645, 2022 (https://github.com/apache/curator/issues/1161).
    """

    shows = "termination"
    where = {"n": 2, "party_cuts": 1}

    def missed(self, i: int) -> Phase:
        self.delete(i)
        return Phase.CREATE


class OldFileCounts(Latch):
    """After a reconnect, one thread deletes the old file while another one takes it for the lowest.

    The client then leads by a file (znode) that is gone, and the next client leads, too. Apache Curator had this bug:
    CURATOR-653, 2021 (https://github.com/apache/curator/pull/398).
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1}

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
