"""Names the timing that each *holds* of a model with timeouts assumes.

Start with ``assumed_timing``, which gathers the assumptions on the timers, the wall clocks, the links and the ties.
``unlimited_stalls`` takes the length of a stall out of them, where no run of a proof has one.
"""

from collections.abc import Collection, Iterator

from conclave.base.numerals import plural
from conclave.base.text import Context, Phrase, Text, join_clauses
from conclave.language.faults.clocks import Clocks
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.budget import budget_of, has_unstated_budget
from conclave.language.timeouts.parameters import (
    AUTOMATIC,
    LATENCY,
    LONGEST_OUTAGE,
    LONGEST_STALL,
    SLOW_LINKS,
    outage_limit,
)
from conclave.language.timeouts.timing import Timing, timing_of
from conclave.language.timers import has_instants
from conclave.language.units import time_unit_of, with_unit
from conclave.questions.search import Check
from conclave.semantics.results.assumptions import ON_TIME, Assumption, AssumptionKind
from conclave.semantics.results.notes import certificate_note
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.cutoffs import stall_cutoffs
from conclave.verdicts.evidence import Assumed, Evidence, Weakened

RELIES_ON_TIMING = "no timeout expires early, so the verdicts rely on timing; leave early_timeouts=0 out to drop that"


def assumed_timing(check: Check) -> Iterator[Evidence]:
    """Limit each *holds* to the timing that was checked."""
    model = check.request.model
    budget = budget_of(model)
    assert budget is not None
    linear = {prop.name for prop, formula in check.request.selection.temporal if not is_ctl(formula)}
    for name in (proof.property for proof in check.proofs if rests_on_timing(proof)):
        yield Assumed(name, [*timing_assumptions(model, check.early_timeouts.get(name, budget), name in linear)])


def unlimited_stalls(result: Run) -> Iterator[Evidence]:
    """A proof whose runs have no stall and no pause assumes nothing about their length."""
    model = result.model
    if any(stall_cutoffs(model)):
        for proof in result.verdicts:
            if proof.is_proof and not any(stall_cutoffs(model, proof=proof)):
                yield Weakened(proof.property, [*assumptions_on_links(model, has_any_stall=True)])


def timing_assumptions(model: Model, checked: int, is_linear: bool) -> Iterator[Assumption]:
    """Yield what a proof with ``checked`` early timeouts assumes. ``is_linear``: it is about an LTL formula."""
    early = AssumptionKind.EARLY_TIMEOUTS
    clock = timing_of(model)
    yield from _assumptions_on_clock(model, clock)
    if checked == 0 and clock.has_durations:
        is_inexact = bool(model.parameters.get("drift"))  # a proof with drift rests on its ticks
        brief = f"time passes in steps of {with_unit(model, clock.resolution)}" if is_inexact else ON_TIME
        yield Assumption(early, covered=0, text=ON_TIME, brief=brief)
    elif checked == 0:
        yield Assumption(
            early, covered=0, text=RELIES_ON_TIMING, condition="no early timeout", brief="no timeout expires early"
        )
    elif checked != UNLIMITED:
        # A bound that the user has chosen is shown with the other faults.
        condition = f"at most {plural(checked, 'early timeout')}" if has_unstated_budget(model) else ""
        yield Assumption(early, covered=checked, condition=condition, brief=condition)
    elif is_linear:
        yield Assumption(early, condition="finitely many early timeouts", brief="early timeouts stop eventually")
    if is_linear:
        yield from _assumptions_on_ties(model)


def _assumptions_on_clock(model: Model, clock: Timing) -> Iterator[Assumption]:
    if isinstance(model, Clocks) and model.drift:
        exact = {timer.timeout.rule.name for timer in clock.timers.values() if timer.node is None} & clock.waits.keys()
        for name in sorted(exact):
            text = f"drift does not affect {join_with_and(sorted(exact))}, which no node's clock drives"
            yield Assumption(
                AssumptionKind.NO_DRIFT, name, text=text, brief=f"drift spares {join_with_and(sorted(exact))}"
            )
    if has_instants(model):
        yield Assumption(
            AssumptionKind.WHOLE_UNITS,
            text="clocks show whole units",
            brief=f"clocks count whole {time_unit_of(type(model)) or 'units'}",
        )
        yield from _assumptions_on_wall_clocks(model)
    if clock.outages:
        yield assumption_on_outages(model)
    if clock.links:
        yield from assumptions_on_links(model)


def assumption_on_outages(model: Model, open_names: Collection[str] = ()) -> Assumption:
    """Return the limit on temporary faults. The text gives a parameter in ``open_names`` by its name."""
    limit = outage_limit(model)
    shown = LONGEST_OUTAGE if LONGEST_OUTAGE in open_names else f"{limit} (see {LONGEST_OUTAGE}=)"
    assert limit is not None
    length = LONGEST_OUTAGE if LONGEST_OUTAGE in open_names else with_unit(model, limit)
    text = f"a fault that ends with {' or '.join(timing_of(model).outages)} lasts at most {shown}"
    return Assumption(AssumptionKind.LONGEST_OUTAGE, covered=limit, text=text, brief=f"outages last at most {length}")


