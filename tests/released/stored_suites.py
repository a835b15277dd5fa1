"""Checks, records and edits the copy of a suite that an earlier release wrote."""

from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK
from conclave.command.main import main
from tests.editing import edited, with_reasons

Capture = pytest.CaptureFixture[str]


def checked(suite: str, capsys: Capture) -> tuple[int, str]:
    status = main(["check", f"{suite}.toml", "--processes", "1"])
    return status, " ".join(capsys.readouterr().out.split())


def accept(suite: str, capsys: Capture) -> None:
    """Follow the advice of a failed check, after which the suite has to pass."""
    status, output = checked(suite, capsys)
    assert status == EXIT_FAILED and "differs: " in output and f"conclave check {suite}.toml --record" in output, output
    status = main(["check", f"{suite}.toml", "--processes", "1", "--record"])
    file = Path(f"{suite}.toml")
    assert status == (EXIT_FAILED if '""' in file.read_text() else EXIT_OK)
    file.write_text(with_reasons(file.read_text()))
    status, output = checked(suite, capsys)
    assert status == EXIT_OK, output


def edit(file: str, old: str, new: str) -> None:
    text = Path(file).read_text()
    Path(file).write_text(edited(text, old, new))
