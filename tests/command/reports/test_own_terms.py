"""Runs are shown in the user's terms: with the real values of counters, and with the user's source alone."""

import re

import pytest

from conclave import Counter, Election, Map, Range, Uniform, check, rule, when
from conclave.command.main import main
from conclave.command.reports.flow import message_flow
from conclave.command.reports.live.session import ExplorerSession
from conclave.command.reports.text import trace_text
from conclave.command.reports.trace_data import trace_data
from tests.command.reports.examples import Hasty, random_run


class Lottery(Election):
    """Nodes enter new terms in turn until one is lucky. The others never follow it."""

    claims = ("termination",)
    Term = Counter()
    term = Map(Election.Node, Term)
    tries = Map(Election.Node, Range(4))

    @rule(i=Election.Node, luck=Uniform(Range(2)))
    def stand(self, i, luck):
        when(self.majority_is_up() and not any(self.is_leader(j) for j in self.Node))
        when(all(self.term[i] <= self.term[j] for j in self.Node))
        self.term[i] += 1
        self.tries[i] += luck

    def is_leader(self, i):
        return self.tries[i] == 3

    def leader_of(self, i):
        return i if self.is_leader(i) else None

    def can_elect(self):
        return self.majority_is_up()


class Hopeful(Lottery):
    def can_elect(self):
        return True


def assert_terms_count_up(text):
    for node in range(2):
        changes = re.findall(rf"term\[{node}\]: (\d+) → (\d+)", text)
        assert len(changes) >= 2 and changes == [(str(k), str(k + 1)) for k in range(len(changes))]


@pytest.mark.parametrize("seed", range(3))
def test_terms_rise_in_the_text_of_a_run_and_in_the_steps_that_explore_offers(seed):
    trace = random_run(Lottery(n=2), 8, seed)
    assert_terms_count_up(trace_text(trace))

    session = ExplorerSession(trace.model)
    taken = []
    for k, name in enumerate(trace.names):
        taken += [step for step in session.next({"steps": trace.names[:k]})["possible"] if step["name"] == name]
    assert_terms_count_up(str(taken))


def test_chance_shows_real_terms_and_offers_the_claimed_goal(capsys):
    assert main(["chance", f"{__file__}:Lottery", "n=2"]) == 1
    out = capsys.readouterr().out
    assert_terms_count_up(out)
    assert "--until elected" in out
    assert main(["chance", f"{__file__}:Lottery", "n=2", "--until", "elected"]) == 0


@pytest.mark.parametrize(("model", "crashes", "is_sure"), [(Lottery, 0, True), (Lottery, 1, True), (Hopeful, 1, False)])
def test_the_note_on_probability_1_is_about_termination(model, crashes, is_sure):
    result = check(model, n=2, crashes=crashes, engine="explorer")
    assert "termination" in result.violated
    assert any("termination holds with probability 1" in note for note in result.notes) is is_sure


def test_no_step_of_the_environment_lists_source_of_conclave():
    faults = ("crashes", "restarts", "partitions", "broken_links", "cut_links")
    model = Hasty(n=3, **dict.fromkeys(faults, 1))
    traces = [random_run(model, 15, seed) for seed in range(6)]
    assert {"crash", "restart", "partition", "heal"} <= {step.rule.name for trace in traces for step in trace}
    places = [method["place"] for trace in traces for method in trace_data(message_flow(trace))["methods"]]
    assert places and all("examples.py:" in place for place in places)
