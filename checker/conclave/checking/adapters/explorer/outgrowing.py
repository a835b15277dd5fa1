"""Ends a long search of ticks as soon as timed runs show that it will overflow an open size."""

from collections.abc import Callable
from contextlib import suppress

from conclave.base.deadline import OutOfTime, interruptible
from conclave.checking import budgets
from conclave.checking.asking.attempt import Attempt
from conclave.checking.asking.unknown import failing_at
from conclave.language.data.sizes import Overflow
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.trace import Trace


def check_unless_outgrown(request: Request, check: Callable[[Request], Run]) -> Run:
    """Return the result of ``check``, or the overflow of an ``int``. That of a capacity goes to the listener."""
    budget = request.tactics.budget
    search = Attempt()
    predicted: list[Trace | None] = []

    def watch(progress: Progress) -> None:
        request.report_progress(progress)
        is_long = progress.transitions and budget.proofs.searched >= budgets.WORK_BEFORE_SIZING_RUNS
        if predicted or not is_long or progress.is_between_milestones:
            return
        from conclave.checking.adapters.explorer.zones.overflows import overflowing_run_of_ticks

        predicted.append(None)
        with suppress(OutOfTime), interruptible(request.deadline):
            predicted[0] = overflowing_run_of_ticks(request, budget.drops_messages)
        if (trace := predicted[0]) is not None:
            assert isinstance(trace.fault, Overflow) and request.listener.on_overflow is not None
            if not trace.fault.size.keyword:
                search.abandon(f"{trace.fault.size.name} outgrew its size in a random run")
            request.listener.on_overflow(trace)

    with search:
        return check(request.with_listener(on_progress=watch))
    assert predicted[0] is not None
    return failing_at(request, EXPLORER, predicted[0])
