"""Has a short search by the explorer test the temporal proofs of other engines, for what only all states show.

That is a recovery which every loss of the leader excuses, and a property which holds only because of the horizon,
or of ties that chance does not stop.
"""

from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp, time_limit
from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.version import version_key
from conclave.checking.asking.follow_up import Ask, follow_up
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Verdict

_RECOVERY = "recovery"
_MAX_STATES = 200_000
"""About a second with the state graph. More would cost ``por`` and ``bdd`` their lead in ``benchmarks.default``."""


def with_second_opinion(request: Request, result: Run, ask: Ask) -> Run:
    model = request.model
    temporal = {prop.name for prop, _ in request.selection.temporal}
    proofs = [v for v in result.verdicts if v.property in temporal and v.is_proof and v.engine != EXPLORER]
    is_every_n = "n" in model.parameters and "n" not in result.parameters
    if not proofs or is_every_n or result.interrupted or not Traits.of(model).has_editable_rules:
        return result

    try:
        with time_limit(request.deadline):
            has_ties = bool(timing_of(model).random_timeouts(model.rules))
            names = [
                v.property
                for v in proofs
                if v.horizon or has_ties or (v.property == _RECOVERY and _may_be_excused(model))
            ]
            if not names:
                return result
            found = ask(follow_up(request, model, names, _MAX_STATES), EXPLORER)
    except (GaveUp, MemoryError):
        return replace(result, is_cut_short=True)
    except (ModelFault, ModelMistake):
        return result

    verdicts = tuple(_revised(v, found.verdict(v.property)) if v.property in names else v for v in result.verdicts)
    is_cut_short = result.is_cut_short or found.lacked_resources
    return replace(result, verdicts=verdicts, interrupted=found.interrupted, is_cut_short=is_cut_short)


def _revised(proof: Verdict, explored: Verdict) -> Verdict:
    if proof.horizon and explored.cause is Cause.HORIZON:
        return replace(explored, unknown_since=max(explored.unknown_since, "0.9.0", key=version_key))
    if explored.cause is Cause.INCONCLUSIVE and explored.trace is not None:
        return explored
    return replace(proof, vacuous=proof.vacuous or explored.vacuous) if proof.property == _RECOVERY else proof


def _may_be_excused(model: Model) -> bool:
    """Return whether no leader can be elected after some fault in the first state."""
    if not isinstance(model, Election):
        return False
    interpreter = Interpreter(model)
    start = next(model.initial_states())
    steps = list(interpreter.steps(start, [rule for rule in model.rules if rule.kind is RuleKind.FAULT]))
    outcomes = (interpreter.perform(start, step) for step in steps)
    states = (outcome.state for outcome in outcomes if outcome is not None and outcome.state is not None)
    return not all(interpreter.evaluate(type(model).can_elect, state) for state in states)
