"""A standby takes over in a long partition. A bound that ends the partition sooner gives a ◐, wherever it stands."""

from itertools import product
from random import Random

import pytest

from conclave import check
from conclave.semantics.results.verdict import Outcome
from tests.language.snippets import load_class
from tests.random_cases import large, middle

pytestmark = pytest.mark.soundness

STANDBY = """
from conclave import *

class Standby(Election):
    n = Param(2)
    slow_links = Param(0)
    Seq = {kind}
    seq = Map(Election.Node, Seq)
    missed = Var(int)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, carries=Seq)
    disk = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=10)
    def beat(self, i):
        when(i == 0)
        {number}
        self.net.send(0, 1, self.seq[0])

    @receive(disk)
    def on_written(self, i, sender, message):
        self.advance()

    def advance(self):
        {bound}
        self.seq[0] += 1

    @timeout(i=Election.Node, after={wait})
    def miss(self, i):
        when(not self.leads[i])
        self.missed += 1
        self.leads[i] = self.missed == {times}

    @receive(net)
    def on_beat(self, i, sender, message):
        self.seq[i] = max(self.seq[i], message)
        self.missed = 0
        restart_timer(self.miss, i)

    def is_leader(self, i):
        return self.leads[i]
"""
BOUNDS = {"spread": ("Counter(spread={most})", "pass"), "within": ("int", "within(self.seq[0] < {most})")}
PLACES = {"timeout": "self.advance()", "handler": "self.disk.send(0, 0, None)"}
WAITS = {"long": (3000, 1), "counted": (30, 100), "each period": (10, 300)}
FIRST, *OTHERS = product(BOUNDS, PLACES, WAITS)


def uniqueness(bound, place, patience, **settings):
    most = Random(bound + place + patience).randint(2, 5)
    kind, text = (part.format(most=most) for part in BOUNDS[bound])
    wait, times = WAITS[patience]
    cls = load_class(STANDBY.format(kind=kind, bound=text, number=PLACES[place], wait=wait, times=times))
    return check(cls, properties="uniqueness", **settings).verdict("uniqueness")


@pytest.mark.parametrize(("bound", "place", "patience"), [FIRST, *(middle(*case) for case in OTHERS[::2])])
@pytest.mark.middle
def test_no_proof_if_the_timer_cannot_run_out(bound, place, patience):
    verdict = uniqueness(bound, place, patience, partitions=1)
    assert verdict.outcome is Outcome.VIOLATED or [cutoff.kind.value for cutoff in verdict.bounded_by] == [bound]


@pytest.mark.parametrize("engine", [middle("por"), middle("bdd"), large("pdr")])
def test_other_engines_give_none_either(engine):
    assert uniqueness("within", "timeout", "long", partitions=1, engine=engine).sign != "✓"


@pytest.mark.parametrize("bound", [*map(large, BOUNDS)])
def test_a_bound_that_is_wide_enough_lets_the_timer_run_out(bound):
    assert uniqueness(bound, "timeout", "long", partitions=1, wider=160).outcome is Outcome.VIOLATED
