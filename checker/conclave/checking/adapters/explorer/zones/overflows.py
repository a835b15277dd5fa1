"""Predicts by timed runs that a long search of zones will overflow a link, a queue or an ``int``.

A backlog is longest at the end of a stall, which a search reaches late, and a run at once. So is a term after faults.
"""

from contextlib import suppress
from random import Random

from conclave.base.deadline import check_deadlines
from conclave.base.thresholds import threshold
from conclave.checking import budgets
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.search.search import NoConcreteRun
from conclave.engines.zones.following import run_of
from conclave.engines.zones.runs import Find, TimedWalker
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.sizes import Overflow, open_sizes
from conclave.language.model import Model
from conclave.semantics.requests.simulation_options import TIMED_STEPS
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import Trace

_EVENTS = 100_000
"""Some hundred runs, which take about 0.1 s with three nodes."""


def overflowing_run(space: ZoneSpace, model: Model, memory: int) -> Trace | None:
    """Return a run that exceeds an open size. It uses the search's machine code, and so drops the same messages."""
    has_real_numbers = space.system.gaps is None
    sizes = {size for size in open_sizes(model) if size.keyword or (size.is_int and has_real_numbers)}
    if not sizes:
        return None
    memory = min(memory, budgets.TIMED_RUNS_BYTES)
    walker = TimedWalker(space.automaton, memory, TIMED_STEPS, Random(0), check_deadlines, space.native, space.lead_in)
    failures = []
    events = threshold(_EVENTS, low=2000)
    while walker.work < events:
        if (find := walker.walk(0)) is not None:
            failures.append(find)
    if not failures:
        return None

    trace = _replay(walker, model, min(failures, key=lambda find: find.steps))
    is_full = trace is not None and isinstance(trace.fault, Overflow) and trace.fault.size in sizes
    return trace if is_full else None


def _replay(walker: TimedWalker, model: Model, find: Find) -> Trace | None:
    """Return None if the model lacks the run, as it may with saturated gaps."""
    with suppress(Undecided, NoConcreteRun, ReplayError):
        try:
            return run_of(walker.space, model, walker.schedule(find)).failing_trace()
        except FullLink as error:
            return error.trace
    return None
