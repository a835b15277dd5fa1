"""Whatever the compiler gets wrong, no engine says "holds", and the message names the rule or property."""

import re
import time
from itertools import count

import pytest

from conclave.checking.run_engine import run_engine
from conclave.engines.audit import by_coverage, random_runs
from conclave.engines.audit.comparison import StateComparison
from conclave.engines.audit.discrepancy import AuditError, property_discrepancy
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native import expressions
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.step_properties import EveryStep
from conclave.semantics.transitions.expr import Op
from tests.engines.audit.sabotaged_models import DEEP, OF_PREDICATES, OF_STEPS, model_with
from tests.generation.examples import batches, map_examples
from tests.random_cases import some
from tests.random_models import random_models


@pytest.fixture
def coverage_alone(monkeypatch):
    """No random states: what is caught, the probes have found."""
    monkeypatch.setattr(by_coverage, "_in_random_order", lambda exploration: iter(()))


def error_of(model, properties, engine="explorer", **options):
    with pytest.raises(AuditError) as caught:
        run_engine(Request(model, properties=properties, options=options, threads=1), engine)
    return str(caught.value)


@pytest.mark.parametrize("sabotage", some([*OF_STEPS], 3), ids=str)
def test_a_wrong_step_is_caught_in_a_branch_that_is_first_taken_after_100_000_states(
    sabotage, monkeypatch, coverage_alone
):
    sabotage.apply(monkeypatch)
    message = error_of(model_with(DEEP, sabotage.line), ["no model error"])
    assert re.search(r"py:21:5: .* in the (step|rule) act", message)
    assert f"ticks = {DEEP}" in message


@pytest.mark.parametrize("name", ["fine", "stays fine"])
@pytest.mark.parametrize("sabotage", some([*OF_PREDICATES], 1), ids=str)
@pytest.mark.middle
def test_a_wrong_predicate_is_caught_in_such_a_branch(sabotage, name, monkeypatch, coverage_alone):
    sabotage.apply(monkeypatch)
    message = error_of(model_with(DEEP, predicate=sabotage.line), [name])
    assert "compiled:     True" in message
    assert f".py:{35 if name == 'fine' else 43}:" in message


@pytest.mark.parametrize("sabotage", some(OF_STEPS, 6), ids=str)
def test_the_same_models_pass_without_sabotage(sabotage):
    outcome = run_engine(Request(model_with(3, sabotage.line), properties=["no model error"])).verdicts[0].outcome
    assert outcome is (Outcome.MODEL_ERROR if sabotage.line.startswith("assert") else Outcome.HOLDS)


def test_the_message_shows_the_result_of_each_side(monkeypatch):
    OF_STEPS[0].apply(monkeypatch)
    lines = error_of(model_with(3, OF_STEPS[0].line), ["fine"]).splitlines()
    headline = "the compiled model differs from Python in the step act(), so there is no verdict"
    assert lines[0].endswith(f".py:21:5: {headline}")
    assert lines[2:4] == ["    Python:       x = 4", "    compiled:     x = 2"]


@pytest.mark.parametrize("name", ["fine", "fine(0)"])
def test_a_property_that_conclave_wraps_has_the_position_of_its_method(name):
    model = model_with(3)
    error = property_discrepancy(model, model.dump(), name, EveryStep(type(model).fine), False, "True")
    assert ".py:35:5: " in str(error)


@pytest.mark.soundness
def test_wrong_machine_code_is_caught(monkeypatch, coverage_alone):
    monkeypatch.setitem(expressions._TRANSLATE, Op.BITXOR, lambda *_: ("1",))
    assert "compiled:     x = 1" in error_of(model_with(DEEP, "self.x = self.x ^ self.y"), ["no model error"])


def test_a_search_from_disk_is_audited_by_coverage(monkeypatch, tmp_path):
    OF_STEPS[0].apply(monkeypatch)
    assert "ticks = 300" in error_of(model_with(300, OF_STEPS[0].line), ["no model error"], checkpoint=tmp_path)


@pytest.mark.soundness
@pytest.mark.parametrize("engine", ["bmc", "pdr", "induction", "bdd"])
def test_a_prover_is_audited_along_random_runs(engine, monkeypatch):
    OF_STEPS[0].apply(monkeypatch)
    assert "in the step act()" in error_of(model_with(2, OF_STEPS[0].line), ["fine"], engine)


@pytest.mark.parametrize("engine", ["bmc", "pdr", "induction", "bdd"])
def test_a_proved_property_is_evaluated_in_python(engine, monkeypatch):
    OF_PREDICATES[0].apply(monkeypatch)
    assert "Python:       False" in error_of(model_with(2, predicate=OF_PREDICATES[0].line), ["fine"], engine)


@pytest.mark.parametrize("engine", ["explorer", "induction"])
def test_a_slow_machine_audits_the_same_states(engine, monkeypatch):
    check_steps = StateComparison.check_steps

    def audited(seconds_per_reading):
        states = []

        def recording(self, state, *rest):
            states.append(state)
            return check_steps(self, state, *rest)

        monkeypatch.setattr(StateComparison, "check_steps", recording)
        monkeypatch.setattr(time, "thread_time", count(0, seconds_per_reading).__next__)
        run_engine(Request(model_with(3_000), properties=["fine"], threads=1), engine)
        return states

    on_slow_machine = audited(1)
    assert len(on_slow_machine) > 10
    assert on_slow_machine == audited(1e-4)


@batches(2, middle=10, full=40)
def test_random_runs_of_a_random_model_raise_no_false_alarm(seeds):
    def confirm(made):
        audit = random_runs.RandomRunAudit(compile_model(made.model(), []), [])
        audit.confirm([])
        assert audit._contradictions.keys() <= {"no model error"}

    map_examples(confirm, random_models(), seeds=seeds)
