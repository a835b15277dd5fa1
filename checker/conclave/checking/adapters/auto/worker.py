"""An engine in a worker of the default engine. It sends each ``Progress`` and ``SerializedVerdict`` at once."""

import errno
from contextvars import Context
from dataclasses import dataclass
from typing import cast

from conclave.base.channel import Channel
from conclave.base.deadline import Deadline
from conclave.base.stack import call_on_large_stack
from conclave.base.worker import Worker
from conclave.checking.dispatch import dispatch
from conclave.checking.engine import PortfolioRole
from conclave.engines.bdd.forking import release_managers
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.compiler.prepared import Prepared, preparing
from conclave.semantics.compiler.reuse import kept_systems, reusing_systems
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import covers
from conclave.semantics.results.engine_names import BDD, POR
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.workers.serialization import from_bytes, to_bytes


@dataclass(frozen=True)
class SerializedVerdict:
    """A verdict that decides a property. It stays serialized until there is time to replay its run."""

    property: str
    outcome: Outcome
    data: bytes

    def verdict(self, model: Model) -> Verdict:
        """Raise ``InternalError`` if the run is none of the model. A copy replays it, since the explorer is at work."""
        return cast(Verdict, from_bytes(self.data, lambda: copy_model(model)))


def start_engine(request: Request, engine: str, role: PortfolioRole) -> Worker:
    """Return a worker that begins with its first turn. Most have no deadline: the default engine ends them."""
    memory = int(role.memory_share * request.memory)
    compiled = kept_systems()

    def work(channel: Channel) -> None:
        own = Request(
            copy_model(request.model),
            request.name,
            request.properties,
            memory,
            Deadline(request.deadline.seconds, request.deadline.started) if role.has_deadline else Deadline(),
            request.threads,
            role.options,
            is_beside_explorer=True,
        )
        with preparing(Prepared()), reusing_systems(compiled):  # when it begins depends on the clock
            _answer(own, engine, channel)

    if engine in (BDD, POR) and not release_managers():
        raise OSError(errno.EBUSY, "OxiDD is in use, and may crash in a fork")
    # The process is forked in the middle of the explorer's work, whose deadlines and limits are context variables.
    return Worker(engine, lambda channel: Context().run(work, channel), memory=memory, is_scheduled=True)


def _answer(request: Request, engine: str, channel: Channel) -> None:
    from conclave.engines.smt.sat import CadicalSolver

    CadicalSolver.may_use_child = False  # this process can be killed itself
    answered: set[str] = set()

    def on_verdict(verdict: Verdict) -> None:
        name = NO_MODEL_ERROR.name if verdict.outcome is Outcome.MODEL_ERROR else verdict.property
        if covers(verdict) and name not in answered:
            answered.add(name)
            channel.send(SerializedVerdict(name, verdict.outcome, to_bytes(verdict)))

    def on_progress(progress: Progress) -> None:
        if progress.activity:
            channel.send(progress)

    watched = request.with_listener(on_verdict=on_verdict, on_progress=on_progress)
    result = call_on_large_stack(lambda: dispatch(watched, engine))
    for verdict in result.verdicts:  # an engine need not report each one early
        on_verdict(verdict)
