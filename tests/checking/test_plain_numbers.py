"""Endless numbers, bounds and crashes, held against plain Python: no verdict may be wrong."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.checking.plain_numbers import Found, Plain, Written
from tests.random_cases import cases, some
from tests.random_models import RandomModel

TEMPORAL = ("stays", "comes", "comes_again", "settles")


def compare(seed: int, engine: str = "explorer") -> Counter[str]:
    """Ask Conclave and plain Python about the random model with a number; how often each answer was given."""
    written = Written.at_random(Random(f"numbers {seed}"))
    text = written.as_model()
    model = RandomModel(text, ()).model_class(n=2, crashes=written.crashes)
    try:
        near, far = (Found(Plain(written, written.spread + more)) for more in (0, 3))
    except OverflowError:  # too many states for plain Python
        return Counter()
    run = run_engine(Request(model, threads=1, is_bounded=True), engine)
    counts: Counter[str] = Counter()
    for verdict in run.verdicts:
        name, what = verdict.property.replace(" ", "_"), f"{seed}, {engine}: {verdict}\n{text}"
        if verdict.outcome is Outcome.UNKNOWN or name == "no_model_error":
            continue
        if written.mail and name not in ("safe", "stays"):
            continue  # what is owed to a message depends on whether its number grows
        counts[f"{name} {verdict.outcome.name}"] += 1
        if name == "safe" or name == "stays":
            if verdict.outcome is Outcome.HOLDS:
                assert near.nearest_violation() is None, what
                assert verdict.horizon or far.nearest_violation() is None, what
            else:
                assert verdict.trace is not None
                first = far.nearest_violation()
                assert first is not None and first <= len(verdict.trace), what
        elif verdict.outcome is Outcome.HOLDS:
            assert not near.refutes(name), what
            assert verdict.horizon or not far.refutes(name), what
        else:
            assert far.refutes(name), what
    return counts


@pytest.mark.parametrize("first", some(range(0, cases(80), 10), 1))
def test_explorer(first: int) -> None:
    total = sum((compare(seed) for seed in range(first, first + 10)), Counter[str]())
    assert any("HOLDS" in answer for answer in total) and any("VIOLATED" in answer for answer in total)


@pytest.mark.middle
@pytest.mark.parametrize("engine", ["bmc", "induction"])
def test_other_engines(engine: str) -> None:
    for seed in range(1, 1 + cases(4)):
        compare(seed, engine)
