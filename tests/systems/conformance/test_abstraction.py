"""Values of an implementation are understood by name; what is no value of a type is said so."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from enum import Enum
from typing import Any, NamedTuple

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from conclave.language.data.types import (
    BagType,
    BoolType,
    EnumType,
    FifoType,
    IntType,
    MapType,
    OptionalType,
    RecordType,
    SetType,
    Type,
)
from conclave.systems.conformance.abstraction import TypeMismatch, plain_python, to_model_value
from tests.random_cases import cases


class Color(Enum):
    """That of the model."""

    RED = 0
    BLUE = 1


class Paint(Enum):
    """That of an implementation."""

    BLUE = "b"
    GREEN = "g"


@dataclass
class Vote:
    """A message of an implementation."""

    term: int
    color: Paint


class Tally(NamedTuple):
    """Another one."""

    term: int


VOTE = RecordType((("term", IntType(0, 9)), ("color", EnumType(Color))))
NODE = IntType(0, 2)


@pytest.mark.parametrize(
    ("of", "value", "held", "plain"),
    [
        (EnumType(Color), Paint.BLUE, Color.RED, Color.BLUE),
        (EnumType(Color), "RED", Color.RED, Color.RED),
        (OptionalType(NODE), None, 2, None),
        (VOTE, Vote(3, Paint.BLUE), (1, Color.RED), (3, Color.BLUE)),
        (VOTE, {"term": 3}, (1, Color.RED), (3, Color.RED)),
        (VOTE, Tally(2), (1, Color.RED), (2, Color.RED)),
        (OptionalType(VOTE), {"color": "BLUE"}, (1, Color.RED), (1, Color.BLUE)),
        (MapType(NODE, BoolType()), {1: True}, (False, False, True), (False, True, True)),
        (MapType(NODE, BoolType()), [True, False, False], (False, False, True), (True, False, False)),
        (SetType(NODE), [2, 0, 2], frozenset(), frozenset({0, 2})),
        (FifoType(NODE, 3), deque([2, 1]), (), (2, 1)),
        (BagType(NODE, 3), [0, 2, 0], (), (2, 0, 0)),
    ],
)
def test_values_are_converted(of: Type, value: Any, held: Any, plain: Any) -> None:
    assert to_model_value(of, value, held) == plain


@pytest.mark.parametrize(
    ("of", "value", "problem"),
    [
        (NODE, 3, r"3 is no value of Range\(0, 3\)"),
        (NODE, True, "True is no value"),
        (NODE, "1", "'1' is no value"),
        (EnumType(Color), Paint.GREEN, "GREEN.* is no value of Color"),
        (VOTE, {"trem": 3}, "there is no trem"),
        (VOTE, 3, "3 is no value"),
        (FifoType(VOTE, 2), [{"term": 3}], "does not say what color is"),
        (MapType(NODE, BoolType()), [True], "is no value"),
        (SetType(NODE), "012", "is no value"),
    ],
)
def test_values_outside_the_type_are_rejected(of: Type, value: Any, problem: str) -> None:
    with pytest.raises(TypeMismatch, match=problem):
        to_model_value(of, value, of.first)


PLAYER = RecordType((("votes", SetType(NODE)), ("last", VOTE), ("queue", FifoType(NODE, 2))))
PLAYERS = st.tuples(
    st.frozensets(st.integers(0, 2)),
    st.tuples(st.integers(0, 9), st.sampled_from(Color)),
    st.lists(st.integers(0, 2), max_size=2).map(tuple),
)


@settings(max_examples=cases(100), suppress_health_check=[HealthCheck.too_slow])
@given(st.tuples(*[st.none() | PLAYERS] * 3))
def test_plain_python_round_trips(value: Any) -> None:
    of = MapType(NODE, OptionalType(PLAYER))
    assert to_model_value(of, plain_python(of, value)) == value
