"""PySyncObj 0.3.17, unmodified, with a fake transport, clock and files. No client sends commands.

conclave run examples/pysyncobj_adapter.py crashes=1 restarts=1 room=2
conclave run examples/pysyncobj_adapter.py crashes=1 restarts=1 room=2 journal=true
"""

from types import SimpleNamespace

from pysyncobj import SyncObj, SyncObjConf, journal, syncobj
from pysyncobj.node import Node
from pysyncobj.transport import Transport

from conclave import Actor, Param
from conclave.actors.runtime import running

NEVER = float("inf")


class Wire(Transport):
    def send(self, node, message):
        running().send(node.id, message)
        return True


class File:
    """A fake for both files of the library's FileJournal."""

    def __init__(self, name, defaultContent=b""):
        running().disk.setdefault(name, defaultContent)

    def read(self, at, size):
        return running().disk["log"][at : at + size]

    def write(self, at, data):
        old = running().disk["log"]
        running().disk["log"] = old[:at] + data + old[at + len(data) :]

    def getMeta(self):
        return dict(running().disk["log.meta"])

    def storeMeta(self, meta):
        running().disk["log.meta"] = tuple(sorted(meta.items()))


journal.ResizableFile = journal.MetaStorer = File
syncobj.monotonicTime = lambda: running().now
syncobj.random = SimpleNamespace(random=lambda: 0.5)
syncobj.createPoller = lambda kind: SimpleNamespace(poll=bool)
syncobj.globalDnsResolver = lambda: SimpleNamespace(setTimeouts=max, setPreferredAddrFamily=bool)


class Member(Actor):
    """A SyncObj. Each of its ticks lasts longer than all timeouts that are on, and may come at any time."""

    journal = Param(False, "whether the SyncObj has a journal file")
    terms = Param(1, "the last term that the checker looks at", least=1)

    claims = ("uniqueness",)
    term = property(lambda self: self.raft._getTerm())
    leader = property(lambda self: getattr(self.raft._getLeader(), "id", None))

    def on_start(self):
        self.now, self.wire = 0, Wire(None, None, None)
        file = "log" if self.journal else None
        conf = SyncObjConf(autoTick=False, journalFile=file, leaderFallbackTimeout=NEVER, logCompactionMinTime=NEVER)
        self.raft = SyncObj(Node(self.me), map(Node, self.others), conf, transport=self.wire)
        for j in self.others:
            self.wire._onNodeConnected(Node(j))
        self.raft.doTick()
        self.set_timer("tick")

    def on_timeout(self, timer):
        self.now += 2
        self.raft.doTick()
        self.set_timer("tick")

    def on_message(self, sender, message):
        self.wire._onMessageReceived(Node(sender), message)

    def is_within(self):
        return self.term <= self.terms

    def state(self):
        """Return the library's state without constants and timestamps, which have all passed by the next tick."""
        unread = ("Time", "Deadline", "numOneSecondDumps", "conf", "transport", "properies", "serializer")
        return {name: value for name, value in vars(self.raft).items() if not name.endswith(unread)}
