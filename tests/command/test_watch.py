"""Checks that begin again when a file is saved, and what they say first."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import conclave
from conclave.command.main import main
from conclave.command.since_last import PreviousCheck
from tests.editing import edited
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


@contextmanager
def watching(folder: Path, *arguments: str, **environment: str) -> Iterator[subprocess.Popen[str]]:
    command = [sys.executable, "-m", "conclave", *arguments, "--watch"]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    process = subprocess.Popen(command, cwd=folder, env=os.environ | environment, text=True, **pipes)
    try:
        yield process
    finally:
        process.terminate()
        process.communicate()


def save(file: Path, text: str) -> None:
    """Save a file in one step, as editors do, so that exactly one check begins."""
    draft = file.with_suffix(".draft")
    draft.write_text(text)
    draft.replace(file)


def test_a_later_check_imports_none_of_conclave_and_reads_the_model_afresh(tmp_path: Path) -> None:
    (tmp_path / "counter.py").write_text(MODEL)
    (tmp_path / "sizes.py").write_text("SIZE = 3\n")
    with watching(tmp_path, "run", "counter.py", PYTHONPROFILEIMPORTTIME="1") as process:
        first = read_until(process, "waiting for")
        assert first.count(" conclave.engines.") > 10
        save(tmp_path / "sizes.py", "SIZE = 4\n")  # the same size, and probably the same second
        second = read_until(process, "was saved") and read_until(process, "waiting for")
        assert "states: 3 → 4" in second
        assert " conclave." not in second

        save(tmp_path / "counter.py", edited(MODEL, "x < 4", "x < 2"))
        third = read_until(process, "waiting for")
        assert "violated now: small (2 steps)" in third


def test_a_result_after_a_save_is_cached_for_the_next_check(tmp_path: Path) -> None:
    (tmp_path / "counter.py").write_text(MODEL)
    (tmp_path / "sizes.py").write_text("SIZE = 3\n")
    suite = tmp_path / "counter.toml"
    suite.write_text('model = "counter.py"\n[[configuration]]\nname = "only"\n')
    with watching(tmp_path, "check", "counter.toml") as process:
        read_until(process, "waiting for")
        for size in (2, 4):  # the second save comes after all imports
            save(tmp_path / "sizes.py", f"SIZE = {size}\n")
            assert f"{size} states" in read_until(process, "waiting for")
        for _ in range(2):  # a check that begins within moments of a save is not cached
            save(suite, suite.read_text() + "# a comment\n")
            last = read_until(process, "waiting for")
        assert "(1 as before)" in last

        save(tmp_path / "sizes.py", "SIZE = 5\n")
        assert "violated now: small" in read_until(process, "waiting for")


def test_a_module_with_the_name_of_an_imported_one_is_read_as_without_watch(tmp_path: Path) -> None:
    """A search imports a library that imports ``platform``. A model is loaded first, so it gets its own."""
    (tmp_path / "counter.py").write_text(MODEL)
    (tmp_path / "sizes.py").write_text("SIZE = 3\n")
    with watching(tmp_path, "run", "counter.py") as process:
        assert "3 states" in read_until(process, "waiting for")
        save(tmp_path / "platform.py", "SIZE = \n")
        assert "3 states" in read_until(process, "waiting for")
        save(tmp_path / "sizes.py", "from platform import SIZE\n")
        assert "Python cannot read this" in read_until(process, "waiting for")


def test_a_module_that_hides_one_that_conclave_needs_is_named(tmp_path: Path) -> None:
    (tmp_path / "counter.py").write_text(edited(MODEL, "sizes", "platform"))
    (tmp_path / "platform.py").write_text("SIZE = 3\n")
    command = [sys.executable, "-P", "-m", "conclave", "run", "counter.py"]
    ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert ended.returncode == 2
    assert ended.stderr.endswith("platform.py hides Python's module platform, which Conclave may need: rename it\n")


@pytest.mark.parametrize("file", ["bully.py", "__init__.py"])
def test_an_edited_shipped_file_is_read_afresh(tmp_path: Path, file: str) -> None:
    package = tmp_path / "copy" / "conclave"
    shutil.copytree(Path(conclave.__file__).parent, package)
    with watching(tmp_path, "run", "bully", "n=2", PYTHONPATH=str(package.parent)) as process:
        assert "holds" in read_until(process, "waiting for")
        source = package / "models" / file
        save(source, source.read_text() + "print('the edit is read')\n")
        assert "the edit is read" in read_until(process, "waiting for")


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
    assert capsys.readouterr().out.splitlines() == [*lines, "no result has changed"]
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


@pytest.mark.skipif(sys.platform == "win32", reason="needs process groups")
def test_each_of_several_models_is_watched(tmp_path: Path) -> None:
    (tmp_path / "counter.py").write_text(MODEL)
    (tmp_path / "sizes.py").write_text("SIZE = 3\n")
    command = [sys.executable, "-m", "conclave", "run", "plain-ring", "counter.py", "--watch"]
    process = subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        assert "✗" not in read_until(process, "waiting for")
        (tmp_path / "sizes.py").write_text("SIZE = 5\n")
        assert "✗" in read_until(process, "waiting for")
    finally:
        process.terminate()
        process.communicate()
