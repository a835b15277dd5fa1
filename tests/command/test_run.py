"""``conclave run`` where a search is to outlive memory, and the process."""

from __future__ import annotations

import json
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from conclave.command.common import EXIT_USAGE
from conclave.command.main import main
from conclave.engines.search.memory.memory_search import MemorySearch
from tests.random_cases import large

THIRTEEN = ["chang-roberts", "n=13", "identities=" + ",".join(str(3 * i % 13 + 1) for i in range(13))]


def started(directory: Path, memory: str) -> subprocess.Popen[str]:
    words = ["--memory", memory, "--property", "uniqueness", "--checkpoint", str(directory), "--checkpoint-every", "0"]
    command = [sys.executable, "-m", "conclave.command.main", "run", *THIRTEEN, *words, "--json"]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def stop(directory: Path, memory: str, how: signal.Signals) -> str:
    """Start a search, stop it as soon as it has written a checkpoint; what it printed."""
    manifest = directory / "manifest.json"
    before = manifest.read_bytes() if manifest.exists() else b""
    process = started(directory, memory)
    while process.poll() is None and (not manifest.exists() or manifest.read_bytes() == before):
        time.sleep(0.002)
    process.send_signal(how)
    out, _ = process.communicate(timeout=60)
    return out


@pytest.mark.middle
@pytest.mark.parametrize("memory", ["6M", large("1G")])
def test_a_search_goes_on_after_each_kill(memory: str, tmp_path: Path) -> None:
    directory = tmp_path / "kept"
    for _ in range(2):
        stop(directory, memory, signal.SIGKILL)
    out = stop(directory, memory, signal.SIGINT)
    found = json.loads(out) if out else None  # nothing, if it comes when the search is over and no verdict is told yet
    if found is not None and not found["complete"]:
        reason = found["properties"]["uniqueness"]["reason"]
        assert f"the same command goes on from the checkpoint in {directory}" in reason
    if found is None or not found["complete"]:
        out, _ = started(directory, memory).communicate(timeout=60)
        found = json.loads(out)
    # as counted by SPIN, TLC and Rumur
    assert (found["states"], found["transitions"], found["terminal"]) == (574828, 5017868, 1)
    assert found["complete"]
    assert "resumed at" in found["properties"]["uniqueness"]["scope"]
    assert ("from disk" in found["properties"]["uniqueness"]["scope"]) == (memory == "6M")
    assert 0 < found["resumed_at"] < found["states"]
    assert (found["on_disk"] > 0) == (memory == "6M")
    assert not directory.exists()


def test_ctrl_c_saves_before_the_first_periodic_save(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    advance = MemorySearch.advance

    def interrupted(search: MemorySearch, seconds: float) -> object:
        if search.states > 1000:
            signal.raise_signal(signal.SIGINT)
        return advance(search, 1e-4)

    words = ["run", *THIRTEEN, "--property", "uniqueness", "--checkpoint", str(tmp_path), "--json"]
    with monkeypatch.context() as patched:
        patched.setattr(MemorySearch, "advance", interrupted)
        main(words)
    assert "goes on from the checkpoint" in capsys.readouterr().out
    main(words)
    found = json.loads(capsys.readouterr().out)
    assert found["resumed_at"] > 1
    assert (found["states"], found["transitions"]) == (574828, 5017868)  # as counted by SPIN, TLC and Rumur


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--seconds", "nan"], "--seconds takes a number of at least 0, not nan"),
        (["--checkpoint-every", "5"], "goes with --checkpoint"),
        (["--disk", "a", "--checkpoint", "b"], "not both"),
        (["--checkpoint", "b", "--checkpoint-every", "-1"], "--checkpoint-every takes a number of at least 0, not -1"),
        (["--disk", "a", "--engine", "bmc"], "--disk does not work with --engine bmc: it is for --engine explorer"),
        (["--disk", "/dev/null/a", "--memory", "50K"], "--disk /dev/null/a cannot be used"),
        (["--checkpoint", "/dev/null/a"], "--checkpoint /dev/null/a cannot be used"),
    ],
)
def test_mistakes(words: list[str], message: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "chang-roberts", "n=4", *words]) == EXIT_USAGE
    assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("words", "name"),
    [
        (["kubernetes", "n=2", "--property", "uniqueness"], "uniqueness"),
        (["chang-roberts", "n=2", "--property", "termination"], "termination"),
        (["chang-roberts", "n=2"], "agreement"),
        (["chang-roberts", "n=2", "crashes=1"], None),
    ],
)
def test_a_proof_for_every_n_is_suggested_where_the_model_explains_it(
    words: list[str], name: str | None, capsys: pytest.CaptureFixture[str]
) -> None:
    main(["run", *words, "--verbose"])
    told = capsys.readouterr().out
    assert (
        "for every n" not in told
        if name is None
        else f"for every n: --engine every-n --property {shlex.quote(name)}" in told
    )
