"""Each model has one mistake, in the line marked "here". *Why* must point to it, and to nothing harmless."""

import re

import pytest

from conclave import check
from tests.language.own_names import define

HEAD = """
from conclave import *
N = Election.Node

class M(Election):
    n = Param(2)
    latency = Param(5)
    slow_links = Param(0)
    def is_leader(self, i):
        return self.leads[i]
"""
NOISE = """
    stranger = Party("stranger")
    leads = Map(N, bool)
    net = Network(N, stranger, carries=bool)

    @timeout(s=stranger, after=1000)
    def babble(self, s):
        self.net.send(s, 1, False)

    @timeout(i=N, after=3610)
    def take_over(self, i):
        when(i == 1 and not self.leads[i])
        self.leads[i] = True

    @receive(net)
    def on_invalid(self, i, sender, message):
        restart_timer(self.take_over, i)  # here
"""
REFUSAL = """
    store = Party("store")
    leads = Map(N, bool, initial=True)
    net = Network(N, store, carries=bool)

    @timeout(i=N, after=500)
    def renew(self, i):
        self.net.send(i, self.store, True)

    @receive(net, at=store)
    def on_request(self, s, sender, message):
        self.net.send(s, sender, sender == 1)

    @receive(net)
    def on_answer(self, i, sender, granted):
        if granted:  # here
            self.leads[i] = granted
"""
DROPPED = """
    leads = Map(N, bool)
    asked = Var(bool)
    knows_leader = Var(bool, initial=True)
    net = Network(N, carries=bool)

    @timeout(i=N, after=100)
    def ask(self, i):
        when(i == 1 and not self.asked)
        self.asked = True
        self.net.send(1, 0, False)

    @receive(net)
    def on_message(self, i, sender, is_vote):
        if i == 1:
            self.leads[i] = True
        elif not self.knows_leader:  # here
            self.net.send(0, 1, True)
"""
LEFTOVER = """
    leads = Map(N, bool)
    is_locked = Var(bool, initial=True)
    is_online = Var(bool, initial=True)
    has_released = Var(bool)

    @fault
    def go_offline(self):
        when(self.is_online and not self.has_released)
        self.is_online = False

    @rule
    def go_online(self):
        when(not self.is_online)
        self.is_online = True

    @rule
    def release(self):
        when(not self.has_released)
        self.has_released = True
        if self.is_online:  # here
            self.is_locked = False

    @timeout(i=N, after=100)
    def acquire(self, i):
        when(not self.is_locked)
        self.is_locked = self.leads[i] = True
"""
# Termination asks for no more than a leader that is deposed at once.
BRIEF = """
    leads = Map(N, bool)
    has_failed = Var(bool, initial=True)

    @timeout(i=N, after=100)
    def stand(self, i):
        when(i == 0 and not self.has_failed)  # here
        self.leads[i] = True

    @timeout(i=N, after=10)
    def resign(self, i):
        when(self.leads[i])
        self.leads[i] = False
"""
# Node 1 would lead without its guard, too, but beside node 0.
SHORTCUT = """
    leads = Map(N, bool, initial=[True, False])
    is_asked = Var(bool, initial=True)
    is_busy = Var(bool, initial=True)

    @timeout(i=N, after=100)
    def take_over(self, i):
        when(i == 1 and not self.leads[0])
        self.leads[i] = True

    @timeout(i=N, after=200)
    def resign(self, i):
        when(i == 0 and self.leads[0] and not self.is_busy)  # here
        self.leads[i] = False

    @temporal
    def handover(self):
        return leads_to(atom(lambda m: m.is_asked, "asked"), atom(lambda m: m.leads[1], "node 1 leads"))
"""


@pytest.mark.parametrize(
    ("body", "name", "words"),
    [
        (NOISE, "termination", "take_over(i=1) never expires: it needs 3610, but on_invalid restarts it after 1000"),
        (REFUSAL, "recovery", "takes the message False from store without effect"),
        (DROPPED, "termination", "without effect, because `self.knows_leader` is true"),
        (LEFTOVER, "termination", "release() is taken, and is_locked stays True, because `self.is_online` is false"),
        (SHORTCUT, "handover", "resign(i=0) stays disabled, because `self.is_busy` is true"),
        (BRIEF, "termination", "stand(i=0) stays disabled, because `self.has_failed` is true"),
    ],
    ids=["restart", "branch", "idle step", "chain", "guard", "brief leader"],
)
def test_the_line_of_the_mistake_is_named(body: str, name: str, words: str) -> None:
    source = HEAD + body
    line = next(number for number, text in enumerate(source.splitlines(), 1) if text.endswith("# here"))
    why = check(define(source)["M"], properties=name).verdict(name).why
    assert words in why
    assert re.search(rf"{re.escape(words)}[^(]*\(([^)]*\)[^(]*\()?[^)]*[ :]{line}\b", why), why
    assert "take_over(i=1) stays disabled" not in why
