"""Generated Python. A test that fails prints it as it is, and prunes its statements."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any, Self


@dataclass(frozen=True, repr=False)
class Source:
    """A module, or the body of a function."""

    source: str

    def with_source(self, source: str) -> Self:
        """The same case with fewer statements."""
        return replace(self, source=source)

    def __repr__(self) -> str:
        return f"{type(self).__name__}:\n{self.source}"

    def _repr_pretty_(self, printer: Any, is_cycle: bool) -> None:
        """Hypothesis would print the fields of a dataclass, and so the source in one line."""
        printer.text(repr(self))
