"""SWIM membership (ping, ack, suspect, refute) with the lowest live member as leader."""

from dataclasses import dataclass

from conclave import Actor


@dataclass
class Member:
    state: str = "alive"
    incarnation: int = 0


class Swim(Actor):
    def on_start(self):
        self.members = {j: Member() for j in self.others}
        self.incarnation = 0
        self.target = None
        self.last = self.me
        self.elect()
        self.set_timer("probe", 1)

    def elect(self):
        self.leader = min([self.me, *(j for j, m in self.members.items() if m.state != "dead")])

    def on_timeout(self, timer):
        if self.target is not None:
            m = self.members[self.target]
            m.state = {"alive": "suspect", "suspect": "dead", "dead": "dead"}[m.state]
            self.elect()
        live = [j for j, m in self.members.items() if m.state != "dead"]
        self.target = min(live, key=lambda j: (j - self.last - 1) % self.n, default=None)
        if self.target is not None:
            self.last = self.target
            m = self.members[self.target]
            self.send(self.target, {"type": "ping", "suspected": m.state == "suspect", "inc": m.incarnation})
        self.set_timer("probe", 1)

    def on_message(self, sender, message):
        if message["type"] == "ping":
            if message["suspected"] and message["inc"] >= self.incarnation:
                self.incarnation = message["inc"] + 1
            self.send(sender, {"type": "ack", "inc": self.incarnation})
        else:
            if sender == self.target:
                self.target = None
            if message["inc"] > self.members[sender].incarnation:
                self.members[sender] = Member("alive", message["inc"])
                self.elect()
