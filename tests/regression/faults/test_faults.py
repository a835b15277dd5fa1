"""``conclave faults``, as a user meets it."""

from __future__ import annotations

import json
import os
import random
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from conclave import check, check_faults
from conclave.base.errors import UsageError
from conclave.command.main import main
from conclave.hints.faults.faults import faults_of, pairs_of
from conclave.loading.find_model import find_model
from conclave.regression.faults import schedule
from conclave.regression.faults.schedule import FaultSchedule
from conclave.semantics.results.verdict import Outcome

HEADER = "from conclave import *\n\n\nclass Tank(Model):\n    level = Var(Range(20))\n"
WAYS = (
    """
    {0}s = Param({default})

    @fault
    def {0}(self):
        self.level += {1}
""",
    """
    max_{0} = Param(0)
    fuel_{0} = Var(Range(3), initial=max_{0})

    @fault
    def {0}(self):
        when(self.fuel_{0} > 0)
        self.fuel_{0} -= 1
        self.level += {1}
""",
)
"""Two ways to give a model a fault that adds to ``level``."""
LIMIT = "\n    @invariant\n    def is_low(self):\n        return self.level < {}\n"

LEASE = """
import time

from conclave import Program


class Node(Program):
    shared = "/shared"
    claims = ("uniqueness",)

    def main(self):
        time.sleep(2 * self.me)  # each node has its own time slot
        self.leader = self.me
        time.sleep(1)
        self.leader = None
"""


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def as_json(capsys: pytest.CaptureFixture[str], *words: str) -> Any:
    main([*words, "--json"])
    return json.loads(capsys.readouterr().out)


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.full) for seed in (0, 2, 3, 4))])
def test_generated_faults_alone_and_in_pairs(seed: int, capsys: pytest.CaptureFixture[str]) -> None:
    """Each fault adds its weight to a number, so arithmetic says which rows exceed the limit."""
    rng = random.Random(seed)
    weights = dict(zip(("slip", "leak"), rng.sample(range(1, 5), 2), strict=True))
    limit = rng.randint(3, 5)
    ways = rng.sample(WAYS, 2)
    faults = (way.format(*pair, default=seed % 2) for way, pair in zip(ways, weights.items(), strict=True))
    Path(f"tank{seed}.py").write_text(HEADER + "".join(faults) + LIMIT.format(limit))

    totals = {"no fault": 0, **weights, "slip + leak": sum(weights.values())}
    totals |= {f"{name}, twice": 2 * weight for name, weight in weights.items()}
    table = as_json(capsys, "faults", f"./tank{seed}.py", "--pairs", "--seconds", "inf", "--suite", "tank.toml")
    verdicts = {row["fault"]: row["verdict"] for row in table["rows"]}
    assert verdicts == {name: "violated" if total >= limit else "holds" for name, total in totals.items()}
    assert Path("tank.toml").read_text().count("[[configuration]]") == len(totals)
    assert main(["check", "tank.toml"]) == 0


@pytest.mark.middle
def test_each_command_shows_its_run(capsys: pytest.CaptureFixture[str]) -> None:
    off = ("partitions=0", "broken_links=0", "cut_links=0", "duplicates=0", "order=fifo", "wrong_suspicions=0")
    table = as_json(
        capsys, "faults", "bully", "n=2", *off, "partial_sends=false", "--seconds", "inf", "--report", "page.html"
    )
    assert [row["fault"] for row in table["rows"]] == ["no fault", "crash", "crash and restart", "lost message"]
    assert "crash and restart: uniqueness" in Path("page.html").read_text()

    row = table["rows"][2]
    shown = as_json(capsys, *shlex.split(row["command"])[1:])["properties"]["uniqueness"]
    assert shown["trace"] == row["run"]["properties"]["uniqueness"]["trace"]
    assert len(shown["trace"]) == row["violated"]["uniqueness"]["steps"]


