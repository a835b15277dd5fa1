"""Generated actors have the states, transitions and shortest counterexamples that a search over copies finds."""

from random import Random

import pytest

from conclave import Actor, check, invariant
from conclave.systems.actors import numbering
from tests.systems.actors.copying import Plain, Search, generated

pytestmark = pytest.mark.filterwarnings("ignore:no node leads")

FAULTS = [
    {},
    {"crashes": 1},
    {"crashes": 1, "restarts": 1},
    {"losses": 1},
    {"duplicates": 1},
    {"order": "any"},
    {"crashes": 2, "restarts": 1},
]


def class_of(text, base, mark):
    space = {"Base": base, "invariant": mark, "__name__": "generated"}
    exec(text, space)
    return space["G"]


def case(seed):
    """The first class from a seed on that has few enough states to copy."""
    random = Random(seed)
    while True:
        text, n, faults = generated(random.random()), random.choice([2, 2, 3]), FAULTS[seed % len(FAULTS)]
        try:
            return text, n, faults, Search(class_of(text, Plain, staticmethod), n, most=700, **faults)
        except OverflowError:
            continue


@pytest.mark.sample(1)
@pytest.mark.parametrize(
    "seed", [*range(4, 6), *(pytest.param(k, marks=pytest.mark.full) for k in (0, 1, 2, 3, *range(6, 28)))]
)
def test_same_as_a_search_that_copies(seed, monkeypatch):
    text, n, faults, expected = case(seed)
    if seed % 2:  # then every size has to be found by searching again
        monkeypatch.setattr(numbering, "_WARM_UP_RUNS", 0)
    asked = ("no model error", "uniqueness", "small")
    run = check(class_of(text, Actor, invariant), properties=asked, n=n, **faults)
    shortest = {name: len(one.trace) for name, one in run.violated.items()}
    assert run.figures.complete, run.verdicts[0].reason
    found = run.figures.states, run.figures.transitions, shortest
    assert found == (expected.states, expected.transitions, expected.shortest), text
