"""Has the explorer test the temporal proofs of other engines, for what only all states show.

That is a recovery which every loss of the leader excuses, and a property which holds only because of the horizon,
or of ties that chance does not stop.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.text import Text
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.questions.search import Check
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Stop, Verdict
from conclave.verdicts.evidence import Carries, Doubt, Evidence, RelatedAnswer, Vacuous, if_cut_short

_RECOVERY = "recovery"


def second_opinion(check: Check) -> Iterator[Evidence]:
    model = check.request.model
    temporal = check.request.selection.temporal_names
    proofs = [proof for proof in check.proofs if proof.property in temporal and proof.engine != EXPLORER]
    is_every_n = "n" in model.parameters and "n" not in check.result.parameters
    if not proofs or is_every_n or not Traits.of(model).has_editable_rules:
        return

    has_ties = bool(timing_of(model).random_timeouts(model.rules))
    with suppress(ModelFault, ModelMistake):  # a prover may accept a larger model than the explorer does
        proofs = [v for v in proofs if v.horizon or has_ties or (v.property == _RECOVERY and _may_be_excused(model))]
        if proofs:
            found = check.explore(
                model, [proof.property for proof in proofs], None if has_ties else budgets.SECOND_OPINION_STATES
            )
            yield from if_cut_short(found)
            for proof in proofs:
                explored = found.verdict(proof.property)
                if has_ties and explored.cause is not None and not explored.is_final:
                    reason = Text("it holds if ties stop, which only all states show: ", explored.reason)
                    yield Doubt([proof.property], Stop(explored.cause, reason))
                yield from _opinion(proof, explored)


def _opinion(proof: Verdict, explored: Verdict) -> Iterator[Evidence]:
    name = proof.property
    if proof.horizon and explored.cause is Cause.HORIZON:
        yield Doubt([name], Stop(Cause.HORIZON, explored.reason))
        yield RelatedAnswer(explored, Carries.DOUBTS)
    elif explored.cause is Cause.INCONCLUSIVE or explored.outcome is Outcome.VIOLATED:
        yield RelatedAnswer(explored, Carries.RUNS | Carries.DOUBTS)
    elif name == _RECOVERY and explored.vacuous:
        yield Vacuous(name, explored.vacuous)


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
