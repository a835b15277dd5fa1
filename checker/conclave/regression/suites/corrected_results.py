"""The results that earlier versions got wrong: in which models, and why.

A suite does not store its model, so a correction cannot be told from an edit. Each condition is therefore as narrow as
the bound model allows, and ``excuses.py`` lets no other verdict pass on its account.
"""

from collections.abc import Iterator
from typing import Any

from conclave.checking.further.tied_outages import known_figure
from conclave.checking.loading.corrections import Correction, corrections_of
from conclave.language.classes.bytecode import functions_of, is_user_class
from conclave.language.classes.marks import mark_value
from conclave.language.classes.referenced_names import names_in
from conclave.language.coordination import Coordination
from conclave.language.model import Model
from conclave.language.params import PerNodeParameter
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.competition import present_timing
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_phases
from conclave.regression.suites.ledger import LedgerEntry, Topic
from conclave.regression.suites.suite import Configuration
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.model_properties import temporal_properties
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.arrows import MessageOutcome, arrows_of
from conclave.semantics.traces.random_loops import drawn_timers
from conclave.semantics.traces.trace import Trace


def later_corrections(configuration: Configuration, model: type[Model]) -> list[Correction]:
    """Return the corrections to shipped models that the recorded results may lack."""
    return [fix for fix in corrections_of(model) if configuration.may_predate(fix.version)]


def explain_difference(configuration: Configuration, run: Run, entry: LedgerEntry) -> str | None:
    """Return a sentence with the corrections that may have caused a difference, if there are any."""
    is_of_0_10 = not configuration.may_predate("0.10.0")
    is_refuted = any(
        one.needs_wider_limits or (one.beyond and is_of_0_10)
        for one in run.violated.values()
        if one.property == entry.about
    )
    if is_refuted and entry.topic is Topic.OUTCOME and configuration.may_predate("0.11.0"):
        return f"the model may be unchanged: {entry.about} fails only with wider limits than earlier versions searched"
    if entry.topic in (Topic.COVERAGE, Topic.REASON):
        return None
    for version, find in (("0.10.0", _before_0_10), ("0.11.0", _before_0_11), ("0.14.0", _before_0_14)):
        if configuration.may_predate(version) and (mistakes := "; ".join(find(configuration, run, entry))):
            return f"if the model is unchanged, the recorded result was wrong: before {version}, {mistakes}"
    return None


def _before_0_10(configuration: Configuration, run: Run, entry: LedgerEntry) -> Iterator[str]:
    yield from _of_verdicts(run, entry)
    if timing_of(run.model).has_durations:
        yield from _of_outages(run.model, entry)
        yield from _of_runs(run.model)
    if _has_mentioned_faults(run.model):
        yield "any mention of losses or duplicates switched that fault off"
    has_default_end = "last_tick" not in configuration.parameters and any(map(ends_at_last_tick, run.verdicts))
    if entry.topic is Topic.SIZE and has_default_end:
        yield "the default last tick could come before the end of a count, or of several waits in a row"


def _before_0_11(configuration: Configuration, run: Run, entry: LedgerEntry) -> Iterator[str]:
    model = run.model
    timing = timing_of(model)
    if any(links.stall_ends for links in timing.links.values()):
        yield "a stall ended when its messages were dropped or lost"
    if any(rule.at_head for rule in model.rules):
        yield "only the first message of a link could be lost or duplicated"
    figure = known_figure(run) if run.figures is not None and run.figures.has_zones else None
    if figure is not None and figure.has_forced_ties and entry.about in ("recovery", "leader within"):
        yield "zones overlooked the ties that a failover cannot avoid"
    verdict = run.violated.get(entry.about)
    if timing.latency and verdict is not None and verdict.trace is not None and _drops_in_loop(verdict.trace):
        yield "fairness delivered a message that is replaced before it is due"


