"""PySyncObj as it is, with its thread and its sockets: conclave run examples/pysyncobj_node.py n=3"""

from conclave import Program


class Node(Program):
    raft = None

    def main(self):
        from pysyncobj import SyncObj

        addresses = [f"127.0.0.1:{4000 + node}" for node in range(self.n)]
        self.raft = SyncObj(addresses.pop(self.me), addresses)

    @property
    def leader(self):
        leader = self.raft and self.raft._getLeader()
        return leader and int(leader.port) - 4000

    @property
    def term(self):
        return self.raft.raftCurrentTerm if self.raft else 0
