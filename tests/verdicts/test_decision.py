"""Whatever evidence comes, and in whichever order: a ✓ needs a proof that carries over, and no run against it."""

from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.base.deadline import Cause
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import (
    Carries,
    CutShort,
    Doubt,
    HoldsToHorizon,
    LookedBeyond,
    RelatedAnswer,
    SkippedNearTies,
    Vacuous,
    Widened,
)

pytestmark = pytest.mark.soundness

PROOF = Verdict("p", Outcome.HOLDS, "", "")
RUN = Verdict("p", Outcome.VIOLATED, "", "", trace=["a step"])
OPEN = Verdict("p", Outcome.UNKNOWN, "", "")
VERDICTS = st.sampled_from([0, 1, 2]).map([PROOF, RUN, OPEN].__getitem__)
STOP = Stop(Cause.HORIZON, "in doubt")
OTHER = st.sampled_from([Doubt(["q"], STOP), CutShort(), Vacuous("p", "empty"), "a note"])
EVIDENCE = st.lists(st.builds(RelatedAnswer, VERDICTS, st.integers(0, 7).map(Carries)) | OTHER, max_size=5)


@settings(derandomize=True, max_examples=300)
@given(VERDICTS, EVIDENCE)
def test_a_run_beats_a_proof_and_a_proof_beats_nothing(first, evidence):
    answers = [RelatedAnswer(first, ~Carries.NOTHING), *(item for item in evidence if isinstance(item, RelatedAnswer))]
    is_refuted = any(verdict is RUN and Carries.RUNS in carries for verdict, carries in answers)
    is_proved = any(verdict is PROOF and Carries.PROOFS in carries for verdict, carries in answers)
    result = decide(Run(None, "", {}, (first,)), evidence)
    assert bool(result.violated) == is_refuted
    assert result.holds == (is_proved and not is_refuted)
    assert not decide(result, [Doubt(["p"], STOP)]).holds


def after(first: Verdict, evidence) -> tuple[Verdict, ...]:
    return decide(Run(None, "", {}, (first,)), [evidence]).verdicts


def test_a_model_error_is_added_if_its_run_carries_over():
    error = Verdict("no model error", Outcome.MODEL_ERROR, "", "", trace=["a step"])
    assert after(PROOF, RelatedAnswer(error, Carries.RUNS)) == (error, PROOF)
    assert after(PROOF, RelatedAnswer(error, Carries.PROOFS)) == (PROOF,)


@pytest.mark.quick
def test_a_proof_of_another_property_proves_nothing():
    other = replace(PROOF, property="q")
    assert after(OPEN, RelatedAnswer(other, Carries.PROOFS)) == (OPEN,)
    assert after(OPEN, HoldsToHorizon(other)) == (OPEN,)
    assert not after(PROOF, LookedBeyond(["p", "q"], {}, proved=["q"]))[0].is_proved_beyond


def test_a_wider_proof_takes_no_run_away():
    assert after(RUN, Widened(PROOF, 4)) == (RUN,)


def test_each_reservation_reaches_the_proof():
    shown = replace(OPEN, trace=["a step"])
    assert after(PROOF, RelatedAnswer(shown, Carries.DOUBTS))[0].sign == "?"
    assert after(PROOF, Doubt(["p"], STOP, shown))[0].sign == "?"
    assert after(PROOF, Vacuous("p", "empty"))[0].sign == "○"
    assert after(PROOF, SkippedNearTies(["p"]))[0].skips_near_ties
