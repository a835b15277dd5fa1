"""A step is a rule with arguments. An initial state and a sequence of steps identify a run."""

from __future__ import annotations

from dataclasses import dataclass

from conclave.language.tables import NumberedType
from conclave.language.types import Plain, Type


@dataclass(frozen=True)
class Argument:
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
        for argument in self.arguments:
            if argument.name == name:
                return argument.value
        raise KeyError(name)


@dataclass(frozen=True)
class Message:
    """A sent message. ``vanished`` means that it was dropped at once because the target was down."""

    network: str
    source: Plain
    target: Plain
    content: Plain
    vanished: bool = False
