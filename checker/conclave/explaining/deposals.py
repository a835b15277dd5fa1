"""Says which faults depose a leader although *stability* holds, since that property excuses them.

Each finding is a replayed counterexample to *no deposal*. Its faults are then switched off for the next search, so that
a crash hides no other cause. All searches share one budget of work, and change no verdict.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from conclave.base import budgets
from conclave.base.commands import command_line
from conclave.base.deadline import Deadline, GaveUp
from conclave.base.errors import ConclaveError
from conclave.base.work import Allowance, spending
from conclave.checking.run_engine import run_engine
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.hints.faults.faults import switched_off
from conclave.language.data.variant import copy_model
from conclave.language.model import Model, Rule
from conclave.language.parameter_text import shown_parameters
from conclave.language.rules import RuleKind
from conclave.questions.fault_kinds import kind_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import NO_DEPOSAL, STABILITY
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.scope_text import has_budget
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and
from conclave.specs.operation import stability
from conclave.workers.log import asking

_OPTION = ("--property", NO_DEPOSAL.replace(" ", "_"))
_SHARES = {EXPLORER: 0.5, SIMULATE: 1.0}
"""Of the work that is left. If the states are too many, random runs may still find a run."""


def with_deposals(request: Request, result: Run) -> Run:
    is_built_in = any(prop.function is stability for prop, _ in request.selection.temporal)
    if not is_built_in or NO_DEPOSAL in request.selection.names or result.interrupted:
        return result
    proof = next((verdict for verdict in result.verdicts if verdict.property == STABILITY), None)
    if proof is None or not proof.is_proof or proof.vacuous or hasattr(request.model, _OPTION[1]):
        return result
    with asking("deposals"):
        return replace(result, notes=(*result.notes, *_notes(request)))


def _notes(request: Request) -> Iterator[str]:
    model = request.model
    allowance = Allowance(budgets.DEPOSAL_WORK, "the search for a deposed leader")
    subject = "a fault"
    while _faults(model):
        verdict = _search(request, model, allowance)
        if verdict is None:
            yield f"whether {subject} deposes the leader is unknown; to check that: {_command(request, model)}"
        if verdict is None or verdict.trace is None:
            return

        causes = {step.rule.name: step.rule for step in verdict.trace if step.rule.kind is RuleKind.FAULT}
        if not causes:  # the run lies beyond the limits of the proof
            return
        needed = {kind_of(model, rule) for rule in causes.values()}
        alone = _without(model, {kind_of(model, rule) for rule in _faults(model)} - needed)
        finding = f"{join_with_and(causes)} {'deposes' if len(causes) == 1 else 'together depose'} the leader"
        yield f"{finding}, which stability allows after a fault; to see the run: {_command(request, alone)}"

        rest = _without(model, needed)
        if len(_faults(rest)) == len(_faults(model)):
            return
        model = rest
        subject = "another fault"


def _faults(model: Model) -> list[Rule]:
    return [rule for rule in model.rules if rule.kind is RuleKind.FAULT and has_budget(model, rule)]


def _without(model: Model, parameters: Collection[str]) -> Model:
    """Switch faults off, unless the model refuses that."""
    off = {name: value for name, value in switched_off(type(model)).items() if name in parameters}
    try:
        return copy_model(model, parameters=off)
    except ConclaveError:
        return model


def _search(request: Request, model: Model, allowance: Allowance) -> Verdict | None:
    """Return a proof or a violation, or None if the work or the time ends first."""
    for engine, part in _SHARES.items():
        share = Allowance(allowance.remaining * part, allowance.purpose)
        with spending(allowance), spending(share, _seconds_left(request.deadline)) as deadline:
            question = Request(
                model, request.name, (NO_DEPOSAL,), request.memory, deadline, threads=1, widening_seconds=0
            ).with_policy(is_settled=request.policy.is_settled)
            try:
                found = run_engine(question, engine)
                verdict = simplify_traces(found, (), deadline).verdict(NO_DEPOSAL)
            except ConclaveError, GaveUp:
                continue
        if verdict.is_proof or verdict.outcome is Outcome.VIOLATED:
            return verdict
    return None


def _seconds_left(deadline: Deadline) -> float | None:
    if deadline.seconds is None:
        return None
    return max(deadline.seconds + budgets.ADVICE_OVERTIME_SECONDS - deadline.elapsed, 0.0)


def _command(request: Request, model: Model) -> str:
    return command_line("run", request.name, shown_parameters(model), *_OPTION)
