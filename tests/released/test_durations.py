"""The suites and saved runs that version 0.9.0 wrote for models with durations."""

import json
import shutil
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK
from conclave.command.main import main
from tests.random_cases import large

RELEASE = Path(__file__).parent / "b505157"
WRONG = "the recorded result was wrong"
Capture = pytest.CaptureFixture[str]


@pytest.fixture(autouse=True)
def kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copytree(RELEASE, tmp_path / "kept")
    monkeypatch.chdir(tmp_path / "kept")


def checked(suite: str, capsys: Capture) -> tuple[int, str]:
    status = main(["check", f"{suite}.toml", "--processes", "1"])
    return status, " ".join(capsys.readouterr().out.split())


def edit(file: str, old: str, new: str) -> None:
    text = Path(file).read_text()
    assert old in text
    Path(file).write_text(text.replace(old, new))


@pytest.mark.parametrize("run", sorted(path.name for path in RELEASE.glob("*.json")))
def test_a_saved_run_is_replayed(run: str, capsys: Capture) -> None:
    assert main(["replay", run, "--json"]) == EXIT_FAILED
    assert json.loads(capsys.readouterr().out)["result"] == "still violated"


@pytest.mark.parametrize("suite", ["racing", large("standby"), large("team")])
def test_a_suite_that_was_right_passes(suite: str, capsys: Capture) -> None:
    status, output = checked(suite, capsys)
    assert status == EXIT_OK and WRONG not in output, output


@pytest.mark.parametrize(
    ("suite", "expected", "words"),
    [
        ("witnessed", EXIT_OK, "witness stays reachable"),
        large("peeking", EXIT_OK, "did not record all that the proofs rest on"),
        large("client", EXIT_OK, "counted during a lost connection"),
        large("mixed", EXIT_OK, "lasted at least one tick"),
        large("waiting", EXIT_OK, "several waits in a row"),
        large("tallying", EXIT_OK, "a bound could hide a violation"),
        ("deserted", EXIT_FAILED, "did not count as deposed"),
        large("counting", EXIT_FAILED, "counts its timeouts"),
        large("raft", EXIT_OK, "no tie in a leaderless period"),
        large("redundant", EXIT_FAILED, "only one of the networks"),
    ],
)
def test_a_difference_is_explained_only_to_an_earlier_suite(
    suite: str, expected: int, words: str, capsys: Capture
) -> None:
    status, output = checked(suite, capsys)
    assert status == expected and words in output, output

    edit(f"{suite}.toml", '"0.9.0"', '"0.10.0"')
    status, output = checked(suite, capsys)
    assert status == EXIT_FAILED and WRONG not in output, output


@pytest.mark.parametrize(
    ("suite", "file", "old", "new"),
    [
        ("witnessed", "standby.py", "after=100", "after=50"),
        large("standby", "standby.py", "after=100", "after=50"),
        large("racing", "standby.py", "(200, 400)", "(200, 500)"),
        large("client", "client.py", "after=3", "after=4"),
        large("mixed", "standby.py", "self.leads[i] and i > sender", "self.leads[i]"),
    ],
)
def test_a_changed_model_fails(suite: str, file: str, old: str, new: str, capsys: Capture) -> None:
    edit(file, old, new)
    assert checked(suite, capsys)[0] == EXIT_FAILED
