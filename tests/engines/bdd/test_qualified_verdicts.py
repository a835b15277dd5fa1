"""What keeps the explorer from a plain "holds" keeps decision diagrams from it, too."""

from __future__ import annotations

import pytest

from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from tests.random_models import RandomModel

BEATING = """
from conclave import *


class M(Model):
    early_timeouts = Param(0)
    waits = Var(bool, initial={waits})
    has_given_up = Var(bool)
    net = Network(Range(2), carries=bool)

    @rule
    def beat(self):
        when(self.net.count(0, 1) == 0)
        self.net.send(0, 1, True)

    @receive(net)
    def on_beat(self, i, sender, message):
        pass

    @timeout
    def give_up(self):
        when(self.waits and not self.has_given_up)
        self.has_given_up = True

    def is_fine(self):
        return not self.has_given_up

    def is_lost(self):
        return self.has_given_up

    def is_quiet(self):
        return self.net.count(0, 1) == 0

    def is_busy(self):
        return self.net.count(0, 1) > 0
"""

CLAIM = """
    @temporal{hints}
    def claim_{k}(self):
        return {formula}
"""


def both_verdicts(waits: bool, formulas: list[str], hints: str = "") -> list[list[Verdict]]:
    claims = (CLAIM.format(k=k, formula=formula, hints=hints) for k, formula in enumerate(formulas))
    made = RandomModel(BEATING.format(waits=waits) + "".join(claims), ())
    names = [f"claim {k}" for k in range(len(formulas))]
    runs = (run_engine(Request(made.model(), "model", names), engine) for engine in ("explorer", "bdd"))
    return [[run.verdict(name) for name in names] for run in runs]


@pytest.mark.soundness
@pytest.mark.parametrize(("waits", "expected"), [(True, Outcome.UNKNOWN), (False, Outcome.HOLDS)])
def test_no_temporal_property_is_proved_while_a_timeout_starves(waits: bool, expected: Outcome) -> None:
    formulas = [
        "always_eventually(self.is_fine)",
        "recoverable(self.is_fine)",
        "AG(implies(self.is_busy, EF(self.is_fine)))",
    ]
    for verdicts in both_verdicts(waits, formulas):
        assert [verdict.outcome for verdict in verdicts] == [expected] * len(formulas)


def test_a_proof_says_that_it_is_vacuous() -> None:
    is_vacuous = {
        "leads_to(self.is_lost, self.is_busy)": True,
        "leads_to(self.is_quiet, self.is_busy)": False,
        "implies(self.is_busy, eventually(self.is_lost))": True,
        "implies(self.is_quiet, eventually(self.is_busy))": False,
        "AG(implies(self.is_lost, EF(self.is_fine)))": True,
        "eventually(self.is_quiet)": True,
        "eventually(self.is_busy)": False,
    }
    explored, proved = both_verdicts(False, list(is_vacuous))
    for (formula, expected), real, verdict in zip(is_vacuous.items(), explored, proved, strict=True):
        assert verdict.outcome is Outcome.HOLDS and bool(verdict.vacuous) == expected, formula
        assert (verdict.vacuous, verdict.is_met_initially) == (real.vacuous, real.is_met_initially)


@pytest.mark.parametrize(("witness", "expected"), [("m.is_lost", True), ("m.is_busy", False)])
def test_a_proof_is_vacuous_without_its_witness(witness: str, expected: bool) -> None:
    [real], [verdict] = both_verdicts(False, ["always_eventually(self.is_fine)"], f"(witness=lambda m: {witness})")
    assert verdict.outcome is Outcome.HOLDS and bool(verdict.vacuous) == expected
    assert verdict.vacuous == real.vacuous
