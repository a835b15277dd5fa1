"""Aims: the writes, sends and restarts of timers that a run lacks."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from conclave.base.errors import ConclaveError
from conclave.explaining.why.slicing.possible_effects import UNKNOWN, EffectKind, PossibleEffect
from conclave.hints.recording.cells import (
    cell_fields,
    cell_keys,
    cell_name,
    cell_type,
)
from conclave.hints.recording.events import Cell, Effect, Restart, Send, Write
from conclave.language.data.types import Plain
from conclave.language.data.values import to_plain
from conclave.language.model import Model


@dataclass(frozen=True)
class Aim:
    """An effect on the variable, network or timeout ``name``, with the keys that ``Addressing`` describes.

    action: its words, such as "change leads[1]".
    handler: for a send, the line to which the message has to lead.
    is_wanted: for a write, whether a value of the cell is of use.
    """

    kind: EffectKind
    name: str
    keys: tuple[Plain, ...]
    action: str
    cell: Cell | None = None
    handler: PossibleEffect | None = field(default=None, compare=False)
    is_wanted: Callable[[Plain], bool] = field(default=lambda _: True, compare=False)

    def is_target_of(self, effect: Effect) -> bool:
        if isinstance(effect, Restart):
            keys = tuple(argument.value for argument in effect.timer.arguments)
            return (effect.timer.timeout.rule.method, keys) == (self.name, self.keys)
        if isinstance(effect, Send):
            return effect.message.network == self.name and bool(effect.message.target == self.keys[1])
        return isinstance(effect, Write) and self.cell is not None and effect.cell.overlaps(self.cell)

    def at_line(self, model: Model, line: PossibleEffect) -> Aim | None:
        """Return the aim worded for one line, or None if that line cannot serve it."""
        if (line.kind, line.name) != (self.kind, self.name):
            return None
        if self.cell is None:
            return self
        wanted = cell_fields(model, self.cell)
        written = [selector for selector in line.path if isinstance(selector, str)]
        if any(one != other for one, other in zip(wanted, written, strict=False)):
            return None
        if line.constant is UNKNOWN or wanted != written:
            return self
        value_type = cell_type(model, self.cell)
        try:
            value = to_plain(value_type, line.constant)
        except ConclaveError:  # the line writes more or less than the cell
            return self
        action = f"set {cell_name(model, self.cell)} to {value_type.show(value)}"
        return replace(self, action=action) if self.is_wanted(value) else None


def change_of(model: Model, cell: Cell, is_wanted: Callable[[Plain], bool]) -> Aim:
    action = f"change {cell_name(model, cell)}"
    return Aim(EffectKind.WRITE, cell.variable, tuple(cell_keys(model, cell)), action, cell, is_wanted=is_wanted)
