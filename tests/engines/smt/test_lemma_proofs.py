"""Proofs from lemmas and stabilizing signals, against the explorer: none may be false."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from conclave.base.errors import ModelMistake
from conclave.checking.adapters.symbolic import lemma_verdicts
from conclave.checking.run_engine import run_engine
from conclave.checking.verify_certificate import check_certificate
from conclave.engines.smt.lemmas.certificate import Obligations
from conclave.engines.smt.lemmas.claims import ProofSystem
from conclave.engines.smt.lemmas.prover import LemmaProof, LemmaProver, OpenErrors
from conclave.engines.smt.limits import Limits
from conclave.language.model import Model
from conclave.language.parameter_text import parameters_from_keywords
from conclave.loading.find_model import find_model, shipped_mistakes
from conclave.models.lamport import Lamport
from conclave.regression.comparing.mutants import Mutant, mutants_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from tests.editing import edited
from tests.engines.smt import ending_models, far_lamports
from tests.engines.smt.ending_models import FLAWED, SOUND
from tests.engines.smt.proving import proved
from tests.generation.drawing import strategy_of
from tests.generation.examples import batches, map_examples
from tests.models.verdicts import mistake_names, refusing_instants
from tests.random_cases import some
from tests.random_models import RandomModel


def verdict_of(model: Model, engine: str) -> Verdict:
    return run_engine(Request(model, properties=["arrives"], max_states=10_000), engine).verdict("arrives")


def claim_of(model: Model):
    subject = ProofSystem(model, (), ["arrives"])
    formulas = lemma_verdicts.provable_formulas(Request(model, properties=["arrives"]).selection)
    return subject, lemma_verdicts._claim(subject, next(iter(formulas)), formulas)


@pytest.mark.parametrize("model", SOUND)
def test_a_sound_model_is_proved_and_z3_confirms_it(model: type[Model]) -> None:
    assert verdict_of(model(), "explorer").outcome is Outcome.HOLDS
    assert verdict_of(model(), "induction").outcome is Outcome.HOLDS

    subject, claim = claim_of(model())
    ((_, proof),) = LemmaProver(subject, Limits()).prove([claim], OpenErrors.FULL_LINK)
    assert list(Obligations(subject, claim, proof).unmet(Limits())) == []


@pytest.mark.soundness
@pytest.mark.parametrize("model", FLAWED)
def test_a_flawed_model_is_not_proved(model: type[Model]) -> None:
    assert proved(model()) == {}


@pytest.mark.full
@pytest.mark.parametrize("model", [model for model in FLAWED if model is not ending_models.SlipsWithAnInt])
def test_the_flaws_are_real(model: type[Model]) -> None:
    assert verdict_of(model(), "explorer").outcome is not Outcome.HOLDS
    assert verdict_of(model(), "induction").outcome is not Outcome.HOLDS


@pytest.mark.parametrize(("model", "obligation"), FLAWED.items())
def test_each_obligation_of_a_certificate_is_needed(model: type[Model], obligation: str) -> None:
    """The forged proof has all lemmas, and the signals that rank the other steps."""
    subject, claim = claim_of(model())
    prover = LemmaProver(subject, Limits())
    step = obligation.removesuffix(" lowers the rank").partition("(")[0]
    others = frozenset(k for k in claim.finite if subject.system.rules[subject.steps[k].rule].name != step)
    invariant = [prover._system.literal(lemma) for lemma in subject.lemmas.values()]
    levels = prover._ranking(replace(claim, finite=others), invariant).levels

    forged = LemmaProof(tuple(subject.lemmas), levels, OpenErrors.FULL_LINK)
    unmet = list(Obligations(subject, claim, forged).unmet(Limits()))
    assert obligation in unmet
    assert all(name.partition("(")[0] == obligation.partition("(")[0] for name in unmet), unmet


def test_an_unknown_says_what_is_missing() -> None:
    assert verdict_of(ending_models.Slips(), "induction").reason.endswith("may repeat forever: climb, slip")

    reason = verdict_of(ending_models.GetsStuck(), "induction").reason
    assert "a run may end" in reason and "stuck=" in reason
    assert "is_free is not proved, since jam() may violate it" in reason


def test_a_loop_that_a_model_error_ends_is_reported_as_that() -> None:
    run = run_engine(Request(ending_models.SlipsOutOfRange(), properties=["arrives"]), "induction")
    assert run.verdict("arrives").outcome is Outcome.UNKNOWN
    assert run.verdict("no model error").outcome is Outcome.MODEL_ERROR


def test_a_verdict_names_what_it_leaves_open() -> None:
    assert proved(ending_models.Talks())["arrives"].scope.endswith("runs without a full link or queue")
    assert proved(ending_models.Counts())["arrives"].horizon == "Time is at most 3 ahead of the lowest"
    assert proved(ending_models.Climb())["arrives"].scope.endswith("by induction")


def test_a_certificate_is_checked_against_the_model(tmp_path: Path) -> None:
    source = Path(ending_models.__file__).read_text().partition("class StuckAtFirst")[0]
    file = tmp_path / "climb.py"
    file.write_text(source)
    path = tmp_path / "proof.smt2"
    run = run_engine(
        Request(find_model(str(file))(), str(file), ["arrives"], options={"certificate": path}), "induction"
    )
    assert run.verdict("arrives").certificate == path
    assert check_certificate(path)[1].accepted

    wrong = tmp_path / "wrong.py"
    wrong.write_text(edited(source, "self.x < 3", "self.x < 2"))
    assert check_certificate(path, str(wrong))[1].reason == "the obligation fails: no bad state"

    text = path.read_text()
    edits = [('; level: ["', '; level: ["other'), ("; level:", "; no level:"), ("; lemmas: [", "; lemmas: ")]
    for old, new in edits:
        path.write_text(edited(text, old, new))
        assert not check_certificate(path)[1].accepted, new


# Random protocols.

_HEAD = """
from conclave import *
from enum import Enum

