"""Decides *termination*, or any "eventually P", by zones that end at the first leader, or at P.

No counterexample meets the goal, so this stand-in has all of them, and each of its lassos is a run of the model.
It gets a whole check (``plan.py``), whose tests of ties, starvation and bounds are thus about all runs that matter.
It hides whatever follows the goal. So it answers only its own property, and says nothing of model errors or dead code.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.errors import ModelFault, ModelMistake
from conclave.checking.scopes.report import CheckScope, Report, StandInAnswer
from conclave.hints.easier_answers import describe_verdict
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.ahead import JobsAhead
from conclave.questions.ledger import is_finding
from conclave.questions.search import Check, FoldedSearch
from conclave.questions.time_method import allows_zones
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.verdicts.claims import evidence_of
from conclave.verdicts.decision import carried, decide
from conclave.verdicts.evidence import Carries, Evidence, Relation, StandIn, Unasked, Widened
from conclave.workers.log import asking_all

RUNS_UNTIL_GOAL = StandIn(Relation.UNDER_APPROXIMATION, confirms=Carries.PROOFS | Carries.PROBABILITY | Carries.TIES)
"""Each run that it leaves out satisfies the property, whatever the scheduler and chance do after the goal."""

UP_TO_THE_GOAL = "up to the goal"


def with_goals(request: Request) -> list[str]:
    """Return the properties to search for. An attempt has the first limits, so it cannot answer ``--wider``."""
    if request.question.wider > 1 or not allows_zones(request):
        return []
    from conclave.checking.answers.goals import goal_of

    asked = request.selection.temporal
    return [prop.name for prop, formula in asked if goal_of(request.model, prop, formula) is not None]


def _may_skip_errors(request: Request) -> bool:
    """Return whether the result may lack *no model error*. A program that reads JSON or a ``Run`` expects it."""
    return request.question.is_interactive and not request.selection.errors


def can_end_check(request: Request) -> bool:
    """Return whether each property has a goal."""
    return _may_skip_errors(request) and 0 < len(with_goals(request)) == len(request.selection.names)


def search_until_goals(request: Request, check: CheckScope) -> Iterator[Report]:
    proofs: list[tuple[Request, Run]] = []
    for name in with_goals(request):
        question = request.for_properties([name]).with_policy(ends_at_goal=True, prefers_zones=True)
        question = question.with_tactics(history=SearchHistory())
        with suppress(ModelMistake, ModelFault):  # the user's question reports these
            with asking_all(_title(name)):
                found = check(question, FoldedSearch())
            if (verdict := answer_of(question, found)) is not None:
                yield _report(verdict)
                if verdict.is_proof:
                    proofs.append((question, found))

    for question, found in proofs:
        with asking_all(_title(*question.properties)):
            verdict = answer_of(question, _widened(question, found, check))
        if verdict is not None:
            is_finished = verdict.is_proof and _may_skip_errors(request)
            yield _report(verdict)._replace(finished=[verdict.property] if is_finished else [])


def _report(verdict: Verdict) -> Report:
    return Report(f"{_title(verdict.property)}: {describe_verdict(verdict)}", [StandInAnswer(RUNS_UNTIL_GOAL, verdict)])


def answer_of(question: Request, found: Run) -> Verdict | None:
    """Return what the runs up to the goal decide about the one property of the question, if anything."""
    (name,) = question.properties
    if any(verdict.outcome is Outcome.MODEL_ERROR for verdict in found.verdicts):
        return None
    verdict = carried(evidence_of(RUNS_UNTIL_GOAL, question, found.verdict(name)))
    if verdict.vacuous and not verdict.is_met_initially:  # the missing occasion may follow the goal
        return None
    return verdict if verdict.is_proof or is_finding(question, verdict) else None


def _widened(question: Request, found: Run, check: CheckScope) -> Run:
    """Take a ◐ to the harder scopes, as the user's question would."""
    from conclave.checking.scopes.any_stall import any_stall
    from conclave.checking.scopes.wider_limits import wider_limits

    def run_check(scope: Request, engine: str) -> Run:
        return check(scope, FoldedSearch())

    widening = Check(question, EXPLORER, run_check, JobsAhead())
    widening.result = decide(found, any_stall(question, found, widening.folded))
    return decide(widening.result, wider_limits(widening, run_check))


def proofs_of_goals(request: Request, result: Run, proof: Verdict) -> Iterator[Evidence]:
    """Fill in what the user's question has left open, and turn its ◐ into a ✓."""
    unknown = {verdict.property for verdict in result.verdicts if verdict.outcome is Outcome.UNKNOWN}
    name = proof.property
    if name in unknown or (result.verdict(name).bounded_by and not proof.bounded_by):
        yield Widened(proof, proof.widening, is_demanded=True)
        if NO_MODEL_ERROR.name in unknown and _may_skip_errors(request):
            yield Unasked(NO_MODEL_ERROR.name)
            yield f"{name} was searched only {_title(name)}; --exhaustive also looks for later model errors"


def _title(name: str) -> str:
    return "up to the first leader" if name == "termination" else UP_TO_THE_GOAL
