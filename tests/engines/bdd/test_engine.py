"""What ``--engine bdd`` says, and what it does not claim."""

from __future__ import annotations

import os
import subprocess
import sys
import threading

import pytest

from conclave import Model
from conclave.base.deadline import Deadline
from conclave.checking.adapters.bdd import verdicts as bdd
from conclave.checking.run_engine import run_engine
from conclave.engines.bdd import confirm, prover
from conclave.engines.bdd.diagrams import TransitionRelation
from conclave.engines.bdd.discharge import Confirmation
from conclave.engines.bdd.encoding import Encoding
from conclave.engines.bdd.prover import Abstraction, ProofAttempt
from conclave.loading.find_model import find_model
from conclave.models.bully import Bully
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.fast_clock import FAST, set_clock_speed
from tests.random_cases import large


def run_of(model: Model, *names: str):
    return run_engine(Request(model, "model", names, 1 << 30), "bdd")


@pytest.mark.parametrize(
    ("name", "parameters"), [("bully", {"n": 3}), ("chang-roberts", {"n": 4, "crashes": 1}), large("raft", {"n": 3})]
)
def test_the_exact_encoding_has_the_states_of_the_explorer(name, parameters) -> None:
    model = find_model(name)(**parameters)
    attempt = ProofAttempt(Encoding(compile_model(model), False), Abstraction.EXACT, 1 << 24, lambda: None)
    list(attempt.search.search())
    bits = attempt.search.diagrams.manager.num_vars()
    count = attempt.search.states.sat_count(bits) >> bits - sum(one.width for one in attempt.encoding.state)
    assert count == run_engine(Request(model, options={"exhaustive": True})).figures.states


@pytest.mark.parametrize("n", [3, large(4), large(5)])
@pytest.mark.middle
def test_bully_with_a_crash(n: int) -> None:
    """For four nodes, the explorer says the same of 214 312 819 states."""
    run = run_of(Bully(n=n, crashes=1), "uniqueness", "agreement", "termination", "recovery", "no dead end")
    assert run.holds and run.figures is None
    assert all(one.scope.endswith("which have no capacity, confirmed by Z3") for one in run.verdicts)


def piling(capacity: dict, is_many: str) -> type[Model]:
    from tests.random_models import RandomModel

    source = f"""
from conclave import *

class M(Model):
    sent = Var(Range(12))
    net = Network(Range(2), carries=Bool, **{capacity})

    @rule
    def send(self):
        when(self.sent < 11)
        self.sent += 1
        self.net.send(0, 1, True)

    @receive(net)
    def on_message(self, i, sender, message):
        pass

    @invariant
    def few(self):
        return not ({is_many})
"""
    return RandomModel(source, ()).model_class


@pytest.mark.parametrize(
    "is_many",
    [
        "self.net.count(0, 1) > 10",
        "sum(1 for m in self.net.between(0, 1) if m) > 10",
        "len(self.net.between(0, 1)) + self.sent == 22",
        "sum(1 for _ in self.net.between(0, 1)) % 12 == 11",
    ],
)
def test_a_link_without_a_capacity_may_hold_more_than_it_was_compiled_for(is_many: str) -> None:
    assert run_of(piling({}, is_many)(), "few").verdict("few").outcome is Outcome.VIOLATED


def test_no_model_error_is_claimed_as_far_as_it_was_checked() -> None:
    said = {room: run_of(piling((room and {"capacity": room}) or {}, "self.sent > 11")()) for room in (0, 10, 11)}
    outcomes = {room: run.verdict("no model error").outcome for room, run in said.items()}
    assert outcomes == {0: Outcome.HOLDS, 10: Outcome.MODEL_ERROR, 11: Outcome.HOLDS}
    assert "no capacity" in said[10].verdict("few").scope


def test_a_proof_that_z3_has_no_time_for_says_so(monkeypatch) -> None:
    monkeypatch.setattr(bdd, "CONFIRM_SECONDS", 0.0)
    run = run_of(Bully(n=2), "uniqueness")
    assert run.verdict("uniqueness").scope.endswith("not wholly confirmed by Z3")
    assert any(note.startswith("Z3 has confirmed 0 of") for note in run.notes)


def test_too_little_memory_is_no_verdict() -> None:
    verdict = run_engine(Request(Bully(n=4, crashes=1), "model", ["uniqueness"], 1 << 16), "bdd").verdict("uniqueness")
    assert verdict.outcome is Outcome.UNKNOWN and "--memory" in verdict.reason


@pytest.mark.middle
def test_a_small_run_does_not_import_the_library() -> None:
    code = "import sys, conclave; conclave.check('bully', n=2); print('oxidd' in sys.modules)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True).strip() == "False"


