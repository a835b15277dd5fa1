"""An unstated budget leads to searches with different numbers of early timeouts. No result may mix them up."""

from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import (
    Election,
    Map,
    Model,
    Network,
    Param,
    Range,
    check,
    eventually,
    invariant,
    reachable,
    step,
    temporal,
    timeout,
    when,
)
from conclave.base.deadline import Cause
from conclave.checking import plan
from conclave.checking.verify_certificate import check_certificate
from conclave.command.main import main
from conclave.language.timeouts.budget import shown_budget
from conclave.semantics.results.verdict import Outcome, Stop
from conclave.verdicts.evidence import Carries, Doubt, RelatedAnswer
from conclave.workers.serialization import from_bytes, to_bytes
from tests.random_cases import cases
from tests.verdicts.timing.elections import Impatient, RandomClaim

FROM_FILE = "from tests.verdicts.timing import test_timing\n\nclass Copy(test_timing.{}):\n    pass\n"


class Witnessed(Impatient):
    claims = ()

    @reachable
    def takes_over(self):
        return self.missed == self.patience

    @reachable
    def goes_too_far(self):
        return self.missed > self.patience

    @invariant
    def waits(self):
        return not 1 < self.missed < 3 or self.n == 2


@settings(max_examples=cases(12), derandomize=True)
@given(st.integers(1, 6), st.booleans())
def test_a_witness_may_need_any_number_of_early_timeouts(patience, floods):
    run = check(Witnessed, patience=patience, floods=floods)
    assert run.verdict("takes over").has_witness
    assert run.verdict("goes too far").outcome is (Outcome.UNKNOWN if floods else Outcome.VIOLATED)


def test_a_finding_of_the_first_search_names_its_bound():
    [note] = [note for note in check(Witnessed).notes if "vacuously" in note]
    assert note.endswith("(in runs with at most 1 early timeout)")


def test_a_line_that_needs_more_early_timeouts_is_not_called_unreached():
    class Late(Impatient):
        claims = ()

        @timeout(i=Election.Node)
        def ping(self, i):
            super().ping(i)
            if self.missed == 3:
                self.missed = 0

    assert check(Late, early_timeouts=1).unreached
    assert not check(Late).unreached


def test_what_an_engine_leaves_open_is_sampled_with_more_early_timeouts():
    assert "uniqueness" in check(Impatient, floods=True, patience=4, engine="simulate", options={"runs": 10}).violated


def test_a_capacity_that_keeps_the_bound_low_is_named():
    class Narrow(Impatient):
        net = Network(Election.Node, carries=bool, capacity=2)

    run = check(Narrow, floods=True, patience=50)
    assert run.holds and ["leave capacity= out" in note for note in run.notes if "sampled" in note] == [True]


@pytest.mark.parametrize("budget", ["auto", 1, 3, "unlimited", "any"])
def test_a_result_keeps_its_budgets_on_the_way_to_another_process(budget):
    run = check(Impatient, patience=1 if budget == 1 else 3, early_timeouts=budget)
    copy = from_bytes(to_bytes(run), lambda: Impatient(patience=run.model.patience))
    trace = run.violated["uniqueness"].trace
    assert copy.violated["uniqueness"].trace.states == trace.states
    assert shown_budget(copy.violated["uniqueness"].trace.model) == shown_budget(trace.model)
    assert shown_budget(copy.model) == str(budget)


@pytest.fixture
def claim(tmp_path: Path) -> str:
    (tmp_path / "claim.py").write_text(FROM_FILE.format("RandomClaim"))
    return str(tmp_path / "claim.py")


def test_a_certificate_names_the_bound_that_it_covers(claim, tmp_path):
    path = tmp_path / "proof.smt2"
    run = check(claim, engine="induction", properties="uniqueness", options={"certificate": path})
    assert any("certificate is about runs with at most 1 early timeout" in note for note in run.notes)
    assert "about runs with at most 1 early timeout" in check_certificate(path, solver="z3")[1].reason


