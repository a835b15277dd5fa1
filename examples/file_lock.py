"""A lock of filelock, unmodified. It holds; with tidy=true, a node deletes the file that another has locked."""

import time
from pathlib import Path

import filelock

from conclave import Param, Program


class Node(Program):
    shared = "/var/lock"
    claims = ("uniqueness",)
    tidy = Param(False)

    def main(self):
        if self.tidy:
            Path("/var/lock/leader").unlink(missing_ok=True)
        with filelock.FileLock("/var/lock/leader", poll_interval=1):
            self.leader = self.me
            time.sleep(1)
            self.leader = None
