"""Laws of messages that are replaced, lost or duplicated in transit, with ticks and with zones."""

from dataclasses import replace

import pytest

from conclave.base.errors import InternalError
from conclave.command.main import main
from conclave.engines.liveness import run_graph
from tests.laws.question import HOLDS, VIOLATED, Question, answer
from tests.laws.relations import assert_no_violation_is_lost, assert_same_answer, assert_verdict

pytestmark = pytest.mark.soundness
both_searches = pytest.mark.parametrize("by_zones", [False, True], ids=["ticks", "zones"])

IMPORTS = "from conclave import Election, Map, Network, Param, Range, Var, receive, restart_timer, timeout, when\n"

ASKING = """
class Asking(Election):
    alternates = Param(False)
    has_won = Var(bool)
    serial = Var(bool)
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=20)
    def ask(self, i):
        when(i == 1 and not self.has_won)
        self.serial = self.alternates and not self.serial
        self.net.drop(1, 0)
        self.net.send(1, 0, self.serial)

    @receive(net)
    def grant(self, i, sender, serial):
        self.has_won = True

    def is_leader(self, i):
        return i == 1 and self.has_won
"""

BEATING = """
class Beating(Election):
    replaces = Param(False)
    has_taken_over = Var(bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=10)
    def beat(self, i):
        when(i == 0)
        if self.replaces:
            self.net.drop(0, 1)
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, after=60)
    def watch(self, i):
        when(i == 1)
        self.has_taken_over = True

    @receive(net)
    def hear(self, i, sender, message):
        restart_timer(self.watch, i)

    def is_leader(self, i):
        return i == 0 or self.has_taken_over
"""

HANDING_OVER = """
class HandingOver(Election):
    tokens = Var(Range(3))
    is_told = Var(bool)
    phase = Var(Range(3))
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=50)
    def resign(self, i):
        when(i == 0 and self.phase == 0)
        self.phase = 1
        for is_token in (False, True, False):
            self.net.send(0, 1, is_token)

    @timeout(i=Election.Node, after=30)
    def accept(self, i):
        when(i == 1 and self.phase == 1 and self.tokens == 1)
        self.phase = 2

    @timeout(i=Election.Node, after=70)
    def take_over(self, i):
        when(i == 1 and self.phase == 1 and self.is_told)
        self.phase = 2

    @receive(net)
    def hear(self, i, sender, is_token):
        self.tokens += is_token
        self.is_told = True

    def is_leader(self, i):
        return self.phase == 2 * i
"""


def question_about(source, by_zones, name, **parameters):
    return Question(IMPORTS + source, by_zones=by_zones).given(n=2, **parameters).about(name)


@both_searches
@pytest.mark.parametrize("latency", [10, 20, 30])
def test_a_field_that_no_one_reads_changes_no_verdict(by_zones, latency):
    question = question_about(ASKING, by_zones, "termination", latency=latency, slow_links=0)
    assert_same_answer(question, question.given(alternates=True))
    assert_verdict(question, HOLDS if latency < 20 else VIOLATED)


@pytest.mark.parametrize("order", ["fifo", "any"])
@pytest.mark.parametrize("fair", ["weak", "weak per rule", "weak per node", "strong"])
def test_only_strong_fairness_delivers_a_replaced_message(fair, order):
    question = question_about(ASKING, False, "termination", latency=30, slow_links=0, order=order)
    question = question.edited("@receive(net)", f"@receive(net, fair={fair!r})")
    assert_verdict(question, HOLDS if fair == "strong" else VIOLATED)


@pytest.mark.parametrize("value", [0, 2**20 - 1])
@pytest.mark.parametrize("latency", [10, 30])
def test_the_width_of_a_message_changes_no_verdict(latency, value):
    source = "from conclave import Record\nWide = Record(term=Range(2**20), index=Range(2**20))\n" + ASKING
    question = question_about(source, False, "termination", latency=latency, slow_links=0)
    question = question.edited("carries=bool", "carries=Wide, capacity=1")
    question = question.edited("0, self.serial)", f"0, Wide(term={value}, index={value}))")
    assert_verdict(question, HOLDS if latency < 20 else VIOLATED)


