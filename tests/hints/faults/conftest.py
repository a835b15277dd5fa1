import shlex
from collections.abc import Callable
from pathlib import Path

import pytest

from conclave.command.main import main


@pytest.fixture
def conclave(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Callable[[str], tuple[int, str]]:
    """Run a command line in an empty folder, and return its exit status and its output."""
    monkeypatch.chdir(tmp_path)

    def call(line: str) -> tuple[int, str]:
        status = main(shlex.split(line.removeprefix("conclave ")))
        printed = capsys.readouterr()
        return status, printed.out + printed.err

    return call
