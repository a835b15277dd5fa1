"""The states of a run as tables: what stands in which cell, and which variables have a table of their own."""

from __future__ import annotations

from enum import Enum

from conclave import Bool, Map, Model, Optional, Range, Record, rule
from conclave.command.reports.state_table import StateTable
from conclave.semantics.traces.trace_text import format_variable


class Word(Enum):
    YES = 0
    NO = 1


class Notes(Model):
    """What each node has heard of each, and who has which of two locks."""

    Node = Range(2)
    Note = Record(word=Word, round=Range(3))
    heard = Map(Node, Map(Node, Optional(Note)))
    seen = Map(Node, Map(Node, Range(3)))
    trusts = Map(Node, Map(Node, Bool))
    own = Map(Node, Note)
    lock = Map(Range(2), Optional(Node))

    @rule
    def hear(self) -> None:
        self.heard[0][1] = self.Note(word=Word.NO, round=2)
        self.seen[1][0] = 2
        self.trusts[1][0] = True


def told(model: Model) -> dict[str, str]:
    table = StateTable(model)
    return dict(zip(table.paths(), table.cells(model.dump()), strict=True))


def test_every_cell_has_a_path() -> None:
    model = Notes()
    model.load(next(model.initial_states()))
    assert told(model)["heard[0][1].round"] == ""
    model.hear()
    cells = told(model)
    assert (cells["heard[0][1].word"], cells["heard[0][1].round"], cells["heard[1][0].word"]) == ("NO", "2", "")
    assert (cells["seen[1][0]"], cells["trusts[1]"], cells["own[0].word"]) == ("2", "{0}", "YES")


def test_nested_maps_get_their_own_table() -> None:
    rows = {row.name: row for row in StateTable(Notes()).rows}
    assert rows["heard[0][1]"].headings == ("word", "round") and rows["heard[0][1]"].is_nested
    assert rows["seen[1]"].headings == ("0", "1") and rows["seen[1]"].is_nested
    assert rows["own.word"].headings == rows["trusts"].headings == ("0", "1")
    assert not rows["own.word"].is_nested and not rows["trusts"].is_nested


def test_constant_rows_are_omitted() -> None:
    model = Notes()
    before = next(model.initial_states())
    model.load(before)
    model.hear()
    data = StateTable(model).as_data((before, model.dump()))
    assert [row["name"] for row in data["rows"]] == ["trusts", "heard[0][1]", "seen[1]"]
    assert [len(state) for state in data["states"]] == [6, 4]


def test_maps_of_maps_as_text() -> None:
    assert format_variable(Notes().variables["seen"], ((0, 1), (0, 0))) == "0: (0: 0, 1: 1), 1: all 0"
