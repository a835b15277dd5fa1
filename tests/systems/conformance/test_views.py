"""What nodes would do by themselves has to be allowed, and something has to go on where the model does."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

import pytest

from conclave import conformance
from conclave.base.errors import UsageError


class Ring:
    """Chang and Roberts' election on a ring."""

    def __init__(self, model: Any, send: Any) -> None:
        self.n, self.send = model.n, send
        self.identity = [model.identity[i] for i in model.Node]
        self.status = ["NONPARTICIPANT" for _ in model.Node]

    def step(self, rule: str, i: int) -> None:
        """A node stands."""
        self.pass_on(i, self.identity[i])

    def pass_on(self, i: int, candidate: int) -> None:
        """Tell the next node."""
        self.status[i] = "PARTICIPANT"
        self.send(i, (i + 1) % self.n, candidate)

    def deliver(self, i: int, sender: int, candidate: int) -> None:
        """An identity arrives."""
        if candidate == self.identity[i]:
            self.status[i] = "LEADER"
        elif candidate > self.identity[i] or self.status[i] == "NONPARTICIPANT":
            self.pass_on(i, max(candidate, self.identity[i]))

    def view(self, i: int) -> dict[str, Any]:
        """The status, and a question to the model."""
        return {"status": self.status[i], "is_leader": self.status[i] == "LEADER"}

    def wants(self, i: int) -> Iterable[Any]:
        """A node stands as soon as it can."""
        return ["stand"] if self.status[i] == "NONPARTICIPANT" else []


class Eager(Ring):
    """A node stands whenever it does not lead."""

    def wants(self, i: int) -> Iterable[Any]:
        return [("stand",)] if self.status[i] != "LEADER" else []


class Lazy(Ring):
    """Nobody ever begins."""

    def wants(self, i: int) -> Iterable[Any]:
        return []


class Unclear(Ring):
    """No such rule."""

    def wants(self, i: int) -> Iterable[Any]:
        return ["stand_up"]


class Asking(Ring):
    """It knows nothing by itself."""

    def __init__(self, model: Any, send: Any) -> None:
        super().__init__(model, send)
        self.model = model

    def view(self, i: int) -> dict[str, Any]:
        return {"status": self.model.status[i]}


def test_the_system_can_query_the_current_model() -> None:
    assert conformance("chang-roberts", Asking, n=2)


def test_a_system_that_wants_only_enabled_steps() -> None:
    found = conformance("chang-roberts", Ring, n=3, runs=10)
    assert found is not None and found.is_complete and not found.never


@pytest.mark.parametrize(
    ("system", "problem"),
    [
        (Eager, r"after 1 step:\n  the system would do stand\((\d)\) now; the model allows nothing there"),
        (Lazy, r"before any step:\n  nobody in the system would do anything now; the model goes on with stand\(i=0\)"),
    ],
)
def test_wanted_steps_must_be_enabled_in_the_model(system: type[Ring], problem: str) -> None:
    with pytest.raises(AssertionError, match=problem):
        conformance("chang-roberts", system, n=3)


def test_a_wanted_rule_that_the_model_lacks() -> None:
    with pytest.raises(UsageError, match=r"stand_up, which is no rule of the model; did you mean stand\?"):
        conformance("chang-roberts", Unclear, n=2)
