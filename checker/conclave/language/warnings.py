"""Warnings: the model is accepted, but its verdicts may be about something other than its author meant.

Any layer that has the bound model may ``warn``. Engines hand the warnings on in ``Run.warnings``, and every report
shows them at the verdicts. They never change a verdict.
"""

from __future__ import annotations

import warnings
from collections.abc import Iterable
from dataclasses import dataclass

from conclave.base.errors import ConclaveWarning, Position

_KEPT = "__conclave_warnings__"
"""Where a model keeps its warnings: no name that a model could declare."""

EMPTY_MODEL = "empty model"
"""The kind of warning that nothing happens in a model, which makes its verdicts say little."""


@dataclass(frozen=True)
class ModelWarning:
    """What is doubtful in a model, where, and what to write instead. kind: a word or two for programs."""

    kind: str
    problem: str
    remedy: str = ""
    position: Position | None = None

    @property
    def words(self) -> str:
        """The problem and the remedy in one line."""
        return f"{self.problem}; {self.remedy}" if self.remedy else self.problem

    def __str__(self) -> str:
        return f"{self.position}: {self.words}" if self.position else self.words


def begin_warnings(model: object) -> None:
    """Give a new model its collection of warnings, which its shallow copies share."""
    vars(model)[_KEPT] = {}


def warn(model: object, warning: ModelWarning) -> None:
    """Attach a warning to a bound model; an equal one is attached once."""
    vars(model).setdefault(_KEPT, {})[warning] = None


def warnings_of(*models: object) -> tuple[ModelWarning, ...]:
    """The warnings attached to bound models so far."""
    return distinct(warning for model in models for warning in vars(model).get(_KEPT, ()))


def distinct(found: Iterable[ModelWarning]) -> tuple[ModelWarning, ...]:
    """Each warning once, in the order of the source."""
    return tuple(sorted(dict.fromkeys(found), key=_place))


def issue(found: Iterable[ModelWarning]) -> None:
    """Hand warnings to Python's ``warnings`` module, which scripts, notebooks and pytest listen to."""
    for warning in found:
        file, line = _place(warning)
        warnings.warn_explicit(warning.words, ConclaveWarning, file or "<model>", line)


def _place(warning: ModelWarning) -> tuple[str, int]:
    return (warning.position.file, warning.position.line) if warning.position else ("", 0)
