"""``conclave new NAME --language``: create a folder with an election in another language, its adapter and a suite."""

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
        (26, 0),
        "https://nodejs.org",
        {"election.cjs": "the algorithm", "adapter.cjs": "its adapter, which reads events and writes replies"},
    ),
}


def folder_templates(language_name: str) -> tuple[dict[str, str], dict[str, str]]:
    """Return the texts of a language's files, and the purposes of those to be listed, by the patterns of the names."""
    language = LANGUAGES[language_name]
    if problem := language.problem():
        needed = f"{language.tool} {language.oldest[0]}.{language.oldest[1]} or later"
        raise UsageError(f"--language {language_name} needs {needed}, but {problem}: get it from {language.download}")

    purposes = language.sources | _CLASS_AND_SUITE
    texts = {file: (_TEMPLATES / language_name / file.format("my_election")).read_text("utf-8") for file in purposes}
    if language.built:
        texts[".gitignore"] = "".join(f"/{name}\n" for name in language.built)
    return texts, purposes
