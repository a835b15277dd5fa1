"""The command compiles the methods of its dataclasses once, and those of other code as usual."""

import os
import subprocess
import sys
from pathlib import Path

PROGRAM = """
import sys
from dataclasses import dataclass
from conclave.command.dataclass_cache import cache_dataclass_methods

compiled = []
sys.addaudithook(lambda event, details: event == "compile" and compiled.append(str(details[0])))
cache_dataclass_methods()
__name__, field, default = sys.argv[1:]
sys.modules[__name__] = sys.modules["__main__"]
Vote = dataclass(frozen=True)(type("Vote", (), {"__annotations__": {field: int}, field: int(default)}))
assert len({Vote(), Vote(), Vote(-1)}) == 2
print(Vote(), "compiled" if any("__create_fn__" in source for source in compiled) else "cached")
"""


def define(cache: Path, module: str = "conclave.votes", field: str = "term", default: int = 1) -> str:
    command = [sys.executable, "-c", PROGRAM, module, field, str(default)]
    environment = {**os.environ, "CONCLAVE_CACHE_DIR": str(cache), "TMPDIR": str(cache)}
    return subprocess.check_output(command, env=environment, text=True).strip()


def test_cached_methods_follow_the_changes_of_a_class(tmp_path: Path) -> None:
    assert define(tmp_path) == "Vote(term=1) compiled"
    assert define(tmp_path, default=2) == "Vote(term=2) cached"
    assert define(tmp_path, field="ballot") == "Vote(ballot=1) compiled"


def test_a_damaged_cache_is_replaced(tmp_path: Path) -> None:
    define(tmp_path)
    (entry,) = tmp_path.glob("*/*")
    entry.write_bytes(entry.read_bytes()[:-10])
    assert define(tmp_path) == "Vote(term=1) compiled"
    assert define(tmp_path) == "Vote(term=1) cached"


def test_the_classes_of_users_are_not_cached(tmp_path: Path) -> None:
    assert define(tmp_path, module="draft") == "Vote(term=1) compiled"
    assert not any(tmp_path.iterdir())
