"""Withholds "holds" if a bound stops time. Time waits for a due step, even if a bound cuts that step off.

The compiler tells which steps a bound cuts off, and whether it reads a link. Only the states tell whether it keeps a
timer from running out (``outrun_timers.py``), so the explorer is asked about the proofs of other engines, too.
"""

from collections.abc import Callable, Iterator

from conclave.base.deadline import Cause
from conclave.checking.asking.search import Check
from conclave.checking.evidence import (
    Assumed,
    CutShort,
    Doubt,
    Evidence,
    if_cut_short,
)
from conclave.checking.timing.urgency import has_clock
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.parameters import LEADER_WITHIN
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.limits import Limit, LimitKind, describe_bounds
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Stop, Verdict
from conclave.semantics.traces.trace_text import join_with_or


def stopped_time(check: Check) -> Iterator[Evidence]:
    request = check.request
    result = check.result
    # The copy with counters covers more runs, perhaps all.
    proofs = [result.holding_with_counters.get(proof.property, proof) for proof in check.proofs]
    outrun = {proof.property: proof.outrun for proof in proofs}
    if untested := [proof.property for proof in proofs if proof.outrun is None and may_outrun_timers(request, proof)]:
        found = check.explore(result.model, [NO_MODEL_ERROR.name])
        explored = found.verdict(NO_MODEL_ERROR.name)
        outrun |= dict.fromkeys(untested, explored.outrun)
        yield from if_cut_short(found)
        if not explored.is_proof:
            reason = f"a bound may stop time, and only --bounded accepts that without all states: {explored.reason}"
            yield Doubt(untested, Stop(explored.cause or Cause.HORIZON, reason, Safeguard.STOPPED_TIME))

    for proof in proofs:
        if stop := _stop(request, proof, outrun[proof.property] or ()):
            yield Doubt([proof.property], stop)
    yield from (Assumed(proof.property, _short_delays(result.model, proof)) for proof in check.proofs)
    yield from _opaque_bounds(check)


def _opaque_bounds(check: Check) -> Iterator[Evidence]:
    names = [proof.property for proof in check.proofs if any(one.kind is LimitKind.WITHIN for one in proof.limits)]
    if check.request.is_bounded or check.request.selection.names.isdisjoint(names):
        return
    if stop := Checker.of(check.result.model).doubt_bounds(check.request, check.result, names, check.explore):
        yield Doubt(names, stop)
        if stop.cause is not Cause.HORIZON:
            yield CutShort(stop.cause is Cause.INTERRUPT)


def may_outrun_timers(request: Request, verdict: Verdict) -> bool:
    """A bound cannot if it cuts off only a timeout during whose duration all other timers run out in turn."""
    model = request.model
    names = urgent_cuts(model, verdict)
    if not names or request.is_bounded:
        return False

    timing = timing_of(model)
    if timing.leader_within is not None or len(names) > 1 or names[0] not in timing.waits:
        return True
    (name,) = names
    if not timing.has_one_duration(name) or 2 * timing.waits[name] < sum(timing.waits.values()):
        return True
    from conclave.checking.timing.patience import patience_of

    patience = patience_of(model)
    return bool(patience.counts) or name in patience.periodic


def urgent_cuts(model: Model, verdict: Verdict, is_meant: Callable[[Limit], bool] = bool) -> list[str]:
    """Return the methods for which time waits, and which a bound of a proof may cut off."""
    if not verdict.is_proof or verdict.extent.method is Method.EVERY_N:
        return []
    if not has_clock(model) or not Traits.of(model).has_editable_rules:
        return []
    bounds = [limit for limit in verdict.limits if limit.is_horizon and is_meant(limit)]
    urgent = filter(timing_of(model).is_urgent, model.rules)
    cut = (rule.method for rule in urgent if any(not bound.cuts or rule.name in bound.cuts for bound in bounds))
    return [*dict.fromkeys(cut)]


def _stop(request: Request, proof: Verdict, pairs: tuple[tuple[str, str], ...]) -> Stop | None:
    if request.is_bounded:
        return None
    if timing_of(request.model).has_durations and (delays := _short_delays(request.model, proof)):
        problem = _describe_short_delays([assumption.subject for assumption in delays])
        remedy = "remove that within, since latency and slow_links bound the links"
    else:
        outrun = (pair for pair in pairs if pair[1] != LEADER_WITHIN or proof.property == TIME_LIMIT)
        step, timer = next(outrun, ("", ""))
        if not step:
            return None
        problem = f"time stops when a bound cuts off {step}, before the timer {timer} has run out"
        remedy = f"widen the bound ({describe_bounds(proof.limits)}) until that fits"
        if not timer:
            problem = f"time stops when a bound cuts off {step}, which limits how long a fault can last"
            remedy = "let no number grow with each heartbeat, or widen the bound until a whole stall fits"
    return Stop(Cause.HORIZON, f"{problem}; {remedy}, or accept it with --bounded", Safeguard.STOPPED_TIME)


def _short_delays(model: Model, proof: Verdict) -> list[Assumption]:
    """A bound on the messages of a link stops time until one of them arrives."""
    names = urgent_cuts(model, proof, lambda bound: bound.is_on_link)
    if not names:
        return []
    remedy = "raise the bound until the link holds all that is sent during the longest timer"
    text = f"{_describe_short_delays(names)}; {remedy}"
    condition = "no message later than the bound on its link allows"
    return [Assumption(AssumptionKind.SHORT_DELAYS, name, text=text, condition=condition) for name in names]


def _describe_short_delays(names: list[str]) -> str:
    return f"time stops if a bound on a link cuts off {join_with_or(names)}, which limits how late a message can be"
