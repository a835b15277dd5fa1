"""Warnings about a model that is valid, but may not mean what its author intended.

Any layer that has the bound model can call ``warn``. Engines pass the warnings on in ``Run.warnings``, and every report
shows them with the verdicts. Warnings never change a verdict.
"""

import warnings
from collections.abc import Iterable
from dataclasses import dataclass

from conclave.base.errors import ConclaveWarning, Position
from conclave.language.data.shallow_copy import shallow_copy

_WARNINGS = "__conclave_warnings__"
"""Attribute that holds a model's warnings. No model can declare this name."""

EMPTY_MODEL = "empty model"
"""The kind of warning for a model without behavior, whose verdicts are nearly vacuous."""

NO_EFFECT = "no effect"
"""The kind of warning for a parameter that was given in vain."""


@dataclass(frozen=True)
class ModelWarning:
    """A suspicious construct in a model, with its position and a remedy. ``kind`` is a short machine-readable tag."""

    kind: str
    problem: str
    remedy: str = ""
    position: Position | None = None
    parameter: str = ""
    """The one that has no effect."""

    @property
    def words(self) -> str:
        """The problem and the remedy in one line."""
        return f"{self.problem}; {self.remedy}" if self.remedy else self.problem

    def __str__(self) -> str:
        return f"{self.position}: {self.words}" if self.position else self.words


def init_warnings(model: object) -> None:
    """Give a new model its collection of warnings, which its shallow copies share."""
    vars(model)[_WARNINGS] = {}


def with_own_warnings[M](model: M) -> M:
    """Return a shallow copy of a model, whose warnings do not reach the original."""
    return shallow_copy(model, _state=dict(vars(model)["_state"]), **{_WARNINGS: {}})


def warn(model: object, warning: ModelWarning) -> None:
    """Attach a warning to a bound model, ignoring duplicates."""
    vars(model).setdefault(_WARNINGS, {})[warning] = None


def warnings_of(*models: object) -> tuple[ModelWarning, ...]:
    return sorted_warnings(warning for model in models for warning in vars(model).get(_WARNINGS, ()))


def sorted_warnings(model_warnings: Iterable[ModelWarning]) -> tuple[ModelWarning, ...]:
    return tuple(sorted(dict.fromkeys(model_warnings), key=_file_and_line))


def emit_warnings(model_warnings: Iterable[ModelWarning]) -> None:
    """Pass warnings to Python's ``warnings`` module, so that scripts, notebooks and pytest show them."""
    for warning in model_warnings:
        file, line = _file_and_line(warning)
        warnings.warn_explicit(warning.words, ConclaveWarning, file or "<model>", line)


def _file_and_line(warning: ModelWarning) -> tuple[str, int]:
    return (warning.position.file, warning.position.line) if warning.position else ("", 0)
