"""Every seeded mistake is caught. Some are by runs of the same length on several threads and from disk, too.

Without the mistake, the same property holds.
"""

from __future__ import annotations

import importlib
import inspect
import random
from pathlib import Path
from typing import Any

import pytest

from conclave.checking.run_engine import run_engine
from conclave.engines.search.memory import memory_search
from conclave.language.properties import NO_MODEL_ERROR
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.results.verdict import Outcome, Run
from tests.models.caught import CAUGHT, Catch
from tests.models.verdicts import refuted
from tests.random_cases import is_full, large, some

ALL = [catch for family in CAUGHT.values() for catch in family]
IN_EVERY_WAY = ALL if is_full else [random.Random(1).choice(family) for family in some([*CAUGHT.values()], 3)]
MEMORY = 2 << 30


@pytest.mark.parametrize("family", CAUGHT)
def test_every_mutant_is_in_the_table_once(family: str) -> None:
    module = importlib.import_module(f"tests.models.mutants_{family.replace('-', '_')}")
    mutants = [one for one in vars(module).values() if inspect.isclass(one) and one.__module__ == module.__name__]
    assert mutants
    assert [catch.mutant for catch in CAUGHT[family]] == mutants


@pytest.mark.parametrize("family", [large(family) if family == "lamport" else family for family in CAUGHT])
def test_without_the_mistake_it_holds(family: str) -> None:
    """What is caught with a configuration of a suite is expected to hold there, and checked by default."""
    asked: dict[str, tuple[Any, set[str]]] = {}
    for catch in CAUGHT[family]:
        if catch.suite:
            configured = catch.configured()
            assert configured.expected(catch.violates) is Outcome.HOLDS
            assert not configured.large
        else:
            name = "uniqueness" if catch.violates == NO_MODEL_ERROR.name else catch.violates
            asked.setdefault(str(catch.given), (catch.given, set()))[1].add(name)
    for given, names in asked.values():
        assert not refuted(find_model(family)(**given), *sorted(names))


def explored(catch: Catch, memory: int, threads: int, **options: Any) -> Run:
    """The mutant, asked for the property that it breaks and for all properties of states."""
    model = catch.model()
    names = dict.fromkeys([*(one.name for one in state_properties(model)), catch.violates])
    asked = [name for name in names if name != NO_MODEL_ERROR.name]
    return run_engine(
        Request(
            model, catch.name, asked, memory, threads=threads, options={"exhaustive": True, **options}, is_bounded=True
        )
    )


def found(run: Run) -> dict[str, tuple[Outcome, int | None]]:
    """By property: the outcome, and the length of the run that shows it."""
    return {one.property: (one.outcome, None if one.trace is None else len(one.trace)) for one in run.verdicts}


def sizes(run: Run) -> tuple[int, ...] | None:
    """How many states, transitions and levels there are, and of which kinds; None where the search did not end."""
    figures = run.figures
    assert figures is not None
    if not figures.complete:
        return None
    return figures.states, figures.transitions, figures.depth, figures.terminal, figures.quiescent


def little(run: Run) -> int:
    """Bytes that do not hold the states of a search; where these are many, more than next to none, which takes time."""
    assert run.figures is not None
    states = run.figures.states
    return 1 if states < 20_000 else 600_000 if states < 1_000_000 else 16 << 20


def title(catch: Catch) -> str:
    return f"{catch.mutant.__module__.rpartition('.')[2]}-{catch.name}"


def demand_caught(run: Run, catch: Catch) -> None:
    verdict = run.verdict(catch.violates)
    assert verdict.outcome is (Outcome.MODEL_ERROR if catch.violates == NO_MODEL_ERROR.name else Outcome.VIOLATED)
    assert verdict.trace is not None and len(verdict.trace) > 0


def sampled_mutants() -> list[Catch]:
    """Two mutants of each family. A full test checks all mutants in every way instead."""
    return [catch for family in CAUGHT.values() for catch in some(family, 2) if catch not in IN_EVERY_WAY]


@pytest.mark.parametrize("catch", sampled_mutants(), ids=title)
def test_caught(catch: Catch) -> None:
    asked = [] if catch.violates == NO_MODEL_ERROR.name else [catch.violates]
    demand_caught(run_engine(Request(catch.model(), catch.name, asked, MEMORY, threads=1)), catch)


@pytest.mark.parametrize("catch", IN_EVERY_WAY, ids=title)
@pytest.mark.middle
def test_caught_in_every_way(catch: Catch, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    alone = explored(catch, MEMORY, 1)
    demand_caught(alone, catch)
    expected = found(alone)
    on_disk = explored(catch, little(alone), 1, disk=tmp_path)
    assert sizes(on_disk) == sizes(alone)
    for verdict in on_disk.verdicts:
        assert "from disk" in verdict.scope
        if verdict.property not in ("termination", "recovery", "no dead end"):
            assert found(on_disk)[verdict.property] == expected[verdict.property]
        elif verdict.trace is None:
            assert "what runs do is decided in memory only" in verdict.reason
        else:  # a run that ends in a stuck state refutes these, too
            assert verdict.outcome is alone.verdict(verdict.property).outcome is Outcome.VIOLATED
    monkeypatch.setattr(memory_search, "PARALLEL_FROM", 0)
    monkeypatch.setattr(memory_search, "MIN_QUEUE", 64)
    together = explored(catch, MEMORY, 2)
    assert found(together) == expected
    assert sizes(together) == sizes(alone)
