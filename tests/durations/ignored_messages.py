"""Requests a search, reduces its system, and tells whether it has skipped ignored messages."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from conclave.engines.bdd.forking import iterate_apart
from conclave.engines.confluence.ignored_messages import find_ignored
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run

MEMORY = 512 << 20


def request_for(model: Any, **more: Any) -> Request:
    return Request(model, memory=MEMORY, threads=1, is_bounded=True, **more)


def reduced_system(system: Any) -> Any:
    proof = find_ignored(system, timing_of(system.model), MEMORY, wants_idle=True)
    return replace(system, ignored=tuple(iterate_apart("proof", filter(None, proof))))


def drops_messages(run: Run) -> bool:
    return any("skipping ignored messages" in verdict.scope for verdict in run.verdicts)