class Kind(Enum):
    A = 0
    B = 1
    C = 2

class M(Crashes):
    n = Param(2)
    crashes = Param({crashes}, unlimited=True)
    restarts = Param({restarts}, unlimited=True)
    Node = Crashes.Node
    Time = Counter(spread=2)
    phase = Map(Node, Range(4))
    flag = Map(Node, bool)
    clock = Map(Node, Time)
    net = Network(Node, carries=Kind, capacity=3, order={order})

    def is_done(self): return all(self.phase[i] == 3 or not self.alive[i] for i in self.Node)
    def is_quiet(self): return all(self.net.count(i, 1 - i) == 0 for i in self.Node)
    def has_begun(self): return self.phase[0] > 0 or not self.alive[0]
    def is_flagged(self): return self.flag[0]

    @temporal
    def done(self): return eventually(self.is_done)
    @temporal
    def stays_done(self): return eventually_always(self.is_done)
    @temporal
    def quiet(self): return eventually_always(self.is_quiet)
    @temporal
    def responds(self): return always(implies(self.is_flagged, eventually(self.has_begun)))
    @temporal
    def recovers(self): return implies(eventually_always(~step("upset", "crash")), eventually_always(self.is_done))
    @temporal
    def rests(self): return eventually_always(~step("advance_0"))
    @temporal
    def may_finish(self): return AG(EF(self.is_done))
    @temporal
    def may_finish_if_flagged(self): return AG(implies(self.is_flagged, EF(self.is_done)))
    @invariant
    def flags_late(self): return all(self.phase[i] > 0 for i in self.Node if self.flag[i])
"""
_GUARDS = ("self.flag[i]", "not self.flag[1 - i]", "self.phase[1 - i] > 0", "self.clock[i] <= self.clock[1 - i]")
_EFFECTS = ("self.flag[i] = True", "self.flag[i] = False", "self.clock[i] += 1", "self.net.send(i, 1 - i, Kind.A)")
_RELAPSES = ("self.phase[i] = 0", "self.phase[1 - i] = 1", "self.net.send(i, 1 - i, Kind.A)", "within(self.flag[i])")
_LEMMAS = (
    "not self.flag[i] or self.phase[i] > 0",
    "self.flag[i] or self.phase[i] < 2",
    "not self.flag[i]",
    "self.alive[i]",
)


def random_protocol(random: Random) -> RandomModel:
    """Two nodes that go through four phases, with a few chances of a livelock, a deadlock or an unfair step."""

    def maybe(chance: float, choices: tuple[str, ...], otherwise: str = "pass") -> str:
        return random.choice(choices) if random.random() < chance else otherwise

    crashes, restarts = random.choice([(0, 0), (1, 0), (1, 1), ("UNLIMITED", "UNLIMITED")])
    source = _HEAD.format(crashes=crashes, restarts=restarts, order=random.choice(["FIFO", "FIFO", "ANY"]))
    for phase in range(3):
        source += f"""
    @rule(i=Node{maybe(0.08, (", fair=None",), "")})
    def advance_{phase}(self, i):
        when(self.phase[i] == {phase} and {maybe(0.12, _GUARDS, "True")})
        self.phase[i] = {phase + 1}
        {maybe(0.7, _EFFECTS)}
        {maybe(0.08, _RELAPSES)}
