"""``conclave export`` as its user meets it."""

import re
import shlex
import subprocess

import pytest

from conclave.command.main import main
from tests.engines.tla.tlc import JAR, needs_tlc, run_tlc


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def exported(capsys, words):
    assert main(["export", *words.split(), "--output", "out/tla"]) == 0
    return " ".join(capsys.readouterr().out.split())


@needs_tlc
def test_the_printed_command_counts_the_printed_states(capsys):
    text = exported(capsys, "bully n=2 crashes=1")
    command = shlex.split(re.search(r"java .*?\.tla\b", text)[0].replace("tla2tools.jar", str(JAR)))
    states = re.search(r"no error in (\d+) distinct states", text)[1]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    assert f" {states} distinct states found, 0 states left" in output


@needs_tlc
def test_a_counterexample_of_tlc_has_our_names(capsys, tmp_path):
    assert "with Bully_uniqueness.cfg, a violation of uniqueness" in exported(capsys, "bully n=2 crashes=1 restarts=1")
    output = run_tlc(tmp_path / "out/tla/Bully.tla", "Bully_uniqueness.cfg")
    assert "<restart_1 line" in output and '<<"COORDINATOR">>' in output and "leader = (0 :> None" in output


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("bully n=2", "no dead end: TLA+ has no CTL"),
        ("randomized-tolerant n=2", "termination: TLA+ has no probabilities"),
        ("locking-lease n=2", "refines lock: a refinement"),
    ],
)
def test_what_is_left_out_is_named_in_the_output_and_the_module(capsys, tmp_path, words, reason):
    assert reason in exported(capsys, words)
    assert f"Left out, {reason}" in next(tmp_path.glob("out/tla/*.tla")).read_text()


WIDE = """
from conclave import *

class Wide(Model):
    x = Set(Range(40))

    @rule
    def leap(self):
        self.x.add(len(self.x))

class Scaled(Model):
    x = Var(Range(1_000_000), initial=999_999)

    @rule
    def shrink(self):
        self.x = self.x * 50_000 // 100_000

class Growing(Model):
    x = Var(int)

    @rule
    def grow(self):
        self.x += 1
"""


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("client-go n=2", "Instant"),
        ("wide.py:Wide", "the 32 bits of TLC"),
        ("wide.py:Scaled", "the 32 bits of TLC"),
        ("wide.py:Growing", "with within(...)"),
        ("etcd --seconds 1", "ticks"),
    ],
)
def test_a_refusal_names_its_reason_and_writes_nothing(capsys, tmp_path, words, reason):
    (tmp_path / "wide.py").write_text(WIDE)
    assert main(["export", *words.split(), "--output", "out"]) == 2
    assert reason in capsys.readouterr().err and not (tmp_path / "out").exists()


@pytest.mark.quick
def test_it_replaces_its_own_files_and_no_others(capsys, tmp_path):
    exported(capsys, "bully n=2")
    exported(capsys, "bully n=2 crashes=1")
    module = tmp_path / "out/tla/Bully.tla"
    module.write_text("---- MODULE Bully ----\n====\n")
    assert main(["export", "bully", "--output", "out/tla"]) == 2
    assert "is not an export to TLA+" in capsys.readouterr().err and module.read_text().startswith("----")


@pytest.mark.parametrize("file", ["Bully.tla", "Bully.cfg"])
@pytest.mark.parametrize("edit", [lambda text: text + "\\* mine\n", lambda text: re.sub(r".*Checksum.*\n", "", text)])
def test_it_keeps_an_export_that_may_have_been_edited(capsys, tmp_path, file, edit):
    exported(capsys, "bully n=2")
    folder = tmp_path / "out/tla"
    (folder / file).write_text(edit((folder / file).read_text()))
    before = {path: path.read_text() for path in folder.iterdir()}
    assert main(["export", "bully", "n=2", "crashes=1", "--output", "out/tla"]) == 2
    assert f"{file}, which may have been edited" in capsys.readouterr().err
    assert {path: path.read_text() for path in folder.iterdir()} == before


def test_other_ends_of_lines_are_no_edit(capsys, tmp_path):
    exported(capsys, "bully n=2")
    module = tmp_path / "out/tla/Bully.tla"
    module.write_text(module.read_text(), newline="\r\n")
    assert main(["export", "bully", "n=2", "crashes=1", "--output", "out/tla"]) == 0
