"""Predicts by timed runs that a long search of zones or ticks will overflow a link, a queue or an ``int``.

A backlog is longest at the end of a stall, which a search reaches late, and a run at once. So is a term after faults.
"""

from collections.abc import Container
from contextlib import suppress
from random import Random

from conclave.base import budgets
from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.base.thresholds import threshold
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.search.search import NoConcreteRun
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.climbing import climbs
from conclave.engines.zones.following import run_of
from conclave.engines.zones.runs import Find, TimedWalker
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import Overflow, open_sizes
from conclave.language.model import Model
from conclave.language.timeouts.waits import control_copy
from conclave.questions.time_method import method_of_timed_runs
from conclave.semantics.interpreter.number_slots import number_slots
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import TIMED_STEPS
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import Trace

_EVENTS = 100_000
"""Some hundred runs, which take about 0.1 s with three nodes."""
_CLIMBING_EVENTS = 3_000_000
_EVENTS_PER_LOCATION = 40
"""A new location costs as much as so many events, so the climbs take one or two seconds with any number of nodes."""


def overflowing_run_of_ticks(request: Request, drops_messages: bool, trial: int) -> Trace | None:
    """Return a run that exceeds an open size of a search of ticks. That takes a compilation for the timed runs."""
    if method_of_timed_runs(request).obstacles:
        return None
    with suppress(Undecided, ModelMistake):
        control = compile_for_search(request.about(control_copy(request.model)), request.selection.states)
        gaps = request.tactics.gaps
        model = gaps.real if gaps else with_dead_counters_of(control.model, request.model)
        # These runs keep all messages, so they say nothing about the links of a search that drops some.
        ignored = model.networks if drops_messages else ()
        return overflowing_run(Automaton(control), model, request.memory, trial, ignored)
    return None


def overflowing_run(
    searched: ZoneSpace | Automaton, model: Model, memory: int, trial: int, ignored: Container[str] = ()
) -> Trace | None:
    """Return a run that exceeds an open size. It begins where the searches of a space do, and drops what they drop.

    trial: the seed. After the first, which is 0, the runs also drive the numbers up.
    """
    automaton = searched.automaton if isinstance(searched, ZoneSpace) else searched
    has_real_numbers = automaton.system.gaps is None
    sizes = {size for size in open_sizes(model) if size.keyword or (size.is_int and has_real_numbers)}
    sizes = {size for size in sizes if size.name not in ignored}
    if not sizes:
        return None
    memory = min(memory, budgets.TIMED_RUNS_BYTES)
    shared = (searched.native, searched.lead_in) if isinstance(searched, ZoneSpace) else ()
    walker = TimedWalker(automaton, memory, TIMED_STEPS, Random(trial), check_deadlines, *shared)
    failures = []
    events = threshold(_EVENTS, low=2000)
    while walker.work < events:
        if (find := walker.walk(0)) is not None:
            failures.append(find)
    if not failures and trial and any(size.is_int for size in sizes):
        failures = _failures_of_climbs(walker, Random(trial))
    if not failures:
        return None

    trace = _replay(walker, model, min(failures, key=lambda find: find.steps))
    is_full = trace is not None and isinstance(trace.fault, Overflow) and trace.fault.size in sizes
    return trace if is_full else None


def _failures_of_climbs(walker: TimedWalker, random: Random) -> list[Find]:
    """Return the first run that fails while the ``int`` variables are driven up, if any."""
    system = walker.space.system
    leaves = {
        (slot.variable, slot.leaf)
        for slot, encoding in number_slots(system.model).items()
        if slot.field is None and encoding.type.is_open
    }
    cells = {system.places[name][1][leaf] for name, leaf in leaves} - system.constants.keys()
    locations = known = 0
    if cells:
        for find in climbs(walker, sorted(cells), random):
            if find is not None:
                return [find]
            locations += max(walker.space.fields.count - known, 0)  # the walker forgets them now and then
            known = walker.space.fields.count
            if walker.work + _EVENTS_PER_LOCATION * locations > threshold(_CLIMBING_EVENTS, low=4000):
                break
    return []


def _replay(walker: TimedWalker, model: Model, find: Find) -> Trace | None:
    """Return None if the model lacks the run, as it may with saturated gaps."""
    with suppress(Undecided, NoConcreteRun, ReplayError):
        try:
            return run_of(walker.space, model, walker.schedule(find)).failing_trace()
        except FullLink as error:
            return error.trace
    return None
