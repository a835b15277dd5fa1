"""One line of a log, which events and acts point back to."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Line:
    """A line of a log, numbered from 1.

    message: the program's own text, without wrappers.
    time: seconds; 0 if the line has no timestamp.
    clock: the time of day as written.
    origin: the container, pod or host that the line names.
    fields: the fields of a structured log.
    is_malformed: whether the line contains an object that cannot be parsed.
    process: the process ID that the line names.
    """

    file: str
    number: int
    text: str
    message: str = ""
    time: float = 0
    clock: str = ""
    origin: str = ""
    fields: Mapping[str, Any] = field(default_factory=dict, compare=False)
    is_malformed: bool = False
    process: str = ""

    @property
    def location(self) -> str:
        return f"{self.file}:{self.number}"

    @property
    def when(self) -> str:
        """The time of day to the millisecond, or else the location."""
        return self.clock[: len("12:34:56.789")] or self.location


def abbreviate(text: str, max_length: int) -> str:
    if len(text) <= max_length:
        return text
    half = max_length // 2
    return f"{text[:half]} … {text[-half:]}"
