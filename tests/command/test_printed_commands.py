"""Each kind of command that Conclave prints can be pasted into a shell, whatever the names in it."""

import html
import json
import re
import subprocess
from pathlib import Path

import pytest

from conclave.base.commands import command_line
from conclave.command.main import main
from tests.editing import edited

FOLDER = "it's $HOME > (a;b)"
OLD, NEW, BAD, TIMED, SUITE = (f"{FOLDER}/{name}" for name in ("old.py", "new.py", "bad.py", "timed.py", "my.toml"))

LOCK = """
from conclave import Election, Map, Optional, Param, Var, rule, timeout, when


class Lock(Election):
    claims = ("uniqueness",)
    owner = Var(Optional(Election.Node))
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(self.owner is None)
        self.owner = i
        self.leads[i] = True

    def forget(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]
"""
TIMED_LOCK = """
from conclave import Election, Map, Param, timeout, when


class Eager(Election):
    wait = Param(10)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: m.wait + 5 * i)
    def take(self, i):
        when(not any(self.leads[j] for j in self.Node))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""
FAILING_SUITE = """
model = "new.py"

[[configuration]]
name = "upgrade"
upgrade_from = "old.py"
parameters = { n = 2 }
"""


@pytest.fixture(autouse=True)
def odd_files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "500")
    Path(FOLDER).mkdir()
    Path(OLD).write_text(LOCK)
    Path(NEW).write_text(edited(LOCK, "owner", "holder"))
    Path(BAD).write_text(edited(LOCK, "when(self.owner is None)", "when(self.owner != i)"))
    Path(TIMED).write_text(TIMED_LOCK)
    Path(SUITE).write_text(FAILING_SUITE)


def files():
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


def split_by_a_shell(line, program="conclave"):
    """Return the arguments that the program gets. The shell must do nothing else."""
    before = files()
    script = f"""{program}() {{ printf '%s\\0' "$@"; }}\n{line}"""
    done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True)
    assert (done.stderr, files()) == ("", before)
    return done.stdout.split("\0")[:-1]


@pytest.mark.parametrize(
    ("arguments", "printed"),
    [
        pytest.param(["check", SUITE], {"run", "check"}, marks=pytest.mark.quick),
        (["run", OLD, "n=2", "--all"], {"run", "faults"}),
        (["run", BAD, "n=2", "--save", f"{FOLDER}/a run.json"], {"replay"}),
        (["run", BAD, "n=1..2"], {"run"}),
        (["run", SUITE], {"check"}),
        (["check", OLD], {"run"}),
        (["faults", BAD, "n=2"], {"run"}),
        (["faults", OLD, "n=2", "--suite", f"{FOLDER}/of faults.toml"], {"check"}),
        (["faults", OLD, "n=2", "--suite", SUITE], {"check"}),
        (["diff", OLD, BAD, "n=2"], {"upgrade"}),
        (["upgrade", OLD, NEW, "n=2"], {"run", "replay"}),
        (["failover", TIMED, "n=2", "--runs", "20"], {"run"}),
    ],
)
def test_a_printed_command_runs(capsys, arguments, printed):
    main(arguments)
    pattern = r"\bconclave ((?:run|check|faults|upgrade|replay) (?:'|--).*?)(?: checks it)?$"
    commands = dict.fromkeys(re.findall(pattern, "\n".join(capsys.readouterr()), re.MULTILINE))
    assert {command.split()[0] for command in commands} >= printed
    for command in commands:
        assert main(split_by_a_shell(f"conclave {command}")) in (0, 1), capsys.readouterr()


def test_the_command_after_a_replay_runs(capsys):
    main(["run", BAD, "n=2", "--save", "run.json"])
    capsys.readouterr()
    main(["replay", "run.json", OLD])
    (command,) = re.findall(r"to check all runs: (.*)", capsys.readouterr().out)
    assert split_by_a_shell(command)[:3] == ["run", OLD, "n=2"]


def test_the_command_of_a_report_names_the_model():
    main(["run", BAD, "n=2", "--report", "run.html"])
    (command,) = re.findall(r'"command": ?("(?:[^"\\]|\\.)*")', html.unescape(Path("run.html").read_text()))
    assert split_by_a_shell(json.loads(command)) == ["explore", BAD, "n=2"]


def test_the_command_for_tlc_names_the_module(capsys):
    main(["export", OLD, "n=2", "--output", FOLDER])
    (command,) = re.findall(r"^java .*", capsys.readouterr().out, re.MULTILINE)
    assert split_by_a_shell(command, "java")[-1] == f"{FOLDER}/Lock.tla"


def test_a_file_is_not_taken_for_an_option():
    line = command_line("check", Path("./-my.toml"), {"order": "[0, 1]"}, "--record")
    assert split_by_a_shell(line) == ["check", "./-my.toml", "order=[0, 1]", "--record"]


def test_the_model_of_a_suite_is_not_taken_for_an_option():
    assert split_by_a_shell(command_line("run", "-my.py", "n=2")) == ["run", "./-my.py", "n=2"]


def test_a_control_character_reaches_the_shell_but_not_the_terminal():
    name = "it's\t\x1b[31m\\n\n1é!.py"
    line = command_line("run", name)
    assert line.isprintable() and split_by_a_shell(line) == ["run", name]
