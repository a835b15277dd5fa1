"""A leader that comes and goes by the clock after a fault has no loop, and must not pass for a recovery."""

import pytest

from conclave import check
from conclave.semantics.results.verdict import Outcome

ACTOR = """
from conclave import Actor

class Node(Actor):
    claims = ("recovery",)

    def on_start(self):
        self.leader = 0

    def on_restart(self):
        self.leader = 0
        self.set_timer("clock", 1)

    def on_timeout(self, name):
        self.leader = None if {is_leaderless} else 0
        self.set_timer("clock", 1)
"""


@pytest.mark.parametrize(
    ("is_leaderless", "outcome"),
    [
        ("self.now() % 2 == 0", Outcome.UNKNOWN),
        pytest.param("self.now() % 3 == 1", Outcome.UNKNOWN, marks=pytest.mark.middle),
        ("self.now() == 2", Outcome.HOLDS),
    ],
)
def test_a_leader_that_is_lost_repeatedly_after_a_restart_is_no_recovery(tmp_path, is_leaderless, outcome):
    path = tmp_path / "node.py"
    path.write_text(ACTOR.format(is_leaderless=is_leaderless))
    verdict = check(path, n=1, crashes=1, restarts=1).verdict("recovery")
    assert verdict.outcome is outcome
    assert ("again and again" in verdict.reason) == (outcome is Outcome.UNKNOWN)
