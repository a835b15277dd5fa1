"""The suites of version 0.10.0, which guessed how long a stall must be, and what lies beyond a bound."""

import shutil
from pathlib import Path

import pytest

from conclave.checking.scopes import wider_limits
from conclave.command.common import EXIT_FAILED, EXIT_OK
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.released.test_durations import Capture, checked, edit

RELEASE = Path(__file__).parent / "ad17e7e6"


@pytest.fixture(autouse=True)
def kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copytree(RELEASE, tmp_path / "kept")
    monkeypatch.chdir(tmp_path / "kept")
    monkeypatch.setattr(wider_limits, "FACTORS", (16,))


@pytest.mark.parametrize(
    ("suite", "words"),
    [
        ("holds_patience", "may have guessed a longer stall"),
        ("bounded_true", "✗ as expected: uniqueness"),
        ("violated_patience", "found one that needs wider limits"),
        ("unknown_to_violated", "withheld a proof"),
    ],
)
def test_a_guess_is_excused_only_in_an_earlier_suite(suite: str, words: str, capsys: Capture) -> None:
    if suite == "unknown_to_violated":  # a remainder keeps the spread from being lifted, which would refute it
        edit("numbered_beats.py", "if message > self.seq[i]:", "if (message - self.seq[i]) % 100 > 0:")
    status, output = checked(suite, capsys)
    assert status == EXIT_OK and words in output and "warning" in output, output

    if suite != "bounded_true":  # it differs as violated_patience does
        edit(f"{suite}.toml", '"0.10.0"', '"0.11.0"')
        assert checked(suite, capsys)[0] == EXIT_FAILED


def test_an_unknown_that_is_violated_fails_and_says_why(capsys: Capture, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(WIDENING_SECONDS, "60")
    status, output = checked("unknown_to_violated", capsys)
    assert status == EXIT_FAILED and "uniqueness fails only with wider limits" in output, output


def test_no_guess_explains_more_states_or_a_longer_outage(capsys: Capture) -> None:
    edit("holds_patience.toml", "states = 114", "states = 40")
    assert checked("holds_patience", capsys)[0] == EXIT_FAILED

    start = 'model = "missed_beats.py"\n[[configuration]]\nrecorded_with = "0.10.0"\nonly = ["recovery"]\n'
    limits = 'parameters = { crashes = 1 }\nlimits = {"*" = ["latency 0", "slow links 1", "timing 0"]}\n'
    for outage, status in (("at least 9000", EXIT_OK), ("100", EXIT_FAILED)):
        Path("outage.toml").write_text(f'{start}{limits}without_leader = "{outage}"\n')
        assert checked("outage", capsys)[0] == status
