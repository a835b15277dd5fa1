"""Does what a page of the manual says, block by block, and compares the output that the page quotes."""

from __future__ import annotations

import doctest
import re
import runpy
import shlex
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import patch

import pytest

from conclave import assert_holds
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.language.model import Model
from conclave.loading.find_model import unload_edited
from tests import random_cases
from tests.editing import edited

TOP = Path(__file__).parent.parent
_FILE = re.compile(r"# (\S+\.(?:py|toml))\n")


@dataclass(frozen=True)
class Block:
    """A fenced block of a page. line: where its text begins, from 1."""

    language: str
    text: str
    line: int


class Reader:
    """Does what a page says, in the working directory."""

    def __init__(self, capsys: pytest.CaptureFixture[str]) -> None:
        self._capsys = capsys
        self._names: dict[str, object] = {}
        self._sources: list[Path] = []
        self._last_run = ""

    def follow(self, block: Block) -> None:
        """Do what a block says."""
        file = _FILE.match(block.text)
        if file:
            Path(file[1]).write_text(block.text)
            if block.language == "python":
                self._sources.append(Path(file[1]))
        elif block.language == "diff":
            self._edit(block)
        elif block.language == "python":
            Path(f"line_{block.line}.py").write_text(block.text)
            for value in runpy.run_path(f"line_{block.line}.py").values():
                self._try_model(value)
        elif block.language == "sentence":
            self._obey(block.text)
        elif block.language == "pycon":
            self._talk(block)
        elif block.language in ("bash", "console"):
            self._type(block)
        else:
            assert block.language == "text", f"nothing tries blocks of {block.language or 'no language'}"

    def _obey(self, sentence: str) -> None:
        if sentence.startswith("add"):
            line = f"{self._last_run} {sentence.split('`')[1]}"
        else:
            line = sentence.strip("`").replace("WORD", "horizon")
        if line.split()[1] in ("run", "faults") and not random_cases.is_full:
            line += " --seconds 3"  # no output is quoted that would need more
        with patch("conclave.command.reports.live.server.LiveServer.serve_forever", side_effect=KeyboardInterrupt):
            self._command(line, EXIT_OK, EXIT_FAILED)

    def _edit(self, block: Block) -> None:
        lines = block.text.splitlines(keepends=True)
        old = "".join(line[1:] for line in lines if not line.startswith("+"))
        new = "".join(line[1:] for line in lines if not line.startswith("-"))
        source = next((file for file in reversed(self._sources) if old in file.read_text()), self._sources[-1])
        text = source.read_text()
        assert text.count(old) == 1, f"{source} must have these lines once:\n{old}"
        source.write_text(edited(text, old, new))

    def _try_model(self, value: object) -> None:
        """A model that a page shows can be checked, and is right."""
        if isinstance(value, type) and issubclass(value, Model) and value.__module__ == "<run_path>":
            assert_holds(value)

    def _talk(self, block: Block) -> None:
        talk = doctest.DocTestParser().get_doctest(block.text, self._names, "page", None, 0)
        said: list[str] = []
        doctest.DocTestRunner(verbose=False, optionflags=doctest.ELLIPSIS).run(talk, out=said.append, clear_globs=False)
        self._names = talk.globs
        assert said == [], "".join(said)

    def _type(self, block: Block) -> None:
        if block.language == "bash":
            for line in block.text.splitlines():
                self._command(line, EXIT_OK)
            return
        for part in re.split(r"^\$ ", block.text, flags=re.M)[1:]:
            command, _, shown = part.partition("\n")
            if shown.startswith("[1] "):
                shown = re.sub(r"^(\[\d\] | {4})", "", shown, flags=re.M)
            printed, end = "\n" + _compact(self._command(command, EXIT_OK, EXIT_FAILED, EXIT_USAGE)), 1
            for piece in re.split(r"^\.\.\.\n", shown, flags=re.M):
                pattern = re.escape("\n" + _compact(piece)).replace(re.escape(" ...\n"), r".*\n(?: {6,}.*\n)*")
                found = re.compile(pattern).search(printed, end - 1)
                assert found, f"$ {command}\nprints no\n{piece}\nbut\n{printed}"
                end = found.end()

    def _command(self, line: str, *expected: int) -> str:
        """What a command prints, which is to end with one of these exit statuses."""
        words = shlex.split(line, comments=True)
        self._capsys.readouterr()
        if words[0] == "conclave":
            unload_edited()  # the reader starts a new process
            status = main(words[1:])
            output = "".join(self._capsys.readouterr())
        else:
            assert words[0] == "pytest", f"nothing tries {line}"
            done = subprocess.run([sys.executable, "-m", *words], capture_output=True, text=True)
            status, output = done.returncode, done.stdout + done.stderr
        assert status in expected, f"{line}: exit status {status}\n{output}"
        if line.startswith("conclave run"):
            self._last_run = line
        if line.startswith("conclave new"):
            self._sources.append(Path(f"{words[2]}.py"))
        return output


def _compact(text: str) -> str:
    """Text without what nobody sees: empty lines, and blanks at the ends of lines. All checks take equally long."""
    text = re.sub(r"\d+\.\d s\)", "some s)", text)
    return "".join(f"{line.rstrip()}\n" for line in text.splitlines() if line.strip())
