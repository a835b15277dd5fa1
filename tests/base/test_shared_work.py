"""Work that is shared among processes gives what ``map`` gives."""

import os
import time
from random import Random

import pytest

from conclave.base import shared_work
from conclave.base.shared_work import shared_map, sharing_work
from tests.random_cases import cases


@pytest.fixture(autouse=True)
def share_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shared_work, "ALONE_SECONDS", 0)


@pytest.mark.sample(2)
@pytest.mark.parametrize("seed", range(cases(24)))
def test_results_and_the_first_exception_come_in_order(seed: int) -> None:
    random = Random(seed)
    parent = os.getpid()
    tasks = random.choices(["returns", "raises", "kills a helper", "cannot be sent"], [20, 1, 1, 1], k=20)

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

    with sharing_work(random.randint(2, 4)):
        assert outcomes(shared_map) == outcomes(map)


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
