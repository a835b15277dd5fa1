"""A ``NewType`` and a generic class declare what their plain counterparts declare."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, NewType

import pytest

from conclave import Model, Var
from conclave.base.errors import ModelMistake

Vote = NewType("Vote", bool)
Name = NewType("Name", str)


@dataclass(frozen=True)
class Box[T]:
    item: T


@dataclass(frozen=True)
class Crate[T]:
    box: Box[T]
    spare: T | None


class Shelf[T]:
    pass


@pytest.mark.parametrize(("spec", "size"), [(Vote, 2), (Vote | None, 3), (Box[Box[Vote]], 2), (Crate[bool], 6)])
def test_the_type_has_the_values_of_its_parts(spec: Any, size: int) -> None:
    class M(Model):
        x = Var(spec)

    assert M().variables["x"].size == size


@pytest.mark.parametrize(("spec", "shown"), [(Name, "str"), (Box, "Box.item: T"), (Shelf[Vote], "Shelf[Vote]")])
def test_a_refusal_shows_no_module(spec: Any, shown: str) -> None:
    with pytest.raises(ModelMistake) as refusal:
        Var(spec)
    assert refusal.value.problem == f"{shown} is not a type of the language"
