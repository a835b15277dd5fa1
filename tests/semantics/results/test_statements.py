"""Only facts of a run and results of finished trials reach the reader."""

from dataclasses import replace

import pytest

from conclave import Election, Map, Param, check, rule, when
from conclave.command.reports.why_text import sentences_of
from conclave.semantics.results.statements import Fact, FactForm, ReplayForm, Statement, in_words
from conclave.semantics.results.trial_results import TrialResult
from conclave.semantics.results.verdict import Outcome


class Quorum(Election):
    """Node 0 or 1 leads while ``needed`` nodes are up."""

    n = Param(2)
    needed = Param(2)
    has_begun = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def begin(self, i):
        when(not self.has_begun[i] and sum(self.is_alive(j) for j in self.Node) >= self.needed)
        self.has_begun[i] = True

    def is_leader(self, i):
        return self.has_begun[i] and not any(self.is_alive(j) for j in self.Node if j < i)


class Declared(Quorum):
    def can_elect(self):
        return self.majority_is_up()


def termination(model, **parameters):
    return check(model, crashes=1, properties="termination", engine="explorer", **parameters).verdict("termination")


@pytest.fixture(scope="module")
def violation():
    return termination(Quorum)


def test_no_plain_string_is_printed(violation):
    assert "by luck" not in sentences_of(violation.revise_refutation(why="by luck", brief_why="by luck"))
    with pytest.raises(TypeError):
        sentences_of(violation.revise_refutation(statements=("by luck",)))
    with pytest.raises(TypeError):
        violation.with_statements(["by luck"])


@pytest.mark.parametrize("kind", [Statement, Fact, TrialResult])
def test_no_statement_is_made_of_a_string(kind):
    with pytest.raises(TypeError):
        kind("by luck")


def test_a_fact_needs_a_run_and_a_form(violation):
    for trace, form in ((None, FactForm.NO_FAULT), (violation.trace, "by luck")):
        with pytest.raises(TypeError):
            Fact.of(trace, form)


def test_a_trial_without_a_verdict_has_no_result(violation):
    proof = replace(violation, outcome=Outcome.HOLDS, trace=None)
    assert in_words(TrialResult.of_check("with x=1", [proof])) == "With x=1, termination holds."
    assert TrialResult.of_check("with x=1", [replace(proof, outcome=Outcome.UNKNOWN)], sums="1 < 2") == []
    assert TrialResult.of_check("with x=1", [replace(proof, vacuous="no node leads")]) == []
    assert "1 < 2" not in in_words(TrialResult.of_check("with x=1", [violation], sums="1 < 2"))
    assert TrialResult.of_replay(ReplayForm.WITHOUT_ONE, lambda: None) == []


def test_a_crash_is_told_without_advice_to_claim_less(violation):
    assert "is down since step 1" in sentences_of(violation)
    assert "can_elect" not in sentences_of(violation) and "majority" not in sentences_of(violation)
    assert termination(Declared).outcome is Outcome.HOLDS
