"""Asks whether a ◐ that names only its stall holds for a stall of any length.

The search has folded links (``engines/zones/folding.py``). With its proof, ``verdicts/decision.py`` turns the ◐ into a
✓. The models that the comments name are in ``tests/witnesses/test_any_stall.py``.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base import budgets
from conclave.base.errors import ModelMistake
from conclave.checking.engine import engines
from conclave.checking.further.assumed_timing import assumptions_on_links
from conclave.language.data.lifted_bounds import is_saturated
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_phases
from conclave.questions.follow_up import follow_up
from conclave.questions.search import FoldedSearch, search
from conclave.questions.search_sequence import SearchSequence, StandInSearch
from conclave.questions.time_method import allows_zones
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.questions import asks_about_competition, starves_as_given
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Verdict
from conclave.verdicts.evidence import CutShort, Evidence, ForAnyStall, Ran, Relation, StandIn
from conclave.workers.log import asking, logged

FOLDED_LINKS = StandIn(Relation.OVER_APPROXIMATION)


def any_stall(request: Request, result: Run, kept: FoldedSearch, max_zones: int | None = None) -> Iterator[Evidence]:
    """Extend the proofs of ``result`` from its bounded stall to any. Search only if no search is ``kept``."""
    proofs = [verdict for verdict in result.verdicts if _names_only_stall(verdict)]
    if not proofs or result.interrupted or result.counted is not None or not may_fold(request, result.model):
        return
    sequence = SearchSequence(request, result)
    folding = StandInSearch(FOLDED_LINKS, partial(_search, result, kept, max_zones), _names_only_stall)
    if kept.result is None:
        sequence.run_all([folding])
    elif _lets_time_pass(kept.result):
        sequence.take(folding, kept.result)

    if sequence.result.interrupted or (kept.result is not None and kept.result.interrupted):
        yield CutShort(is_interrupted=True)
    for proof in proofs:
        if (wider := sequence.result.verdict(proof.property)) != proof:  # an equal copy has gained no scope
            yield ForAnyStall(wider, [*assumptions_on_links(result.model, has_any_stall=True)])
    yield from (Ran(replace(folded, unreached=result.unreached)) for folded in sequence.results)


def _search(result: Run, kept: FoldedSearch, max_zones: int | None, request: Request) -> Run | None:
    states = 0 if result.figures is None else result.figures.states
    scaled_limit = max(budgets.FOLDED_ZONES_PER_STATE * states, budgets.MIN_FOLDED_ZONES)
    limit = max_zones or min(scaled_limit, budgets.MAX_FOLDED_ZONES)
    with suppress(ModelMistake), asking("any stall"):
        variant = replace(variant_of(result.model), extra_stall=0, folds_links=True)
        question = follow_up(request, copy_model(result.model, variant=variant), request.properties, limit)
        question = question.with_listener(on_progress=request.listener.on_progress)  # which ends an attempt's turn
        kept.result = search(_search_folded, question.with_tactics(may_fork=request.tactics.may_fork))
    return kept.result if kept.result is not None and _lets_time_pass(kept.result) else None


def _lets_time_pass(folded: Run) -> bool:
    """If time may stop, the folded links lack the runs that would follow (``SpinsAfterABurst``)."""
    return folded.starvation is not None


def _names_only_stall(verdict: Verdict) -> bool:
    is_cut_off = any(limit.is_horizon for limit in verdict.limits)
    kinds = [one.kind for one in verdict.bounded_by if one.kind is not CutoffKind.SETTLED]  # the folded search keeps it
    return verdict.is_proof and not is_cut_off and kinds == [CutoffKind.STALL]


def may_fold(request: Request, model: Model) -> bool:
    """``model`` is that of the request, perhaps with the sizes and gaps of a search."""
    return _is_wanted(request) and _is_sound(request) and _may_succeed(model)


def _is_wanted(request: Request) -> bool:
    """Return whether the check may do more than it was asked. No proof depends on this."""
    if not request.question.is_single:  # a suite or a table gets exactly its question
        return False
    if request.tactics.widening_seconds == 0 or request.policy.is_bounded:  # the user has chosen the limits
        return False
    return not request.options  # files and figures, such as a certificate, are about the first search


def _is_sound(request: Request) -> bool:
    """Return whether one folded search covers all that the ◐ claims. Without any of these, a ✓ could be false."""
    # The explorer would search ticks, which ignore the folding and keep the default stall (``WithoutZones``).
    # ``_lets_time_pass`` refuses their answer, too, but only because they are not asked about starvation.
    if not allows_zones(request):
        return False
    # The ◐ also rests on searches that are not repeated: with more early timeouts, or without the fairness that ends a
    # fault and so hides a starved timeout.
    if not starves_as_given(request):
        return False
    # Neither is the search with competing candidates, of which a note would then claim too much.
    if asks_about_competition(request):
        return False
    # Folding reads the compiled steps, and those of actors and programs are tables that are still to be filled.
    return Traits.of(request.model).has_editable_rules


def _may_succeed(model: Model) -> bool:
    """Return False if ``obstacle_to_folding`` is sure to refuse the model. This only saves its compilation."""
    timing = timing_of(model)
    has_numbers = is_saturated(model) or model.counting
    has_one_stall = model.parameters[SLOW_LINKS] == 1 and not timing.pauses
    has_open_links = all(links.is_open for links in model.networks.values())
    has_own_clocks = has_phases(model) or timing.random_timeouts(model.rules)
    return has_one_stall and has_open_links and not has_numbers and not has_own_clocks


def _search_folded(request: Request, engine: str) -> Run:
    with logged(EXPLORER, request.model) as entry:
        found = engines()[engine].check(request.with_policy(prefers_zones=True))
    entry.states = None if found.figures is None else found.figures.states
    entry.unit = "zone"
    entry.answer = f"{sum(verdict.is_proof for verdict in found.verdicts)} proved"
    return found
