"""Steers the portfolio: which engines work first, what bounded search says, and an explorer that takes long."""

from __future__ import annotations

import time

import pytest

from conclave.base.deadline import Cause
from conclave.checking.adapters.auto import portfolio, worker
from conclave.checking.adapters.auto.policy import PortfolioPolicy
from conclave.checking.adapters.auto.portfolio import Portfolio
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.workers.serialization import to_bytes

MUCH = 2 << 30
"""Bytes that leave room for bounded search."""


def only(monkeypatch: pytest.MonkeyPatch, *names: str) -> None:
    """Let these engines work first, and the explorer when they have no more to say."""
    all_entrants = portfolio.entrants_for
    monkeypatch.setattr(
        portfolio, "entrants_for", lambda request: [e for e in all_entrants(request) if e.name in names]
    )
    monkeypatch.setattr(Portfolio, "_is_explorer_enough", lambda _: False)
    monkeypatch.setattr(PortfolioPolicy, "contenders", lambda policy: policy.useful or [policy.explorer])


class Patient(ExplorerEngine):
    """An explorer that has far too much to do."""

    name = "patient"

    def check(self, request: Request) -> Run:
        while request.deadline.remaining != 0 and request.deadline.elapsed < 100:
            time.sleep(0.01)
            request.deadline.run_scheduler()
        return all_unknown(request, "explorer", Stop(Cause.TIME, "out of time"))


def bmc_says(monkeypatch: pytest.MonkeyPatch, outcome: Outcome) -> None:
    """Let a stand-in for bounded search say this of uniqueness before the explorer begins."""
    only(monkeypatch, "bmc")
    answer = worker.SerializedVerdict("uniqueness", outcome, to_bytes(Verdict("uniqueness", outcome, "", "bmc")))
    monkeypatch.setattr(worker, "_answer", lambda request, engine, channel: channel.send(answer))
