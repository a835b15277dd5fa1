"""``conclave upgrade``, on the shipped incidents."""

import json
import shutil

import pytest

from conclave.command.main import main
from tests.page_reader import TOP

SKIPPING = ["locks.py:ConfigMapLock", "locks.py:LeaseLock", "n=2", "--property", "uniqueness"]


@pytest.fixture(autouse=True)
def incidents(tmp_path, monkeypatch):
    shutil.copytree(TOP / "examples" / "upgrades", tmp_path / "upgrades")
    monkeypatch.chdir(tmp_path / "upgrades")


def test_a_skipped_release_has_two_leaders_unless_all_stop_first(capsys, tmp_path, monkeypatch):
    assert main(["upgrade", *SKIPPING, "--json", "--save", "../run.json"]) == 1
    found = json.loads(capsys.readouterr().out)
    assert [row["mark"] for row in found["rows"]] == ["✓", "✓", "✗", "✗"]
    assert [row["mark"] for row in found["rollouts"]] == ["✓", "✗", "✗"]

    monkeypatch.chdir(tmp_path)
    assert main(["replay", "run.json"]) == 1
    assert "still violated" in capsys.readouterr().out


@pytest.mark.middle
def test_a_safe_upgrade_has_the_status_0_and_a_failover(capsys, tmp_path):
    report = tmp_path / "report.html"
    assert main(["upgrade", "locks.py:ConfigMapLock", "locks.py:MultiLock", "n=2", "--report", str(report)]) == 0
    assert " ".join(capsys.readouterr().out.split()).count("a leader again within") == 4
    assert "uniqueness" in report.read_text()


@pytest.mark.middle
def test_the_deadlock_of_prevote_needs_no_spread(capsys):
    question = ["prevote.py", "--new", "prevote=true", "n=3", "logs=2", "rollout=any_order", "--property", "recovery"]
    assert main(["upgrade", *question, "--json"]) == 1
    assert [row["mark"] for row in json.loads(capsys.readouterr().out)["rows"]] == ["✓", "✓", "✗", "✗"]


@pytest.mark.parametrize(
    "large", [pytest.param([], marks=pytest.mark.middle), pytest.param(["--large"], marks=pytest.mark.full)]
)
def test_the_suites_of_the_incidents_pass(large):
    assert main(["check", ".", *large]) == 0


def test_one_version_is_too_few(capsys):
    assert main(["upgrade", "locks.py:MultiLock", "n=2"]) == 2
    assert "give two or more versions" in capsys.readouterr().err


@pytest.mark.middle
def test_a_diff_ends_with_the_command_for_the_upgrade(capsys):
    assert main(["diff", *SKIPPING[:3]]) == 1
    assert capsys.readouterr().out.endswith("conclave upgrade locks.py:ConfigMapLock locks.py:LeaseLock n=2\n")
