"""Traces in the Informal Trace Format: the form of every kind of value, loops, model errors."""

from __future__ import annotations

import json
from enum import Enum
from unittest.mock import ANY

import itf_py
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import UNLIMITED, check
from conclave.command.reports.outputs.itf import OUTPUT, itf_type, itf_value, trace_itf
from conclave.language.data.data_types import ClassType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import (
    INSTANT,
    ORIGIN,
    BagType,
    BoolType,
    EnumType,
    FifoType,
    IntType,
    MapType,
    OptionalType,
    Plain,
    RecordType,
    SetType,
    Type,
)
from tests.command.reports.examples import Hasty, run, two_leaders


class Color(Enum):
    RED = 0


NUMBER = IntType(0, 3)


@pytest.mark.parametrize(
    ("of", "value", "written"),
    [
        (BoolType(), True, True),
        (NUMBER, 2, {"#bigint": "2"}),
        (EnumType(Color), Color.RED, "RED"),
        (OptionalType(NUMBER), None, {"tag": "None", "value": {"#bigint": "0"}, "is_some": False}),
        (OptionalType(NUMBER), 0, {"tag": "Some", "value": {"#bigint": "0"}, "is_some": True}),
        (RecordType((("a", NUMBER), ("b", BoolType()))), (1, False), {"a": {"#bigint": "1"}, "b": False}),
        (MapType(BoolType(), NUMBER), (3, 0), {"#map": [[False, {"#bigint": "3"}], [True, {"#bigint": "0"}]]}),
        (SetType(NUMBER), frozenset({3, 1}), {"#set": [{"#bigint": "1"}, {"#bigint": "3"}]}),
        (BagType(NUMBER, 3), (2, 2), [{"#bigint": "2"}, {"#bigint": "2"}]),
        (FifoType(BoolType(), 3), (True, False), [True, False]),
        (SentSetType(NUMBER, BoolType()), (1, 3), {"#set": [{"#bigint": "1"}, {"#bigint": "3"}]}),
    ],
)
def test_values(of: Type, value: Plain, written: object) -> None:
    assert itf_value(of, value) == written


@pytest.mark.parametrize(
    ("of", "written"),
    [
        (INSTANT, "Int"),
        (OptionalType(EnumType(Color)), "[tag: Str, value: Str, is_some: Bool]"),
        (RecordType((("tag", NUMBER), ("value", BoolType()))), "[tag: Int, value: Bool, is_record: Bool]"),
        (ClassType((("0", NUMBER), ("1", BoolType())), tuple), "<<Int, Bool>>"),
        (MapType(BoolType(), MapType(NUMBER, SetType(NUMBER))), "(Bool -> (Int -> Set(Int)))"),
        (FifoType(BoolType(), 3), "Seq(Bool)"),
        (SentSetType(NUMBER, BoolType()), "Set(Int)"),
    ],
)
def test_types(of: Type, written: str) -> None:
    """The notation is that of Apalache's ``DefaultType1Parser``."""
    assert itf_type(of) == written


def test_instants_are_numbers_in_their_order() -> None:
    instants = [-5, 0, 7, ORIGIN - 500, ORIGIN, ORIGIN + 9]
    numbers = [int(itf_value(INSTANT, instant)["#bigint"]) for instant in instants]
    assert numbers == sorted(set(numbers))
    assert numbers[3:] == [-500, 0, 9]


def test_a_trace_with_unset_instants_is_serializable() -> None:
    trace = check("client-go", properties="uniqueness", n=2, party_cuts=1, lease=11999).verdict("uniqueness").trace
    assert trace is not None
    text = trace_itf(trace)
    assert "#unserializable" not in text
    assert json.loads(text)["#meta"]["varTypes"]["until"] == "(Int -> Int)"


