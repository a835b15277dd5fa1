"""``conclave check --record``: what is recorded guards the properties themselves, and its words fit its exit status."""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.loading.find_model import unload_edited
from tests.editing import edited, with_reasons

MODEL = """\
from conclave import Bool, Election, Map, eventually, invariant, rule, temporal, when


class First(Election):
    leads = Map(Election.Node, Bool)

    @rule(i=Election.Node)
    def lead(self, i):
        when(not any(self.leads[j] for j in self.Node))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    def leader_of(self, i):
        return 0 if self.leads[0] else 1 if self.leads[1] else None

    def has_leader(self):
        return any(self.leads[j] for j in self.Node)

    @invariant
    def few_lead(self):
        return sum(self.leads[j] for j in self.Node) < 2

    @temporal
    def one_comes(self):
        return eventually(self.has_leader)
"""
SUITE = 'model = "first.py"\n\n[[configuration]]\nname = "two"\nparameters = { n = 2 }\n'


@pytest.fixture(autouse=True)
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("first.py").write_text(MODEL)
    Path("first.toml").write_text(SUITE)


def check(*words: str) -> int:
    unload_edited()
    return main(["check", str(Path("first.toml").resolve()), "--processes", "1", *words])


@pytest.mark.parametrize(
    ("old", "new", "lost"),
    [
        ("    @invariant\n", "", "few lead"),
        ("    @temporal\n", "", "one comes"),
        ("def few_lead", "def not_many_lead", "few lead"),
        ("    leads = ", '    claims = ("agreement", "validity")\n    leads = ', "uniqueness"),
    ],
)
def test_a_lost_property_is_a_difference(old: str, new: str, lost: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert check("--record") == EXIT_OK
    Path("first.py").write_text(edited(MODEL, old, new))
    assert check() == EXIT_FAILED
    assert f"differs: {lost}: expected to be checked, found that it is not: " in capsys.readouterr().out
    assert check("--property", "agreement") == EXIT_OK
    assert check("--record") == check() == EXIT_FAILED
    Path("first.toml").write_text(with_reasons(Path("first.toml").read_text()))
    assert check() == EXIT_OK


def test_a_new_property_that_holds_is_none() -> None:
    Path("first.py").write_text(edited(MODEL, "    @invariant\n", ""))
    assert check("--record") == EXIT_OK
    Path("first.py").write_text(MODEL)
    assert check() == EXIT_OK


def test_a_recorded_violation_fails_only_for_its_reason(capsys: pytest.CaptureFixture[str]) -> None:
    Path("first.py").write_text(edited(MODEL, "< 2", "< 1"))
    assert check("--record") == EXIT_FAILED
    out = capsys.readouterr().out
    assert "  new  two" in out and "expect few lead: violated" in out
    assert "the suite fails until you fill in" in out
    assert "FAIL" not in out and "as expected" not in out


def test_a_parameter_without_effect_is_accepted_once_it_is_recorded(capsys: pytest.CaptureFixture[str]) -> None:
    suite = Path("first.toml")
    suite.write_text(edited(SUITE, "n = 2", "n = 2, losses = 1, duplicates = 1"))
    assert check() == EXIT_USAGE
    suite.write_text(f'{suite.read_text()}states = 3\nvacuous = ["validity"]\n')
    capsys.readouterr()
    assert check() == EXIT_OK
    assert "first.toml:3:1" in capsys.readouterr().out