@pytest.mark.middle
def test_a_suite_expects_its_verdicts(tmp_path, capsys) -> None:
    from conclave.command.main import main

    file = tmp_path / "two.toml"
    text = 'model = "bully"\n[[configuration]]\nengine = "bdd"\nparameters = { n = 2, crashes = 1 }\n'
    file.write_text(text + 'expect = { recovery = "violated" }\n')
    assert main(["check", str(file)]) == 1
    assert "recovery: expected violated, found holds" in capsys.readouterr().out
    assert main(["check", str(file), "--record"]) == 0
    assert main(["check", str(file)]) == 0
    assert "states =" not in file.read_text()
    file.write_text(text + "states = 27\n")
    assert main(["check", str(file)]) == 2


def test_a_probe_for_full_links_stops_during_a_step(monkeypatch) -> None:
    monkeypatch.setattr(prover, "PROBE_ALLOWANCE", 0)
    run = run_of(piling({"capacity": 11}, "self.sent > 11")())
    assert run.verdict("few").outcome is Outcome.HOLDS
    assert run.verdict("no model error").reason == prover.FULL_LINK


def test_a_slow_machine_ends_the_probe_for_full_links(monkeypatch) -> None:
    set_clock_speed(monkeypatch, FAST)
    run = run_of(piling({"capacity": 11}, "self.sent > 11")())
    assert run.verdict("no model error").outcome is Outcome.HOLDS  # it sends at most 11 messages


def test_the_time_limit_interrupts_a_bdd_operation(monkeypatch) -> None:
    deadline, is_over = Deadline(100), threading.Event()

    def endless(self, states):
        deadline.seconds = 0
        assert is_over.wait(30), "somebody waits for the operation"
        return states

    monkeypatch.setattr(TransitionRelation, "image", endless)
    run = run_engine(Request(Bully(n=2), "bully", ["uniqueness"], deadline=deadline), "bdd")
    is_over.set()
    assert run.verdict("uniqueness").reason.startswith("out of time")


@pytest.mark.parametrize("stage", ["Encoding", "Obligations", "Simulation", "find_escaping_step", "discharge"])
def test_a_proof_survives_a_deadline_in_any_stage_of_its_confirmation(stage: str, monkeypatch) -> None:
    deadline, original = Deadline(1000), getattr(confirm, stage)

    def late(*arguments):
        deadline.seconds = 0
        return original(*arguments)

    monkeypatch.setattr(confirm, stage, late)
    run = run_engine(Request(Bully(n=2), "bully", ["uniqueness"], deadline=deadline), "bdd")
    assert run.holds and run.verdict("uniqueness").scope.endswith("not wholly confirmed by Z3")


def test_z3_leaves_time_to_report_and_memory_for_the_diagrams(monkeypatch) -> None:
    deadline, granted = Deadline(20), []

    def record(preamble, obligations, limits, threads):
        granted.append((deadline.remaining - limits.remaining, limits.memory))
        return Confirmation(len(obligations), len(obligations))

    monkeypatch.setattr(confirm, "discharge", record)
    monkeypatch.setattr(bdd, "is_worker", lambda: True)  # so that it records in this process
    run_engine(Request(Bully(n=2), "bully", ["uniqueness"], 1 << 30, deadline), "bdd")
    [(seconds_left, megabytes)] = granted
    assert seconds_left > 2.5 and megabytes < 1024


@pytest.mark.middle
@pytest.mark.parametrize(("limit", "memory"), [(1500, None), large(2500, "64G")])
def test_the_diagrams_fit_into_a_limited_address_space(limit: int, memory: str | None) -> None:
    code = f"""
import resource, conclave
resource.setrlimit(resource.RLIMIT_AS, ({limit} << 20, {limit} << 20))
print(conclave.check("bully", n=2, properties="uniqueness", engine="bdd", memory={memory!r}).holds)
"""
    environment = {name: value for name, value in os.environ.items() if name != "OXIDD_STACK_SIZE"}
    assert subprocess.check_output([sys.executable, "-c", code], text=True, env=environment).strip() == "True"


@pytest.mark.middle
@pytest.mark.parametrize("engine", ["bdd", "por"])
@pytest.mark.parametrize("spare", [60, large(150), large(300)])
def test_too_little_address_space_is_no_abort(engine: str, spare: int) -> None:
    code = f"""
import resource, conclave
import conclave.engines.bdd.prover, conclave.engines.confluence.reduction, conclave.engines.search.exploration
conclave.check("chang-roberts", n=2, engine="explorer")
pages = int(open("/proc/self/statm").read().split()[0])
limit = pages * resource.getpagesize() + ({spare} << 20)
resource.setrlimit(resource.RLIMIT_AS, (limit, limit))
print(len(conclave.check("chang-roberts", n=3, properties="uniqueness", engine={engine!r}).violated))
"""
    environment = {name: value for name, value in os.environ.items() if name != "OXIDD_STACK_SIZE"}
    assert subprocess.check_output([sys.executable, "-c", code], text=True, env=environment).strip() == "0"
