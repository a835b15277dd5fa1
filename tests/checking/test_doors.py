"""Code outside the trusted core cannot strengthen a verdict, even if it has a bug."""

from dataclasses import replace

import pytest

from conclave import Election, Map, Param, check, rule
from conclave.base.errors import InternalError
from conclave.explaining.shrinking import simplification
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.verdicts.evidence import BoundedBy, Carries, RelatedAnswer, SimplerRun, Widened

pytestmark = pytest.mark.soundness

PROOF = Verdict("uniqueness", Outcome.HOLDS, "", "")


class AllLead(Election):
    n = Param(2)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def lead(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.parametrize(
    "evidence",
    [RelatedAnswer(PROOF, Carries.PROOFS), SimplerRun(PROOF), Widened(PROOF, 2), BoundedBy("uniqueness", ())],
    ids=lambda evidence: type(evidence).__name__,
)
def test_a_search_for_counterexamples_cannot_return_a_proof(monkeypatch, evidence):
    monkeypatch.setattr("conclave.refuting.first_runs.first_runs.FirstRuns.evidence", lambda *_: [evidence])
    with pytest.raises(InternalError, match="a search for counterexamples has returned"):
        check(AllLead, properties="uniqueness")


def test_a_hint_cannot_turn_a_violation_into_a_proof(monkeypatch):
    def claim(_, result):
        return replace(result, verdicts=(PROOF,))

    monkeypatch.setattr("conclave.explaining.deposals.with_deposals", claim)
    with pytest.raises(InternalError, match="changed the verdict on uniqueness"):
        check(AllLead, properties="uniqueness")


def test_shrinking_cannot_lift_the_limit_of_a_proof(monkeypatch):
    bounded = PROOF.revise_proof(bounded_by=(Cutoff(CutoffKind.STALL, "for stalls up to 5"),))
    result = replace(check(AllLead, properties="uniqueness"), verdicts=(bounded,))
    monkeypatch.setattr(simplification, "_with_failover_sum", lambda _: PROOF)
    with pytest.raises(InternalError, match="changed the verdict on uniqueness"):
        simplification.simplify_traces(result)
