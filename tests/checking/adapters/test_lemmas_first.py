"""The choice between a proof from lemmas and the other provers, for every combination of their verdicts."""

from itertools import product

import pytest

from conclave.checking.adapters.symbolic.lemmas_first import choose
from conclave.language.properties import NO_MODEL_ERROR
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict

pytestmark = pytest.mark.quick

BOUND = Limit(LimitKind.WITHIN, "term < 3")
NO_ERRORS = Limit(LimitKind.MODEL_ERRORS, "runs without a model error")
NO_FULL_LINK = Limit(LimitKind.CAPACITY, "runs without a full link")


def verdict(outcome, *limits, name="uniqueness"):
    return Verdict(name, outcome, "", "induction", extent=Extent(Method.SYMBOLIC, limits=limits))


def errors(outcome, *limits):
    return verdict(outcome, *limits, name=NO_MODEL_ERROR.name)


FAILED = verdict(Outcome.UNKNOWN)
WHOLE = verdict(Outcome.HOLDS)
UNLESS_FULL = verdict(Outcome.HOLDS, NO_FULL_LINK)
CONDITIONAL = verdict(Outcome.HOLDS, NO_ERRORS)
UNLESS_LARGER = verdict(Outcome.HOLDS, Limit(LimitKind.OPEN_SIZE, "runs without a model error, with net capacity=2"))
ERRORS = [None, errors(Outcome.UNKNOWN), errors(Outcome.MODEL_ERROR), errors(Outcome.HOLDS)]


def test_an_answer_of_the_fallback_always_wins():
    model = ChangRoberts()
    answers = [verdict(outcome) for outcome in Outcome if outcome is not Outcome.UNKNOWN]
    for lemmas, answer, known in product([None, FAILED, WHOLE, UNLESS_FULL, CONDITIONAL], answers, ERRORS):
        assert choose(model, lemmas, answer, known) is answer


@pytest.mark.parametrize(
    ("lemmas", "alone", "after_unknown"),
    [
        (FAILED, "????", "????"),
        (WHOLE, "✓✓✓✓", "✓✓✓✓"),
        (UNLESS_FULL, "✓✓?✓", "✓✓?✓"),
        (CONDITIONAL, "???✓", "????"),
        (UNLESS_LARGER, "???✓", "????"),
    ],
    ids=["failed", "whole", "unless full", "conditional", "open size"],
)
def test_a_proof_stands_only_as_far_as_model_errors_allow(lemmas, alone, after_unknown):
    model = ChangRoberts()
    for fallback, signs in [(None, alone), (verdict(Outcome.UNKNOWN), after_unknown)]:
        assert "".join(choose(model, lemmas, fallback, known).outcome.sign for known in ERRORS) == signs


def test_a_proof_loses_its_caveat_only_if_errors_are_excluded_in_all_its_runs():
    model = ChangRoberts()
    bounded = verdict(Outcome.HOLDS, BOUND, NO_ERRORS)
    assert choose(model, bounded, None, errors(Outcome.HOLDS, BOUND)).limits == (BOUND,)
    assert choose(model, CONDITIONAL, None, errors(Outcome.HOLDS, BOUND)).limits == (NO_ERRORS,)