def test_a_trace() -> None:
    trace = two_leaders()
    told = json.loads(trace_itf(trace))
    assert set(told) == {"#meta", "params", "vars", "states"}
    assert told["#meta"]["format"] == "ITF"
    assert list(told["#meta"]["varTypes"]) == told["vars"]
    assert [state["mbt::actionTaken"] for state in told["states"]] == ["", *trace.names]
    for k, state in enumerate(told["states"]):
        assert state["#meta"]["index"] == k
        assert set(state) == {"#meta", *told["vars"]}
    leader = told["states"][-1]["leader"]["#map"]
    assert leader[1] == [{"#bigint": "1"}, {"tag": "Some", "value": {"#bigint": "1"}, "is_some": True}]
    assert leader[2] == [{"#bigint": "2"}, {"tag": "None", "value": {"#bigint": "0"}, "is_some": False}]


def compound(inner: st.SearchStrategy[tuple[Type, Plain, object]]) -> st.SearchStrategy[tuple[Type, Plain, object]]:
    """A type, a value, and what a reader should make of it; records as tuples."""
    plain = inner.filter(lambda one: not isinstance(one[0], OptionalType))
    return st.one_of(
        plain.map(lambda a: (OptionalType(a[0]), a[1], ("Some", a[2], True))),
        plain.map(lambda a: (OptionalType(a[0]), None, ("None", ANY, False))),
        inner.map(lambda a: (ClassType((("0", a[0]),), tuple), (a[1],), (a[2],))),
        inner.map(lambda a: (FifoType(a[0], 2), (a[1], a[1]), [a[2], a[2]])),
        inner.map(lambda a: (MapType(BoolType(), a[0]), (a[1], a[1]), {False: a[2], True: a[2]})),
        st.builds(lambda a, b: (RecordType((("a", a[0]), ("b", b[0]))), (a[1], b[1]), (a[2], b[2])), inner, inner),
        inner.map(lambda a: (RecordType((("tag", a[0]), ("value", a[0]))), (a[1], a[1]), (a[2], a[2], True))),
    )


SIMPLE = [(NUMBER, 2, 2), (BoolType(), True, True), (EnumType(Color), Color.RED, "RED"), (SetType(NUMBER), {1}, {1})]


@settings(max_examples=60, derandomize=True, deadline=None)
@given(st.recursive(st.sampled_from(SIMPLE), compound, max_leaves=4))
def test_itf_py_reads_every_value(case: tuple[Type, Plain, object]) -> None:
    of, value, read = case
    assert itf_py.value_from_json(itf_value(of, value)) == read


def test_itf_py_reads_a_trace() -> None:
    trace = two_leaders()
    read = itf_py.trace_from_json(json.loads(trace_itf(trace)))
    assert len(read.states) == len(trace) + 1
    leader = read.states[-1].values["leader"]
    assert (leader[1].tag, leader[1].value, leader[2].is_some) == ("Some", 1, False)


def test_lasso_does_not_repeat_its_loop_state() -> None:
    model = Hasty(n=2, crashes=UNLIMITED, restarts=UNLIMITED)
    told = json.loads(trace_itf(run(model, "crash(i=1)", "crash(i=0)", "restart(i=0)", loop_start=1)))
    assert told["loop"] == 1
    assert [state["mbt::actionTaken"] for state in told["states"]] == ["", "crash(i=1)", "crash(i=0)"]


def test_a_run_that_stays_in_its_last_state_loops_there() -> None:
    trace = run(Hasty(n=2), "ask(i=1)", "win(i=1)")
    stays = type(trace)(trace.model, trace.initial, trace.steps, 2)
    told = json.loads(trace_itf(stays))
    assert (told["loop"], len(told["states"])) == (2, 3)


def test_model_error_is_reported_in_the_metadata() -> None:
    trace = run(Hasty(n=2, duplicates=UNLIMITED), "ask(i=0)", "duplicate", "duplicate", "win(i=0)")
    told = json.loads(trace_itf(trace))
    assert len(told["states"]) == 4
    assert told["#meta"]["error"].startswith("win(i=0): ")


def test_the_file_names_the_violated_property() -> None:
    result = check("bully", n=2, wrong_suspicions=1, properties="uniqueness")
    assert OUTPUT.of_run is not None
    meta = json.loads(OUTPUT.of_run(result) or "")["#meta"]
    assert (meta["status"], meta["property"]) == ("violation", "uniqueness")
