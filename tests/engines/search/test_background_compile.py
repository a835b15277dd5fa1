"""Code that is exchanged in the midst of a search changes nothing that is found."""

from __future__ import annotations

import numpy as np

from conclave.base.worker import wait_for_message
from conclave.engines.search.background_compile import BackgroundCompile
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.search import SearchStatus
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.ring import Ring
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.progress import Progress


def search_of(native: NativeSystem) -> MemorySearch:
    system = native.system
    return MemorySearch(
        SearchProblem(
            *(native.step, native.check, native.words, native.fanout, native.initial),
            np.array(system.rule_start, np.uint32),
            np.zeros(len(system.rules), np.bool_),
            *(0, 0, 0),
        ),
        1 << 30,
    )


def rich(expected_seconds: float = 1000.0) -> SearchHistory:
    return SearchHistory(explorer=Progress("", 1, 0, 0, 0, 0, 1, 0, 0, expected_seconds=expected_seconds))


def finish(better: BackgroundCompile) -> None:
    """Wait for the code that is being made, if any is, and have it used."""
    if better._compilation is not None:
        while not better._compilation.is_ready and not better._compilation._worker.is_finished:
            wait_for_message([better._compilation._worker])
        better.poll(0.0)


def test_a_long_search_gets_better_code() -> None:
    native = compile_native(compile_model(ChangRoberts(n=5)), optimized=False)
    quick = native.step
    search = search_of(native)
    better = BackgroundCompile(native, search, rich())
    search.advance(0.0001)
    better.poll(0.0)
    assert better._compilation is None
    better.poll(10.0)
    finish(better)
    assert native.is_optimized and native.step != quick
    while search.advance(1.0) is SearchStatus.RUNNING:
        pass
    assert (search.states, search.transitions, search.depth) == (29_410, 93_880, 15)


def test_well_compiled_code_stays() -> None:
    native = compile_native(compile_model(ChangRoberts(n=3)), optimized=True)
    better = BackgroundCompile(native, search_of(native), rich())
    better.poll(10.0)
    assert better._compilation is None


def test_optimization_starts_later_on_shared_cores() -> None:
    """With a core to spare it is made early; where it would keep others from their work, only for a long search."""
    native = compile_native(compile_model(Ring(n=5, crashes=1)), optimized=False)
    early = max(0.8, native.optimization_seconds)
    alone, in_company = (
        BackgroundCompile(native, search_of(native), rich()),
        BackgroundCompile(native, search_of(native), rich(), shares_cores=True),
    )
    in_company.poll(early)
    assert in_company._compilation is None
    in_company.poll(10 * native.optimization_seconds)
    alone.poll(early)
    assert in_company._compilation is not None and alone._compilation is not None
    in_company.stop()
    alone.stop()


def test_a_search_that_is_over_waits_for_no_code() -> None:
    native = compile_native(compile_model(Ring(n=3, crashes=1)), optimized=False)
    better = BackgroundCompile(native, search_of(native), rich())
    better.poll(10.0)
    assert better._compilation is not None
    better.stop()
    assert better._compilation._worker.is_finished and not better._compilation.is_ready
    assert not native.is_optimized


def test_optimization_waits_for_credit_and_is_paid_from_the_budget() -> None:
    native, history = compile_native(compile_model(ChangRoberts(n=3)), optimized=False), rich(100.0)
    better = BackgroundCompile(native, search_of(native), history)
    history.spent = 25.0
    better.poll(10.0)
    assert better._compilation is None
    history.spent = 20.0
    better.poll(10.0)
    better.stop()
    assert better._compilation is not None and history.spent > 20.0
