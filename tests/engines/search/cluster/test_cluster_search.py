"""A search in parts against a naive one, with any number of parts; and parts that are lost."""

from __future__ import annotations

from functools import cache
from itertools import permutations
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.engines.search.cluster import partition as module_of_parts
from conclave.engines.search.cluster.cluster_search import ClusterSearch
from conclave.engines.search.cluster.fault_tolerant_search import MAX_ATTEMPTS, FaultTolerantSearch
from conclave.engines.search.cluster.partition import Partition
from conclave.engines.search.disk.checkpoint import Checkpoint
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.resumable import ResumableSearch
from conclave.engines.search.search import SearchStatus
from tests.engines.search.cluster.local_workers import MEMORY, LocalWorkers
from tests.engines.search.memory.machines import chang_roberts, table_machine
from tests.engines.search.memory.naive import Naive, tables
from tests.random_cases import cases, large

FIGURES = (29410, 93880, 15)


@cache
def five() -> SearchProblem:
    """Chang and Roberts, five nodes in every order."""
    machine = chang_roberts([list(order) for order in permutations(range(1, 6))])
    return SearchProblem(*machine.arguments(), 1, 4, 4)


def finished(search: ClusterSearch | FaultTolerantSearch) -> SearchStatus:
    while (status := search.advance(1.0)) is SearchStatus.RUNNING:
        pass
    return status


def figures(search: Any) -> tuple[int, int, int]:
    return search.states, search.transitions, search.depth


@pytest.mark.parametrize("size", [large(1), 2, 3, large(7)])
@pytest.mark.middle
def test_partitions_agree_with_a_single_search(size: int) -> None:
    workers = LocalWorkers(five(), (), size)
    search = ClusterSearch(five(), workers)
    assert finished(search) is SearchStatus.DONE
    assert figures(search) == FIGURES
    own = [
        len(np.concatenate([workers.call_one(part, "states_of_level", 7, k) for k in range(8)])) for part in range(size)
    ]
    assert max(own) < 1.3 * min(own)


def test_frequent_exchanges_change_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    """A part is heard when it has many rows for others, or has worked for long; both are seldom here otherwise."""
    for name, value in (("TRANSITIONS_PER_EXCHANGE", 500), ("MAX_OUTGOING_ROWS", 50), ("SENT_CACHE_SIZE", 16)):
        monkeypatch.setattr(module_of_parts, name, value)
    search = ClusterSearch(five(), LocalWorkers(five(), (), 3))
    assert finished(search) is SearchStatus.DONE
    assert figures(search) == FIGURES


def test_memory_adds_up() -> None:
    """541 992 states do not fit into 10 MB, but into twice as much on two machines."""
    machine = chang_roberts([list(order) for order in permutations(range(1, 7))])
    problem = SearchProblem(*machine.arguments(), 1, 4, 4)
    assert finished(ClusterSearch(problem, LocalWorkers(problem, (), 1, memory=10 << 20))) is SearchStatus.OUT_OF_MEMORY
    search = ClusterSearch(problem, LocalWorkers(problem, (), 2, memory=10 << 20))
    assert finished(search) is SearchStatus.DONE
    assert search.states == 541_992


def test_a_partition_out_of_memory() -> None:
    workers = LocalWorkers(five(), (), 2)
    workers._parts[1] = Partition(five(), 1, 2, 1 << 20, ())
    search = ClusterSearch(five(), workers)
    assert finished(search) is SearchStatus.OUT_OF_MEMORY


@pytest.mark.soundness
@settings(max_examples=cases(80), deadline=None)
@given(tables(), st.tuples(*[st.integers(0, 15)] * 3), st.integers(1, 4))
def test_random_tables(table: dict[str, Any], masks: tuple[int, int, int], size: int) -> None:
    machine = table_machine(**table)
    naive, problem = Naive(table, masks), SearchProblem(*machine.arguments(), *masks)
    search = ClusterSearch(problem, LocalWorkers(problem, (), size))
    assert finished(search) is (SearchStatus.DONE if naive.error_level < 0 else SearchStatus.MODEL_ERROR)
    if naive.error_level < 0:
        assert search.error_state == -1
        assert (search.states, search.transitions) == (len(naive.level), naive.transitions)
        assert (search.taken.tolist(), search.enabled.tolist()) == (naive.taken, naive.enabled)
        assert search.fresh.sum() == search.states - len(set(table["initial"]))
        assert (search.terminal_states, search.quiescent_states) == (naive.terminal, naive.quiescent)
        assert search.depth == max(naive.level.values())
    else:
        assert int(search.state(search.error_state)[0]) in naive.errors
        assert search.level(search.error_state) == naive.error_level
    for bit, first in enumerate(search.first_violation):
        assert first >= 0 or naive.error_level >= 0 or bit not in naive.first_level
        assert first < 0 or search.level(first) == naive.first_level[bit]
    for number in {*search.first_violation, search.error_state} - {-1}:
        states, labels = search.path(number)
        assert len(labels) == search.level(number) == len(states) - 1
        assert int(states[0][0]) in table["initial"]
        assert np.array_equal(states[-1], search.state(number))
        for before, label, after in zip(states, labels, states[1:], strict=False):
            assert (int(label), int(after[0])) in table["steps"][int(before[0])]


# Parts are lost.


def fault_tolerant_search(directory: Path, losses: list[int], sizes: list[int]) -> FaultTolerantSearch:
    """A search that is saved at each opportunity, of which a part is lost after so many questions, again and again."""

    def start_workers() -> LocalWorkers:
        return LocalWorkers(five(), (), sizes.pop(0), losses.pop(0) if losses else None)

    return FaultTolerantSearch(five(), start_workers, Checkpoint(directory, {}), True, 0.0, None)


@settings(max_examples=cases(12), deadline=None)
@given(st.lists(st.integers(3, 400), max_size=3), st.lists(st.integers(1, 4), min_size=4, max_size=4))
def test_lost_workers_change_nothing(losses: list[int], sizes: list[int]) -> None:
    with TemporaryDirectory() as directory:
        search = fault_tolerant_search(Path(directory), losses, sizes)
        assert finished(search) is SearchStatus.DONE
        assert figures(search.current) == FIGURES
        search.close(is_done=True)
        assert not any(Path(directory).iterdir())


def test_repeated_worker_loss_counts_as_out_of_memory(tmp_path: Path) -> None:
    search = fault_tolerant_search(tmp_path, [4] * 9, [1] * 9)
    assert finished(search) is SearchStatus.OUT_OF_MEMORY
    assert len(search.notes) == MAX_ATTEMPTS - 1
    with pytest.raises(MemoryError, match="workers were killed"):
        fault_tolerant_search(tmp_path / "other", [0] * 9, [1] * 9)


def test_one_machine_and_a_cluster_resume_each_others_checkpoints(tmp_path: Path) -> None:
    def alone() -> ResumableSearch:
        return ResumableSearch(five(), MEMORY, None, Checkpoint(tmp_path, {}), 0.0)

    for begin in (
        lambda: fault_tolerant_search(tmp_path, [], [3]),
        alone,
        lambda: fault_tolerant_search(tmp_path, [], [2]),
    ):
        search = begin()
        for _ in range(5):
            search.advance(0.0001)
        assert search.current.states < FIGURES[0]
        search.close(is_done=False)
    search = alone()
    assert search.resumed is not None and search.resumed > 120
    while search.advance(1.0) is SearchStatus.RUNNING:
        pass
    assert figures(search.current) == FIGURES