def test_a_program_gets_only_faults_that_it_can_notice(capsys: pytest.CaptureFixture[str]) -> None:
    Path("slots.py").write_text(LEASE)
    table = check_faults("slots.py", n=2, crashes=0, drift=0, late_starts=0, delays=0, seconds=float("inf"))
    assert [(row.fault, row.outcome) for row in table.rows] == [
        ("no fault", Outcome.HOLDS),
        ("pause", Outcome.VIOLATED),
    ]
    assert {"lost message", "partition", "clock skew", "preempted thread"} <= table.not_tried.keys()
    assert not table.notes

    violation = table.row("pause").violated["uniqueness"]
    shown = as_json(capsys, *shlex.split(violation.command)[1:])
    assert len(shown["properties"]["uniqueness"]["trace"]) == violation.steps


def test_without_time_every_row_is_unknown(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["faults", "bully", "--seconds", "0"]) == 1
    printed = capsys.readouterr().out
    assert "✓" not in printed
    assert re.search(r"\? crash +crashes=1 +unknown: out of time", printed)


def test_ctrl_c_prints_the_open_rows_and_leaves_no_process() -> None:
    words = [sys.executable, "-m", "conclave", "faults", "bully", "n=9", "--seconds", "inf"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, process_group=0) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "bully n=9\n"
        os.killpg(process.pid, signal.SIGINT)
        printed, errors = process.communicate()

    assert process.returncode == 1
    assert "interrupted" in printed + errors
    assert "Traceback" not in errors
    with pytest.raises(ProcessLookupError):
        os.killpg(process.pid, 0)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("bully m=3", "has no parameter m"),
        ("bully --property unique", "unique"),
        ("bully --threads 0", "--threads takes a number of at least 1"),
        ("bully --seconds -1", "--seconds takes a number"),
        ("bully --suite table.json", "ends in .toml"),
        ("bully --suite old.toml", "old.toml exists"),
        ("bully --report no/page.html", "cannot be written"),
    ],
)
def test_bad_input(words: str, message: str, capsys: pytest.CaptureFixture[str]) -> None:
    Path("old.toml").write_text("")
    assert main(["faults", *words.split()]) == 2
    printed = capsys.readouterr()
    assert message in printed.err
    assert not printed.out


def test_a_table_is_no_truth_value() -> None:
    with pytest.raises(UsageError, match="neither true nor false"):
        assert check_faults("bully", seconds=0)
    with pytest.raises(UsageError, match="has its parameters already"):
        check_faults(check("bully", n=1).model)  # type: ignore[arg-type]


@pytest.mark.quick
def test_faults_of_shipped_models() -> None:
    own = {fault.name: dict(fault.values) for fault in faults_of(find_model("redlock"))}
    assert own["jump"] == {"jumps": 1}
    assert own["crash and restart of store"] == {"store_crashes": 1}

    pairs = {pair.name: dict(pair.values) for pair, _, _ in pairs_of(faults_of(find_model("bully")))}
    assert pairs["crash + crash and restart"] == {"crashes": 2, "restarts": 1}
    assert "reordering, twice" not in pairs


@pytest.mark.parametrize(("words", "is_pointed"), [("n=2", True), ("n=2 crashes=1", False), ("n=2 order=any", False)])
def test_run_points_to_faults(words: str, is_pointed: bool, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "bully", *words.split(), "--report", "page.html"]) == 0
    printed = capsys.readouterr()
    assert ("no fault was tried: conclave run bully n=2 crashes=1" in printed.out) is is_pointed
    assert printed.err == "wrote page.html\n"


@pytest.mark.parametrize(("wait", "first"), [(float("inf"), "no fault"), (0, "spill")])
def test_rows_come_in_order_unless_a_violation_has_waited_long(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], wait: float, first: str
) -> None:
    Path("tank.py").write_text(HEADER + WAYS[0].format("spill", 9, default=0) + LIMIT.format(5))
    listen_to = FaultSchedule._listen_to

    def listen_to_first_row_last(self: FaultSchedule, trial: Any, job: Any) -> None:
        if trial is not self.plan.first or self.plan.trials[1].is_final:
            listen_to(self, trial, job)

    monkeypatch.setattr(FaultSchedule, "_listen_to", listen_to_first_row_last)
    monkeypatch.setattr(schedule, "_VIOLATION_WAIT_SECONDS", wait)
    main(["faults", "tank.py", "--threads", "2"])
    rows = re.findall(r"^  [✓✗] (no fault|spill) ", capsys.readouterr().out, re.M)
    assert len(rows) == 2 and rows[0] == first
