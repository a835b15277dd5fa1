"""Values in words: what a record leaves unsaid."""

from __future__ import annotations

from enum import Enum

from conclave.language.types import EnumType, IntType, OptionalType, RecordType
from conclave.runs.trace_text import format_value


class Kind(Enum):
    ASK = 0
    TELL = 1


def test_a_record_shows_only_informative_fields() -> None:
    of = RecordType((("kind", EnumType(Kind)), ("who", OptionalType(IntType(0, 2))), ("start", IntType(0, 0))))
    assert format_value(of, (Kind.ASK, None, 0)) == "ASK", "none, and the only value there is"
    assert format_value(of, (Kind.TELL, 2, 0)) == "TELL, who=2"
