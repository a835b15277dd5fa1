"""Loops that only unlucky durations keep going."""

import pytest

from conclave import Election, Network, Var, check, receive, restart_timer, timeout, when

OTHER_DURATIONS = "loop needs bad luck: with other random durations"


def drawn(shortest, longest):
    return {"after": (shortest, longest), "random": True}


def contest(stale, fresh, can_win=True):
    class Contest(Election):
        """Each request of another node restarts the timer of node 1."""

        leads = Var(bool)
        net = Network(Election.Node, carries=None)

        @timeout(i=Election.Node, **stale)
        def request(self, i):
            when(i != 1 and not self.leads)
            self.net.send(i, 1, None)

        @timeout(i=Election.Node, **fresh)
        def stand(self, i):
            when(i == 1 and not self.leads)
            self.leads = can_win

        @receive(net)
        def on_request(self, i, sender, message):
            restart_timer(self.stand, i)

        def is_leader(self, i):
            return i == 1 and self.leads

    return Contest


@pytest.mark.parametrize("ticks", [{}, {"resolution": 1}], ids=["zones", "ticks"])
@pytest.mark.parametrize(
    ("model", "is_unlucky"),
    [
        (contest(drawn(15, 30), drawn(15, 30)), True),
        (contest({"after": 20}, drawn(15, 30)), True),
        (contest(drawn(15, 30), {"after": 20}), True),
        (contest(drawn(15, 30), drawn(30, 45)), False),
        (contest({"after": (15, 30)}, drawn(15, 30)), False),
        (contest(drawn(15, 30), {"after": (15, 40)}), False),
        (contest(drawn(15, 30), drawn(15, 30), can_win=False), False),
    ],
)
def test_a_loop_has_probability_0_only_if_chance_ends_it(model, is_unlucky, ticks) -> None:
    result = check(model, n=2, slow_links=0, latency=1, properties="termination", **ticks)
    assert "termination" in result.violated
    assert (OTHER_DURATIONS in result.verdict("termination").why) == is_unlucky


def test_a_range_within_the_latency_can_be_unlucky() -> None:
    result = check(contest({"after": 20}, drawn(18, 21)), n=2, slow_links=0, latency=4, properties="termination")
    assert OTHER_DURATIONS in result.verdict("termination").why


def test_rivals_that_alternate_need_bad_luck_too() -> None:
    result = check(contest(drawn(150, 300), drawn(150, 300)), n=3, slow_links=0, latency=1, properties="termination")
    assert OTHER_DURATIONS in result.verdict("termination").why
