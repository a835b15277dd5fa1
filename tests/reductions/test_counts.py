"""The searches of a fixed corpus have their pinned sizes. A lost state changes a count far more often than a mark."""

import pytest

from conclave.semantics.interpreter.interpreter import Interpreter
from tests.breadth_first import search
from tests.reductions.corpus import CASES, SEARCHES, measure, pinned

pytestmark = pytest.mark.soundness

_FEW_STATES = 200
"""Python searches so many in about a tenth of a second."""


def assert_agrees_with_python(run) -> None:
    figures = run.figures
    found = search(Interpreter(run.model), (), figures.states)
    assert (found.states, found.transitions, found.quiescent) == (
        figures.states,
        figures.transitions,
        figures.quiescent,
    )


@pytest.mark.parametrize("case", CASES)
def test_the_counts_are_as_pinned(case: str) -> None:
    counts = measure(case)
    assert counts.lines == pinned()[case], "if you can explain the change, run: python -m tests.reductions.corpus"
    if case.startswith("ticks") and counts.runs[0].figures.states <= _FEW_STATES:
        assert_agrees_with_python(counts.runs[0])


@pytest.mark.middle
@pytest.mark.parametrize("case", [case for case in CASES if case.startswith("ticks")])
def test_the_unreduced_counts_are_those_of_python(case: str) -> None:
    assert_agrees_with_python(measure(case).runs[0])


def test_the_corpus_has_each_reduction() -> None:
    assert {case.split()[0] for case in CASES} >= SEARCHES.keys()
    assert [*pinned()] == CASES
