"""Spanning tree protocol: root election with BPDUs, hello timers and max age."""

from dataclasses import dataclass

from conclave import Actor, all_but

MAX_AGE = 3


@dataclass(frozen=True, order=True)
class BPDU:
    root: int
    cost: int
    bridge: int


class Bridge(Actor):
    claims = all_but("uniqueness")

    def on_start(self):
        self.ports: dict[int, BPDU] = {}
        self.best = None
        self.recompute()
        self.set_timer("hello", 2)

    def recompute(self):
        offers = [BPDU(b.root, b.cost + 1, j) for j, b in self.ports.items() if b.cost < MAX_AGE]
        best = min([*offers, BPDU(self.me, 0, self.me)])
        if best != self.best:
            self.best = best
            self.leader = best.root
            self.advertise()

    def advertise(self):
        for j in self.others:
            self.send(j, BPDU(self.best.root, self.best.cost, self.me))

    def on_message(self, sender, message):
        self.ports[sender] = message
        self.set_timer(f"age-{sender}", 6)
        self.recompute()

    def on_timeout(self, timer):
        if timer == "hello":
            self.advertise()
            self.set_timer("hello", 2)
        else:
            del self.ports[int(timer.split("-")[1])]
            self.recompute()
