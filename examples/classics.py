"""Three elections as actors. Each has exactly the states and transitions of the shipped model of the same name.

conclave run examples/classics.py:Bully n=3 crashes=1
conclave run examples/classics.py:ChangRoberts n=4      # as chang-roberts identities=4,3,2,1
"""

from dataclasses import dataclass, replace

from conclave import Actor


class ChangRoberts(Actor):
    """Identities fall along the ring, which is the worst case."""

    announces = False

    def on_start(self):
        self.leader, self.takes_part = None, False
        self.set_timer("stand")

    def on_timeout(self, timer):
        self.forward(self.n - self.me)

    def on_message(self, sender, identity):
        own_identity = self.n - self.me
        if identity == own_identity:
            self.leader, self.takes_part = self.me, True
            self.cancel_timer("stand")
        elif identity > own_identity or not self.takes_part:
            self.forward(max(identity, own_identity))

    def forward(self, identity):
        self.leader, self.takes_part = None, True
        self.cancel_timer("stand")
        self.send((self.me + 1) % self.n, identity)

    def is_rightful(self):
        return self.me == 0


@dataclass(frozen=True)
class Token:
    winner: int | None = None
    visited: frozenset = frozenset()


class Ring(Actor):
    """A token collects the live nodes, and a second round announces the highest."""

    def on_start(self):
        self.follow(None)

    def on_timeout(self, timer):
        if self.leader is None or self.suspects(self.leader):
            self.leader = None
            self.on_message(self.me, Token())
        else:
            self.set_timer("notice")

    def on_message(self, sender, token):
        match token:
            case Token(None, visited):
                if self.me in visited or not self.forward(token):
                    self.on_message(self.me, Token(max(visited | {self.me})))
            case Token(winner, visited) if self.me not in visited:
                self.follow(winner)
                self.forward(token)

    def follow(self, leader):
        self.leader = leader
        self.set_timer("notice")

    def forward(self, token):
        j = self.me
        while (j := (j + 1) % self.n) != self.me:
            if not self.suspects(j):
                self.send(j, replace(token, visited=token.visited | {self.me}))
                return True
        return False

    def is_rightful(self, actors):
        return all(other.me <= self.me for other in actors)


class TimedBully(Actor):
    """The highest live node leads. Its timeouts are right if messages take less than a tick."""

    patience = {"notice": None, "no_answer": 1, "no_coordinator": 2}

    def on_start(self):
        self.enter("notice")

    def on_restart(self):
        self.elect()

    def on_timeout(self, timer):
        if timer == "no_answer":
            self.win()
        elif self.leader is None or self.suspects(self.leader):
            self.elect()
        else:
            self.enter("notice", self.leader)

    def on_message(self, sender, message):
        match message:
            case "ELECTION":
                self.send(sender, "ANSWER")
                if self.phase == "notice":
                    self.elect()
            case "ANSWER" if self.phase == "no_answer":
                self.enter("no_coordinator")
            case "COORDINATOR":
                self.enter("notice", sender)

    def enter(self, phase, leader=None):
        for timer in self.patience:
            self.cancel_timer(timer)
        self.phase, self.leader = phase, leader
        self.set_timer(phase, self.patience[phase])

    def elect(self):
        self.enter("no_answer")
        for j in range(self.me + 1, self.n):
            self.send(j, "ELECTION")
        if self.me == self.n - 1:
            self.win()

    def win(self):
        self.enter("notice", self.me)
        for j in range(self.me):
            self.send(j, "COORDINATOR")

    def is_rightful(self, actors):
        return all(other.me <= self.me for other in actors)


class Bully(TimedBully):
    """The same without ticks: a timer may expire at any time at which what it waits for cannot come."""

    patience = dict.fromkeys(TimedBully.patience)

    def awaits_message(self, timer, source, target, message):
        if timer == "notice":
            return source == self.leader and source != self.me
        reply = "ANSWER" if timer == "no_answer" else "COORDINATOR"
        return (message == "ELECTION" and target > self.me) or (message == reply and source > self.me)

    def awaits_actor(self, timer, other):
        return timer == "no_coordinator" and other.me > self.me and other.phase != "notice"
