"""Classes for the tests of live runs of executable nodes."""

import sys

from conclave import Actor, Executable, Param, Party, invariant, reachable


def scripted(role):
    return sys.executable, "-S", "nodes/scripted.py", role


class Voter(Executable):
    command = (sys.executable, "-S", "nodes/voter.py")
    needs_majority = True
    leader_within = Param(3)

    stores_vote = Param(True, "whether a restart keeps the vote")
    counts_voters = Param(True, "whether a duplicated vote counts once")
    uses_advance = Param(False, "whether it keeps its own deadlines")
    reports_state = Param(False, "whether replies have a state")

    @invariant
    def stores_its_term(self):
        return self.term == (self.disk or {"term": 0})["term"]


class Stream(Executable):
    command = scripted("stream")
    claims = ()
    limit = Param(10, "the longest latency that is expected")

    @invariant
    def in_time(self):
        return self.values["slowest"] <= self.limit

    @invariant
    def in_order(self):
        return not self.values["reordered"]


class Ranged(Executable):
    command = scripted("timer")
    claims = ()

    @invariant
    def in_range(self):
        return self.values["took"] in (None, 100, 101, 102, 103, 104)

    @reachable
    def least(self):
        return self.values["took"] == 100

    @reachable
    def most(self):
        return self.values["took"] == 104


class Sleeper(Executable):
    command = scripted("sleeper")
    claims = ("uniqueness",)
    wakes = Param(1000, "when it begins to lead")
    leader_within = Param(1)

    @invariant
    def small_steps(self):
        return self.values["longest"] <= 20


class Chief(Executable):
    command = scripted("chief")
    needs_majority = True
    leader_within = 1


class Lives(Executable):
    command = scripted("lives")
    claims = ()

    @invariant
    def own_seeds(actors):
        return len({one.values["seed"] for one in actors if not one.values["repeated"]}) == len(actors)

    @reachable
    def third_life(self):
        return len(self.disk) == 3


class Store(Actor):
    def on_start(self):
        self.holder = None

    def on_message(self, sender, message):
        assert message == {"op": "get"}
        if self.holder in (None, sender):
            self.holder = sender
            self.set_timer("lease", 1000)
        self.send(sender, {"holder": self.holder})

    def on_timeout(self, timer):
        self.holder = None


class Lease(Executable):
    command = scripted("lease")
    claims = ("uniqueness",)
    store = Party("store", actor=Store)
    hold = Param(900, "for how long a grant lets it lead")

    @invariant
    def holds_the_lease(actors):
        return all(actors.store.holder == one.me for one in actors if one.leader == one.me)


class Patient(Lease):
    command = scripted("patient")
    deadline = Param(400, "for how long a request waits for its answer")


class Handover(Executable):
    command = scripted("handover")
    takes_over = Param(1060)


class Standby(Executable):
    command = scripted("standby")


class Counter(Executable):
    command = scripted("counter")
    waits = Param(False, "whether it counts only after a first beat")


class CounterWithMajority(Counter):
    needs_majority = True


class Rival(Executable):
    command = scripted("rival")
    backoff = Param(0, "for how long the second of two leaders waits until it gives way; 0 for ever")


class Turns(Executable):
    command = scripted("turns")
    hold = Param(100)
    gap = Param(400)
    rounds = Param(10**6)
    tells = Param(False)