def _before_0_14(configuration: Configuration, run: Run, entry: LedgerEntry) -> Iterator[str]:
    model = run.model
    if configuration.races is not None and has_phases(model):
        yield "a Timer or an Instant that ran out during a delivery counted as a race"
    if configuration.races is not None and model.parameters.get(EARLY_TIMEOUTS):
        yield "an early timeout counted as a race"
    is_almost_sure = any(one.is_almost_sure for one in run.verdicts if one.property == entry.about)
    was_refuted = entry.topic is Topic.OUTCOME and entry.expected == Outcome.VIOLATED.value
    if is_almost_sure and was_refuted and has_phases(model) and drawn_timers(model):
        yield "a loop refuted a claim with probability 1 even if it needed long draws of a timer that time stops"


def _drops_in_loop(trace: Trace) -> bool:
    dropped = (arrow for arrow in arrows_of(trace) if arrow.outcome in (MessageOutcome.DROPPED, MessageOutcome.LOST))
    return trace.loop_start is not None and any((arrow.end or 0) > trace.loop_start for arrow in dropped)


def _has_mentioned_faults(model: Any) -> bool:
    methods = functions_of(filter(is_user_class, type(model).__mro__))
    mentioned = {name for method in methods for name in names_in(method.__code__)} & {"losses", "duplicates"}
    return any(getattr(links, name) for links in model.networks.values() for name in mentioned)


def _of_verdicts(run: Run, entry: LedgerEntry) -> Iterator[str]:
    verdict = next((one for one in run.verdicts if one.property == entry.about), None)
    if verdict is None or entry.topic is not Topic.OUTCOME:
        return
    timing = timing_of(run.model)
    is_temporal = any(prop.name == entry.about for prop in temporal_properties(run.model))
    if verdict.trace is not None and present_timing(verdict.trace.model) != present_timing(run.model):
        yield "suites left out competing candidates"
    if entry.about == "stability" and verdict.outcome is Outcome.VIOLATED:
        yield "a leader whom its followers had left did not count as deposed"
    if is_temporal and timing.random_timeouts(run.model.rules) and verdict.outcome is not Outcome.HOLDS:
        yield "ties were assumed to stop even if chance does not stop them"
    if verdict.beyond or (verdict.horizon and verdict.unknown_since == "0.10.0"):
        yield "a bound could hide a violation, if it was a constant or stopped time"
    if verdict.is_proof and verdict.horizon and entry.expected == Outcome.VIOLATED.value:
        yield "a run beyond a bound counted even if it relied on the bound's constant"


def _of_outages(model: Any, entry: LedgerEntry) -> Iterator[str]:
    """With ``leader_within``, the time without a leader is a part of the state."""
    timing = timing_of(model)
    is_figure = entry.topic is Topic.COST and entry.about == "recovery"
    is_counted = entry.topic is Topic.SIZE and timing.leader_within is not None
    if not (is_figure or is_counted or entry.about == "leader within"):
        return
    if timing.random_timeouts(model.rules):
        yield "a tie restarted the time without a leader"
    if isinstance(model, Coordination) and (model.__store_cuts__() or model.restarts):
        yield "the time without a leader counted during a lost connection"
    if {*model.__unsure_repairs__} - {"heal", "reconnect"}:
        yield "the time without a leader did not count during a fault that never ends"


def _of_runs(model: Any) -> Iterator[str]:
    """These change the states, and so any result."""
    timing = timing_of(model)
    given = model.parameters
    if len(timing.links) > 1 and given[SLOW_LINKS]:
        yield "a stall held up only one of the networks between two nodes"
    if not all(timeout.has_deadline for timeout in timing.timeouts.values()):
        yield "a timeout without after= lasted at least one tick"
    is_suspended = given.get("pauses") or given.get("hangs")
    if timing.links and is_suspended and not timing.pauses:
        yield "a model's own rule resume or stop_hanging had a deadline"
    if any(isinstance(mark_value(type(model), name).after, PerNodeParameter) for name in timing.timeouts):
        yield "after= read the values of a parameter for each node as a range"
