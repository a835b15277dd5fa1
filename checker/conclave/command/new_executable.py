"""``conclave new NAME --language``: create a folder with an election in another language, its adapter and a suite."""

from __future__ import annotations

import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from conclave.base.errors import UsageError

_TEMPLATES = Path(__file__).parent / "new_election"

_CLASS_AND_SUITE = {
    "check_{}.py": "tells Conclave how to start the adapter",
    "{}.toml": "the suite: the expected results under faults",
}


@dataclass(frozen=True)
class Language:
    """A language that has templates.

    tool: the name of its toolchain, which ``version_command`` asks for its version.
    oldest: the oldest version with which the templates work.
    sources: its own files, with their purposes.
    built: what a build leaves, and git is to ignore.
    """

    tool: str
    version_command: tuple[str, ...]
    oldest: tuple[int, int]
    download: str
    sources: dict[str, str]
    built: tuple[str, ...] = ()

    def problem(self) -> str | None:
        """Say why the toolchain cannot be used, if so."""
        program = self.version_command[0]
        if not shutil.which(program):
            return f"there is no `{program}` on PATH"
        try:
            done = subprocess.run(self.version_command, capture_output=True, text=True, errors="replace", timeout=60)
        except (OSError, subprocess.TimeoutExpired) as error:
            return f"`{program}` does not work ({error})"
        version = re.search(r"(\d+)\.(\d+)", done.stdout)
        if done.returncode or not version:
            return f"`{' '.join(self.version_command)}` prints no version ({done.stderr.strip() or 'nor an error'})"
        if (int(version[1]), int(version[2])) < self.oldest:
            return f"`{program}` has version {version[0]}"
        return None


LANGUAGES = {
    "go": Language(
        "Go",
        ("go", "version"),
        (1, 25),  # for testing/synctest
        "https://go.dev/dl",
        {
            "election.go": "the algorithm",
            "adapter_test.go": "its adapter, which reads events and writes replies",
            "go.mod": "its module",
        },
        built=("adapter",),
    ),
    "javascript": Language(
        "Node.js",
        ("node", "--version"),
        (18, 0),
        "https://nodejs.org",
        {"election.cjs": "the algorithm", "adapter.cjs": "its adapter, which reads events and writes replies"},
    ),
}


def write_folder(language_name: str, module: str, class_name: str) -> dict[str, str]:
    """Write the templates of a language into the new folder ``module``. Return the files with their purposes."""
    language = LANGUAGES[language_name]
    folder = Path(module)
    if problem := language.problem():
        needed = f"{language.tool} {language.oldest[0]}.{language.oldest[1]} or later"
        raise UsageError(f"--language {language_name} needs {needed}, but {problem}: get it from {language.download}")

    folder.mkdir()
    written = {}
    for file, purpose in (language.sources | _CLASS_AND_SUITE).items():
        text = (_TEMPLATES / language_name / file.format("my_election")).read_text("utf-8")
        target = folder / file.format(module)
        target.write_text(text.replace("my_election", module).replace("MyElection", class_name), "utf-8")
        written[str(target)] = purpose
    if language.built:
        (folder / ".gitignore").write_text("".join(f"/{name}\n" for name in language.built), "utf-8")
    return written
