"""Git repositories for the tests of ``conclave diff``, and a model to commit to them."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

from conclave.loading.find_model import unload_edited
from conclave.loading.sibling_modules import forget_folders_under

MODEL = """
from conclave import Model, Param, Range, Var, invariant, rule, when


class Counter(Model):
    most = Param(3)
    x = Var(Range(9))

    @rule
    def count(self):
        when(self.x < self.most)
        self.x += 1

    @invariant
    def small(self):
        return self.x < 4
"""


def git(*words: str) -> None:
    identity = ["-c", "user.name=A", "-c", "user.email=a@b.c"]
    subprocess.run(["git", *identity, *words], check=True, capture_output=True)


def as_in_a_new_process(root: Path) -> None:
    unload_edited()
    forget_folders_under(root)
    for name, module in list(sys.modules.items()):
        if name.partition(".")[0] == "app" or str(getattr(module, "__dict__", {}).get("__file__")).startswith(
            str(root)
        ):
            del sys.modules[name]


def commit(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    git("add", ".")
    git("commit", "-m", "Files")
