"""A step is a rule with arguments. An initial state and a sequence of steps identify a run."""

import threading
from collections.abc import Container
from dataclasses import dataclass

from conclave.base.errors import Beyond, ModelFault
from conclave.language.data.types import Plain, Type
from conclave.language.diagnostics.source_positions import current_position
from conclave.language.tables import NumberedType


@dataclass(frozen=True)
class Argument:
    """The value of one parameter of a rule in a step."""

    name: str
    type: Type
    value: Plain

    def __str__(self) -> str:
        return f"{self.name}={self.type.show(self.value)}"

    @property
    def is_shown(self) -> bool:
        """Whether reports show the argument. An actor's path number is hidden, since its choices are shown instead."""
        return not isinstance(self.type, NumberedType) or self.type.is_shown


@dataclass(frozen=True)
class Step:
    """One atomic step, such as ``on_identity(i=2, sender=1, candidate=3)``."""

    rule: str
    arguments: tuple[Argument, ...]

    def __str__(self) -> str:
        return f"{self.rule}({', '.join(str(argument) for argument in self.arguments)})"

    def value(self, name: str) -> Plain:
        """Return the value of the parameter ``name``; raise ``KeyError`` if there is none."""
        return {argument.name: argument.value for argument in self.arguments}[name]


@dataclass(frozen=True)
class Message:
    """A sent message. ``vanished`` means that it was dropped at once because the target was down."""

    network: str
    source: Plain
    target: Plain
    content: Plain
    vanished: bool = False


class _ThreadState(threading.local):
    step: LimitRecorder | None = None
    """The recorder of the step that this thread is executing, if any."""


_thread = _ThreadState()


def is_bound_lifted(line: int) -> bool:
    """Return whether the current step ignores the ``within`` of a line."""
    return _thread.step is not None and (_thread.step.is_lifted or line in _thread.step.lifted_lines)


def exceed_bound() -> None:
    """Record that the current step exceeds a bound; raise ``Beyond`` if no recorder is active."""
    if _thread.step is None:
        raise Beyond
    _thread.step.is_beyond = True


def exceed_range(error: ModelFault) -> None:
    """Record that a number leaves the range of its variable; raise ``error`` if no recorder is active."""
    step = _thread.step
    if step is None:
        raise error
    if step.error is None and not step.is_beyond:
        step.error = error.at(current_position())


class LimitRecorder:
    """Context manager that records the first limit that a step exceeds, and lets the step continue."""

    is_beyond = False
    error: ModelFault | None = None

    def __init__(self, is_lifted: bool = False, lifted_lines: Container[int] = ()) -> None:
        self.lifted_lines = lifted_lines
        self.is_lifted = is_lifted

    def __enter__(self) -> LimitRecorder:
        self._outer = _thread.step
        _thread.step = self
        return self

    def __exit__(self, *_: object) -> None:
        _thread.step = self._outer
