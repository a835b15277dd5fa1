"""A bound on races: in Python, on the command line, and in a suite."""

import pytest

from conclave import Var, check, timeout, when, within
from conclave.base.errors import UsageError
from conclave.command.main import main
from tests.witnesses.models import Broadcast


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
    assert (
        check(Bounded, properties=["termination"], n=2, slow_links=0, latency=0.1, races=1).verdict("termination").sign
        == "✗"
    )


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
