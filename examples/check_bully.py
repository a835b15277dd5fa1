"""A script with threads and UDP, unmodified. With losses=1, two nodes lead."""

from conclave import Program


class Node(Program):
    script = "bully_udp.py"

    def arguments(self):
        return [self.me, self.n]

    @property
    def leader(self):
        return self.globals.get("coordinator")
