"""Shrinking, *Why*, hints and advice never cost a result, neither by a bug nor by their time."""

import json
import subprocess
import sys
import threading
import time
from dataclasses import replace
from pathlib import Path

import pytest

from conclave import (
    Election,
    Map,
    Model,
    Network,
    Param,
    Range,
    Var,
    check,
    invariant,
    receive,
    restart_timer,
    rule,
    timeout,
    when,
)
from conclave.base import budgets
from conclave.base.extras import RAISE_BUGS
from conclave.command import progress
from conclave.command.main import main
from conclave.engines.audit.discrepancy import AuditError
from conclave.explaining.shrinking import simplification
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.semantics.traces.replay import ReplayError


class Grabs(Election):
    n = Param(2)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def grab(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


class Slots(Model):
    used = Var(Range(41), initial=40)
    is_full = Var(bool)

    @rule
    def look(self):
        slot = 0
        while slot < self.used:
            slot += 1
            if slot == 40:
                break
        else:
            return
        self.is_full = True

    @invariant
    def has_room(self):
        return not self.is_full


class Standby(Election):
    n = Param(2)
    latency = Param(5)
    slow_links = Param(0)

    leads = Map(Election.Node, bool, initial=[True, False])
    is_stale = Var(bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=2000)
    def ping(self, i):
        when(i == 0 and self.leads[0])
        self.net.send(0, 1, None)

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 0:
            restart_timer(self.fence, 0)
        elif not self.leads[1]:
            self.is_stale = False
            restart_timer(self.grow_stale, 1)
            self.net.send(1, 0, None)

    @timeout(i=Election.Node, after=5500)
    def fence(self, i):
        when(i == 0 and self.leads[0])
        self.leads[0] = False

    @timeout(i=Election.Node, after=5000)
    def grow_stale(self, i):
        when(i == 1 and not self.is_stale)
        self.is_stale = True

    @timeout(i=Election.Node, after=2000)
    def monitor(self, i):
        when(i == 1 and not self.leads[1])
        self.leads[1] = self.is_stale

    def is_leader(self, i):
        return self.leads[i]


RUN = ["run", f"{__file__}:Grabs", "--property", "uniqueness"]
SLICE = "explaining.shrinking.deciding_lines.find_deciding_lines"
OF_EVERY_CHECK = [
    SLICE,
    "hints.idle_parameters.with_idle_parameters",
    "explaining.shrinking.simplification._Presentation._completed",
    "explaining.shrinking.simplification.reorder_trace",
    "explaining.advice.advise.advise",
]
OF_TEXT = ["command.next_step.next_text", "command.show.counterexample_text"]


@pytest.fixture(autouse=True)
def as_for_users(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv(RAISE_BUGS)


def sabotage(monkeypatch, part, bug=KeyError):
    def fail(*_):
        raise bug("sabotage")

    monkeypatch.setattr(f"conclave.{part}", fail)


@pytest.mark.parametrize("part", [*OF_EVERY_CHECK, *OF_TEXT])
def test_a_bug_costs_the_command_one_line(part, monkeypatch, capsys, caplog):
    sabotage(monkeypatch, part)
    assert main([*RUN, "--save", "run.json"]) == 1
    assert "✗ uniqueness" in capsys.readouterr().out
    assert Path("run.json").exists()
    (line,) = caplog.messages
    assert "sabotage" in line and "please report it" in line


@pytest.mark.parametrize("part", OF_EVERY_CHECK)
def test_json_and_python_keep_the_verdict(part, monkeypatch, capsys, caplog):
    sabotage(monkeypatch, part)
    assert main([*RUN, "--json"]) == 1
    assert json.loads(capsys.readouterr().out)["properties"]["uniqueness"]["verdict"] == "violated"
    assert len(check(Grabs, properties="uniqueness").verdict("uniqueness").trace) == 2
    assert len(caplog.messages) == 2


def test_a_proof_keeps_its_status_and_the_line_goes_to_standard_error():
    script = (
        "import sys, conclave.hints.faults.untried as untried, conclave.command.main as command;"
        "untried.untried_faults = None; sys.exit(command.main(['run', 'chang-roberts', 'n=2', '--json']))"
    )
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=False)
    assert done.returncode == 0
    assert json.loads(done.stdout)["properties"]["uniqueness"]["verdict"] == "holds"
    (line,) = done.stderr.splitlines()
    assert "please report it" in line


@pytest.mark.parametrize("bug", [ReplayError, AuditError])
@pytest.mark.parametrize("part", OF_EVERY_CHECK)
def test_a_failed_replay_or_audit_is_no_advice(part, bug, monkeypatch):
    sabotage(monkeypatch, part, bug)
    assert main(RUN) == 3


@pytest.mark.parametrize("part", [*OF_EVERY_CHECK, *OF_TEXT])
def test_a_bug_fails_the_tests(part, monkeypatch):
    monkeypatch.setenv(RAISE_BUGS, "1")
    sabotage(monkeypatch, part)
    assert main(RUN) == 3


@pytest.mark.parametrize("part", [*OF_EVERY_CHECK, OF_TEXT[0]])
def test_work_that_never_polls_ends_after_the_time_limit(part, monkeypatch, capsys, caplog):
    def hang(*_):
        for _ in range(6000):
            time.sleep(0.01)
        pytest.fail("nothing has ended the work")

    def without_time(args, request, display, result):
        request.deadline.seconds = 0
        return with_extras(args, request, display, result)

    from conclave.command import run

    with_extras = run._with_extras
    monkeypatch.setattr(run, "_with_extras", without_time)
    monkeypatch.setattr(budgets, "ADVICE_OVERTIME_SECONDS", 0)
    monkeypatch.setattr(f"conclave.{part}", hang)
    assert main([*RUN, "--seconds", "1000"]) == 1
    printed = capsys.readouterr().out
    assert "✗ uniqueness" in printed and "interrupted" not in printed
    assert not caplog.messages


def test_slow_extras_do_not_hold_back_the_marks(monkeypatch, capsys):
    is_shown = threading.Event()
    show = progress.ProgressDisplay.show_so_far

    def showing(display, line):
        show(display, line)
        is_shown.set()

    def waiting(result, *_):
        assert is_shown.wait(60)
        return result

    monkeypatch.setenv(RAISE_BUGS, "1")
    monkeypatch.setattr(progress, "_QUIET_EXTRA_SECONDS", 0)
    monkeypatch.setattr(progress.ProgressDisplay, "show_so_far", showing)
    monkeypatch.setattr(simplification, "simplify_traces", waiting)
    assert main(RUN) == 1
    assert "✗ uniqueness" in capsys.readouterr().err


def test_the_rows_of_a_long_loop_fit_into_their_budget_and_end_with_it(monkeypatch):
    result = check(Slots, properties="has room")
    verdict = result.verdict("has room")
    assert verdict.deciding_lines

    bare = replace(result, verdicts=(verdict.revise_refutation(deciding_lines=()),))
    monkeypatch.setattr(budgets, "WHY_WORK", 0.02)
    assert not simplify_traces(bare).verdict("has room").deciding_lines


def test_advice_skips_the_timer_of_a_late_start(caplog):
    result = check(Standby, partitions=1, start_within=2000, properties="uniqueness")
    assert "uniqueness" in result.violated
    assert not caplog.messages
