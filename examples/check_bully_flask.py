"""conclave run examples/check_bully_flask.py n=3 partitions=1 --property uniqueness"""

from conclave import Program


class Node(Program):
    script = "bully_flask.py"

    def arguments(self):
        return [self.me, self.n]

    @property
    def leader(self):
        return self.globals.get("coordinator")
