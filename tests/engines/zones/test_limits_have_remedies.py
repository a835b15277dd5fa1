"""A limit of zones or ticks names the line that exceeds it, and says what to write instead."""

import linecache
import math
import re

import pytest

from conclave import (
    START,
    Election,
    Instant,
    Network,
    Param,
    Range,
    Var,
    check,
    invariant,
    receive,
    rule,
    step_property,
    timeout,
    when,
)
from conclave.base.errors import UsageError


class Lease(Election):
    n = Param(2)
    began = Var(Instant)
    ttl = Var(Range(100))

    @timeout(after=1000)
    def renew(self):
        self.began = self.now(0)
        self.ttl = (self.ttl + 1) % 100

    def is_leader(self, i):
        return i == 0 and self.now(i) < self.began + 500


class InGuard(Lease):
    @rule
    def expire(self):
        when(self.now(0) > self.began)
        when(self.now(0) > self.began + self.ttl)  # the cause
        self.began = 0


class InLeader(Lease):
    def is_leader(self, i):
        return i == 0 and self.now(i) < self.began + self.ttl  # the cause


class InInvariant(Lease):
    @invariant
    def is_fresh(self):
        return self.began == 0 or self.now(0) < self.began + self.ttl  # the cause


class Distant(Lease):
    began = Var(Instant, initial=START + 10**10)  # the cause


class AboutSteps(Lease):
    @step_property  # the cause
    def grows(self, old):
        return self.ttl >= old.ttl


class Fractional(Lease):
    @timeout(after=0.5)  # the cause
    def expire(self):
        self.began = 0


class Untimed(Lease):
    @timeout(i=Election.Node, random=True)  # the cause
    def expire(self, i):
        self.began = 0


class Beats(Election):
    n = Param(2)
    latency = Param(0.05)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=2)
    def beat(self, i):
        self.net.send(i, 1 - i, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        pass

    def is_leader(self, i):
        return i == 0


class Logarithm(Beats):
    @timeout(i=Election.Node, after=lambda m, i: 5 + 2 * math.log2(2 + i))  # the cause
    def repeat(self, i):
        self.beat(i)


class Root(Beats):
    latency = Param(math.sqrt(2) / 100)  # the cause


class Forever(Beats):
    @timeout(i=Election.Node, after=10**9)  # the cause
    def repeat(self, i):
        self.beat(i)


@pytest.mark.parametrize(
    ("cls", "engine", "remedy"),
    [
        *((InGuard, engine, "in a short tuple") for engine in ("auto", "simulate", "bmc", "induction")),
        (InLeader, "auto", "in a short tuple"),
        (InInvariant, "auto", "in a short tuple"),
        (Distant, "auto", "a larger unit"),
        (AboutSteps, "auto", "assert it"),
        (Fractional, "auto", "whole numbers"),
        (Untimed, "auto", "after="),
        (Logarithm, "auto", "round it"),
        (Root, "auto", "round it"),
        (Forever, "auto", "shorten it"),
    ],
)
def test_a_limit_has_a_line_and_a_remedy(cls, engine, remedy):
    try:
        reason = check(cls(), engine=engine).verdict("uniqueness").reason
    except UsageError as error:
        reason = str(error)
    assert remedy in reason
    (line,) = re.findall(r"remedies\.py:(\d+)", reason)
    assert linecache.getline(__file__, int(line)).endswith("# the cause\n")
