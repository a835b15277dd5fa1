"""Work that is shared among processes gives what ``map`` gives."""

import os
import time

import pytest
from hypothesis import strategies as st

from conclave.base import shared_work
from conclave.base.shared_work import shared_map, sharing_work
from tests.generation.examples import batches, map_examples


@pytest.fixture(autouse=True)
def share_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shared_work, "ALONE_SECONDS", 0)


TASKS = st.sampled_from(["returns"] * 20 + ["raises", "kills a helper", "cannot be sent"])


def compare_with_map(tasks: tuple[str, ...], processes: int) -> None:
    parent = os.getpid()

    def perform(index: int) -> object:
        time.sleep(0.002)
        if tasks[index] == "raises":
            raise ValueError(index)
        if tasks[index] == "kills a helper" and os.getpid() != parent:
            os._exit(1)
        return perform if tasks[index] == "cannot be sent" else index

    def outcomes(mapping) -> list[object]:
        found = []
        try:
            for result in mapping(perform, range(len(tasks))):
                found.append(result)
        except ValueError as error:
            found.append(error.args)
        return found

    with sharing_work(processes):
        assert outcomes(shared_map) == outcomes(map)


@batches(2, middle=6, full=24)
def test_results_and_the_first_exception_come_in_order(seeds: range) -> None:
    map_examples(compare_with_map, st.tuples(*[TASKS] * 20), st.integers(2, 4), seeds=seeds)


def test_a_helper_works_and_is_ended(tmp_path) -> None:
    flag = tmp_path / "second"

    def perform(index: int) -> int:
        if index:
            flag.touch()
        while not flag.exists():  # only another process can end this
            time.sleep(0.01)
        return os.getpid()

    with sharing_work(2):
        own, other = shared_map(perform, range(2))
    assert own == os.getpid() != other
    with pytest.raises(ProcessLookupError):
        os.kill(other, 0)
