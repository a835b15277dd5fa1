"""A run that its model has lost says nothing about the bug."""

import json
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from tests.editing import edited

SEAT = """
from conclave import Election, Map, Network, receive, rule, when


class Seat(Election):
    sits = Map(Election.Node, bool)
    has_asked = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None, capacity=1)

    @rule(i=Election.Node)
    def take(self, i):
        when(not self.has_asked[i])
        self.has_asked[i] = True
        self.net.send(i, 0, None)

    @receive(net)
    def on_request(self, i, sender, message):
        self.sits[sender] = not any(self.sits[j] for j in self.Node)

    def is_leader(self, i):
        return self.sits[i]
"""


@pytest.fixture(autouse=True)
def _saved_run(tmp_path, monkeypatch, capsys):
    """Both requests are lost."""
    monkeypatch.chdir(tmp_path)
    Path("seat.py").write_text(SEAT)
    assert (
        main(["run", "seat.py", "n=2", "losses=2", "--property", "termination", "--save", "lost.json"]) == EXIT_FAILED
    )
    Path("renamed.py").write_text(edited(SEAT, "def take", "def claim"))
    capsys.readouterr()


@pytest.mark.quick
def test_a_renamed_rule_is_no_fix(capsys):
    assert main(["replay", "lost.json", "renamed.py"]) == EXIT_USAGE
    output = " ".join(capsys.readouterr().out.split())
    assert "termination: does not fit the model" in output
    assert "no rule take" in output and "--save lost.json" in output

    assert main(["replay", "lost.json", "renamed.py", "--json"]) == EXIT_USAGE
    assert json.loads(capsys.readouterr().out)["result"] == "does not fit the model"


def test_a_fault_that_the_parameters_rule_out_is_a_fix(capsys):
    assert main(["replay", "lost.json", "losses=0"]) == EXIT_OK
    output = " ".join(capsys.readouterr().out.split())
    assert "not violated by this run" in output and "no rule lose" in output


CHANGES = {
    "a further step": (
        "when(not self.has_asked[i])",
        "when(not self.has_asked[i] and self.is_ready)",
        "    is_ready = Var(bool)\n\n    @rule\n    def prepare(self):\n        self.is_ready = True\n",
    ),
    "another guard": ("when(not self.has_asked[i])", "when(not self.has_asked[i] and i == 0)", ""),
}


@pytest.mark.quick
@pytest.mark.parametrize("typed", [[], ["losses=3"]], ids=["as saved", "other parameters"])
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_that_keeps_the_bug_is_no_fix(change, typed, capsys):
    old, new, members = CHANGES[change]
    Path("edited.py").write_text(f"from conclave import Var{edited(SEAT, old, new)}\n{members}")
    assert main(["replay", "lost.json", "edited.py", *typed]) == EXIT_USAGE
    output = " ".join(capsys.readouterr().out.split())
    assert "does not fit the model" in output and new in output and "not violated" not in output
    assert main(["run", "edited.py", "n=2", "losses=2", "--property", "termination"]) == EXIT_FAILED


def test_a_loop_that_no_longer_closes_is_no_fix(capsys):
    source = """
from conclave import *

class Idle(Model):
    phase = Var(Range({phases}))

    @rule
    def turn(self):
        self.phase = (self.phase + 1) % {phases}

    def is_done(self):
        return self.phase > 5

    @temporal
    def ends(self):
        return eventually(self.is_done)
"""
    Path("two.py").write_text(source.format(phases=2))
    Path("three.py").write_text(source.format(phases=3))
    assert main(["run", "two.py", "--property", "ends", "--save", "loop.json"]) == EXIT_FAILED
    assert main(["replay", "loop.json", "three.py"]) == EXIT_USAGE
    assert "the loop does not return" in capsys.readouterr().out


def test_a_run_that_is_followed_to_its_end_may_be_harmless(capsys):
    Path("edited.py").write_text(edited(SEAT, "return self.sits[i]", "return i == 0"))
    assert main(["replay", "lost.json", "edited.py"]) == EXIT_OK
    assert "not violated by this run" in capsys.readouterr().out


@pytest.mark.parametrize(("model", "fits"), [("seat.py", True), ("renamed.py", False)])
def test_a_suite_names_a_run_that_does_not_fit(model, fits, capsys):
    lines = [f'model = "{model}"', "[[configuration]]", "parameters = { n = 2 }", 'replay = ["lost.json"]']
    Path("seat.toml").write_text("\n".join([*lines, 'engine = "auto"', 'only = ["termination"]']))
    assert main(["check", "seat.toml", "--processes", "1"]) == EXIT_OK
    assert ("lost.json does not fit the model" in capsys.readouterr().out) != fits
