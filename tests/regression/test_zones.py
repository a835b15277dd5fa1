"""Suites, ``diff``, ``mutate`` and ``faults`` with durations that are searched by zones."""

from contextlib import nullcontext
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.regression.comparing.by_rules import control_differences
from conclave.regression.comparing.mutants import mutants_of
from conclave.regression.comparing.mutation_testing import MutantStatus, baseline_from_original, run_mutant
from conclave.regression.faults.job import FaultTableQuestion
from conclave.regression.faults.plan import FaultPlan
from conclave.semantics.requests.request import Request
from tests.command.features.commands import command
from tests.editing import edited

MODEL = """\
from conclave import *
class Backup(Election):
    n = Param(2)
    latency = Param(0.01)
    slow_links = Param(0)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)
    @timeout(i=Election.Node, after=lambda m, i: (30, 40.03)[i])
    def win(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        self.net.send(i, 1 - i, None)
    @timeout(i=Election.Node, after=(9, 10))
    def beat(self, i):
        when(self.leads[i])
        self.net.send(i, 1 - i, None)
    @receive(net)
    def hear(self, i, sender, message):
        if sender < i:
            restart_timer(self.win, i)
    def is_leader(self, i):
        return self.leads[i]
"""
SUITE = 'model = "old.py"\n[[configuration]]\nname = "a"\nparameters = { crashes = 1 }\n'


def write(file: Path, text: str) -> str:
    file.write_text(text)
    return str(file)


def versions(folder: Path, old: str, new: str) -> tuple[str, str]:
    return write(folder / "old.py", MODEL), write(folder / "new.py", edited(MODEL, old, new))


@pytest.mark.parametrize(
    ("old", "new", "status", "words"),
    [("win", "take_over", 0, "durations agree"), ("40.03", "41", 1, "40.04 → 41.01 (slower)")],
)
def test_diff_needs_no_ticks(old: str, new: str, status: int, words: str, tmp_path: Path) -> None:
    found, text = command("diff", *versions(tmp_path, old, new), "crashes=1")
    assert found == status
    assert words in text
    assert "transitions" not in text


@pytest.mark.parametrize(("old", "new"), [("(9, 10)", "(8, 10)"), ("(30, 40.03)", "(40.03, 30)"), ("0.01", "0.02")])
def test_equal_rules_with_other_times_are_no_proof(old: str, new: str, tmp_path: Path) -> None:
    before, after = (Request(find_model(file)()) for file in versions(tmp_path, old, new))
    assert control_differences((before, nullcontext), (after, nullcontext)) == "their timing"


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("40.03", "41", "expected 40.04, found 41.01"),
        ("0.01", "0.005", "the default of latency"),
        ("when(self.leads[i])", "when(self.leads[i]); within(i == 0)", "a weaker one"),
    ],
)
def test_a_suite_guards_without_sizes(old: str, new: str, words: str, tmp_path: Path) -> None:
    versions(tmp_path, old, new)
    suite = write(tmp_path / "a.toml", SUITE)
    command("check", suite, "--record")
    recorded = Path(suite).read_text()
    assert "states" not in recorded
    assert command("check", suite)[0] == 0
    status, text = command("check", write(tmp_path / "b.toml", edited(recorded, "old.py", "new.py")))
    assert status == 1
    assert words in text


def test_sizes_count_ticks_until_they_are_recorded_again(tmp_path: Path) -> None:
    write(tmp_path / "old.py", edited(edited(MODEL, "0.01", "1"), "40.03", "40"))
    suite = tmp_path / "a.toml"
    command("check", write(suite, edited(SUITE, " }", ", resolution = 1 }")), "--record")
    assert command("check", write(suite, edited(suite.read_text(), ", resolution = 1", "")))[0] == 0
    command("check", str(suite), "--record")
    assert "states" not in suite.read_text()


def test_a_mutant_is_equivalent_only_by_proof(tmp_path: Path) -> None:
    file = write(tmp_path / "old.py", edited(MODEL, "40.03", "40.000003"))
    base = baseline_from_original(file, {}, False)
    mutants = mutants_of(find_model(file))
    same = next(mutant for mutant in mutants if mutant.text == "sender <= i")
    twice = next(mutant for mutant in mutants if mutant.kind == "a message is sent twice")
    assert run_mutant(same, file, [base], None).status is MutantStatus.EQUIVALENT
    assert run_mutant(twice, file, [base], None).status is MutantStatus.SURVIVED


def test_rows_with_ticks_come_last(tmp_path: Path) -> None:
    file = write(tmp_path / "old.py", MODEL)
    plan = FaultPlan(FaultTableQuestion(find_model(file), file, {}, frozenset()), pairs=False)
    ranks = {trial.fault.name: trial.search.rank for trial in plan.trials}
    assert ranks["clock drift"] > ranks["slow link"] == ranks["reordering"]


def test_recording_calls_derived_times_automatic(tmp_path: Path) -> None:
    write(tmp_path / "old.py", MODEL)
    _, text = command("check", write(tmp_path / "a.toml", f'{SUITE}\nrecorded_with = "0.13.0"\n'), "--record")
    assert "longest_stall: nothing -> 0 (automatic)" in text
    assert "resolution: nothing -> 0 (automatic)" in text
