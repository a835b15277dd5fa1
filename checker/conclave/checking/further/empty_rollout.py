"""Are the proofs about an upgrade vacuous? They say nothing of the mix if no node ever starts in a later version."""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault, ModelMistake
from conclave.checking.further.empty_uniqueness import FIRST_RUNS, RUNS, is_met_in_random_runs
from conclave.language.faults.rollouts import NO_UPGRADE, has_rollout, has_upgraded_node
from conclave.language.faults.upgrades import Upgrades
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.search import Check
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Stop
from conclave.verdicts.evidence import Doubt, Evidence, Vacuous

_START = Upgrades.start_again.__name__
_PERHAPS_VACUOUS = Stop(
    Cause.INCONCLUSIVE,
    f"it is proved, but perhaps vacuously: no node is upgraded in {RUNS} random runs; "
    f"a complete search with --engine {EXPLORER} decides that",
)


def empty_rollout(check: Check) -> Iterator[Evidence]:
    """The explorer has counted the steps. Otherwise random runs or a short search tell."""
    model = check.request.model
    names = [one.property for one in check.proofs if one.property != NO_MODEL_ERROR.name]
    if not names or not has_rollout(model) or check.result.interrupted:
        return

    is_empty = _lacks_starts(check.result)
    if is_empty is None and not is_met_in_random_runs(has_upgraded_node, model, FIRST_RUNS):
        with suppress(ModelFault, ModelMistake):  # a prover may accept a larger model than the explorer does
            is_empty = _lacks_starts(check.explore(model, [NO_MODEL_ERROR.name], budgets.SECOND_OPINION_STATES))
        if is_empty is None and not is_met_in_random_runs(has_upgraded_node, model, RUNS):
            yield Doubt(names, _PERHAPS_VACUOUS)
    if is_empty:
        yield from (Vacuous(name, NO_UPGRADE) for name in names)


def _lacks_starts(result: Run) -> bool | None:
    """Return None if the search does not tell."""
    if any(rule.name == _START and rule.enabled for rule in result.rules):
        return False
    return any(_START in verdict.unused_rules for verdict in result.verdicts) or None
