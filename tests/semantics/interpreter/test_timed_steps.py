"""The steps of ``@timeout``, held against an independent computation, and the engines against the interpreter."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import UNLIMITED, check
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome
from tests import breadth_first
from tests.generation.timeouts import rings
from tests.language.snippets import load_class
from tests.random_cases import cases

pytestmark = pytest.mark.filterwarnings("ignore:no node leads")


def reachable(model):
    interpreter = Interpreter(model)
    states = list(model.initial_states())
    seen = set(states)
    for state in states:
        found = {outcome.state for outcome in interpreter.outcomes(state)} - seen
        seen |= found
        states += found

    def view(state):
        model.load(state)
        mail = frozenset(j for i in model.Node for j in model.Node if model.net.count(i, j))
        return tuple(model.phase.values()), mail, frozenset(i for i in model.Node if model.alive[i])

    return set(map(view, states))


@settings(max_examples=cases(200), derandomize=True)
@given(rings(), st.sampled_from([0, 0, 1, 2, UNLIMITED, "any"]))
def test_the_interpreter_reaches_the_states_of_partial_synchrony(ring, budget):
    model = load_class(ring.source)(n=ring.n, crashes=ring.crashes, early_timeouts=budget)
    assert reachable(model) == ring.reachable(UNLIMITED if budget == "any" else budget)


@settings(max_examples=cases(60), derandomize=True)
@given(rings(), st.integers(0, 1))
def test_the_explorer_counts_as_the_interpreter_does(ring, budget):
    cls = load_class(ring.source)
    parameters = {"n": ring.n, "crashes": ring.crashes, "early_timeouts": budget}
    expected = breadth_first.search(Interpreter(cls(**parameters)), [], 100_000)
    figures = check(cls, engine="explorer", properties="no model error", **parameters).figures
    assert (figures.states, figures.transitions) == (expected.states, expected.transitions)
    assert (figures.terminal, figures.quiescent) == (expected.terminal, expected.quiescent)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("engine", ["por", "bdd", "induction", "bmc"])
@settings(max_examples=cases(12), derandomize=True)
@given(rings(), st.integers(0, 1))
def test_no_engine_contradicts_the_explorer(engine, ring, budget):
    cls = load_class(ring.source)
    parameters = {"n": 2, "crashes": ring.crashes, "early_timeouts": budget}
    expected = check(cls, engine="explorer", options={"no_symmetry": True}, **parameters)
    found = check(cls, engine=engine, **parameters)
    assert found.verdict("uniqueness").outcome is expected.verdict("uniqueness").outcome
    for verdict in found.verdicts:
        known = expected.verdict(verdict.property).outcome
        if verdict.outcome is Outcome.HOLDS:
            assert known is Outcome.HOLDS, verdict.property
        if verdict.outcome is Outcome.VIOLATED:
            assert known is not Outcome.HOLDS, verdict.property


@settings(max_examples=cases(40), derandomize=True)
@given(rings())
def test_safety_is_checked_under_any_timing_by_default(ring):
    states = ring.reachable(UNLIMITED)
    has_two_leaders = any(sum(phases[i] == 2 for i in live) > 1 for phases, _, live in states)
    run = check(load_class(ring.source), properties="uniqueness", n=ring.n, crashes=ring.crashes)
    verdict = run.verdict("uniqueness")
    assert verdict.outcome is (Outcome.VIOLATED if has_two_leaders else Outcome.HOLDS)
    assert not verdict.limits