SECOND_TRY = """
from conclave import *

class SecondTry(Election):
    led = Map(Election.Node, bool)
    tries = Var(Range(3))
    sent = Var(bool)
    got = Var(bool)
    net = Network(Election.Node, carries=bool)

    @rule()
    def go(self):
        when(not self.sent)
        self.sent = True
        self.net.send(0, 1, True)

    @receive(net)
    def on(self, i, sender, m):
        self.got = True
        self.led[0] = True

    @timeout(i=Election.Node)
    def t(self, i):
        when(self.sent and not self.got and self.tries < 2 and i == 1)
        self.tries += 1
        self.led[1] = self.tries == 2

    def is_leader(self, i):
        return self.led[i]
"""


EARLIER_REVISIONS = {
    "kept": lambda proof: RelatedAnswer(proof, Carries.PROOFS),
    "proved again": lambda proof: RelatedAnswer(replace(proof, certificate=None), Carries.PROOFS),
    "out of time": lambda proof: Doubt([proof.property], Stop(Cause.TIME, "out of time")),
}


@pytest.mark.parametrize("revision", EARLIER_REVISIONS)
def test_no_certificate_outlasts_a_violation_with_more_early_timeouts(tmp_path, monkeypatch, revision):
    earlier = plan.PlannedQuestion("earlier", lambda check: [*map(EARLIER_REVISIONS[revision], check.result.verdicts)])
    monkeypatch.setattr(plan, "plan_of", lambda check, usual=plan.plan_of: [earlier, *usual(check)])
    model, path = tmp_path / "second_try.py", tmp_path / "proof.smt2"
    model.write_text(SECOND_TRY)
    run = check(str(model), n=2, engine="induction", properties="uniqueness", options={"certificate": path})
    assert run.verdict("uniqueness").outcome is Outcome.VIOLATED
    assert not path.exists()
    assert [note.split(":")[0] for note in run.notes if "certificate" in note] == ["no certificate is kept"]


def test_probabilities_name_their_bound_and_the_ties(claim):
    notes = " ".join(check(claim, options={"chances": True, "until": "is_decided"}).notes)
    assert "probabilities and costs are about runs with at most 1 early timeout" in notes
    assert "gives the ties of claim no probability" in notes


def test_a_model_without_nodes_is_told_that_nothing_ties():
    class Peers(Model):
        done = Map(Range(2), bool)

        @timeout(peer=Range(2))
        def finish(self, peer):
            when(not self.done[peer])
            self.done[peer] = True

        @temporal
        def finishes(self):
            return eventually(step("finish"))

    assert any("no two steps of finish expire together" in line for line in check(Peers).assumptions)


@pytest.mark.parametrize("budget", [0, "any"])
def test_a_budget_with_a_default_is_never_called_idle(budget):
    class Defaulted(RandomClaim):
        early_timeouts = Param(2)

    assert not check(Defaulted, early_timeouts=budget, properties="uniqueness").warnings


def test_the_figures_name_the_budget_of_their_search(claim, capsys):
    main(["run", claim, "--property", "uniqueness", "--engine", "explorer", "--verbose"])
    scope, _, figures = capsys.readouterr().out.partition("with 1 early timeout: ")
    assert "any number of early timeouts (8 states" in scope and ", 24 transitions" in figures


BOUNDED = """\
from conclave import Election, Map, timeout, within
class Bounded(Election):
    term = Map(Election.Node, int)
    @timeout(i=Election.Node)
    def stand(self, i):
        within(self.term[i] < 1)
        self.term[i] += 1
    def is_leader(self, i):
        return i == 0
"""


@pytest.mark.parametrize(("budget", "is_one_search"), [("auto", False), ("1", True)])
def test_the_figures_do_not_count_the_horizon_of_another_search(budget, is_one_search, tmp_path, capsys):
    file = tmp_path / "bounded.py"
    file.write_text(BOUNDED)
    main(["run", str(file), "n=2", f"early_timeouts={budget}", "--property", "uniqueness", "--verbose"])
    output = " ".join(capsys.readouterr().out.split())
    assert ("the horizon is reached in" in output) == is_one_search
