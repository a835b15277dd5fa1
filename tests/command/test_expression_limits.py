"""``--why`` and ``--show`` end with the limits and with signals, whatever the expression computes."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from conclave.base.worker import worker_processes
from conclave.command.main import main
from conclave.explaining import expression_limits

MODEL = """import os
from pathlib import Path
from conclave import *
class Walk(Model):
    x = Var(Range(12), initial=1)
    @rule
    def double(self):
        when(self.x < 4)
        self.x *= 2
    def plus(self, number):
        total = self.x + number
        return total
    @invariant
    def small(self):
        return self.x < 4
def stuck(x):
    if x == 4:
        Path(__file__).with_name("pipe").write_text(str(os.getpid()))
        return 9**9**9
"""


@pytest.fixture(scope="module")
def saved(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A run in which ``x`` is 1, 2 and 4."""
    folder = tmp_path_factory.mktemp("limits")
    (folder / "walk.py").write_text(MODEL)
    assert main(["run", str(folder / "walk.py"), "--save", str(folder / "run.json")]) == 1
    return folder / "run.json"


def replayed(capsys: pytest.CaptureFixture[str], *arguments: object) -> Any:
    capsys.readouterr()
    assert main(["replay", *map(str, arguments), "--json"]) == 1
    assert not worker_processes()
    return json.loads(capsys.readouterr().out)


@pytest.mark.parametrize("endless", ["9**9**9", "sum(1 for _ in iter(int, 1))"])
def test_the_time_limit_ends_only_the_slow_expression(
    saved: Path, capsys: pytest.CaptureFixture[str], endless: str
) -> None:
    late = f"{endless} if x == 4 else x"
    page = saved.with_name("page.html")
    data = replayed(
        capsys, saved, "--seconds", 0, "--show", f"{late},x + 1", "--why", endless, "--why", "x + 1", "--report", page
    )
    assert data["result"] == "still violated" and page.exists()
    assert data["verdict"]["shown"] == {late: ["1", "2", {"error": "out of time"}], "x + 1": ["2", "3", "5"]}
    texts = [answer["text"] for answer in data["answers"]]
    assert texts == ["no answer: out of time; give more with --seconds", "x + 1 = 5 after step 2"]


def test_the_memory_limit(saved: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(expression_limits, "BRIEF_SECONDS", 0.05)
    data = replayed(capsys, saved, "--memory", "100M", "--why", "list(iter(int, 1))")
    assert data["answers"][0]["text"] == "no answer: out of memory"


@pytest.mark.parametrize(
    ("text", "ending"),
    [
        ("10**5000", "about 1.000e+5000"),
        ("plus(-2**20000)", "about -3.980e+6020"),
        ("[10**5000 - 1]", "[about 1.000e+5000]"),
        ("list(range(10**4))", ", … (10 000 items)]"),
        ("dict.fromkeys(range(10**4))", ", … (10 000 items)}"),
        ("'a' * 10**6", "aaa… (1 000 000 characters)"),
    ],
)
def test_huge_values_are_shortened(saved: Path, capsys: pytest.CaptureFixture[str], text: str, ending: str) -> None:
    data = replayed(capsys, saved, "--show", text, "--why", text)
    assert data["verdict"]["shown"][text][-1].endswith(ending)
    assert data["answers"][0]["text"].endswith(f"{ending} after step 2")
    assert len(json.dumps(data["answers"])) < 5000


@pytest.mark.parametrize(("option", "number"), [("--show", signal.SIGINT), ("--why", signal.SIGTERM)])
def test_a_signal_keeps_the_verdicts_and_leaves_no_process(tmp_path: Path, option: str, number: int) -> None:
    (tmp_path / "walk.py").write_text(MODEL)
    os.mkfifo(tmp_path / "pipe")
    command = [sys.executable, "-m", "conclave.command.main", "run", str(tmp_path / "walk.py"), option, "stuck(x)"]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, text=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)
    ) as process:
        try:
            worker = int((tmp_path / "pipe").read_text())
            process.send_signal(number)
            output, _ = process.communicate(timeout=120)
        finally:
            process.kill()
    assert process.returncode == 1 and "✗ small" in output and ": interrupted" in output
    with pytest.raises(ProcessLookupError):
        os.kill(worker, 0)


def test_a_huge_number_in_a_mistake(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "bully", "n=2", "--why", "is_leader(-2 * 10**5000)"]) == 2
    assert ": about -2.000e+5000 " in capsys.readouterr().err