def test_a_proof_beside_a_loop_that_refutes_it_is_a_bug(monkeypatch):
    monkeypatch.setattr(run_graph, "early_receipts", lambda system: {})
    with pytest.raises(InternalError, match="recovery is said to hold"):
        answer(question_about(ASKING, False, "recovery", latency=40, slow_links=0))


@both_searches
@pytest.mark.parametrize("stall", [40, 50])
def test_a_heartbeat_that_replaces_the_last_hides_no_violation(by_zones, stall):
    """The standby hears nothing for a period, the latency and the stall."""
    question = question_about(BEATING, by_zones, "uniqueness", latency=5, longest_stall=stall)
    assert_no_violation_is_lost(question, question.given(replaces=True))
    assert_verdict(question, VIOLATED if 10 + 5 + stall >= 60 else HOLDS)


@both_searches
@pytest.mark.parametrize("faults", [{"crashes": 1, "restarts": 1}, {"partitions": 1}, {"losses": 1}], ids=str)
def test_a_stall_outlasts_a_fault_that_empties_its_link(by_zones, faults):
    """The sender sees a backlog twice, which takes a stall before and after the link is emptied."""
    watching = """
        waiting = self.net.count(0, 1)
        self.stage += self.stage < 3 and waiting == (1, 0, 1)[self.stage % 3]
        self.has_taken_over = self.stage == 3"""
    question = question_about(BEATING, by_zones, "uniqueness", latency=5, longest_stall=30)
    question = question.edited("when(i == 0)", "when(i == 0)" + watching).edited("when(i == 1)", "when(False)")
    question = question.edited("replaces = Param(False)", "stage = Var(Range(4))")
    question = question.edited("if self.replaces:\n            self.net.drop(0, 1)\n", "if waiting == 0:\n    ")
    assert_verdict(question, HOLDS)
    assert_verdict(question.given(**faults), VIOLATED)


@both_searches
@pytest.mark.parametrize("fault", ["losses", "duplicates"])
def test_reordering_changes_no_figure_whose_run_reorders_nothing(by_zones, fault):
    """The token is hit when it is sent. The message before it then takes the latency, and the long wait follows."""
    question = question_about(HANDING_OVER, by_zones, "recovery", latency=20, slow_links=0, **{fault: 1})
    assert_same_answer(question, replace(question, by_zones=False).given(order="any"))
    assert answer(question).figure.time == 20 + 70


@pytest.mark.parametrize(
    ("source", "parameters", "name"),
    [
        (ASKING, "latency = 30, slow_links = 0", "termination"),
        (BEATING, "latency = 5, replaces = true", "uniqueness"),
    ],
    ids=["fairness", "stall"],
)
def test_an_earlier_suite_with_a_wrong_result_fails(tmp_path, capsys, source, parameters, name):
    (tmp_path / "model.py").write_text(IMPORTS + source)
    keys = [f"parameters = {{ n = 2, {parameters} }}", f"only = [{name!r}]", f"properties = [{name!r}]"]
    suite = tmp_path / "suite.toml"
    suite.write_text("\n".join(['model = "model.py"', "[[configuration]]", 'recorded_with = "0.10.0"', *keys]))
    assert main(["check", str(suite)]) == 1
    out = " ".join(capsys.readouterr().out.split())
    assert f"{name}: expected holds, found violated" in out and "--record" in out


def test_a_message_that_no_fault_can_reach_leaves_the_time_bounded():
    question = question_about(HANDING_OVER, False, "recovery", latency=20, slow_links=0, losses=1)
    question = question.edited(" and self.is_told", "")
    assert_verdict(question, "✓")
    assert_verdict(question.edited("(False, True, False)", "(False, True, *[False] * 6)"), "◐")
    assert_verdict(question.edited("@receive(net)", "@receive(net, fair='strong')").given(losses=-1), "◐")