def _assumptions_on_wall_clocks(model: Model) -> Iterator[Assumption]:
    from conclave.language.faults.skew import has_skew_parameter, may_read_wall_clock, may_use_start, skew_of
    from conclave.language.timeouts.rates import drift_rate_of

    if not may_read_wall_clock(type(model)):
        return
    if has_skew_parameter(model) and not skew_of(model):
        yield Assumption(
            AssumptionKind.WALL_CLOCKS, "agree", text="wall clocks agree (see skew=)", brief="clocks agree"
        )
    if skew_of(model) and may_use_start(model):
        text = "no wall clock is ever behind START plus the real time"
        yield Assumption(AssumptionKind.WALL_CLOCKS, "not behind", text=text, brief="no wall clock is behind real time")
    if drift_rate_of(model):
        yield Assumption(
            AssumptionKind.NO_DRIFT,
            "now",
            text="drift_rate does not affect now(), the wall clock",
            brief="wall clocks do not drift",
        )


def assumptions_on_links(
    model: Model, has_any_stall: bool = False, open_names: Collection[str] = ()
) -> Iterator[Assumption]:
    """Yield the limits on delays. The text gives a parameter in ``open_names`` by its name."""
    clock = timing_of(model)
    slow_links = model.parameters[SLOW_LINKS]
    latency = max(clock.latency - clock.slack, 0) * clock.resolution
    stall = (clock.longest_stall - clock.slack) * clock.resolution

    shown_latency = LATENCY if LATENCY in open_names else latency
    shown_stall = LONGEST_STALL if LONGEST_STALL in open_names else stall
    hint = "" if LONGEST_STALL in open_names else f" (see {LONGEST_STALL}=)"

    text = f"messages take at most {shown_latency}" if shown_latency else "messages arrive at once (latency=0)"
    if has_any_stall and slow_links:
        text += ", except on a slow link, which stalls for any time"
    elif slow_links:
        stalls = Phrase(f"stalls for up to {shown_stall}{hint}", {Context.STALL_STATED: "may stall"})
        text = Text(text, ", except on a slow link, which ", stalls)
    if clock.pauses and not has_any_stall:
        text = join_clauses(text, f"a node is paused or hung for up to {shown_stall}")

    delay = LATENCY if LATENCY in open_names else with_unit(model, latency)
    length = LONGEST_STALL if LONGEST_STALL in open_names else with_unit(model, stall)
    brief = f"messages take at most {delay}" if shown_latency else "messages arrive at once"
    if has_any_stall and slow_links:
        brief += " unless a link stalls"
    elif slow_links:
        brief = Text(brief, " unless a link stalls", Phrase(f", for up to {length}", {Context.STALL_STATED: ""}))
    if clock.pauses and not has_any_stall:
        brief = Text(brief, Phrase(f"; pauses last up to {length}", {Context.STALL_STATED: ""}))

    yield Assumption(AssumptionKind.LATENCY, covered=latency, text=text, brief=brief)
    if slow_links != UNLIMITED:
        yield Assumption(AssumptionKind.SLOW_LINKS, covered=slow_links, text=text, brief=brief)
    # The automatic length follows the timeouts, so a shorter timeout is no weaker proof.
    if (slow_links or clock.pauses) and model.parameters[LONGEST_STALL] != AUTOMATIC:
        yield Assumption(AssumptionKind.LONGEST_STALL, covered=stall, text=text, brief=brief)


def _assumptions_on_ties(model: Model) -> Iterator[Assumption]:
    if random := timing_of(model).random_timeouts(model.rules):
        text = "nodes do not time out together forever"
        for name in random:
            yield Assumption(AssumptionKind.TIES_STOP, name, text=text, condition="finitely many ties", brief=text)


def notes_on_first_budget(result: Run) -> Iterator[str]:
    """Name the timing of the results that are no verdicts, and that no search with more early timeouts revises."""
    model = result.model
    if has_unstated_budget(model):
        about_one = "runs with at most 1 early timeout; early_timeouts= sets another bound"
        for verdict in result.verdicts:
            if verdict.certificate and rests_on_timing(verdict):
                yield certificate_note(verdict.certificate, f"the certificate is about {about_one}")
        if result.chances is not None or result.costs:
            yield f"the probabilities and costs are about {about_one}"
    if (
        result.chances is not None
        and not result.chances.is_certain
        and (random := timing_of(model).random_timeouts(model.rules))
    ):
        yield (
            f"random=True gives the ties of {join_with_and(random)} no probability, so a scheduler may repeat them "
            "forever; to compute with chance, let a Uniform parameter decide who goes on"
        )


def rests_on_timing(verdict: Verdict) -> bool:
    return verdict.is_proof and verdict.extent.method is not Method.EVERY_N
