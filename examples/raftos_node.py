"""raftos 0.2.6 (asyncio, UDP, files), unmodified. With crashes=1 restarts=1, a node forgets its vote."""

import raftos

from conclave import Program


class Node(Program):
    claims = ("uniqueness",)
    term = property(lambda self: raftos.server.Node.nodes[0].state.storage.term)
    leader = property(lambda self: self.me if isinstance(raftos.State.leader, raftos.state.Leader) else None)

    async def main(self):
        raftos.server.asyncio.Queue = lambda loop: raftos.server.asyncio.queues.Queue()  # for Python 3.10 on
        timing = {"heartbeat_interval": 1, "step_down_missed_heartbeats": 1, "election_interval_spread": 1}
        raftos.configure({"serializer": raftos.serializers.JSONSerializer, **timing})
        await raftos.register(f"127.0.0.1:{8000 + self.me}", cluster=[f"127.0.0.1:{8000 + j}" for j in self.others])

    def is_within(self):
        return self.term <= 1 and getattr(raftos.State.leader, "request_id", 0) <= 1
