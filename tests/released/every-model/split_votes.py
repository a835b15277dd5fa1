from conclave import invariant
from conclave.models.raft_timeouts import RaftTimeouts


class SplitVotes(RaftTimeouts):
    @invariant
    def no_split(self):
        return self.is_decided() or any(self.vote[i] is None for i in self.Node)
