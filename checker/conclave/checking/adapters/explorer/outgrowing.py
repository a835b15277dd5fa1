"""Ends a long search of ticks as soon as timed runs show that it will overflow an open size."""

from collections.abc import Callable
from contextlib import suppress

from conclave.base import budgets
from conclave.base.deadline import OutOfTime, interruptible
from conclave.language.data.sizes import Overflow
from conclave.questions.unknown import failing_at
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.trace import Trace
from conclave.workers.abandoning import Abandonable


def check_unless_outgrown(request: Request, check: Callable[[Request], Run]) -> Run:
    """Return the result of ``check``, or the overflow of an ``int``. That of a capacity goes to the listener."""
    history = request.tactics.history
    search = Abandonable()
    trials = {0}
    predicted: Trace | None = None

    def watch(progress: Progress) -> None:
        nonlocal predicted
        request.report_progress(progress)
        trial = int(history.proofs.searched / budgets.WORK_BEFORE_SIZING_RUNS).bit_length()
        if trial in trials or not progress.transitions or progress.is_between_milestones:
            return
        from conclave.checking.adapters.explorer.zones.overflows import overflowing_run_of_ticks

        trials.add(trial)
        predicted = None
        with suppress(OutOfTime), interruptible(request.deadline):
            predicted = overflowing_run_of_ticks(request, history.drops_messages, trial)
        if predicted is not None:
            assert isinstance(predicted.fault, Overflow) and request.listener.on_overflow is not None
            if not predicted.fault.size.keyword:
                search.abandon(f"{predicted.fault.size.name} outgrew its size in a random run")
            request.listener.on_overflow(predicted)

    with search:
        return check(request.with_listener(on_progress=watch))
    assert predicted is not None
    return failing_at(request, EXPLORER, predicted)
