"""What users have kept goes on opening: models, suites, certificates and checkpoints, a folder for each version.

Each folder has the commands that made it in ``make.sh``. When a format changes, add a folder.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.engines.search import checkpoint_upgrade
from conclave.regression.suites.suite import read_suite
from tests.editing import edited
from tests.random_cases import large, middle

HERE = Path(__file__).parent
RELEASES = sorted(path.parent.name for path in HERE.glob("*/greeting.toml"))
CERTIFICATES = sorted(str(path.relative_to(HERE)) for path in HERE.glob("*/*.smt2"))
OLDEST_OF_EACH_KIND = {Path(name).name: name for name in reversed(CERTIFICATES)}.values()


@pytest.fixture(params=RELEASES)
def kept(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A copy of what a version wrote, as the working directory."""
    shutil.copytree(HERE / request.param, tmp_path / "kept")
    monkeypatch.chdir(tmp_path / "kept")
    return tmp_path / "kept"


def test_a_copy_of_a_shipped_model_finds_what_it_imports(kept: Path) -> None:
    exec((kept / "imports.txt").read_text(), {})


def test_a_suite_differs_at_most_in_a_property_that_is_newer_than_it(
    kept: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def results() -> list[object]:
        """All but what is new: the checked properties, the version, and recovery without crashes."""
        configurations = read_suite(kept / "greeting.toml").configurations
        expected = [c.expect | ({} if "crashes" in c.parameters else {"recovery": None}) for c in configurations]
        return [expected, [(c.sizes, c.counterexamples, c.never) for c in configurations]]

    before = results()
    knows_recovery = "recorded_with" in (kept / "greeting.toml").read_text()
    status = main(["check", "greeting.toml"])
    differences = re.findall("differs: (.*)", capsys.readouterr().out)
    assert differences == ["recovery: expected holds, found violated"] * status
    assert status == EXIT_OK or not knows_recovery
    assert main(["check", "greeting.toml", "--record"]) == status  # a new violation lacks its reason
    assert results() == before


@pytest.mark.parametrize("kept", [RELEASES[0], *map(large, RELEASES[1:])], indirect=True)
@pytest.mark.middle
def test_the_tests_of_a_new_project_pass(kept: Path) -> None:
    """The releases wrote the same tests under different names, so one stands for all by default."""
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "test_greeting.py"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=200)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("certificate", [name if name in OLDEST_OF_EACH_KIND else large(name) for name in CERTIFICATES])
def test_a_certificate_is_accepted(certificate: str) -> None:
    """By a process of its own, as for users: Z3 may write the same formula in another order after others."""
    path = HERE / certificate
    command = [sys.executable, "-m", "conclave", "verify-certificate", path.name]
    done = subprocess.run(command, cwd=path.parent, capture_output=True, text=True, timeout=200)
    assert done.returncode == EXIT_OK, done.stdout + done.stderr


CHECKPOINTS = {
    "memory": (["crashes=2", "n=4"], 198_661),
    "disk": (["restarts=2", "n=3", "crashes=2"], 10_078),
}
"""The parameters, in another order than they were typed in, and the states that the releases count."""


def resume(kind: str) -> int:
    words = ["--property", "uniqueness", "--exhaustive", "--checkpoint", kind, "--json"]
    return main(["run", "./greeting.py", *CHECKPOINTS[kind][0], *words])


