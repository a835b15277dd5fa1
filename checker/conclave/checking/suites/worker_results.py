"""What a worker process has found out about a configuration, as bytes that its parent can read.

Nothing in them is the author's own: the classes of a model may stand in a file that others have not loaded, or under
names that cannot be imported. Values are told by their place in their type. Whoever reads the bytes binds the model
anew, and replays the runs.
"""

from __future__ import annotations

import io
import pickle
from collections.abc import Callable
from dataclasses import replace
from functools import cache
from typing import Any

from conclave.base.errors import Position
from conclave.base.sent_files import as_sent
from conclave.checking.suites.compare import Checked
from conclave.language.counters import forgetting
from conclave.language.model import Model
from conclave.language.sizes import enlarged, resized
from conclave.language.steps import Argument, Step
from conclave.runs.replay import replay, taken_by
from conclave.runs.trace import Trace
from conclave.runs.verdict import Verdict


def to_bytes(checked: Checked | Verdict) -> bytes:
    """A result, to be passed on to another process."""
    target = io.BytesIO()
    _Writer(target).dump(checked)
    return target.getvalue()


def from_bytes(data: bytes, bound: Callable[[], Model]) -> Checked:
    """The result that another process has passed on. bound: gives its model, with its parameters known."""
    found: Checked = _Reader(io.BytesIO(data), bound).load()
    return found


_ModelKey = tuple[tuple[tuple[str, int], ...], tuple[str, ...]]
"""A model's enlarged sizes, and the variables in which it ignores the counters of permanently crashed nodes."""


class _Writer(pickle.Pickler):
    def persistent_id(self, thing: Any) -> _ModelKey | None:
        if not isinstance(thing, Model):
            return None
        return tuple(enlarged(thing).items()), tuple(part.name for part in thing.counting if part.is_by_node)

    def reducer_override(self, thing: Any) -> Any:
        if isinstance(thing, Position):
            return Position, (as_sent(thing.file), thing.line, thing.column)
        if not isinstance(thing, Trace):
            return NotImplemented
        types = thing.model.variables.values()
        initial = [of.split(value) for of, value in zip(types, thing.initial, strict=True)]
        steps = [(one.step.rule, [a.type.split(a.value) for a in one.step.arguments]) for one in thing]
        return _replayed, (thing.model, initial, steps, thing.loop_start, thing.remark)


class _Reader(pickle.Unpickler):
    def __init__(self, source: io.BytesIO, bound: Callable[[], Model]) -> None:
        super().__init__(source)
        self._bound = cache(lambda sizes, lost: forgetting(_with_sizes(bound(), dict(sizes)), lost))

    def persistent_load(self, key: _ModelKey) -> Model:
        return self._bound(*key)


def _with_sizes(model: Model, sizes: dict[str, int]) -> Model:
    return model if sizes == enlarged(model) else resized(model, sizes)


def _replayed(model: Model, initial: list[Any], steps: list[Any], loop_start: int | None, remark: str) -> Trace:
    state = tuple(of.join(leaves) for of, leaves in zip(model.variables.values(), initial, strict=True))
    rules = {rule.name: rule for rule in model.rules}
    made = [
        Step(name, tuple(Argument(title, of, of.join(at)) for (title, of), at in zip(taken, values, strict=True)))
        for name, values in steps
        for taken in [taken_by(model, rules[name])]
    ]
    return replace(replay(model, state, made, loop_start), remark=remark)
