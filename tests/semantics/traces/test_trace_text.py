"""Values in words: what a record leaves unsaid."""

from __future__ import annotations

from enum import Enum

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.language.data.types import EnumType, IntType, OptionalType, RecordType
from conclave.semantics.traces.trace_text import format_value, printable
from tests.generation.drawing import seeded

pytestmark = pytest.mark.quick


class Kind(Enum):
    ASK = 0
    TELL = 1


def test_a_record_shows_only_informative_fields() -> None:
    of = RecordType((("kind", EnumType(Kind)), ("who", OptionalType(IntType(0, 2))), ("start", IntType(0, 0))))
    assert format_value(of, (Kind.ASK, None, 0)) == "ASK", "none, and the only value there is"
    assert format_value(of, (Kind.TELL, 2, 0)) == "TELL, who=2"


ORDINARY = [
    "👩\u200d💻",
    "🏳\ufe0f\u200d🌈",
    "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
    "\U0001fae9",
    "می\u200cشود",
    "選挙\u3000三",
]
HIDDEN = ["\x1b[2J", "\r", "\x9b", "\u202e", "\u2028", "a\u200db", "a\U000e0067", "\u200b"]


@seeded(20)
@given(st.permutations(ORDINARY), st.sampled_from(HIDDEN))
def test_emoji_and_scripts_with_joiners_are_printable_but_controls_are_not(words: list[str], hidden: str) -> None:
    name = " ".join(words[:3])

    assert printable(name) == name
    assert printable(name + hidden) == name + hidden.encode("unicode_escape").decode()
