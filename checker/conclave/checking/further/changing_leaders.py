"""Without ``leader_of``, recovery lets leaders take turns. Says if they do, unless the model has ``takes_turns``."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.base import budgets
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import TemporalProperty
from conclave.language.rules import Pace
from conclave.questions.search import Check
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.trace_text import join_with_and
from conclave.specs.election import recovery, recovery_without_turns, takes_turns_by_default
from conclave.verdicts.evidence import Carries, CutShort, Evidence, RelatedAnswer

MAY_TAKE_TURNS = "whether one leader stays is unknown; to check that, let takes_turns() return False"


def lasting_recovery(request: Request) -> Sequence[tuple[TemporalProperty, Formula]]:
    """Return the stronger form of recovery, if it will be asked. The explorer decides it while it has the graph."""
    if request.question.is_follow_up or not takes_turns_by_default(request.model):
        return ()
    asked = (prop for prop, _ in request.selection.temporal if prop.function is recovery)
    stronger = (replace(prop, function=recovery_without_turns) for prop in asked)
    return [(prop, formula) for prop in stronger if isinstance(formula := prop.formula(request.model), Formula)]


def changing_leaders(check: Check) -> Iterator[Evidence]:
    proof = next((proof for proof in check.proofs if proof.property == "recovery"), None)
    if proof is None or not takes_turns_by_default(check.result.model):
        return

    lasting = check.result.lasting_leader
    if lasting is None and check.result.figures is not None and check.result.figures.has_zones:
        yield MAY_TAKE_TURNS  # zones have tried it in passing, and a second search would hold up the verdicts
        return
    if lasting is None or lasting.horizon:
        model = _with_lasting_leader(check.widest_model)  # a bound on the terms would end the changes
        found = check.explore(model, [proof.property], budgets.CHANGING_LEADERS_STATES, may_interpret=True)
        lasting = found.verdict(proof.property)
        if found.interrupted:
            yield CutShort(is_interrupted=True)

    if lasting.outcome is Outcome.VIOLATED and lasting.trace is not None:
        loop = lasting.trace.steps[lasting.trace.loop_start :]
        names = sorted({step.rule.method for step in loop if step.rule.timing is not Pace.TICK})
        reason = f"the leader may change forever, by {join_with_and(names)}"
        yield RelatedAnswer(replace(proof, reason=reason).revise_search(is_beside_explorer=False), Carries.PROOFS)
        yield "to make endless changes of the leader a violation, and see the run, let takes_turns() return False"
    elif not lasting.is_proof:
        yield MAY_TAKE_TURNS


def _with_lasting_leader(model: Model) -> Model:
    return copy_model(model, variant=replace(variant_of(model), requires_lasting_leader=True))
