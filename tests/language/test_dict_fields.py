"""A mistake in a field of a dataclass names the field. For a ``dict``, one message has all that must change."""

from pathlib import Path

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from tests.editing import edited

MODEL = """
from dataclasses import dataclass, field

from conclave import *


@dataclass
class State:
    leads: bool = False
    votes: FIELD


class M(Election):
    node = Map(Election.Node, State)

    @rule(i=Election.Node)
    def lead(self, i):
        when(self.node[i].votes[i] is None)
        self.node[i].votes[i] = True
        self.node[i].leads = True

    def is_leader(self, i):
        return self.node[i].leads
"""
ADVISED = "dict[Election.Node, bool | None] = None"


def violated_with(declaration: str, folder: Path) -> list[str]:
    file = folder / "voting.py"
    file.write_text(edited(MODEL, "FIELD", declaration))
    return [*check(file, n=2, properties="uniqueness").violated]


def mistake_with(declaration: str, folder: Path) -> ModelMistake:
    with pytest.raises(ModelMistake) as caught:
        violated_with(declaration, folder)
    return caught.value


@pytest.mark.parametrize("keys", ["int", "str", "Election.Node"])
def test_an_empty_dict_gets_the_whole_remedy(keys: str, tmp_path: Path) -> None:
    mistake = mistake_with(f"dict[{keys}, bool] = field(default_factory=dict)", tmp_path)
    assert "State.votes: " in mistake.problem
    assert ADVISED in mistake.remedy and "always has all its keys" in mistake.remedy


def test_the_remedy_works(tmp_path: Path) -> None:
    assert violated_with(ADVISED, tmp_path) == ["uniqueness"]


def test_any_other_type_is_named_with_its_field(tmp_path: Path) -> None:
    assert mistake_with("float = 0.0", tmp_path).problem == "State.votes: float is not a type of the language"
