"""The ways in which translation validation fails."""

from conclave.base.errors import Position


class NotValidated(Exception):
    """The proof must not be reported. The message gives the reason, and ``position`` its place in the model."""

    def __init__(self, problem: str, position: Position | None = None) -> None:
        message = problem
        if position:
            message += f" ({position.short_file}:{position.line})"
        super().__init__(message)
        self.problem = problem
        self.position = position


class TranslationMismatch(NotValidated):
    """The formulas disagree with the model."""


class NotCovered(NotValidated):
    """Some part of the model was not compared with its formulas in any instance."""


class Inconclusive(Exception):
    """A query is too large or too hard for the solver."""
