"""The side search that decides *termination*, or any "eventually P", by zones that end at the first leader, or at P.

No counterexample meets the goal, so this stand-in has all of them, and each of its lassos is a run of the model.
It gets a whole check (``plan.py``), whose tests of ties, starvation and bounds are thus about all runs that matter.
It hides whatever follows the goal. So it answers only its own property, and says nothing of model errors or dead code.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress

from conclave.base.errors import ModelFault, ModelMistake
from conclave.checking import budgets
from conclave.checking.asking.background import Background
from conclave.checking.asking.findings import is_finding
from conclave.checking.asking.log import asking_all
from conclave.checking.asking.search import Check, FoldedSearch
from conclave.checking.claims import evidence_of
from conclave.checking.decision import carried, decide
from conclave.checking.evidence import Carries, Evidence, Relation, StandIn, Unasked, Widened
from conclave.checking.scopes.answers import SideAnswers
from conclave.checking.scopes.side_search import CheckScope, Need, Report, SideSearch, Situation
from conclave.checking.time_method import allows_zones
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.forecast import Budget
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Verdict

RUNS_UNTIL_GOAL = StandIn(Relation.UNDER_APPROXIMATION, confirms=Carries.PROOFS | Carries.PROBABILITY | Carries.TIES)
"""Each run that it leaves out satisfies the property, whatever the scheduler and chance do after the goal."""

_NAME = "up to the goal"


def _with_goals(request: Request) -> list[str]:
    """Return the properties to search for. A side search has the first limits, so it cannot answer ``--wider``."""
    if request.question.wider > 1 or not allows_zones(request):
        return []
    from conclave.checking.verdicts.goals import goal_of

    asked = request.selection.temporal
    return [prop.name for prop, formula in asked if goal_of(request.model, prop, formula) is not None]


def _may_skip_errors(request: Request) -> bool:
    """Return whether the result may lack *no model error*. A program that reads JSON or a ``Run`` expects it."""
    return request.question.is_interactive and not request.selection.errors


def _can_end_check(request: Request) -> bool:
    return _may_skip_errors(request) and 0 < len(_with_goals(request)) == len(request.selection.names)


def _need_for_all(situation: Situation) -> Need:
    is_due = situation.progress is None or situation.elapsed > budgets.SECONDS_ALONE
    return Need.NOW if is_due else Need.NOT_YET


def _need_for_some(situation: Situation) -> Need:
    """The user's question goes on in any case, so only the first answer may take much of its time."""
    if situation.progress is None or situation.cores >= budgets.CORES_FOR_ALL_SEARCHES:
        return _need_for_all(situation)
    elapsed = situation.elapsed
    if elapsed <= budgets.SECONDS_BEFORE_GOALS:
        return Need.NOT_YET
    is_urgent = _NAME in situation.silent and elapsed < budgets.URGENT_GOAL_SECONDS and situation.cores > 1
    has_turn = (elapsed - budgets.SECONDS_BEFORE_GOALS) % budgets.GOAL_PERIOD_SECONDS < 1
    return Need.NOW if is_urgent or has_turn else Need.NONE


def _work(request: Request, check: CheckScope) -> Iterator[Report | Verdict]:
    from conclave.checking.asking.serialization import to_bytes

    answers = SideAnswers()
    settled: set[str] = set()

    def report(line: str) -> Report:
        data = to_bytes(answers), to_bytes(None)
        return Report(line, set(), set(), *data, answers.refuted, proved=frozenset(settled))

    def take(verdict: Verdict) -> Iterator[Report | Verdict]:
        if verdict.is_proof:
            answers.of_goals[verdict.property] = verdict
        else:
            answers.add_run(verdict)
            yield verdict
        yield report(f"{_title(verdict.property)}: {_describe(verdict)}")

    proofs: list[tuple[Request, Run]] = []
    for name in _with_goals(request):
        question = request.for_properties([name]).with_policy(ends_at_goal=True, prefers_zones=True)
        question = question.with_tactics(budget=Budget())
        with suppress(ModelMistake, ModelFault):  # the user's question reports these
            with asking_all(_title(name)):
                found = check(question, FoldedSearch())
            if (verdict := answer_of(question, found)) is not None:
                yield from take(verdict)
                if verdict.is_proof:
                    proofs.append((question, found))

    for question, found in proofs:
        with asking_all(_title(*question.properties)):
            verdict = answer_of(question, _widened(question, found, check))
        if verdict is not None:
            if verdict.is_proof and _may_skip_errors(request):
                settled.add(verdict.property)
            yield from take(verdict)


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

    widening = Check(question, EXPLORER, run_check, Background())
    widening.result = decide(found, any_stall(question, found, widening.folded))
    return decide(widening.result, wider_limits(widening, run_check))


def proofs_of_goals(
    request: Request, result: Run, proofs: Mapping[str, Verdict], easier: Mapping[str, Verdict]
) -> Iterator[Evidence]:
    """Fill in what the user's question has left open, and replace a narrower ◐, such as an ``easier`` one."""
    unknown = {verdict.property for verdict in result.verdicts if verdict.outcome is Outcome.UNKNOWN}
    for name, proof in proofs.items():
        limits = result.verdict(name).bounded_by
        is_easier = name in easier and limits == easier[name].bounded_by
        is_wider = bool(limits) and (is_easier or not proof.bounded_by)
        if name not in unknown and not is_wider:
            continue
        yield Widened(proof, proof.widening, is_demanded=True)
        if NO_MODEL_ERROR.name in unknown and _may_skip_errors(request):
            yield Unasked(NO_MODEL_ERROR.name)
            yield f"{name} was searched only {_title(name)}; --exhaustive also looks for later model errors"


def _title(name: str) -> str:
    return "up to the first leader" if name == "termination" else _NAME


def _describe(verdict: Verdict) -> str:
    if not verdict.is_proof:
        return f"{verdict.sign} {verdict.property} is violated"
    limits = " with probability 1" if verdict.is_almost_sure else ""
    if verdict.bounded_by:
        limits += f" {describe_cutoffs(verdict.bounded_by)}"
    return f"{verdict.sign} {verdict.property} holds{', but vacuously' if verdict.vacuous else limits}"


ALL_UNTIL_GOAL = SideSearch(
    _NAME,
    need=_need_for_all,
    work=_work,
    applies=_can_end_check,
    seconds_afterwards=budgets.SECONDS_AFTERWARDS,
    has_same_scope=True,
)
"""Each property has a goal, so this search can end the check."""
SOME_UNTIL_GOAL = ALL_UNTIL_GOAL._replace(
    need=_need_for_some, applies=lambda request: bool(_with_goals(request)) and not _can_end_check(request)
)
