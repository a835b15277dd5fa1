"""Checks that begin again when a file is saved, and what they say first."""

from __future__ import annotations

import signal
import subprocess
import sys
from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.command.since_last import PreviousCheck
from tests.random_cases import large

MODEL = """
from conclave import Model, Range, Var, invariant, rule
from sizes import SIZE


class Counter(Model):
    x = Var(Range(10**9))

    @rule
    def go(self) -> None:
        self.x = (self.x + 1) % SIZE

    @invariant
    def small(self) -> bool:
        return self.x < 4
"""


def read_until(process: subprocess.Popen[str], words: str) -> str:
    """What a process says up to a line that has these words."""
    assert process.stdout is not None
    lines = []
    for line in process.stdout:
        lines.append(line)
        if words in line:
            return "".join(lines)
    raise AssertionError(f"it never says {words}: {''.join(lines)}")


@pytest.mark.skipif(sys.platform == "win32", reason="needs process groups")
def test_a_check_begins_again_whenever_a_file_is_saved(tmp_path: Path) -> None:
    (tmp_path / "counter.py").write_text(MODEL)
    sizes = tmp_path / "sizes.py"
    sizes.write_text("SIZE = 3\n")
    process = subprocess.Popen(
        [sys.executable, "-m", "conclave", "run", "counter.py", "--watch"],
        cwd=tmp_path,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    try:
        assert "changed" not in read_until(process, "waiting for")
        sizes.write_text("SIZE = 10**9\n")  # takes for ever, and is ended
        assert "sizes.py was saved" in read_until(process, "was saved")
        sizes.write_text("SIZE = \n")
        assert "Python cannot read this" in read_until(process, "waiting for")
        sizes.write_text("SIZE = 5\n")
        first = read_until(process, "changed").splitlines()[-1]
        assert first == "changed: violated now: small (4 steps); states: 3 → 5"
        read_until(process, "waiting for")
        process.send_signal(signal.SIGINT)
        assert process.wait(20) == 1
    finally:
        process.kill()
        process.communicate()


def test_incompatible_options_are_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "bully", "--watch", "--json"]) == 2
    assert main(["check", "bully", "--watch", "--record"]) == 2
    assert capsys.readouterr().err.count("do not go together") == 2


def test_a_line_for_each_configuration_that_has_changed(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = str(tmp_path / "last.json")
    for outcome in (["holds"], ["violated", "3 steps"], ["violated", "3 steps"]):
        last = PreviousCheck(file)
        last.report_changes({name: {"agreement": outcome, "states": ["7"]} for name in ("three", "four")})
    lines = ["changed: three: violated now: agreement (3 steps)", "changed: four: violated now: agreement (3 steps)"]
    assert capsys.readouterr().out.splitlines() == [*lines, "nothing has changed"]
    PreviousCheck(file).report_changes({"three": {"agreement": ["holds"], "states": ["8"]}})
    PreviousCheck(file).report_changes({"four": {"agreement": ["holds"], "states": ["7"]}})  # known from before
    assert capsys.readouterr().out == "changed: holds now: agreement; states: 7 → 8\nchanged: holds now: agreement\n"
    PreviousCheck(file).report_changes(
        {"four": {"agreement": ["holds in runs without a model error"], "states": ["7"]}}
    )
    assert capsys.readouterr().out == "changed: holds in runs without a model error now: agreement\n"


@pytest.mark.middle
@pytest.mark.skipif(sys.platform == "win32", reason="needs process groups")
@pytest.mark.parametrize("names", [large(["."]), large(["suites"]), ["suites", "counter.toml"]])
def test_folders_of_suites_are_watched(tmp_path: Path, names: list[str]) -> None:
    (tmp_path / "suites").mkdir()
    (tmp_path / "counter.py").write_text(MODEL)
    (tmp_path / "sizes.py").write_text("SIZE = 3\n")
    for suite, model in (("counter.toml", "counter.py"), ("suites/nested.toml", "../counter.py")):
        (tmp_path / suite).write_text(f'model = "{model}"\n[[configuration]]\nname = "only"\n')
    command = [sys.executable, "-m", "conclave", "check", *names, "--watch"]
    process = subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        assert "all as expected" in read_until(process, "waiting for")
        (tmp_path / "sizes.py").write_text("SIZE = 5\n")
        assert "violated now: small" in read_until(process, "waiting for")
    finally:
        process.terminate()
        process.communicate()
