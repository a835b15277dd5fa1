"""A single check of zones gives narrow ranges of random timeouts a finer tick."""

import pytest

from conclave import Election, Map, Network, Optional, Param, check, receive, restart_timer, timeout, when
from conclave.checking.run_engine import run_engine
from conclave.language.timeouts.timing import timing_of
from conclave.questions.tie_tick import with_tick_for_ties
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome

Node = Election.Node


class Claims(Election):
    """A node that claims alone wins. Claims that cross cancel each other, but after three all nodes follow."""

    shortest = Param(300)
    longest = Param(310)
    patience = Param(100)

    stands = Map(Node, bool)
    chosen = Map(Node, Optional(Node))
    net = Network(Node, carries=bool)

    @timeout(i=Node, after=(shortest, longest), random=True)
    def claim(self, i):
        when(not self.stands[i] and self.chosen[i] is None)
        self.stands[i] = True
        for j in self.Node:
            if j != i:
                self.net.send(i, j, True)

    @timeout(i=Node, after=patience)
    def win(self, i):
        when(self.stands[i])
        self.stands[i] = False
        self.chosen[i] = i

    @receive(net)
    def on_claim(self, i, sender, message):
        self.chosen[i] = None if self.stands[i] else sender
        self.stands[i] = False

    def is_leader(self, i):
        return self.chosen[i] == i


class Retries(Claims):
    """A node that hears a claim only waits again."""

    @receive(Claims.net)
    def on_claim(self, i, sender, message):
        self.stands[i] = False
        restart_timer(self.claim, i)


def tick(is_single=True, options=None, **parameters):
    request = Request(Claims(slow_links=0, **parameters), options=options or {}).with_question(is_single=is_single)
    return timing_of(with_tick_for_ties(request, "auto").model).resolution


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({"n": 3}, 0.1),  # 300 and 310 are too few for three nodes
        ({"n": 2}, 10),
        ({"n": 3, "longest": 330}, 10),
        ({"n": 3, "longest": 330, "latency": 10}, 0.1),  # 300, 311 and 322
        ({"n": 3, "longest": 320, "latency": 10}, 10),  # no tick has room
        ({"n": 3, "resolution": 10}, 10),
        ({"n": 3, "shortest": 100, "longest": 200}, 100),  # ticks know the chance of a tie
        ({"n": 3, "is_single": False}, 10),
        ({"n": 3, "options": {"checkpoint": "saved"}}, 10),
    ],
)
def test_the_tick_is_finer_only_if_zones_need_that(parameters, expected):
    assert tick(**parameters) == expected


def test_zones_then_prove_what_ticks_prove():
    model = Retries(n=3, slow_links=0)
    found = check(model, properties=["termination"], threads=1)
    of_ticks = run_engine(Request(Retries(n=3, slow_links=0, resolution=10), properties=["termination"], threads=1))
    assert found.figures.has_zones and not of_ticks.figures.has_zones
    assert timing_of(found.model).resolution < 1
    assert found.verdict("termination").outcome is of_ticks.verdict("termination").outcome is Outcome.HOLDS


def test_a_given_resolution_is_not_taken_for_a_finer_tick():
    request = Request(Claims(n=3, slow_links=0, resolution=10), prefers_zones=True, is_single=True)
    assert with_tick_for_ties(request, "auto") is request


def test_a_run_with_a_finer_tick_replays_in_the_users_model():
    model = Claims(n=3, slow_links=0)
    found = check(model, properties=["termination"], threads=1)
    assert timing_of(found.model).resolution < 1
    replayed = replay_saved(model, save(found, found.verdict("termination")), False)
    assert replayed.verdict.outcome is Outcome.VIOLATED
