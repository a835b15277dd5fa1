"""Whatever evidence comes, and in whichever order: a ✓ needs a proof that carries over, and no run against it."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.base.deadline import Cause
from conclave.checking.decision import decide
from conclave.checking.evidence import Answer, Carries, CutShort, Doubt, Vacuous
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict

PROOF = Verdict("p", Outcome.HOLDS, "", "")
RUN = Verdict("p", Outcome.VIOLATED, "", "", trace=["a step"])
OPEN = Verdict("p", Outcome.UNKNOWN, "", "")
VERDICTS = st.sampled_from([0, 1, 2]).map([PROOF, RUN, OPEN].__getitem__)
STOP = Stop(Cause.HORIZON, "in doubt")
OTHER = st.sampled_from([Doubt(["q"], STOP), CutShort(), Vacuous("p", "empty"), "a note"])
EVIDENCE = st.lists(st.builds(Answer, VERDICTS, st.integers(0, 7).map(Carries)) | OTHER, max_size=5)


@pytest.mark.soundness
@settings(derandomize=True, max_examples=300)
@given(VERDICTS, EVIDENCE)
def test_a_run_beats_a_proof_and_a_proof_beats_nothing(first, evidence):
    answers = [Answer(first, ~Carries.NOTHING), *(item for item in evidence if isinstance(item, Answer))]
    is_refuted = any(verdict is RUN and Carries.RUNS in carries for verdict, carries in answers)
    is_proved = any(verdict is PROOF and Carries.PROOFS in carries for verdict, carries in answers)
    result = decide(Run(None, "", {}, (first,)), evidence)
    assert bool(result.violated) == is_refuted
    assert result.holds == (is_proved and not is_refuted)
    assert not decide(result, [Doubt(["p"], STOP)]).holds
