"""What users have kept goes on opening: models, suites, certificates and checkpoints, a folder for each version.

Each folder has the commands that made it in ``make.sh``. When a format changes, add a folder.
"""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from conclave.command.common import EXPECTED, MISTAKE
from conclave.command.main import main

HERE = Path(__file__).parent
CERTIFICATES = sorted(str(path.relative_to(HERE)) for path in HERE.glob("*/*.smt2"))


@pytest.fixture(params=sorted(path.parent for path in HERE.glob("*/greeting.toml")), ids=lambda folder: folder.name)
def kept(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A copy of what a version wrote, as the working directory."""
    shutil.copytree(request.param, tmp_path / "kept")
    monkeypatch.chdir(tmp_path / "kept")
    return tmp_path / "kept"


def test_a_copy_of_a_shipped_model_finds_what_it_imports(kept: Path) -> None:
    exec((kept / "imports.txt").read_text(), {})


def test_a_suite_is_as_expected_and_recording_changes_nothing(kept: Path) -> None:
    before = (kept / "greeting.toml").read_bytes()
    assert main(["check", "greeting.toml", "--record"]) == EXPECTED
    assert (kept / "greeting.toml").read_bytes() == before


def test_the_tests_of_a_new_project_pass(kept: Path) -> None:
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "test_greeting.py"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=200)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("certificate", CERTIFICATES)
def test_a_certificate_is_accepted(certificate: str) -> None:
    """By a process of its own, as for users: Z3 may write the same formula in another order after others."""
    path = HERE / certificate
    command = [sys.executable, "-m", "conclave", "verify-certificate", path.name]
    done = subprocess.run(command, cwd=path.parent, capture_output=True, text=True, timeout=200)
    assert done.returncode == EXPECTED, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("kind", "parameters", "states"),
    [("memory", ["n=4", "crashes=2"], 198_661), ("disk", ["n=3", "crashes=2", "restarts=2"], 10_078)],
)
def test_a_checkpoint_is_resumed_or_refused(
    kind: str, parameters: list[str], states: int, kept: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    words = ["--property", "uniqueness", "--exhaustive", "--checkpoint", kind, "--json"]
    status = main(["run", "./greeting.py", *parameters, *words])
    out, error = capsys.readouterr()
    if status == MISTAKE:
        assert "give another directory, or remove this one to begin anew" in error
        assert "another version of Conclave" in error or "Conclave, has changed since" in error
        assert (kept / kind / "manifest.json").exists()
    else:
        found = json.loads(out)
        assert (found["states"], found["complete"]) == (states, True)
        assert 0 < found["resumed_at"] < states
