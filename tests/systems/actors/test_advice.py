"""Random choices, heartbeats and growing state. Advice is tested by following it."""

import json
import subprocess
import sys
from fractions import Fraction

import pytest

from conclave import check
from conclave.base.deadline import OutOfTime
from conclave.command.reports.why_text import sentences_of
from conclave.errors import UsageError
from conclave.systems.actors import endless as endless_actors
from tests.editing import edited
from tests.generation.drawing import strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import large, some
from tests.systems.actors.written_actors import refusal, written

pytestmark = [pytest.mark.filterwarnings("ignore:no node leads"), pytest.mark.usefixtures("short_audit")]


def actor_file(tmp_path, body):
    (tmp_path / "node.py").write_text(f"from conclave import Actor\nclass Node(Actor):\n{body}")
    return tmp_path / "node.py"


def decision_tree(random, depth, is_plain):
    """Return an expression of choices, and the least and the greatest probability that it is true."""
    if depth == 0 or (depth == 1 and random.random() >= 0.7):
        wins = random.random() < 0.5
        return str(wins), Fraction(wins), Fraction(wins)
    subtrees = [decision_tree(random, depth - 1, False) for _ in range(random.randint(2, 3))]
    codes, lows, highs = zip(*subtrees, strict=True)
    branches = ", ".join(f"lambda: {code}" for code in codes)
    code = f"[{branches}][self.choose(range({len(codes)}), at_random={not is_plain})]()"
    return (code, min(lows), max(highs)) if is_plain else (code, sum(lows) / len(lows), sum(highs) / len(highs))


HANDLERS = [
    ("pass", "on_start(self)"),
    ("self.set_timer('t')", "on_timeout(self, timer)"),
    ("self.send(0, 1)", "on_message(self, sender, message)"),
]


@pytest.mark.parametrize("variant", [0, *map(large, range(1, 6))])
def test_probabilities_are_those_of_the_decision_tree(tmp_path_factory, variant):
    start, header = HANDLERS[variant % 3]
    is_plain = variant % 2

    def compare(tree):
        code, low, high = tree
        body = f"    def on_start(self): {start}\n    def {header}: self.leader = 0 if {code} else None\n"
        file = actor_file(tmp_path_factory.mktemp("tree"), body)
        command = [sys.executable, "-m", "conclave", "chance", str(file), "n=1", "--json"]
        result = json.loads(subprocess.run(command, capture_output=True, text=True, check=False).stdout)
        assert [low, high] == list(map(Fraction, result["chances"]["probability"]))

    map_examples(compare, strategy_of(decision_tree, 2 + is_plain, is_plain), seeds=[6 + variant])


COIN = """\
    def on_start(self): self.set_timer("toss", 1)
    def on_timeout(self, timer):
        if {}: self.leader = 0
        else: self.set_timer("toss", 1)
"""


def test_a_loop_of_probability_zero_gets_a_note(tmp_path):
    remedy = refusal(actor_file(tmp_path, COIN.format("__import__('random').choice([0, 1])"))).remedy
    advice = edited(remedy.removeprefix("write ").partition(";")[0], "options", "[0, 1]")
    (folder := tmp_path / "advised").mkdir()
    run = check(actor_file(folder, COIN.format(advice)), properties="termination", n=2)
    assert "termination" in run.violated and any("probability 1" in note for note in run.notes)


@pytest.mark.parametrize(
    ("step", "remedy"),
    [
        ("self.choose([1, 2], at_random=True), self.choose([1, 2])", "make that choice first"),
        ("self.choose(range(17 + 2 * self.me), at_random=True)", "fewer options"),
    ],
)
def test_random_choices_that_cannot_be_tabulated_are_refused(tmp_path, step, remedy):
    assert remedy in refusal(written(tmp_path, step)).remedy


@pytest.mark.parametrize(("leader", "agrees"), [("0", True), ("self.me", False), ("self.beat", False)])
def test_agreement_is_checked_despite_heartbeats(tmp_path, leader, agrees):
    body = f"""\
    beat = 0
    def on_start(self): self.set_timer("beat", 1)
    def on_timeout(self, timer):
        self.beat = 1 - self.beat
        self.leader = {leader}
        self.set_timer("beat", 1)
"""
    run = check(actor_file(tmp_path, body), n=2)
    verdict = run.verdict("recovery")
    assert verdict.outcome.value == ("holds" if agrees else "violated") and not verdict.vacuous
    assert sum("heartbeats" in note for note in run.notes) == 1 and "recovery" not in run.left_out


def test_actors_that_become_quiescent_check_recovery_too(tmp_path):
    file = actor_file(tmp_path, "    def on_start(self): self.leader = self.choose([0, 0])\n")
    assert check(file, n=2).verdict("recovery").outcome.value == "holds"


@pytest.mark.parametrize(
    ("start", "step", "name"),
    some(
        [
            ("self.k = 100", "self.k += 1", "self.k"),
            ("self.k = 0", "self.k -= 1", "-self.k"),
            ("self.k = {1: 0}", "self.k[1] += 1", "self.k.get(1, 0)"),
            ("self.k = []", "self.k.append(0)", "len(self.k)"),
            ("self.k = [C()]", "self.k[0].seen += 1", "self.k[0].seen"),
            ("pass", "self.disk['k'] = self.disk.get('k', 0) + 1", "self.disk.get('k', 0)"),
        ],
        2,
    ),
)
def test_the_suggested_bound_ends_the_search(tmp_path, monkeypatch, start, step, name):
    monkeypatch.setattr(endless_actors, "_BATCHES", ((2, 20),))  # the advice does not come from the random runs
    top = "@dataclasses.dataclass\nclass C:\n    seen: int = 0"
    reason = check(written(tmp_path, step, start, top=top), properties="uniqueness", n=2).verdict("uniqueness").reason
    assert reason.startswith(name)
    (folder := tmp_path / "advised").mkdir()
    file = written(folder, step, start, reason.partition("Bound it, as in: ")[2], top)
    assert check(file, properties="uniqueness", n=2).has_only_proofs


def test_thousands_of_nodes_are_refused(tmp_path):
    with pytest.raises(UsageError, match="n=5000 is too large"):
        check(written(tmp_path, "pass"), n=5000)


@pytest.mark.parametrize(("limit", "grows"), [("10**9", True), ("4", False)])
def test_a_search_that_runs_out_of_time_names_what_grows(tmp_path, monkeypatch, limit, grows):
    def time_out(check, request, engine):
        raise OutOfTime("out of time")

    monkeypatch.setattr("conclave.systems.actors.checking.ActorCheck.check", time_out)
    verdict = check(written(tmp_path, f"self.x = min(self.x + 1, {limit})"), n=2).verdict("uniqueness")
    assert ("self.x keeps growing" in verdict.reason, "--seconds" in verdict.reason) == (grows, not grows)


VOTING = """\
    def on_start(self):
        if self.me == 0: self.send(1, "ask")
    def on_message(self, sender, message):
        if message == "ask": self.send(sender, "yes")
        else: self.leader = self.me
"""


@pytest.mark.middle
def test_a_crash_is_told_without_advice_to_claim_less(tmp_path):
    def termination(body):
        return check(actor_file(tmp_path, body), n=2, crashes=1, properties="termination").verdict("termination")

    sentences = sentences_of(termination(VOTING))
    assert "is down" in sentences and "majority" not in sentences
    assert termination(f"    needs_majority = True\n{VOTING}").outcome.value == "holds"
