"""Lists the artificial limits of the search behind a proof. A new limit must be added here, or the proof gets a ✓.

The list is evidence for ``revise_limits`` in ``decision.py``, which makes the proof a ◐ unless the list is empty. That
function also removes a limit again, once a search with a wider scope has a proof.

A limit is artificial if it belongs to the search. A parameter that the user has given, such as ``longest_stall=``, is a
part of the question, as ``crashes=1`` is. If an engine cannot tell whether a limit has cut off a step, it is listed.

A limit on a fault cuts off nothing if the finished search never takes that fault (``Verdict.unused_rules``). Up to its
first such fault, a run with a wider limit is a run of that search, so it cannot have one either.
"""

from collections import Counter
from collections.abc import Iterator

from conclave.language.data.sizes import describe_sizes
from conclave.language.faults.clocks import has_drift_steps
from conclave.language.model import Model
from conclave.language.network import fifo_networks
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.language.timeouts.parameters import AUTOMATIC, RESOLUTION, SLOW_LINKS
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.language.units import with_unit
from conclave.semantics.compiler.reuse import kept_systems
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.questions import has_default_stall, longest_stall
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.covering import is_lifted
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind, cutoff_while
from conclave.semantics.results.limits import FROM_SETTLED, LimitKind
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import BoundedBy


def with_cutoffs(found: Run) -> Run:
    """A proof with wider limits has its cutoffs from the check of the wider model."""
    claims = (v for v in found.verdicts if (v.is_proof or v.lacks_witness) and v.widening == 1)
    return decide(found, [BoundedBy(claim.property, cutoffs_of(found, claim)) for claim in claims])


def cutoffs_of(found: Run, proof: Verdict, stall: str = "") -> tuple[Cutoff, ...]:
    """Return the limits of a proof. ``stall`` is the length of a default stall, if that is a formula."""
    model = found.model
    cutoffs = [*_of_start(proof), *Checker.of(model).cutoffs(proof), *_of_sizes(found, proof), *_of_races(proof)]
    if proof.extent.method is not Method.EVERY_N:  # such a proof is about any timing
        cutoffs += [*stall_cutoffs(model, stall, proof), *_of_early_timeouts(model, proof), *_of_ticks(model, proof)]
        cutoffs += _of_queued_faults(model, proof)
    if has_instants(model) and model.parameters.get("skew"):
        from conclave.verdicts.offsets import offset_cutoffs

        cutoffs += offset_cutoffs(found, proof)
    if suspends_of(model):
        from conclave.verdicts.suspend_lengths import length_cutoffs

        cutoffs += length_cutoffs(model)
    return tuple(dict.fromkeys(cutoffs))


def _of_sizes(found: Run, proof: Verdict) -> Iterator[Cutoff]:
    """A model error cuts off no step, unless it is the overflow of a size."""
    model = found.model
    for limit in proof.limits:
        if limit.kind is LimitKind.DUPLICATES:
            capacity = min(links.capacity for links in model.networks.values() if links.duplicates)
            yield Cutoff(CutoffKind.SIZE, f"with duplicates only while a link of capacity {capacity} has room")
        elif limit.kind in (LimitKind.CAPACITY, LimitKind.OPEN_SIZE) and not is_lifted(limit, proof, found.verdicts):
            yield cutoff_while(CutoffKind.SIZE, f"{join_with_and(_sizes(model)) or 'each capacity'} has room")


def _of_start(proof: Verdict) -> Iterator[Cutoff]:
    if proof.is_from_settled:
        yield Cutoff(CutoffKind.SETTLED, FROM_SETTLED.text.removeprefix("runs "))


def _of_races(proof: Verdict) -> Iterator[Cutoff]:
    for limit in proof.limits:
        if limit.kind is LimitKind.RACES:
            yield Cutoff(CutoffKind.RACES, limit.text.removeprefix("runs "))


def _sizes(model: Model) -> list[str]:
    given = (f"{name} capacity={links.capacity}" for name, links in model.networks.items() if not links.is_monotonic)
    return [*dict.fromkeys([*given, *describe_sizes(model)])]


def stall_cutoffs(model: Model, stall: str = "", proof: Verdict | None = None) -> Iterator[Cutoff]:
    """A stall or a pause that can begin can last until its limit. A link stalls only when a message is due."""
    if not has_default_stall(model):
        return
    timing = timing_of(model)
    used = [rule for rule in model.rules if proof is None or rule.name not in proof.unused_rules]
    has_slow_links = model.parameters[SLOW_LINKS] and any(map(timing.must_be_received, model.rules))
    can_stall = has_slow_links and any(map(timing.stalled_by, used))
    # A pause shows in the step that ends it, unless a bound or a model error cuts that step off.
    endings = model.rules if proof is not None and proof.limits else used
    can_pause = any(rule.method == pause.rule.name for pause in timing.pauses for rule in endings)
    faults = [name for name, is_possible in (("stalls", can_stall), ("pauses", can_pause)) if is_possible]
    if faults:
        length = stall or with_unit(model, longest_stall(model))
        yield Cutoff(CutoffKind.STALL, f"for {' and '.join(faults)} up to {length}", stall=longest_stall(model))


def _of_early_timeouts(model: Model, proof: Verdict) -> Iterator[Cutoff]:
    for one in proof.assumptions:
        if one.kind is AssumptionKind.EARLY_TIMEOUTS and one.covered is not None and has_unstated_budget(model):
            yield Cutoff(CutoffKind.EARLY_TIMEOUTS, f"with {one.condition}")


def _of_ticks(model: Model, proof: Verdict) -> Iterator[Cutoff]:
    """Whole ticks lose no run, except with drift and timers that nearly tie; see ``docs/time-reference.md``."""
    timing = timing_of(model)
    has_drift = timing.has_durations and has_drift_steps(model)
    if proof.skips_near_ties or (has_drift and model.parameters[RESOLUTION] == AUTOMATIC):
        yield Cutoff(CutoffKind.RESOLUTION, f"for times in steps of {with_unit(model, timing.resolution)}")


def _of_queued_faults(model: Model, proof: Verdict) -> Iterator[Cutoff]:
    """The time without a leader needs a fault of each message in the instant in which it is sent."""
    faults = [rule for rule in model.rules if rule.function is None and rule.network in fifo_networks(model)]
    if all(rule.name in proof.unused_rules for rule in faults) or not timing_of(model).has_durations:
        return
    from conclave.language.faults.queued_faults import BEHIND
    from conclave.semantics.results.outage import TIME_LIMIT

    if proof.failover is None and proof.property != TIME_LIMIT:
        return
    steps = (step for system in kept_systems() for step in system.instances)
    bursts = (Counter((sent.network, sent.source, sent.target) for sent in step.sent) for step in steps)
    has_long_burst = any(count > BEHIND.size for burst in bursts for count in burst.values())
    if has_long_burst or len(faults) > sum(rule.at_head is not None for rule in model.rules):
        yield Cutoff(CutoffKind.SIZE, "with no loss or duplicate in the middle of a link")
