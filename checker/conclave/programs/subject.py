"""Programs as the subject of a check."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.actors.binding import rebind
from conclave.actors.sandbox import Retuned, without_collector
from conclave.actors.subject import ActorSubject
from conclave.programs.model import ProgramSystem
from conclave.runs.engine_names import EXPLORER, POR
from conclave.runs.subject import EngineCall

if TYPE_CHECKING:
    from conclave.runs.request import Request
    from conclave.runs.trace import Change
    from conclave.runs.verdict import Run


class ProgramSubject(ActorSubject):
    """Unmodified programs, each an actor on a virtual machine."""

    hidden_variables = frozenset({"stopwatch", "party_stopwatch"})
    system = ProgramSystem

    model: ProgramSystem

    def check(self, request: Request, engine: str, call: EngineCall) -> Run:
        if engine == POR:
            engine = EXPLORER  # the proof of a reduction would run programs in unreachable states
        request = replace(request, threads=1)  # a process stays with the thread that began it

        model = self.model
        while True:
            try:
                with without_collector():
                    return super().check(replace(request, model=model), engine, call)
            except Retuned:
                model = rebind(model)

    @contextmanager
    def speculation(self) -> Iterator[None]:
        """Give up the block if programs need a finer tick or the like in it: no reachable state has asked for that."""
        world = self.model._constants.world
        tuning = deepcopy(vars(world))
        try:
            yield
        except Retuned:
            vars(world).update(tuning)

    def describe_change(self, change: Change) -> str:
        is_out_of_scope = change.after == "unset" and not change.place.endswith("].leader")
        if change.variable.endswith("timer") or is_out_of_scope:
            return ""
        if change.place.endswith(" waits at"):
            return f"{change.place} {change.after}"
        return super().describe_change(change)

    def is_anonymous_timer(self, place: str) -> bool:
        return place.endswith("[wait]")  # it stands for the earliest deadline of a process
