"""Nothing holds if an endless exchange of messages keeps a timer from expiring."""

from functools import partial

import networkx as nx
import pytest

from conclave import check
from conclave.base.deadline import Cause, OutOfTime
from conclave.checking.run_engine import run_engine
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.systems.actors.timelock import may_stop_time
from tests.generation.drawing import strategy_of
from tests.generation.examples import batches, map_examples
from tests.random_cases import middle

RELAY = """
from conclave import Actor, reachable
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
    @reachable
    def resigns(self):
        return self.me == 0 and self.leader is None
"""


def checked(directory, replies, reaction="pass", timeout="pass", **asked):
    path = directory / "relay.py"
    path.write_text(RELAY.format(replies=replies, reaction=reaction, timeout=timeout))
    return check(str(path), n=2, **{"properties": ["uniqueness"], "engine": "explorer"} | asked)


def random_replies(random):
    """For each message, the replies to choose from. Only 5 has none."""
    return {k: random.sample(range(6), random.choice((1, 1, 2))) for k in range(5)} | {5: []}


def compare_with_the_graph(folders, replies):
    graph = nx.DiGraph(replies)
    can_end = all(nx.has_path(graph, message, 5) for message in nx.dfs_tree(graph, 0))

    verdict = checked(folders.mktemp("relay"), replies).verdict("uniqueness")
    assert verdict.outcome.value == ("holds" if can_end else "unknown")
    assert ("a loop of node 0 and node 1" in verdict.reason) != can_end


@batches(2, middle=16)
def test_time_stops_if_some_message_cannot_lead_to_a_last_one(tmp_path_factory, seeds):
    map_examples(partial(compare_with_the_graph, tmp_path_factory), strategy_of(random_replies), seeds=seeds)


@pytest.mark.parametrize(("name", "outcome"), [("lease", "holds"), middle("other", "unknown")])
def test_a_timer_that_the_exchange_restarts_waits_for_nothing(tmp_path, name, outcome):
    result = checked(tmp_path, {0: [0]}, reaction=f"self.set_timer('{name}', ticks=2)")
    assert result.verdict("uniqueness").outcome.value == outcome


def test_heartbeats_need_no_state_graph(tmp_path):
    result = checked(tmp_path, {0: [1], 1: []}, timeout="self.on_start()")
    assert not may_stop_time(result.model._tables.behavior)


@pytest.mark.parametrize("action", ["set_timer('lease', 2)", middle("cancel_timer('lease')")])
def test_a_timer_waits_if_the_exchange_can_go_on_without_restarting_it(tmp_path, action):
    reaction = f"if self.me == 0 and message: self.{action} if message == 1 else self.set_timer('lease', 2)"
    result = checked(tmp_path, dict.fromkeys(range(3), (0, 1, 2)), reaction)
    assert "time cannot pass" in result.verdict("uniqueness").reason


def test_a_second_exchange_does_not_starve_the_one_that_restarts_a_timer(tmp_path):
    reaction = "self.send(1, 2) if message == 0 else self.me or self.set_timer('lease', 2)"
    assert checked(tmp_path, {0: [1], 1: [1], 2: [2]}, reaction).verdict("uniqueness").outcome.value == "holds"


@pytest.mark.soundness
def test_a_goal_behind_a_timelock_is_neither_unreachable_nor_improbable(tmp_path):
    options = {"chances": True, "until": "resigns"}
    result = checked(tmp_path, {0: [0]}, timeout="self.leader = None", properties=["resigns"], options=options)
    assert (result.verdict("resigns").outcome.value, result.chances) == ("unknown", None)


def raising(error):
    def function(*_):
        raise error

    return function


@pytest.mark.soundness
def test_a_partial_result_proves_nothing_before_the_test(tmp_path, monkeypatch):
    monkeypatch.setattr("conclave.systems.actors.checking._with_findings", raising(OutOfTime("out of time")))
    assert checked(tmp_path, {0: [0]}, engine="por", seconds=600).verdict("uniqueness").cause is Cause.TIME


def test_an_interrupt_of_the_second_search_keeps_the_runs_of_the_first(tmp_path, monkeypatch):
    monkeypatch.setattr("conclave.systems.actors.timelock._urgent_cycles", raising(KeyboardInterrupt))
    path = tmp_path / "relay.py"
    path.write_text(RELAY.format(replies={0: [0]}, reaction="self.leader = self.me", timeout="pass"))
    try:
        result = run_engine(Request(find_model(str(path))(n=2)))
    except KeyboardInterrupt:
        pytest.fail("the result is lost")
    assert result.interrupted
    assert "uniqueness" in result.violated
    assert result.verdict("no model error").cause is Cause.INTERRUPT
