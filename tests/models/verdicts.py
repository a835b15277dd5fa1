"""Checking a model in a test, and telling what was refuted."""

from __future__ import annotations

from contextlib import AbstractContextManager, nullcontext

import pytest

from conclave.base.errors import UsageError
from conclave.checking.run_engine import run_engine
from conclave.language.model import Model
from conclave.language.timers import has_instants
from conclave.loading.find_model import shipped_mistakes
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run

MEMORY = 2 << 30


def run_of(model: Model, *properties: str) -> Run:
    """The model checked for the properties named, or for all."""
    return run_engine(Request(model, type(model).__name__, properties, MEMORY))


def refuted(model: Model, *properties: str) -> set[str]:
    """The properties, of those named or of all, that do not hold."""
    verdicts = run_of(model, *properties).verdicts
    return {verdict.property for verdict in verdicts if verdict.outcome is not Outcome.HOLDS}


def length_of_refutation(model: Model, name: str) -> int:
    """The length of the run that refutes a property, and there must be one, replayed by the interpreter."""
    verdict = run_of(model, name).verdict(name)
    assert verdict.outcome is Outcome.VIOLATED
    assert verdict.trace is not None
    return len(verdict.trace)


def mistake_names() -> list[str]:
    """Return the shipped mistakes, with those that most engines refuse last, so that a sample begins with a search."""
    mistakes = shipped_mistakes()
    return sorted(mistakes, key=lambda name: has_instants(mistakes[name]))


def refusing_instants(model: type[Model]) -> AbstractContextManager[object]:
    """Expect the refusal of an engine without zones, if the model has instants."""
    return pytest.raises(UsageError, match="an Instant needs zones") if has_instants(model) else nullcontext()
