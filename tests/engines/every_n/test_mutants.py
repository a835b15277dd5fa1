"""Whatever mistake is made in a model: a run that breaks uniqueness is one for the formulas, too.

So nothing can prove uniqueness then, however lemmas are found.
"""

from __future__ import annotations

from contextlib import redirect_stdout, suppress
from io import StringIO

import pytest
import z3

from conclave.base.errors import ConclaveError
from conclave.checking.run_engine import run_engine
from conclave.engines.every_n.invariants.goals import translate_goal
from conclave.engines.every_n.invariants.proof import ProofGap
from conclave.engines.every_n.prover import InvariantProver
from conclave.engines.every_n.translation.transitions import GuardedTransition, translate_rules
from conclave.language.model import Model
from conclave.language.parameter_text import parse_parameters
from conclave.loading.find_model import find_model
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.paxos import Paxos
from conclave.regression.comparing.mutants import mutants_of
from conclave.semantics.interpreter.interpreter import StepOutcome
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace
from conclave.specs.election import uniqueness
from tests.engines.every_n.against_interpreter import Instance
from tests.models import mutants_paxos
from tests.random_cases import is_full, large, some


def violated(model: Model) -> Trace | None:
    """A run that breaks uniqueness, where one is found soon."""
    with redirect_stdout(StringIO()):
        run = run_engine(Request(model, properties=["uniqueness"], max_states=5_000_000, threads=1))
    return run.verdict("uniqueness").trace


def refusal(model: Model, trace: Trace) -> str | None:
    """Which part of a run the formulas for every n do not allow, if there is one."""
    rules = translate_rules(model)
    instance = Instance(model, rules.vocabulary, rules.leaves)
    steps = {step.name: step for step in rules.steps}
    if not instance.begins(rules.initially, trace.initial):
        return "the initial state"
    for one in trace:
        step = steps.get(one.step.rule)
        if step is None or not instance.allows(step, one.before, StepOutcome(one.step, one.state, None)):
            return str(one.step)
    wrong = GuardedTransition("wrong", z3.Not(translate_goal(rules.vocabulary, uniqueness).closed), {}, rules.leaves)
    last = trace.states[-1]
    return None if instance.begins(wrong, last) else "that the last state is wrong"


@pytest.mark.parametrize(("of", "one_in"), some([(Bully, 16), (ChangRoberts, 1)], 1))
@pytest.mark.soundness
def test_formulas_allow_runs_that_break_uniqueness(of: type[Model], one_in: int) -> None:
    looked_at = 0
    for mutant in mutants_of(of)[:: 1 if is_full else one_in]:
        with suppress(ConclaveError):  # some are no models any more
            model = mutant.load()(n=2)
            trace = violated(model)
            if trace is not None and trace.fault is None:
                assert refusal(model, trace) is None, f"{mutant.lines[1]} in {mutant.position}"
                looked_at += 1
    assert looked_at > 0


@pytest.mark.full
@pytest.mark.parametrize(
    "of",
    [
        Paxos,
        mutants_paxos.VotesInLowerBallots,
        large(mutants_paxos.PrefersTheOldestVote),
        large(mutants_paxos.ProposesItsOwnValue),
        large(mutants_paxos.OneAnswerIsEnough),
    ],
)
def test_mistakes_in_paxos_are_not_proved_right(of: type[Model], monkeypatch: pytest.MonkeyPatch) -> None:
    """The engine refutes these in a small instance. The prover alone would guess lemmas for over 20 minutes."""
    monkeypatch.setattr("conclave.engines.every_n.guessing.invariant_search.MAX_COUNTEREXAMPLES", 5)
    assert isinstance(InvariantProver(of()).prove(Paxos.one_value), ProofGap) == (of is not Paxos)


@pytest.mark.parametrize("name", [large("raft-vote-forgotten"), large("raft-old-votes-counted")])
def test_formulas_allow_what_mistakes_in_raft_lead_to(name: str) -> None:
    of = find_model(name)
    trace = violated(of(**parse_parameters(of, [])))
    assert trace is not None
    trace = with_absolute_counters(trace)
    assert refusal(trace.model, trace) is None
