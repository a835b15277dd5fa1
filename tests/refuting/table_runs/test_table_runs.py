"""Runs on the tables refute what the search refutes and nothing else, and end a check that asks no more."""

import json

import pytest

from conclave import check
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.errors import ModelMistake
from conclave.refuting.table_runs.table_runs import TableRuns
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.verdict import Outcome
from tests.engines.tables.models import FEATURES, FIXED, TERMS, beats, source

MAIN = ("uniqueness", "termination", "recovery")
STUBBORN = "if sender < i or not self.is_leader(i):", "if not self.is_leader(i):"
"""The second leader that a stall makes stays."""


def refuted(model, names=MAIN, work=0.3, **keywords):
    return {one.property: one for one in TableRuns(Request(model, properties=names)).verdicts(work, **keywords)}


def rules_of(verdict):
    return [step.rule.name for step in verdict.trace]


@pytest.mark.parametrize("name", ["plain", "a party", "suspects", "ties", "an own fault"])
@pytest.mark.parametrize("slow_links", [0, 1])
def test_they_refute_what_the_search_refutes(name, slow_links):
    model = FEATURES[name]()
    model = type(model)(n=2, crashes=1, slow_links=slow_links)
    searched = run_engine(Request(model, properties=MAIN, widening_seconds=0))
    assert refuted(model).keys() == {*searched.violated}


@pytest.mark.quick
def test_a_counterexample_has_no_needless_fault_or_step():
    model = beats(n=2)
    shortest = run_engine(Request(type(model)(n=2), properties=["uniqueness"])).verdict("uniqueness")
    found = refuted(model, ["uniqueness"])["uniqueness"]
    assert [step.rule.name for step in found.trace if step.is_fault_of_environment] == ["slow_link"]
    assert len(found.trace) <= len(shortest.trace)


def test_a_loop_refutes_recovery():
    found = refuted(beats("", "pass", "pass", STUBBORN), ["recovery"])["recovery"]
    assert found.trace.loop_start is not None and "slow_link" in rules_of(found)


def test_a_loop_with_growing_numbers_gets_a_proof():
    endless = "self.leader[i] = i\n", "self.net.broadcast(i, self.term[i])\n"
    found = refuted(beats(*TERMS, endless, n=2, crashes=0), ["termination"])["termination"]
    trace = found.trace
    assert trace.states[trace.loop_start] != trace.states[-1]


@pytest.mark.soundness
def test_a_count_that_ends_is_no_loop():
    late = "self.leader[i] = i\n", "self.leader[i] = i if self.term[i] > 60 else None\n"
    assert not refuted(beats(*TERMS[:2], "pass", late, n=2, crashes=0, slow_links=0), ["termination"])


@pytest.mark.soundness
def test_a_loop_of_ties_refutes_nothing():
    """Nodes that take over together both give way, and the same draws would repeat that forever."""
    edits = (
        (FIXED, "after=(30, 60), random=True"),
        (STUBBORN[0], "if self.is_leader(i):\n            self.leader[i] = None\n        else:"),
    )
    assert not refuted(
        beats("", "self.net.broadcast(i, 0)", "pass", *edits, n=2, crashes=0, slow_links=0), ["recovery"]
    )


def test_the_same_seed_gives_the_same_run():
    first, second = (refuted(beats(), ["uniqueness"])["uniqueness"].trace for _ in range(2))
    assert [str(step.step) for step in first] == [str(step.step) for step in second]


def test_a_model_error_is_reported_on_request():
    model = beats("", "pass", "assert sender == 0")
    assert "no model error" not in refuted(model, ["recovery"])
    assert refuted(model, ["recovery"], reports_errors=True)["no model error"].outcome is Outcome.MODEL_ERROR


# In a check.


@pytest.fixture(autouse=True)
def default_limits(monkeypatch):
    """A budget of 0, which most tests have, asks for exactly one search."""
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")


@pytest.fixture
def run(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(text, *arguments):
        (tmp_path / "beats.py").write_text(text)
        main(["run", "beats.py", "n=3", "crashes=1", *arguments])
        return capsys.readouterr().out

    return run


@pytest.mark.quick
def test_a_check_that_they_decide_has_no_machine_code(run, monkeypatch):
    monkeypatch.setattr("conclave.semantics.native.compiled.compile_native", lambda *_, **__: pytest.fail("compiled"))
    monkeypatch.setattr("conclave.checking.run_engine.Agenda", lambda *_: pytest.fail("searched"))
    output = " ".join(run(source(), "--property", "uniqueness", "--plan").split())
    assert "✗ uniqueness" in output and "first runs tables" in output and "explorer" not in output
    assert "Without a stall (slow_links=0), there is no violation in" in output


def test_a_check_of_all_properties_goes_on(run):
    found = json.loads(run(source(), "--json"))["properties"]
    assert [found[name]["verdict"] for name in ("no model error", *MAIN)] == ["holds", "violated", "holds", "holds"]


def test_a_model_error_on_their_way_is_not_lost(run):
    found = json.loads(run(source("", "assert i == 0 or self.is_alive(0)"), "--property", "uniqueness", "--json"))
    assert found["properties"]["no model error"]["verdict"] == "model error"


@pytest.mark.quick
def test_they_end_no_check_of_a_model_that_the_compiler_refuses():
    model = type(beats("", "pass", "if message > 0: self.net.broadcast(i, int(str(message) + '1'))"))
    with pytest.raises(ModelMistake):
        check(model, n=3, engine="explorer")
    with pytest.raises(ModelMistake):
        check(model, properties=["uniqueness"], n=3)


def test_the_plan_says_why_there_are_no_tables(run):
    output = run(source("", "self.leader[(i + 1) % 3] = i"), "--property", "uniqueness", "--plan")
    assert "not possible, since a node uses leader of another node" in output and "as given" in output
