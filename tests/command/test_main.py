"""The command as its user meets it: output, exit status, and what is said of mistakes."""

from __future__ import annotations

import ctypes
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from conclave.base.cache import read_cached, write_cached
from conclave.checking.answers.states import exploration_result
from conclave.command.main import build_parser, main
from conclave.semantics.native.kernels.load_kernels import compile_kernels, kernel_cache_path
from tests.editing import edited

COIN = Path(__file__).parents[1] / "examples" / "coin.py"
FOURTEEN = "identities=" + ",".join(str(3 * i % 14 + 1) for i in range(14))


def conclave(*words: str, **options: object) -> subprocess.Popen[str]:
    command = [sys.executable, "-m", "conclave.command.main", *words]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def test_run_prints_verdicts_and_statistics(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "chang-roberts", "n=4", "--verbose"]) == 0
    out = capsys.readouterr().out
    assert "✓ uniqueness" in out
    assert "1 892 states" in out and "4 912 transitions, depth 10, 24 terminal;" in out


def test_run_as_json(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", f"{COIN}:Greedy", "n=2", "--json"]) == 1
    result = json.loads(capsys.readouterr().out)
    assert {"states", "transitions", "depth", "terminal"} <= result.keys()
    found = result["properties"]["uniqueness"]
    assert found["verdict"] == "violated"
    assert found["trace"] == ["claim(i=0)", "claim(i=1)"]
    assert result["properties"]["no model error"] == {
        "verdict": "holds",
        "scope": found["scope"],
        "engine": "explorer",
        "cause": None,
        "extent": found["extent"],
        "trace": None,
        "bounded_by": [],
        "assumptions": [],
    }


def test_run_prints_the_counterexample(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", f"{COIN}:Greedy", "n=2", "--property", "uniqueness", "--all"]) == 1
    out = capsys.readouterr().out
    assert "uniqueness: violated" in out
    assert "leads[0]: False → True" in out and "leads[1]: False → True" in out


def test_the_version(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as ended:
        main(["--version"])
    assert ended.value.code == 0
    assert re.fullmatch(r"conclave \d+\.\d+.*\n", capsys.readouterr().out)


def printed_help(words: list[str], capsys: pytest.CaptureFixture[str]) -> str:
    with pytest.raises(SystemExit, match="0"):
        main(words)
    return capsys.readouterr().out


def test_each_help_fits_a_screen(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    for words in [[], *([name] for name in build_parser()[1])]:
        assert len(printed_help([*words, "--help"], capsys).splitlines()) <= 60, words


def test_the_other_options_are_one_flag_away(capsys: pytest.CaptureFixture[str]) -> None:
    brief, whole = (printed_help(["run", flag], capsys) for flag in ("--help", "--help-all"))
    assert "--help-all" in brief and "--picture" in brief and "--checkpoint" not in brief
    accepted = {flag for flag in build_parser("run")[1]["run"]._option_string_actions if flag.startswith("--")}
    assert accepted - set(re.findall(r"^  (?:-h, )?(--[\w-]+)", whole, re.M)) == {"--last"}  # only --watch gives it


def test_list(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["list"]) == 0
    assert "chang-roberts" in capsys.readouterr().out
    assert main(["list", "chang-roberts"]) == 0
    assert "identities=" in capsys.readouterr().out
    assert main(["list", "--json"]) == 0
    assert "chang-roberts" in {entry["name"] for entry in json.loads(capsys.readouterr().out)}


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["run", "chang-robert"], "did you mean chang-roberts?"),
        (["run", "chang-roberts", "n=three"], "parameter n takes a whole number"),
        (["run", "chang-roberts", "m=3"], "has no parameter m"),
        (["run", "chang-roberts", "N=3"], "has no parameter N; did you mean n?"),
        (["run", "chang-roberts", "n=3", "identities=1,2"], "names 2 nodes, but n=3"),
        (["run", "chang-roberts", "--memory", "lots"], "--memory takes a size"),
        (["run", "chang-roberts", "--property", "unique"], "has no property unique"),
        (["run", "./nowhere.py:Model"], "there is no file nowhere.py"),
        (["run", "mine.toml"], "mine.toml is a suite, not a model: conclave check mine.toml checks it"),
        (["run", "x" * 300 + ".py"], "xxx.py: File name too long"),
        (["check", "x" * 300 + ".toml"], "xxx.toml: File name too long"),
        (["run", "chang-roberts", "--n=3"], "--n=3; a parameter of a model has no dashes, as in n=3"),
        (["run", "chang-roberts", "-n", "3"], "a parameter of a model has no dashes"),
        (["run", "client-go", "--lease", "15s"], "a parameter of a model has no dashes"),
        (["run", "chang-roberts", "--propery", "uniqueness"], "unrecognized arguments: --propery"),
        (["run", "chang-roberts", "--engine", "simulat"], "invalid choice: 'simulat'"),
        (["run", "bully", "--processes", "2"], "\nsee conclave run --help\n"),
        (["run", "bully", "threads=2"], "the option is written --threads 2"),
        (["run", "bully", "--seconds", "soon"], "--seconds: give a time such as 90, 90s, 10m or 1h, not soon"),
        (["run", "bully", "n=2..3", "--chances"], "--chances is about one configuration"),
        (["run", "client-go", "lease=15,000"], "'15,000'; write one number without commas, as lease=15000\n"),
        (["run", "client-go", "lease=1,500"], "as lease=1500; conclave run takes a range as lease=1..500\n"),
        (["run", "client-go", "lease=10s-15s"], "takes a range as lease=10s..15s:1s\n"),
        (["run", "bully", "n=2,3,4"], "takes a range as n=2..4\n"),
        (["run", "bully", "n=5-3"], "not '5-3'\n"),
        (["run", "kubernetes", "lease_duration=15s"], "the model client-go takes real times"),
        (["run", "kubernetes", "lease=15s"], "the model client-go has it: "),
        (["run", "kubernetes", "RenewDeadline=10s"], "the model client-go has it as deadline: "),
        (["run", "raft", "election_timeout=1s"], "the model etcd has it: "),
        (["run", "client-go", "lease_duration=15s"], "did you mean lease?"),
        (["run", "client-go", "leader_elect_retry_period=2s"], "did you mean retry?"),
        (["check", "bully", "--threads", "1"], "unrecognized arguments: --threads"),
        (["check", "bully", "--crashes", "1"], "unrecognized arguments: --crashes"),
        (["check", "bully", "n=3"], "n=3 is a parameter, but a suite has its own"),
        (["chek"], "\nusage: conclave"),
        (["run"], "the following arguments are required: model\n"),
        (["fly"], "invalid choice: 'fly'"),
        (["check", "nothing"], "there is no suite nothing"),
        (["check", "ring", "--processes", "0"], "--processes takes a number of at least 1"),
        (["check", "ring", "--only", "nowhere"], "the name of none contains 'nowhere'"),
        (["check", "ring", "--property", "uniquenes"], "did you mean uniqueness?"),
        (["check", "ring", "--property", "uniqueness", "--record"], "leave --property out"),
    ],
)
def test_usage_errors_have_no_traceback(words: list[str], message: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(words) == 2
    captured = capsys.readouterr()
    assert message in captured.err and "Traceback" not in captured.err
    assert captured.out == ""


@pytest.mark.parametrize(("text", "seconds"), [("1.5", 1.5), ("1m", 60), ("1m30s", 90), ("500ms", 0.5)])
def test_every_time_limit_takes_a_unit(text: str, seconds: float) -> None:
    _, commands = build_parser()
    limits = [one for command in commands.values() for one in command._actions if one.dest == "seconds"]
    assert {limit.type(text) for limit in limits} == {seconds}


@pytest.mark.parametrize("words", [[], ["--mistakes"], ["plain-bully"]])
def test_the_list_of_models_has_no_markup(words: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["list", *words]) == 0
    assert "``" not in capsys.readouterr().out


def test_a_mistake_in_a_model_names_its_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "mine.py"
    path.write_text(
        "from conclave import Model, Range, Var, rule\n\n\nclass Mine(Model):\n    x = Var(Range(3))\n\n"
        "    @rule\n    def go(self) -> None:\n        with self.x:\n            self.x += 1\n"
    )
    assert main(["run", str(path)]) == 2
    error = capsys.readouterr().err
    assert "mine.py:9:9: with is not part of the language of models" in error
    assert "keep the body alone" in error and "Traceback" not in error


def test_options_may_stand_anywhere_after_the_command(capsys: pytest.CaptureFixture[str]) -> None:
    """Also between the model and its parameters."""
    assert main(["run", "--property", "uniqueness", f"{COIN}:Greedy", "--diagram", "n=2"]) == 1
    assert "node 1" in capsys.readouterr().out
    assert main(["run", f"{COIN}:Greedy", "--json", "n=2", "--property", "uniqueness"]) == 1
    assert json.loads(capsys.readouterr().out)["parameters"] == {"n": "2"}


def test_a_model_that_exits_is_reported(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "mine.py"
    path.write_text(
        "from conclave import Model, Range, Var, rule\n\n\nclass Mine(Model):\n"
        "    x = Var(Range(3), initial=lambda m: exit(0))\n\n    @rule\n    def go(self) -> None:\n        self.x = 1\n"
    )
    assert main(["run", str(path)]) == 2
    assert "the model ends the process" in capsys.readouterr().err


def test_check_compares_and_fails_on_a_difference(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    suite = tmp_path / "mine.toml"
    suite.write_text(
        'model = "chang-roberts"\n[[configuration]]\nname = "three"\nparameters = { n = 3 }\nstates = 150\n'
    )
    assert main(["check", str(suite)]) == 0
    assert "all as expected" in capsys.readouterr().out
    suite.write_text(edited(suite.read_text(), "150", "149"))
    assert main(["check", str(suite)]) == 1
    assert "states: expected 149, found 150" in capsys.readouterr().out
    assert main(["check", str(suite), "--record"]) == 0
    assert "states: 149 -> 150" in capsys.readouterr().out
    assert main(["check", str(suite), "--json"]) == 0
    (result,) = json.loads(capsys.readouterr().out)
    assert result["as_expected"] and result["states"] == 150


def test_an_incomplete_check_is_not_recorded(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "mine.py").write_text(
        "from conclave import Model, Range, Var, rule\n\n\nclass Mine(Model):\n"
        "    x = Var(Range(3))\n\n    @rule\n    def go(self) -> None:\n        self.x = 5\n"
    )
    suite = tmp_path / "mine.toml"
    suite.write_text('model = "mine.py"\n[[configuration]]\nname = "one"\n')
    before = suite.read_text()
    assert main(["check", str(suite), "--record"]) == 1
    assert "not checked completely:\n  mine.toml: one\n" in capsys.readouterr().out
    assert suite.read_text() == before


def test_an_uncheckable_configuration_is_an_error(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    suite = tmp_path / "mine.toml"
    suite.write_text('model = "missing.py"\n[[configuration]]\nname = "three"\n')
    assert main(["check", str(suite)]) == 2
    assert "there is no file" in capsys.readouterr().out


def test_the_memory_limit_ends_a_run_as_unknown(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "chang-roberts", "n=14", FOURTEEN, "--memory", "10M", "--verbose"]) == 1
    assert "out of memory after" in capsys.readouterr().out


def test_an_interrupted_run_reports_its_progress() -> None:
    words = ["run", "chang-roberts", "n=17", "identities=" + ",".join(str(3 * i % 17 + 1) for i in range(17))]
    script = (
        "import os, signal, sys, threading, time\n"
        "from conclave.command.main import main\n"
        "def interrupt():\n"
        "    while signal.getsignal(signal.SIGINT) is signal.default_int_handler:\n"
        "        time.sleep(0.01)\n"
        "    time.sleep(0.3)\n"
        "    os.kill(os.getpid(), signal.SIGINT)\n"
        "threading.Thread(target=interrupt, daemon=True).start()\n"
        f"sys.exit(main({words}))\n"
    )
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=60)
    assert done.returncode == 1, done.stderr
    assert "Traceback" not in done.stderr
    assert "interrupted" in done.stdout + done.stderr


def test_a_run_that_was_interrupted_is_not_as_expected(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """All properties hold; what was interrupted is the counting of messages."""

    def interrupted(runs: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("conclave.checking.quantitative.message_bounds.compute_costs", interrupted)
    assert main(["run", "chang-roberts", "n=2", "--count-messages"]) == 1
    assert "messages and steps were not counted: interrupted" in capsys.readouterr().out


def test_results_are_printed_after_a_late_interrupt(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Between the search and its verdicts: the states are known, and nothing more is looked for."""
    calls = 0

    def interrupted_once(*arguments: Any) -> Any:
        nonlocal calls
        calls += 1
        if calls == 1:
            raise KeyboardInterrupt
        return exploration_result(*arguments)

    monkeypatch.setattr("conclave.checking.answers.states.exploration_result", interrupted_once)
    assert main(["run", "chang-roberts", "n=3"]) == 1
    out = capsys.readouterr().out
    assert calls == 2
    assert "✓ uniqueness" in out
    assert "? termination  unknown: interrupted after all states were found\n" in out


def test_an_interrupt_in_the_body_of_a_class_is_one(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """As when it comes while a module is imported."""

    class Interrupting:
        def __set_name__(self, owner: type, name: str) -> None:
            raise KeyboardInterrupt

    def importing(*_: object) -> None:
        type("Imported", (), {"member": Interrupting()})

    def defective(*_: object) -> None:
        raise RuntimeError("something else")

    monkeypatch.setattr("conclave.semantics.requests.request.select_properties", importing)
    assert main(["run", "chang-roberts", "n=2"]) == 1
    assert capsys.readouterr().err.endswith("conclave: interrupted\n")
    monkeypatch.setattr("conclave.semantics.requests.request.select_properties", defective)
    assert main(["run", "chang-roberts", "n=2"]) == 3
    assert capsys.readouterr().err.endswith("RuntimeError: something else\n")


@pytest.mark.parametrize(("error", "status"), [(KeyboardInterrupt, 1), (TypeError, 3)])
def test_an_interrupt_in_the_argument_of_a_native_call_is_one(error, status, monkeypatch, capsys) -> None:
    class Argument:
        @classmethod
        def from_param(cls, value: object) -> None:
            raise error

    native = ctypes.CDLL(None).abs
    native.argtypes = [Argument]
    monkeypatch.setattr("conclave.semantics.requests.request.select_properties", lambda *_: native(0))
    assert main(["run", "chang-roberts", "n=2"]) == status
    assert ("Traceback" in capsys.readouterr().err) == (error is TypeError)


def interrupted_at_exit(words: list[str], before: str = "") -> subprocess.CompletedProcess[str]:
    """The command, interrupted when all is said."""
    script = (
        "import atexit, os, signal, sys\n"
        "from conclave.command import main\n"
        f"{before}\n"
        "atexit.register(lambda: os.kill(os.getpid(), signal.SIGINT))\n"
        f"sys.argv = {['conclave', *words]}\n"
        "sys.exit(main.main())\n"
    )
    return subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=60)


def test_an_interrupt_after_all_output_changes_nothing() -> None:
    done = interrupted_at_exit(["list"])
    assert (done.returncode, done.stderr) == (0, "")


def test_a_second_interrupt_during_exit_changes_nothing() -> None:
    interrupt = "def stop(*_):\n    raise KeyboardInterrupt\nmain.build_parser = stop"
    done = interrupted_at_exit(["list"], interrupt)
    assert (done.returncode, done.stderr) == (1, "conclave: interrupted\n")


@pytest.mark.middle
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="needs processes that are forked")
def test_an_interrupt_that_meets_a_process_at_its_start_is_left_to_the_parent(tmp_path: Path) -> None:
    suite = tmp_path / "mine.toml"
    suite.write_text(
        'model = "chang-roberts"\n'
        + "".join(f'[[configuration]]\nname = "n={n}"\nparameters = {{ n = {n} }}\n' for n in (2, 3))
    )
    script = (
        "import os, signal, sys\n"
        "from conclave.command.main import main\n"
        "os.register_at_fork(after_in_child=lambda: os.kill(os.getpid(), signal.SIGINT))\n"
        f"sys.exit(main(['check', {str(suite)!r}, '--processes', '2']))\n"
    )
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stderr) == (0, "")
    assert "all as expected" in done.stdout


@pytest.mark.middle
def test_a_reader_that_goes_away_is_no_error() -> None:
    process = conclave("run", f"{COIN}:Greedy", "n=3")
    assert process.stdout is not None and process.stderr is not None
    process.stdout.close()
    process.wait(60)
    assert "Traceback" not in process.stderr.read()
    process.stderr.close()


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs a device that is always full")
def test_a_full_disk_is_reported() -> None:
    with open("/dev/full", "w") as full:
        command = [sys.executable, "-m", "conclave.command.main", "list"]
        done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
    assert done.returncode == 2
    assert done.stderr.startswith("conclave: the output cannot be written: No space left on device")
    assert "Traceback" not in done.stderr


def test_the_process_ends_with_all_that_was_written() -> None:
    """Longer than a pipe holds, so that it is written in parts."""
    process = conclave("run", "chang-roberts", "n=3", "--json", "--count-messages")
    out, error = process.communicate(timeout=60)
    assert (process.returncode, error) == (0, "")
    assert json.loads(out)["states"] == 150


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs a POSIX system")
def test_a_cache_directory_that_cannot_be_written_breaks_nothing(tmp_path: Path) -> None:
    blocked = tmp_path / "file"
    blocked.write_text("")
    environment = {**os.environ, "CONCLAVE_CACHE_DIR": str(blocked / "cache")}
    command = [sys.executable, "-m", "conclave.command.main", "run", "chang-roberts", "n=2", "--json"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout)["states"] > 0


@pytest.mark.parametrize(
    ("arguments", "most"), [("chang-roberts --property uniqueness --json", 371), ("bully n=3 crashes=1", 434)]
)
def test_a_small_check_imports_nothing_that_it_does_not_need(tmp_path: Path, arguments: str, most: int) -> None:
    """Imports are most of its time. A needless one is in every run, unlike those of a run that the machine delays."""
    if read_cached(kernel_cache_path()) is None:  # until then, a check imports what compiles and optimizes them
        write_cached(kernel_cache_path(), compile_kernels())
    shell = ["sh", "-c", '"$@"; exit', "sh"]  # a direct child would inherit pytest's peak of memory
    command = [*shell, sys.executable, "-X", "importtime", "-m", "conclave", "run", *arguments.split()]
    runs = [subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True) for _ in range(3)]
    imported = set.intersection(
        *({line.rpartition("|")[2].strip() for line in run.stderr.splitlines()} for run in runs)
    )
    slow = {
        "z3",
        "oxidd",
        "rich",
        "networkx",
        "tomllib",
        "html",
        "conclave.systems.actors.process",
        "conclave.command.reports.text",
    }
    slow |= {"multiprocessing", "xml", "psutil"}
    assert "numpy" in imported
    assert imported & slow == set()
    assert sum(name.startswith("conclave") for name in imported) <= most
