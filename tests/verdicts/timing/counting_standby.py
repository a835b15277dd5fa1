"""A standby that waits for a number of periods, with several ways to count them."""

from tests.language.snippets import load_class

STANDBY = """
from conclave import *

class Standby(Election):
    n = Param(2)
    leads = Map(Election.Node, bool, initial=[True, False])
    count = Var({kind})
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after={period})
    def period(self, i):
        if i == 0:
            self.net.send(0, 1, None)
        elif not self.leads[1]:
            {tick}

    def miss(self):
        {miss}
        self.leads[1] = {is_over}

    @receive(net)
    def on_beat(self, i, sender, message):
        {reset}

    def is_leader(self, i):
        return self.leads[i]
{more}
"""
COUNTS = {
    "up": ("int", "self.count += 1", "self.count >= {k}", "self.count = 0"),
    "exactly": ("int", "self.count += 1", "self.count == {k}", "self.count = 0"),
    "down": ("Range({k} + 1), initial={k}", "self.count -= 1", "self.count == 0", "self.count = {k}"),
    "time": ("int", "self.count += 7", "self.count >= 7 * {k}", "self.count = 0"),
    "modulo": ("Range({k})", "self.count = (self.count + 1) % {k}", "self.count == 0", "self.count = 0"),
    "flags": ("Set(Range({k}))", "self.count.add(len(self.count))", "len(self.count) == {k}", "self.count.clear()"),
    "queue": ("Fifo(bool)", "self.count.append(True)", "len(self.count) == {k}", "self.count.clear()"),
}
POLLS = """
    store = Party("store")
    calls = Network(Election.Node, store, carries=None)

    @receive(calls, at=store)
    def answer(self, s, sender, message):
        self.calls.send(s, sender, None)

    @receive(calls)
    def on_answer(self, i, sender, message):
        if not self.leads[1]:
            self.miss()
"""
SETTINGS = {"alone": ("self.miss()", ""), "answers": ("self.calls.send(1, self.store, None)", POLLS)}


def standby(count, setting, k, period, members=""):
    kind, miss, is_over, reset = (part.format(k=k) for part in COUNTS[count])
    tick, more = SETTINGS[setting]
    parts = {"kind": kind, "miss": miss, "is_over": is_over, "reset": reset, "tick": tick, "more": more + members}
    return load_class(STANDBY.format(period=period, **parts))
