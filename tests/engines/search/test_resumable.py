"""Searches that go over from memory to disk, and that are taken up again after they were killed."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.engines.search.disk.checkpoint import Checkpoint
from conclave.engines.search.disk.disk_search import DiskSearch
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.resumable import ResumableSearch
from conclave.engines.search.search import SearchStatus
from tests.engines.search.memory.machines import chang_roberts, table_machine
from tests.engines.search.memory.naive import Naive, tables
from tests.random_cases import cases, large

SIZES = (32935, 215015, 22)
"""Of Chang and Roberts, ten nodes in a fixed order: counted by SPIN, TLC and Rumur."""


SMALL, MEDIUM = 600_000, 2_000_000
"""Bytes: too few for a search in memory to begin and for a level of this one; and too few for it to end there."""


@pytest.fixture(autouse=True)
def no_waiting(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nobody pulls the plug: what was written is there for the next process, on the medium or not."""
    monkeypatch.setattr("os.fsync", lambda file: None)


@cache
def ten() -> SearchProblem:
    # bit 1 is set where there is a leader, bit 2 where there is not exactly one: asked where nothing is possible
    return SearchProblem(*chang_roberts([[3 * i % 10 + 1 for i in range(10)]]).arguments(), 2, 4, 4)


def sizes(search: MemorySearch | DiskSearch) -> tuple[int, int, int]:
    return search.states, search.transitions, search.depth


def counts(search: MemorySearch | DiskSearch) -> list[Any]:
    """All that must not depend on where the states are, nor on kills."""
    return [*sizes(search), search.terminal_states, search.quiescent_states, *search.taken, *search.enabled]


def leads_to_leader(search: MemorySearch | DiskSearch) -> int:
    """The length of a shortest run to a leader, with its states looked at."""
    states, labels = search.path(search.first_violation[1])
    assert states[0].tolist() == ten().initial[0].tolist()
    assert len(states) == len(labels) + 1
    return len(labels)


@cache
def reference() -> MemorySearch:
    search = MemorySearch(ten(), 1 << 28)
    while search.advance(1) is SearchStatus.RUNNING:
        pass
    return search


@pytest.mark.parametrize("memory", [SMALL, MEDIUM])
def test_a_search_moves_to_disk_when_memory_runs_out(memory: int, tmp_path: Path) -> None:
    long = ResumableSearch(ten(), memory, tmp_path)
    began_in_memory = isinstance(long.current, MemorySearch)
    while long.advance(0.05) is SearchStatus.RUNNING:
        assert isinstance(long.current, MemorySearch) or long.current.memory <= max(memory, 1 << 20)
    assert began_in_memory == (memory > SMALL)
    assert isinstance(long.current, DiskSearch)
    assert long.current.status is SearchStatus.DONE
    assert sizes(long.current) == SIZES
    known = reference()
    assert counts(long.current) == counts(known)
    assert leads_to_leader(long.current) == leads_to_leader(known)
    assert any(tmp_path.iterdir())
    long.close(is_done=True)
    assert not any(tmp_path.iterdir())


def killed_again_and_again(directory: Path, memory: int, pause: float) -> tuple[ResumableSearch, int]:
    """A search that never goes on for long after a checkpoint, and is begun again each time; how often it was."""
    last, again = -1, 0
    while True:
        long = ResumableSearch(ten(), memory, None, Checkpoint(directory, {"title": "ten"}), every=0)
        while (status := long.advance(pause)) is SearchStatus.RUNNING and long.current.transitions <= last:
            pass
        if status is not SearchStatus.RUNNING:
            return long, again
        last = long.current.transitions
        long.close(is_done=False)
        again += 1


@pytest.mark.parametrize("memory", [SMALL, large(MEDIUM), 1 << 28])
def test_a_resumed_search_has_the_same_outcome(memory: int, tmp_path: Path) -> None:
    directory = tmp_path / "kept"
    long, again = killed_again_and_again(directory, memory, 0.002)
    assert again > 3
    assert long.resumed is not None and 0 < long.resumed <= SIZES[0]
    assert isinstance(long.current, MemorySearch) == (memory > MEDIUM)
    assert sizes(long.current) == SIZES
    known = reference()
    assert counts(long.current) == counts(known)
    assert leads_to_leader(long.current) == leads_to_leader(known)
    long.close(is_done=True)
    assert not directory.exists()


