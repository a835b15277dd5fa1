"""A law for programs and actors: if ``run`` tells two versions apart, so do ``diff``, ``check`` and pytest.

A case is a change of one setting, and the place that the code takes the setting from. A change of comments, names and
layout has to pass.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from importlib.machinery import ModuleSpec, PathFinder
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from conclave.loading.dependencies import dependencies_of
from conclave.loading.find_model import find_model
from conclave.loading.sibling_modules import forget_folders_under
from tests import random_cases
from tests.command.features.commands import command

pytestmark = pytest.mark.usefixtures("short_audit", "small_heap")

DAEMON = """\
import fcntl, os, time
{top}
def setting(key):
    {lookup}
def work():
    global leads
    handle = open("/var/lock/leader", "a")
    if setting("pid"):
        os.getpid()
    while True:
        try:
            fcntl.flock(handle, getattr(fcntl, setting("lock")) | fcntl.LOCK_NB)
            break
        except BlockingIOError:
            time.sleep(setting("unit") * setting("poll"))
    leads = setting("eager")
    time.sleep(setting("unit"))
    leads = True
    while True:
        time.sleep(setting("unit"))
work()
"""
PROGRAM = """\
from conclave import Program
class Node(Program):
    script = "daemon.py"
    shared = "/var/lock"
    claims = ("uniqueness", "recovery")
    leader_within = {limit}
    @property
    def leader(self):
        return self.me if self.globals.get("leads") else None
"""
ACTOR = """\
from conclave import Actor
{top}
def setting(key):
    {lookup}
class Node(Actor):
    claims = ("uniqueness",)
    harmless = {harmless}
    async def run(self):
        for handle in range(setting("rounds")):
            await self.sleep(setting("unit"))
        self.leader = self.me if setting("selfish") else 0
"""
SUITE = 'model = "node.py"\n[[configuration]]\nname = "crash"\nparameters = {{ n = 2, crashes = 1 }}\nengine = "{}"\n'

CHANGES: dict[str, dict[str, tuple[Any, Any]]] = {
    "program": {
        "lock": ("LOCK_EX", "LOCK_SH"),
        "unit": (1, 60),
        "poll": (1, 2),
        "eager": (True, False),
        "pid": (False, True),
        "limit": (5, 50),
    },
    "actor": {"selfish": (False, True), "unit": (1, 2), "rounds": (1, 2), "harmless": ((), ("counter",))},
}
PLACES = {
    "inline": ("", "", "return {values}[key]"),
    "import": ("tuning.py", "import tuning", "return tuning.VALUES[key]"),
    "lazy": ("tuning.py", "", "import tuning; return tuning.VALUES[key]"),
    "submodule": ("parts/tuning.py", "import parts", "from parts import tuning; return tuning.VALUES[key]"),
    "path": ("src/tuning.py", "import tuning", "return tuning.VALUES[key]"),
    "editable": ("lib/tuning.py", "import tuning", "return tuning.VALUES[key]"),
    "data": ("tuning.txt", "exec(open('tuning.txt').read())", "return VALUES[key]"),
}
"""The file that has the settings, a line at the top of the code, and the line that looks one up."""


class EditableFinder:
    """Finds modules without ``sys.path``, as after ``pip install -e``."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        return PathFinder.find_spec(name, [str(self._folder)])


@pytest.fixture(autouse=True)
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    for name in ("parts", "src", "lib"):
        (tmp_path / name).mkdir()
    (tmp_path / "parts/__init__.py").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path / "src")
    monkeypatch.setattr(sys, "meta_path", [*sys.meta_path, EditableFinder(tmp_path / "lib")])
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    yield
    unload()


def unload() -> None:
    """Each command of a user is a new process."""
    forget_folders_under(Path.cwd())
    for name, module in list(sys.modules.items()):
        if str(getattr(module, "__dict__", {}).get("__file__")).startswith(f"{Path.cwd()}/"):
            del sys.modules[name]


def conclave(words: str) -> tuple[int, str]:
    unload()
    return command(*words.split())


def write(kind: str, place: str, change: str = "", is_new: bool = False) -> None:
    values = {key: pair[is_new and key == change] for key, pair in CHANGES[kind].items()}
    file, top, lookup = PLACES[place]
    lookup = lookup.format(values=values)
    if file:
        Path(file).write_text(f"VALUES = {values}\n")
    if kind == "actor":
        Path("node.py").write_text(ACTOR.format(top=top, lookup=lookup, **values))
    else:
        Path("daemon.py").write_text(DAEMON.format(top=top, lookup=lookup))
        Path("node.py").write_text(PROGRAM.format(limit=values["limit"] if change == "limit" else None))


