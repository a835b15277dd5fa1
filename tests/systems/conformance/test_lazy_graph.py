"""A model that goes wrong by itself says nothing about a system."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import Model, Range, Var, conformance, rule
from conclave.base.errors import UsageError


class Overflow(Model):
    """It counts too far."""

    x = Var(Range(3))

    @rule
    def up(self) -> None:
        self.x += 1


class Up:
    """It does so, too."""

    def __init__(self, model: Any, send: Any) -> None: ...

    def step(self, rule: str) -> None: ...

    def view(self, i: int) -> dict[str, Any]:
        return {}


def test_a_model_error_must_be_fixed_first() -> None:
    with pytest.raises(UsageError, match="the model has a model error: conclave run shows where"):
        conformance(Overflow, Up)
