"""What a system lacks, or does otherwise than it has to, is told with what to write."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from conclave import conformance
from conclave.base.errors import UsageError
from conclave.systems.conformance import driver
from tests.systems.conformance.bully_system import Send, System

pytestmark = pytest.mark.quick


class NoView:
    """It tells nothing."""

    def __init__(self, model: Any, send: Send) -> None: ...


class NoArguments(System):
    """Its constructor takes nothing."""

    def __init__(self) -> None: ...


class OneStep(System):
    """It does not want to know the node."""

    def step(self, rule: str) -> None: ...  # type: ignore[override]


class NoDelivery(System):
    """It takes no messages."""

    deliver = None  # type: ignore[assignment]


class Empty(System):
    """Nobody can compare anything."""

    def view(self, i: int) -> dict[str, Any]:
        return {}


class Untold(System):
    """It forgot a return."""

    def view(self, i: int) -> None:  # type: ignore[override]
        pass


class Misspelled(System):
    """It means the leader."""

    def view(self, i: int) -> dict[str, Any]:
        return {"leadr": None}


@pytest.mark.parametrize(
    ("system", "problem"),
    [
        (NoView, r"NoView has no method view\(self, i\)"),
        (NoArguments, r"NoArguments\(model, send\)"),
        (OneStep, r"OneStep.step.* cannot be called with .'notice', 0.*Write step\(self, rule, i\)"),
        (NoDelivery, r"no method deliver\(self, i, sender, message\)"),
        (Empty, "view returns nothing about any node"),
        (Untold, r"view\(0\) returns None"),
        (Misspelled, "returns leadr, which the model does not have; did you mean leader"),
        (object(), "give what starts one, such as its class"),
    ],
)
def test_a_system_with_a_wrong_interface(system: Any, problem: str) -> None:
    with pytest.raises(UsageError, match=problem):
        conformance("bully", system, n=2, runs=0)


def as_coroutine(method: Any) -> Any:
    """The same, to be awaited."""

    async def wait(*arguments: Any) -> Any:
        return method(*arguments)

    return wait


class Async(System):
    """Whatever it does is awaited. It is put away in the end."""

    up = 0

    async def start(self) -> None:
        Async.up += 1

    async def close(self) -> None:
        Async.up -= 1

    step, deliver, view = as_coroutine(System.step), as_coroutine(System.deliver), as_coroutine(System.view)


def test_coroutines_are_awaited() -> None:
    assert conformance("bully", Async, n=2, runs=5)
    assert Async.up == 0


class Endless(Async):
    """It waits for what never happens."""

    async def deliver(self, i: int, sender: int, message: str) -> None:  # type: ignore[override]
        await asyncio.Event().wait()


def test_an_awaited_call_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver, "CALL_TIMEOUT_SECONDS", 0.5)
    with pytest.raises(AssertionError, match="does not come to an end"):
        conformance("bully", Endless, n=2)
    assert Async.up == 0


def test_an_event_loop_that_runs_already() -> None:
    async def test() -> None:
        conformance("bully", Async, n=2)

    with pytest.raises(UsageError, match="from a function that is not async"):
        asyncio.run(test())