def record_and_commit(engine: str) -> None:
    Path("node.toml").write_text(SUITE.format(engine))
    conclave("check node.toml --record")
    for words in ("init -q", "add .", "-c user.name=t -c user.email=t@example.invalid commit -qm first"):
        subprocess.run(["git", *words.split()], check=True)


def told_by_run() -> list[Any]:
    answer = json.loads(conclave("run node.py n=2 crashes=1 --json")[1])
    verdicts = {name: verdict["verdict"] for name, verdict in answer["properties"].items()}
    return [verdicts, answer["assumptions"], answer.get("without_leader")]


def assert_all_say(word: str, status: int) -> None:
    diffs = ["diff --since HEAD", "diff HEAD:node.py node.py"]
    for words in random_cases.some(diffs, 1):
        found, output = conclave(words)
        assert found == status
        assert f" {word} " in output
    assert conclave("check node.toml")[0] == status
    if random_cases.is_full and not any(Path().glob("[sl]*/tuning.py")):  # only this process finds those
        assert subprocess.run([sys.executable, "-m", "pytest", "-q", "node.toml"], check=False).returncode == status


def cases(every: list[tuple[str, ...]], *default: str) -> list[Any]:
    every = [case for case in every if case[0] == "program" or {"lazy", "submodule"}.isdisjoint(case)]  # run rejects it
    return [case if "-".join(case) in default else random_cases.large(*case) for case in every]


CHANGED = [(kind, change, place, "explorer") for kind in CHANGES for change, place in product(CHANGES[kind], PLACES)]
CHANGED += [("program", change, "inline", "auto") for change in CHANGES["program"]]
CHANGED += [("program", change, "inline", "simulate") for change in ("unit", "poll", "eager", "limit")]
UNSEEN_BY_RUN = {("program", "limit"), ("actor", "unit"), ("actor", "rounds")}
"""These change the strength of a property, or the time of the election, for which an actor has no figure."""


@pytest.mark.parametrize(
    ("kind", "change", "place", "engine"),
    cases(
        CHANGED,
        "program-eager-editable-explorer",
        "actor-rounds-import-explorer",
        "actor-harmless-inline-explorer",
    ),
)
def test_a_change_never_passes(kind: str, change: str, place: str, engine: str) -> None:
    asks_run = random_cases.is_full and (kind, change) not in UNSEEN_BY_RUN
    write(kind, place, change)
    record_and_commit(engine)
    before = told_by_run() if asks_run else None

    write(kind, place, change, is_new=True)
    assert not asks_run or told_by_run() != before
    assert_all_say("CHANGED", 1)


UNCHANGED = [*product(CHANGES, PLACES, ["explorer"]), *product(CHANGES, ["inline"], ["auto", "simulate"])]


@pytest.mark.parametrize(("kind", "place", "engine"), cases(UNCHANGED, "program-data-explorer"))
def test_comments_names_and_layout_change_nothing(kind: str, place: str, engine: str) -> None:
    write(kind, place)
    record_and_commit(engine)
    for file in Path().rglob("*.py"):
        text = re.sub(r"\b(handle|work|leads|setting|tuning\.txt)\b", r"other_\1", file.read_text())
        file.write_text(text.replace("    ", "  ").replace("\n", "  # a remark\n\n"))
    if place == "data":
        Path("tuning.txt").rename("other_tuning.txt")
    assert_all_say("same", 0)


@pytest.mark.full
@pytest.mark.parametrize(("change", "engine"), [*product(["unit", "poll", "eager"], ["explorer", "simulate"])])
def test_the_recorded_time_is_one_poll_and_the_wait_after_it(change: str, engine: str) -> None:
    write("program", "inline", change, is_new=True)
    record_and_commit(engine)
    values = {key: pair[key == change] for key, pair in CHANGES["program"].items()}
    seconds = values["unit"] * (values["poll"] + (not values["eager"]))
    assert f'without_leader = "{seconds} s"' in Path("node.toml").read_text()


def test_a_submodule_that_is_imported_late_may_have_changed() -> None:
    write("actor", "submodule")
    assert not dependencies_of(find_model("node.py")).is_complete


def test_an_older_suite_says_that_it_guards_no_durations() -> None:
    write("program", "inline", "unit", is_new=True)
    Path("node.toml").write_text(SUITE.format("explorer") + 'recorded_with = "0.9.0"\nmachine = 6\n')
    status, output = conclave("check node.toml")
    assert status == 0
    assert "all as expected; not recorded" in output
    assert "durations" in output
    assert "ticks of 60 s" in output
    assert "--record" in output