"""
    source += f"""
    @fault(i=Node)
    def upset(self, i):
        when({maybe(0.3, _GUARDS, "self.flag[i] and self.phase[i] == 0")})
        {random.choice(_RELAPSES[:2])}

    @receive(net)
    def on_message(self, i, sender, message):
        if message == Kind.A:
            {maybe(0.7, ("self.net.send(i, sender, Kind.B)", "self.net.send(i, sender, Kind.C)"))}
        elif message == Kind.B:
            {maybe(0.4, _RELAPSES)}
"""
    for k, text in enumerate(random.sample(_LEMMAS, 2)):
        source += f"    @lemma\n    def lemma_{k}(self): return all({text} for i in self.Node)\n"
    return RandomModel(source, ())


def compare_with_explorer(model: Model, tally: Counter[str], properties: tuple[str, ...] = ()) -> None:
    proofs = proved(model, properties)
    run = run_engine(Request(model, properties=properties, max_states=300_000, threads=1), "explorer")
    errors = [verdict for verdict in run.verdicts if verdict.outcome is Outcome.MODEL_ERROR]
    for verdict in run.verdicts:
        proof = proofs.get(verdict.property)
        tally[f"{'proved' if proof is not None else 'open'}, {verdict.outcome.value}"] += 1
        if proof is not None and errors:
            assert proof.extent.excludes_errors and all(error.overflow is not None for error in errors)
        elif proof is not None:
            assert verdict.outcome is not Outcome.VIOLATED, verdict.property
            assert verdict.outcome is Outcome.HOLDS or proof.horizon or verdict.trace is None, verdict.property


@pytest.mark.soundness
@batches(2, middle=8, full=32)
def test_random_protocols(seeds: range) -> None:
    def compare(made: RandomModel) -> Counter[str]:
        tally: Counter[str] = Counter()
        compare_with_explorer(made.model(), tally)
        return tally

    tally = sum(map_examples(compare, strategy_of(random_protocol), seeds=seeds), Counter())
    assert min(tally["proved, holds"], tally["open, violated"]) >= len(seeds) // 2, tally


# Mistakes and mutants of the shipped models.


@pytest.mark.parametrize("name", some(mistake_names(), 1))
def test_no_shipped_mistake_is_proved(name: str) -> None:
    mistake = shipped_mistakes()[name]
    with refusing_instants(mistake):
        assert proved(mistake(**parameters_from_keywords(mistake, mistake.where)), (mistake.shows,)) == {}


@pytest.mark.middle
def test_lamport_is_proved_from_its_lemmas() -> None:
    names = ("uniqueness", "agreement", "termination", "recovery", "no dead end")
    assert proved(Lamport(n=2, crashes=1), names).keys() == {*names}


@pytest.mark.parametrize("n", [2, pytest.param(5, marks=pytest.mark.full)])
@pytest.mark.parametrize(("model", "name"), far_lamports.VIOLATED.items())
def test_inherited_lemmas_prove_no_variant_that_needs_all_nodes_to_fail(model: type[Model], name: str, n: int) -> None:
    assert proved(model(n=n, reach=n - 2, crashes=1), (name,)) == {}


@pytest.mark.full
@pytest.mark.parametrize(("model", "name"), far_lamports.VIOLATED.items())
def test_the_variants_are_wrong_just_with_far_nodes(model: type[Model], name: str) -> None:
    for reach, outcome in ((0, Outcome.VIOLATED), (1, Outcome.HOLDS)):
        request = Request(model(n=2, reach=reach, crashes=1), properties=[name], max_states=300_000)
        assert run_engine(request, "explorer").verdict(name).outcome is outcome


@pytest.mark.parametrize("mutant", some(mutants_of(Lamport), 1), ids=lambda mutant: f"byte {mutant.start}")
@pytest.mark.middle
def test_no_mutant_of_lamport_has_a_false_proof(mutant: Mutant) -> None:
    model = mutant.load()(n=2, crashes=1)
    try:
        compare_with_explorer(model, Counter(), ("uniqueness", "agreement", "termination", "recovery"))
    except ModelMistake:  # a mutant need not be a valid model, but then the explorer refuses it, too
        with pytest.raises(ModelMistake):
            run_engine(Request(model, max_states=1000, threads=1), "explorer")
