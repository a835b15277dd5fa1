"""kazoo's lock, unmodified. With wrong=true, a node ignores that it has not got it; with pauses=1, it loses it."""

from kazoo.client import KazooClient

from conclave import Param, Party, Program, ZooKeeperServer


class Worker(Program):
    store = Party("zookeeper", actor=ZooKeeperServer)
    wrong = Param(False, "do not wait for the lock")
    claims = ("uniqueness",)

    def main(self):
        client = KazooClient(timeout=6)
        client.start()
        client.Lock("/leader").acquire(blocking=not self.wrong)
        self.leader = self.me
