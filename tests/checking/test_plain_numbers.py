"""Endless numbers, bounds and crashes, held against plain Python: no verdict may be wrong."""

from __future__ import annotations

from collections import Counter
from functools import partial

import pytest

from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.checking.plain_numbers import Found, Plain, Written
from tests.generation.drawing import strategy_of
from tests.generation.examples import batches, map_examples
from tests.random_cases import cases
from tests.random_models import RandomModel

TEMPORAL = ("stays", "comes", "comes_again", "settles")


def compare(written: Written, engine: str = "explorer") -> Counter[str]:
    """Ask Conclave and plain Python about a random model; how often each answer was given."""
    text = written.as_model()
    model = RandomModel(text, ()).model_class(n=2, crashes=written.crashes)
    try:
        near, far = (Found(Plain(written, written.spread + more)) for more in (0, 3))
    except OverflowError:  # too many states for plain Python
        return Counter()
    run = run_engine(Request(model, threads=1, is_bounded=True), engine)
    counts: Counter[str] = Counter()
    for verdict in run.verdicts:
        name, what = verdict.property.replace(" ", "_"), f"{engine}: {verdict}\n{text}"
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


@pytest.mark.soundness
@batches(10, full=80)
def test_explorer(seeds: range) -> None:
    total = sum(map_examples(compare, strategy_of(Written.at_random), seeds=seeds), Counter[str]())
    assert any("HOLDS" in answer for answer in total) and any("VIOLATED" in answer for answer in total)


@pytest.mark.middle
@pytest.mark.parametrize("engine", ["bmc", "induction"])
def test_other_engines(engine: str) -> None:
    map_examples(partial(compare, engine=engine), strategy_of(Written.at_random), seeds=range(1, 1 + cases(4)))
