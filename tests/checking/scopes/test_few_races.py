"""Races beside a search that does not end, on the command line, and in a suite."""

from unittest.mock import patch

import pytest

from conclave import Var, check, timeout, when, within
from conclave.base.errors import UsageError
from conclave.checking.agenda.table import RACES
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.semantics.requests.request import Request
from tests.checking.agenda.pacing import only
from tests.witnesses.models import Broadcast


def without_memory(model, threads):
    def ask(request, engine):
        if not request.policy.prefers_zones:
            raise MemoryError
        return dispatch(request, engine)

    request = Request(model, properties=("orderly", "termination", "timely"), threads=threads, is_single=True)
    with (
        only(RACES),
        patch("conclave.checking.run_engine.dispatch", ask),
    ):
        result = run_engine(request, "explorer")
    return [result.verdict(name) for name in request.properties]


def test_an_attempt_refutes_and_says_how_far_it_came() -> None:
    verdicts = without_memory(Broadcast(slow_links=0, latency=0.1), threads=2)
    assert [verdict.sign for verdict in verdicts] == ["✗", "✗", "?"]
    assert [*map(str, verdicts[2].tried)] == ["no violation with up to 3 races"]


def test_it_says_that_it_leaves_out_stalls() -> None:
    verdicts = without_memory(Broadcast(latency=50), threads=1)
    assert [verdict.sign for verdict in verdicts] == ["✗", "✗", "?"]
    assert [*map(str, verdicts[2].tried)] == ["no violation with up to 3 races and no stall"]


class Bounded(Broadcast):
    """Goes on without a leader beyond its bound."""

    term = Var(int)

    @timeout(by=None, after=100)
    def advance(self):
        when(self.stage == 2)
        within(self.term < 2)
        self.term += 1

    def is_leader(self, i):
        return False


def test_it_looks_beyond_a_bound() -> None:
    _, termination, _ = without_memory(Bounded(n=2, slow_links=0, latency=0.1), threads=1)
    assert termination.sign == "✗"


def test_an_exact_stage_answers_for_ticks() -> None:
    verdicts = without_memory(Broadcast(slow_links=0, latency=50), threads=1)
    assert [verdict.sign for verdict in verdicts] == ["✗", "✗", "✓"]


def test_the_command_names_the_races(capsys) -> None:
    assert main(["run", "bully-timed", "n=3", "slow_links=0", "--races", "1"]) == 0
    output = capsys.readouterr().out
    assert "holds with up to 1 race" in output and "every order of events" not in output


def test_a_suite_keeps_to_its_races(tmp_path) -> None:
    suite = tmp_path / "races.toml"
    entry = "parameters = { n = 3, slow_links = 0 }\nraces = 1\nonly = ['recovery']\n"
    suite.write_text(f"model = 'bully-timed'\n[[configuration]]\n{entry}")
    assert main(["check", str(suite), "--record"]) == 0
    assert "at least" in suite.read_text()
    assert main(["check", str(suite)]) == 0


@pytest.mark.parametrize(
    ("model", "arguments", "message"),
    [
        ("bully-timed", {"races": -1}, "at least 0"),
        ("bully-timed", {"races": 1, "engine": "bmc"}, "--engine bmc"),
        ("bully-timed", {"races": 1, "slow_links": 1}, "slow_links=0"),
        ("bully", {"races": 1}, "with durations"),
    ],
)
def test_usage_errors(model, arguments, message) -> None:
    with pytest.raises(UsageError, match=message):
        check(model, **arguments)
