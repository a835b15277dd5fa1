"""Nothing holds if an endless exchange of messages keeps a timer from expiring."""

from random import Random

import networkx as nx
import pytest

from conclave import check
from conclave.actors.timelock import may_stop_time
from tests.random_cases import middle

RELAY = """
from conclave import Actor
REPLIES = {replies}
class Node(Actor):
    claims = ("uniqueness",)
    def on_start(self):
        if self.me == 0:
            self.leader = 0
            self.set_timer("lease", ticks=2)
            self.send(1, 0)
    def on_message(self, sender, message):
        {reaction}
        if REPLIES[message]:
            self.send(sender, self.choose(REPLIES[message]))
    def on_timeout(self, name):
        {timeout}
"""


def checked(directory, replies, reaction="pass", timeout="pass"):
    path = directory / "relay.py"
    path.write_text(RELAY.format(replies=replies, reaction=reaction, timeout=timeout))
    return check(str(path), n=2, properties=["uniqueness"], engine="explorer")


@pytest.mark.parametrize("seed", [0, 1, *map(middle, range(2, 16))])
def test_time_stops_if_some_message_cannot_lead_to_a_last_one(tmp_path, seed):
    random = Random(seed)
    replies = {k: random.sample(range(6), random.choice((1, 1, 2))) for k in range(5)} | {5: []}
    graph = nx.DiGraph(replies)
    can_end = all(nx.has_path(graph, message, 5) for message in nx.dfs_tree(graph, 0))

    verdict = checked(tmp_path, replies).verdict("uniqueness")
    assert verdict.outcome.value == ("holds" if can_end else "unknown")
    assert ("a loop of node 0 and node 1" in verdict.reason) != can_end


@pytest.mark.parametrize(("name", "outcome"), [("lease", "holds"), middle("other", "unknown")])
def test_a_timer_that_the_exchange_restarts_waits_for_nothing(tmp_path, name, outcome):
    result = checked(tmp_path, {0: [0]}, reaction=f"self.set_timer('{name}', ticks=2)")
    assert result.verdict("uniqueness").outcome.value == outcome


def test_heartbeats_need_no_state_graph(tmp_path):
    result = checked(tmp_path, {0: [1], 1: []}, timeout="self.on_start()")
    assert not may_stop_time(result.model._tables.behavior)