def as_if_large_and_begun(seconds: float, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Give a checkpoint the times of a search that began so many seconds from now."""
    monkeypatch.setattr(checkpoint_upgrade, "MAX_REPEATED_TRANSITIONS", 0)
    files = [*folder.glob("*-lock"), *sorted(folder.glob("*-states")), folder / "manifest.json"]
    for k, path in enumerate(files):
        os.utime(path, (time.time() + seconds + k,) * 2)


@pytest.mark.parametrize("kind", CHECKPOINTS)
@pytest.mark.parametrize("is_large", [False, True])
def test_a_checkpoint_is_resumed(
    kind: str, is_large: bool, kept: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A large one without searching again: so this fails if states are laid out in another way than they were."""
    names_its_text = "source" in (kept / kind / "manifest.json").read_text()
    names_its_version = "version" in (kept / kind / "manifest.json").read_text()
    if is_large:
        as_if_large_and_begun(10, kept / kind, monkeypatch)
    assert resume(kind) == (EXIT_OK if kind == "memory" else EXIT_FAILED)  # a restart makes two leaders
    found, states = json.loads(capsys.readouterr().out), CHECKPOINTS[kind][1]
    assert (found["states"], found["complete"]) == (states, True)
    assert 0 < found["resumed_at"] < states
    notes = " ".join(found["notes"])
    if is_large or not names_its_version:  # the model may still compile as it did then, which needs no confirmation
        assert ("confirmed by a search" in notes) == (not is_large)
    assert ("taken over" in notes) == (is_large and not names_its_text)


@pytest.mark.parametrize("kind", CHECKPOINTS)
@pytest.mark.parametrize("begun", [-1000, 10])
def test_a_checkpoint_of_a_changed_model_is_refused(
    kind: str, begun: int, kept: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also if the times of the files do not tell."""
    model = kept / "greeting.py"
    model.write_text(edited(model.read_text(), "when(i not in", "when(i > 0 and i not in"))
    as_if_large_and_begun(begun, kept / kind, monkeypatch)
    assert resume(kind) == EXIT_USAGE
    assert "give another directory, or remove this one to begin anew" in capsys.readouterr().err
    assert (kept / kind / "manifest.json").exists()


@pytest.mark.parametrize("kept", ["8c3c9ae"], indirect=True)
def test_a_suite_that_is_true_only_within_its_bound_has_to_say_so(
    kept: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    suite = kept / "outbid.toml"
    recorded = suite.read_text()
    (kept / "outbid.py").touch()
    assert main(["check", "outbid.toml"]) == EXIT_FAILED
    assert "is cheap: expected holds, found violated" in capsys.readouterr().out

    suite.write_text(recorded + "bounded = true\n")
    assert main(["check", "outbid.toml"]) == EXIT_OK
    assert "warning" not in capsys.readouterr().out

    for failing in (recorded + "bounded = false\n", edited(recorded, "states = 3", "states = 4")):
        suite.write_text(failing)
        assert main(["check", "outbid.toml"]) == EXIT_FAILED

    suite.write_text(recorded)
    main(["check", "outbid.toml", "--record"])
    assert "recorded_with" in suite.read_text() and '"violated"' in suite.read_text()


@pytest.mark.parametrize("kept", ["2f9d454b", middle("15886f8")], indirect=True)
@pytest.mark.parametrize("subject", ["model", "actor", "program"])
def test_a_saved_run_is_replayed(subject: str, kept: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["replay", f"{subject}.json", "--json"]) == EXIT_FAILED
    assert json.loads(capsys.readouterr().out)["result"] == "still violated"


@pytest.mark.parametrize("kept", ["2f9d454b", middle("15886f8")], indirect=True)
def test_a_lemma_file_is_proved(kept: Path) -> None:
    assert main(["run", "./greeting_proof.py", "--property", "uniqueness", "--engine", "every-n"]) == EXIT_OK


@pytest.mark.parametrize("kept", ["2f9d454b", middle("15886f8")], indirect=True)
def test_the_suite_of_a_program_is_as_expected(kept: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["check", "program.toml"]) == EXIT_OK
    output = capsys.readouterr().out
    assert output.count("warning:") == 1
    assert "did not record all that the proofs rest on" in output


@pytest.mark.parametrize("kept", ["15886f8"], indirect=True)
def test_the_files_of_a_model_with_timeouts_open(kept: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["replay", "timeouts.json", "--json"]) == EXIT_FAILED
    assert json.loads(capsys.readouterr().out)["result"] == "still violated"
    assert main(["check", "ties.toml", "--processes", "1"]) == EXIT_OK
    assert "record it: conclave check ties.toml --record" in capsys.readouterr().out