def test_an_in_memory_checkpoint_can_resume_on_disk(tmp_path: Path) -> None:
    long = ResumableSearch(ten(), 1 << 28, None, Checkpoint(tmp_path, {}), every=0)
    while not long.current.depth >= 9:
        long.advance(0.001)
    assert isinstance(long.current, MemorySearch)
    long.close(is_done=False)
    long = ResumableSearch(ten(), SMALL, None, Checkpoint(tmp_path, {}), every=0)
    assert isinstance(long.current, DiskSearch)
    assert long.resumed
    while long.advance(0.1) is SearchStatus.RUNNING:
        pass
    assert counts(long.current) == counts(reference())
    assert leads_to_leader(long.current) == leads_to_leader(reference())
    long.close(is_done=True)


@settings(max_examples=cases(25))
@given(tables(), st.tuples(*[st.integers(0, 15)] * 3), st.integers(0, 3))
def test_random_tables_resumed_at_any_level(table: dict[str, Any], masks: tuple[int, int, int], n: int) -> None:
    machine, naive = table_machine(**table), Naive(table, masks)
    subject = SearchProblem(*machine.arguments(), *masks)
    with TemporaryDirectory() as directory:
        long = ResumableSearch(subject, 1, None, Checkpoint(Path(directory), {}), every=0)
        for _ in range(n):
            long.advance(1e-9)
        for _ in range(12):
            long.close(is_done=False)
            long = ResumableSearch(subject, 1, None, Checkpoint(Path(directory), {}), every=0)
            if long.advance(1e-9) is not SearchStatus.RUNNING:
                break
            long.advance(1e-9)
        while long.advance(1) is SearchStatus.RUNNING:
            pass
        search = long.current
        assert search.status is (SearchStatus.DONE if naive.error_level < 0 else SearchStatus.MODEL_ERROR)
        if naive.error_level < 0:
            assert sizes(search) == (len(naive.level), naive.transitions, max(naive.level.values()))
            assert (search.terminal_states, search.quiescent_states) == (naive.terminal, naive.quiescent)
            assert search.taken.tolist() == naive.taken
            for bit, first in enumerate(search.first_violation):
                assert (first >= 0) == (bit in naive.first_level)
                assert first < 0 or len(search.path(first)[1]) == naive.first_level[bit]
        else:
            assert len(search.path(search.error_state)[1]) == naive.error_level
        long.close(is_done=True)


def test_a_full_disk_ends_the_search_and_breaks_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    from conclave.engines.search.disk import files

    def no_room(self: files.RowWriter, rows: files.Words) -> None:
        raise OSError(28, "No space left on device")

    long = ResumableSearch(ten(), SMALL, None, Checkpoint(tmp_path, {}), every=0)
    for _ in range(8):
        long.advance(0.005)
    with monkeypatch.context() as context:
        context.setattr(files.RowWriter, "append", no_room)
        while long.advance(0.1) is SearchStatus.RUNNING:
            pass
        assert "No space left" in long.disk_error
    assert long.has_checkpoint
    long.close(is_done=False)
    long = ResumableSearch(ten(), SMALL, None, Checkpoint(tmp_path, {}), every=0)
    while long.advance(0.1) is SearchStatus.RUNNING:
        pass
    assert counts(long.current) == counts(reference())
    long.close(is_done=True)


def test_an_in_memory_search_continues_if_a_checkpoint_cannot_be_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    from conclave.engines.search.disk import files

    def no_room(self: files.RowWriter, rows: files.Words) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(files.RowWriter, "append", no_room)
    long = ResumableSearch(ten(), 1 << 28, None, Checkpoint(tmp_path, {}), every=0)
    while long.advance(0.005) is SearchStatus.RUNNING:
        pass
    assert "No space left" in long.save_error
    assert not long.has_checkpoint
    assert sizes(long.current) == SIZES
    long.close(is_done=False)
