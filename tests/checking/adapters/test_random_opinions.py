"""Engines that use Z3 against the explorer, on random models of the whole language."""

from __future__ import annotations

from functools import partial

import pytest
from hypothesis import strategies as st

from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.generation.examples import map_examples
from tests.random_cases import cases
from tests.random_models import RandomModel, random_models

DEFINITE = (Outcome.HOLDS, Outcome.VIOLATED, Outcome.MODEL_ERROR)
SECONDS = 60
"""A case that needs longer is reported as skipped."""


def is_compared(engine: str, made: RandomModel) -> bool:
    try:
        explored = run_engine(Request(made.model(), "random", (), 256 << 20, threads=1, max_states=200_000))
        found = run_engine(
            Request(made.model(), "random", (), 256 << 20, Deadline(SECONDS), options={"depth": 6}), engine
        )
    except ModelMistake:
        return False

    compared = 0
    is_sound = explored.verdict("no model error").outcome is not Outcome.MODEL_ERROR
    for verdict in found.verdicts:
        other = explored.verdict(verdict.property)
        if verdict.outcome not in DEFINITE or (other.outcome not in DEFINITE and is_sound):
            continue
        compared += 1
        title = f"{engine}: {verdict} {verdict.reason}; explorer: {other} {other.reason}"
        assert (verdict.outcome is Outcome.HOLDS) == (is_sound and other.outcome is Outcome.HOLDS), title
        if verdict.outcome is other.outcome is Outcome.VIOLATED:
            assert verdict.trace is not None and other.trace is not None
            assert len(verdict.trace) >= len(other.trace), title
            assert not verdict.is_shortest or len(verdict.trace) == len(other.trace), title

    assert compared or any(verdict.cause is Cause.TIME for verdict in found.verdicts)
    return compared > 0


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("engine", ["bmc", "pdr"])
def test_no_engine_contradicts_the_explorer(engine: str) -> None:
    models = st.sampled_from([1, 2]).flatmap(random_models)
    assert any(map_examples(partial(is_compared, engine), models, seeds=range(cases(12))))
