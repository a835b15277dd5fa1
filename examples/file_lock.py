"""A lock of filelock, unmodified. It holds; with early=true, a node still leads after it has released the lock."""

import time

from filelock import FileLock

from conclave import Param, Program


class Node(Program):
    shared = "/var/lock"
    claims = ("uniqueness",)
    early = Param(False)

    def main(self):
        with FileLock("/var/lock/leader", poll_interval=1):
            self.leader = self.me
            time.sleep(1)
            self.leader = self.me if self.early else None
        self.leader = None
