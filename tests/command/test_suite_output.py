"""``conclave check`` says what has changed in few lines, and counts what the user has asked."""

import json
from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.loading.find_model import unload_edited
from tests.editing import edited

SEAT = """
from conclave import *

class Seat(Election):
    owner = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def take(self, i):
        when(self.owner is None)
        self.owner = i

    def is_leader(self, i):
        return self.owner == i
"""
RIGHTFUL = "\n    def is_rightful(self, i):\n        return {}\n"

HASTY = """
from conclave import *

class Hasty(Election):
    stagger = Param(2)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: 4 + i * m.stagger)
    def stand(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""
EXPECTS_TWO = 'only = ["uniqueness"]\nexpect.uniqueness = "violated"\nbecause.uniqueness = "nobody listens"\n'


@pytest.fixture
def check(tmp_path, monkeypatch, capsys):
    """Checks the suite ``a.toml`` of ``a.py``. It is written at the first call, with the given keys."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "200")

    def call(source, *options, keys=""):
        Path("a.py").write_text(source)
        unload_edited()
        if not Path("a.toml").exists():
            Path("a.toml").write_text(f'model = "a.py"\n[[configuration]]\nname = "two"\nparameters.n = 2\n{keys}')
        status = main(["check", "a.toml", *options])
        return status, capsys.readouterr().out

    return call


def test_validity_of_which_nobody_speaks_may_be_vacuous(check):
    status, output = check(SEAT)
    assert status == 0 and "○ 1 vacuous" in output


@pytest.mark.parametrize(
    ("source", "keys"),
    [
        (SEAT + RIGHTFUL.format("True"), ""),
        (SEAT + '\n    claims = ("validity",)\n', ""),
        (SEAT + '\n    claims = with_probability_1("termination", besides=("validity",))\n', ""),
        (SEAT, 'only = ["validity"]'),
        (SEAT, 'expect.validity = "holds"'),
    ],
    ids=["is_rightful", "claims", "besides", "only", "expect"],
)
def test_validity_that_is_asked_for_may_not(check, source, keys):
    status, output = check(source, keys=keys)
    assert status == 1 and "validity: expected holds, found that it holds only vacuously" in output


def test_validity_that_the_command_asks_for_may_not(check):
    status, output = check(SEAT, "--property", "validity")
    assert status == 1 and "validity: expected holds, found that it holds only vacuously" in output


def test_a_recorded_suite_notices_that_is_rightful_is_gone(check):
    assert check(SEAT + RIGHTFUL.format("self.owner is not None and self.owner + i != 1"), "--record")[0] == 0
    assert "vacuous" not in Path("a.toml").read_text()
    status, output = check(SEAT)
    assert status == 1 and "validity: expected holds, found that it holds only vacuously" in output


def test_a_first_recording_is_short_and_counts_what_is_asked(check):
    _, output = check(SEAT, "--record", keys='only = ["uniqueness", "termination", "validity"]')
    assert "✓ 2 hold  ○ 1 vacuous" in output and "1 configuration, 3 verdicts, 3 states" in output
    assert output.partition("recording:\n")[2].splitlines() == [
        "  a.toml: two: recorded for the first time",
        "  a.toml: two: vacuous: nothing -> validity",
    ]


def test_another_duration_is_two_differences_with_one_length(check):
    assert check(HASTY, "--record", keys=EXPECTS_TWO)[0] == 0
    slower = edited(HASTY, "Param(2)", "Param(3)")
    status, output = check(slower)
    assert status == 1 and "as expected: uniqueness in 4 steps" in output  # each node waits, and stands
    assert "(1 violation)" in output
    first, second = (line.partition("differs: ")[2] for line in output.splitlines() if "differs" in line)
    assert first == "the default of stagger: expected 2, found 3"
    assert second.startswith("states: expected ") and second.endswith("; 3 other sizes differ, too")

    # 6 is three ticks of 2, and 7 is seven ticks of 1.
    (result,) = json.loads(check(slower, "--json")[1])
    length = "counterexample to uniqueness: expected 5 steps, found 9 steps, with each tick as a step"
    assert length in result["differences"]


def test_a_new_limit_is_recorded_with_its_meaning(check):
    _, output = check(HASTY, "--record", keys='only = ["termination"]\nrecorded_with = "0.13.0"')
    (line,) = (line for line in output.splitlines() if "two: limits" in line and "timing 0" in line)
    assert "(assumed: timeouts expire on time" in line
