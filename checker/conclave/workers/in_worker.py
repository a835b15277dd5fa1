"""Runs the part of an engine that cannot be interrupted in a worker, which is killed as soon as it has a result.

The engine stops by leaving a thread behind in native code. In the user's process that thread would go on working, and
might crash Python's exit.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from threading import Thread

from conclave.base.channel import Channel
from conclave.base.deadline import Cause, Deadline, GaveUp, check_deadlines, interruptible
from conclave.base.work import WorkerMeter, spend_all
from conclave.base.worker import Worker, wait_for_message
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Verdict
from conclave.workers.serialization import from_bytes, to_bytes


def check_in_worker(name: str, check: Callable[[Request], Run], request: Request) -> Run:
    """Return ``check(request)``. Its progress, verdicts and work come here, and Ctrl-C and deadlines go there."""
    meter = WorkerMeter()
    try:
        worker = Worker(name, lambda channel: meter.context().run(_serve, check, request, meter, channel))
    except OSError:  # no process can be started
        return check(request)

    with worker, interruptible(request.deadline):
        is_stopping = False
        while True:
            wait_for_message([worker])
            try:
                check_deadlines()
            except GaveUp as problem:  # the worker still has to send the verdicts so far
                if not is_stopping:
                    worker.send(problem.cause)
                is_stopping = True

            for data in worker.messages():
                match from_bytes(data, lambda: request.model):
                    case Run() as result:
                        return _with_late_interrupt(result, request.deadline)
                    case Counter() as work:
                        spend_all(work)
                    case Verdict() as verdict if request.listener.on_verdict is not None:
                        request.listener.on_verdict(verdict)
                    case Progress() as progress if request.listener.on_progress is not None:
                        request.listener.on_progress(progress)


def _with_late_interrupt(result: Run, deadline: Deadline) -> Run:
    """Ctrl-C may have come after the worker's last poll."""
    if not deadline.is_interrupted:
        return result
    deadline.is_reported = True
    return replace(result, interrupted=result.interrupted or deadline.is_ctrl_c())


def _serve(check: Callable[[Request], Run], request: Request, meter: WorkerMeter, channel: Channel) -> None:
    def send(message: object) -> None:
        channel.send(to_bytes(message))

    def await_stop() -> None:
        if channel.receive() is Cause.INTERRUPT:
            deadline.is_interrupted = True
        else:
            deadline.is_cancelled = True

    # These callbacks attend to other workers of the parent.
    deadline = request.deadline
    deadline.run_scheduler = Deadline.run_scheduler
    deadline.is_needless = meter.is_spent

    Thread(target=await_stop).start()
    listener = request.listener
    sending = request.with_listener(on_progress=listener.on_progress and send, on_verdict=listener.on_verdict and send)
    result = check(sending)
    send(meter.report())
    send(result)
