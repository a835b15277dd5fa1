"""The engine for every n gives the answers that need no search for lemmas before it starts one."""

from pathlib import Path

import pytest

from conclave import Election, Map, check, rule, when, within
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.engines.every_n.prover import InvariantProver
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from tests.random_cases import middle
from tests.random_models import RandomModel

SOURCE = """\
from conclave import *
class M(Election):
    leads = Map(Election.Node, bool, initial={initial})
    @rule(i=Election.Node)
    def go(self, i):
        when({guard})
        self.leads[i] = not self.leads[i]
    def is_leader(self, i):
        return self.leads[i]
"""


def prove(names: list[str], guard: str, initial: str = "False") -> Run:
    model = RandomModel(SOURCE.format(guard=guard, initial=initial), ()).model()
    return run_engine(Request(model, "m", names), "every-n")


def starting_with(leads: str) -> str:
    return f"lambda m: [{leads} for i in m.Node]"


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    "leads", ["i == 0", "i == 0 and m.n < 6", "i == 1", middle("i == m.n - 1"), middle("i == 5 or m.n < 5")]
)
def test_termination_is_proved_without_a_measure_if_every_initial_state_has_a_leader(leads: str) -> None:
    source = SOURCE.format(guard="self.leads[i]", initial=starting_with(leads))
    cls = type(RandomModel(source, ()).model())
    is_true = all(any(next(cls(n=n).initial_states())[list(cls().variables).index("leads")]) for n in range(1, 9))

    verdict = check(cls, engine="every-n", properties="termination").verdict("termination")

    assert (verdict.outcome is Outcome.HOLDS) == is_true
    assert "failed its test" not in verdict.reason


def test_one_initial_state_without_a_leader_is_enough_to_prevent_the_proof() -> None:
    run = prove(["termination"], "self.n < 6 and not self.leads[i]", "Anything")
    assert run.verdict("termination").reason.startswith("no proof found")


def test_the_certificate_of_an_initial_leader_is_about_this_model_only(tmp_path: Path) -> None:
    model = tmp_path / "heir.py"
    certificate = str(tmp_path / "proof.smt2")
    model.write_text(SOURCE.format(guard="self.leads[i]", initial=starting_with("i == 0")))
    assert (
        main(["run", str(model), "--engine", "every-n", "--property", "termination", "--certificate", certificate]) == 0
    )
    assert main(["verify-certificate", certificate, "--solver", "z3"]) == 0

    other = tmp_path / "heir_of_few.py"
    other.write_text(SOURCE.format(guard="self.leads[i]", initial=starting_with("i == 0 and m.n < 6")))
    assert main(["verify-certificate", certificate, "--solver", "z3", "--model", str(other)]) == 1


def test_what_one_or_two_nodes_violate_is_refuted_before_any_proof(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(InvariantProver, "prove", lambda *_: pytest.fail("a proof is tried"))
    run = prove(["uniqueness", "termination"], "self.n > 1")
    assert {name: v.trace.model.parameters["n"] for name, v in run.violated.items()} == {
        "termination": 1,
        "uniqueness": 2,
    }


def test_no_measure_is_asked_of_a_model_that_cannot_be_translated() -> None:
    verdict = prove(["termination"], "not self.leads[i] and i**2 >= 0").verdict("termination")
    assert verdict.reason.startswith("i ** 2, with the operator **, cannot be translated")
    assert verdict.position.line == 6


class Retrying(Election):
    """A single node never gets the vote of another one, and starts term after term."""

    term = Map(Election.Node, int)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def retry(self, i: int) -> None:
        when(not any(self.leads[j] for j in self.Node))
        within(self.term[i] < 2)
        self.term[i] += 1
        self.leads[i] = self.n > 1

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


def test_a_loop_of_one_node_that_passes_the_horizon_is_a_counterexample() -> None:
    run = check(Retrying, engine="every-n", properties="termination")
    assert run.violated["termination"].trace.model.parameters["n"] == 1


def test_a_model_error_with_two_nodes_is_reported() -> None:
    model = RandomModel(SOURCE.format(guard="i == 0 and not self.leads[2 * (self.n - 1)]", initial="False"), ()).model()
    run = run_engine(Request(model, "m", ["uniqueness", "no model error"]), "every-n")
    assert not run.holds
    error = run.verdict("no model error")
    assert error.outcome is Outcome.MODEL_ERROR
    assert error.trace is not None
    assert error.trace.model.parameters["n"] == 2
