"""Why a validation does not succeed."""

from __future__ import annotations

from conclave.base.errors import Position


class NotValidated(Exception):
    """A proof must not be reported. The message says why, and ``position`` where."""

    def __init__(self, problem: str, position: Position | None = None) -> None:
        super().__init__(f"{problem} ({position.short_file}:{position.line})" if position else problem)
        self.problem, self.position = problem, position


class Wrong(NotValidated):
    """Formulas say something else than the model."""


class Unchecked(NotValidated):
    """A part of the model was compared with its formulas in no instance."""


class NoAnswer(Exception):
    """A question is too large or too hard for the solver."""
