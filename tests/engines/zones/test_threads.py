"""A search finds the same zones with any number of threads, and wide rounds reach what narrow ones reach."""

import os
from concurrent.futures import wait
from contextlib import suppress
from functools import cache
from itertools import islice
from runpy import run_path

import numpy as np
import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.base.waiting import Threads, threads_idle
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.search import Approximation, ZoneSearch, initial_locations
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import find_renamings, identity
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.timeouts.waits import control_copy
from conclave.questions.time_method import time_method
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.request import Request
from tests.engines.zones.against_exact_zones import HEARTBEAT
from tests.engines.zones.against_ticks import generated_election
from tests.generation.examples import batches

MAX_SLICES = 60


@pytest.fixture(autouse=True)
def helped(monkeypatch):
    """Start wide rounds early, let other threads get a core, and return their tasks."""
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    tasks = []

    class EagerThreads(Threads):
        def submit(self, work):
            tasks.append(super().submit(work))
            if len(tasks) % 7 == 1:
                assert wait(tasks[-1:], 60).done
            return tasks[-1]

    monkeypatch.setattr("conclave.engines.zones.threads.Threads", EagerThreads)
    return tasks


def compiled(model, is_symmetric=False):
    request = Request(resized(model, {size.name: 8 for size in open_sizes(model) if size.keyword}))
    automaton = Automaton(compile_for_search(request.about(control_copy(request.model)), request.selection.states))
    renamings = find_renamings(automaton, ()) if is_symmetric else [identity(automaton)]
    return automaton, compile_native(automaton.system, optimized=False), renamings


@cache
def heartbeat():
    return compiled(run_path(str(HEARTBEAT))["Heartbeat"](n=4, crashes=1, slow_links=0))


def begun(parts, threads, approximation=Approximation.NONE, memory=256 << 20):
    automaton, native, renamings = parts
    space = ZoneSpace(automaton, native, memory, renamings, threads=threads)
    return ZoneSearch(space, approximation=approximation).from_start(initial_locations(space))


def findings(search, slices=MAX_SLICES):
    """Search for some slices, and return the counts, the zones and their transitions."""
    list(islice(search.slices(), slices))
    space, fields, zones = search.space, search.fields, ZoneGraph(search)
    counts = fields.stored, fields.reached, fields.transitions, fields.work, fields.deepest, space.memory
    arrays = space.column(Location.number, zones.locations), zones.sources, zones.graph.targets
    dbms = [space.dbm_of(zone).tobytes() for zone in zones.zones[:: 1 + zones.zones.size // 500]]
    return counts, [np.asarray(array).tobytes() for array in arrays], dbms


def reached_states(search):
    space = search.space
    return {space.state_of(number).tobytes() for number in np.flatnonzero(search.has_reached(space.locations))}


@pytest.mark.soundness
@batches(2, middle=6, full=120)
def test_generated_elections(seeds, tmp_path, helped, monkeypatch):
    for seed in seeds:
        model, _ = generated_election(seed, tmp_path)
        if not time_method(Request(model, prefers_zones=True)).is_by_zones:
            continue
        parts = compiled(model, is_symmetric=seed % 2 == 1)
        for approximation in (Approximation.HULLS, Approximation.NONE):
            wide = begun(parts, 3, approximation)
            assert findings(wide) == findings(begun(parts, 1, approximation)), seed
        if wide.is_finished and not wide.has_failed:
            with monkeypatch.context() as patch:
                patch.delenv(LOW_THRESHOLDS)
                assert reached_states(wide) == reached_states(begun(parts, 1).finished()), seed
    assert any(task.result() for task in helped)


@pytest.mark.parametrize("approximation", Approximation)
def test_threads_change_nothing(approximation, helped):
    assert findings(begun(heartbeat(), 4, approximation)) == findings(begun(heartbeat(), 1, approximation))
    assert any(task.result() for task in helped)


@pytest.mark.soundness
def test_a_round_that_overflows_loses_no_successor(monkeypatch):
    monkeypatch.delenv(LOW_THRESHOLDS)
    search = begun(heartbeat(), 1)
    search.fields.max_successors = 2
    assert findings(search, 1) == findings(begun(heartbeat(), 1), 1)


def test_a_small_search_starts_no_thread(helped, monkeypatch):
    monkeypatch.delenv(LOW_THRESHOLDS)
    findings(begun(heartbeat(), 4), 1)
    assert not helped


@pytest.mark.parametrize("error", [KeyboardInterrupt, RuntimeError])
def test_an_interrupt_or_a_refused_thread_loses_no_zone(error, monkeypatch):
    def fail(*_):
        raise error

    search = begun(heartbeat(), 2)
    expected = findings(begun(heartbeat(), 1), 21)
    findings(search, 20)
    monkeypatch.setattr(Threads, "submit", fail)
    with suppress(KeyboardInterrupt):
        next(search.slices())
    assert findings(search, 0) == expected


def test_full_memory_stops_all_threads(helped):
    search = begun(heartbeat(), 4, memory=1 << 20)
    with pytest.raises(MemoryError):
        search.finished()
    assert helped and search.space.memory < 1.25 * (1 << 20)


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_forked_search_gets_its_own_threads(helped):
    search = begun(heartbeat(), 2)
    expected = findings(begun(heartbeat(), 1), 30)
    findings(search, 20)
    assert helped
    with threads_idle():
        child = os.fork()
    if not child:
        try:
            os._exit(findings(search, 10) != expected)
        finally:
            os._exit(2)
    assert os.waitpid(child, 0)[1] == 0
