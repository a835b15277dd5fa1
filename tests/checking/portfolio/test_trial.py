"""The trial of ``por`` beside a search in which most steps commute."""

import os

import pytest

from conclave.checking.adapters.auto import policy, worker
from conclave.checking.run_engine import run_engine
from conclave.engines.search import exploration
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome

pytest.importorskip("oxidd")


def test_it_forks_no_other_engine_and_compiles_nothing_again(monkeypatch):
    parent = os.getpid()
    compile_model = exploration.compile_model
    start_engine = worker.start_engine
    started = []

    def compile_in_parent(*arguments, **options):
        assert os.getpid() == parent
        return compile_model(*arguments, **options)

    def start(request, name, role):
        started.append(name)
        return start_engine(request, name, role)

    monkeypatch.setattr(exploration, "compile_model", compile_in_parent)
    monkeypatch.setattr(worker, "start_engine", start)
    for name in ("HEAD_START_SECONDS", "_TRIAL_SECONDS"):  # on a machine of any speed
        monkeypatch.setattr(policy, name, 1000)

    ring = ChangRoberts(n=18, identities=tuple(range(18, 0, -1)))
    result = run_engine(Request(ring, properties=["uniqueness"], memory=2 << 30, threads=2), "auto")
    assert result.verdict("uniqueness").outcome is Outcome.HOLDS
    assert started == ["por"]
