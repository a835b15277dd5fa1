"""Serializes results, for transfer between processes and for the result cache.

The data refers to none of the user's classes, which the reader may be unable to import. Values are encoded as the
leaves of their types. The reader binds the model again and replays the traces.
"""

import io
import pickle
from collections.abc import Callable
from dataclasses import replace
from functools import cache, partial
from typing import Any

from conclave.base.errors import Position
from conclave.base.sent_files import restore_paths
from conclave.language.data.counters import ignoring_dead_counters
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import Variant, copy_model, variant_of
from conclave.language.model import Model
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, shown_budget
from conclave.language.timeouts.competition import present_timing
from conclave.language.timeouts.parameters import RESOLUTION
from conclave.language.timeouts.waits import ticks_of, wait
from conclave.semantics.traces.replay import replay, rule_signature
from conclave.semantics.traces.trace import Trace


def to_bytes(checked: object) -> bytes:
    """Serialize a verdict, or an object that holds verdicts."""
    target = io.BytesIO()
    _Writer(target).dump(checked)
    return target.getvalue()


def from_bytes(data: bytes, make_model: Callable[[], Model]) -> Any:
    """Deserialize a result. ``make_model`` returns its model with the parameters bound."""
    return _Reader(io.BytesIO(data), make_model).load()


class _Writer(pickle.Pickler):
    def persistent_id(self, obj: Any) -> str | None:
        """Leave out ``_rebuild_model``, whose first argument only the reader has."""
        return "model" if obj is _rebuild_model else None

    def reducer_override(self, obj: Any) -> Any:
        if isinstance(obj, Model):
            parameters = tuple(_varying_parameters(obj).items())
            sizes = tuple(size_overrides(obj).items())
            dead_counters = tuple(part.name for part in obj.counting if part.ignores_dead)
            return _rebuild_model, (parameters, sizes, variant_of(obj), dead_counters)
        if isinstance(obj, Position):
            return Position, (restore_paths(obj.file), obj.line, obj.column)
        if not isinstance(obj, Trace):
            return NotImplemented

        types = obj.model.variables.values()
        initial = [t.split(value) for t, value in zip(types, obj.initial, strict=True)]
        steps = [(s.step.rule, ticks_of(s.step), [a.type.split(a.value) for a in s.step.arguments]) for s in obj]
        return _rebuild_trace, (obj.model, initial, steps, obj.loop_start, obj.remark)


class _Reader(pickle.Unpickler):
    def __init__(self, source: io.BytesIO, make_model: Callable[[], Model]) -> None:
        super().__init__(source)
        self._rebuild_model = cache(partial(_rebuild_model, make_model))

    def persistent_load(self, _: str) -> Callable[..., Model]:
        return self._rebuild_model


def _varying_parameters(model: Model) -> dict[str, Any]:
    """Return the parameters in which the model of a trace may differ from the user's."""
    parameters: dict[str, Any] = dict(present_timing(model))
    if type(model.parameters.get("n")) is int:  # a counterexample to a claim about every n
        parameters["n"] = model.parameters["n"]
    if RESOLUTION in model.parameters:  # the replay of a saved run may have chosen a finer tick
        parameters[RESOLUTION] = model.parameters[RESOLUTION]
    if (budget := shown_budget(model)) is not None:  # as text, since ``auto`` equals a number
        parameters[EARLY_TIMEOUTS] = budget
    return parameters


def _rebuild_model(
    make_model: Callable[[], Model],
    parameters: tuple[tuple[str, Any], ...],
    sizes: tuple[tuple[str, int], ...],
    variant: Variant,
    dead_counters: tuple[str, ...],
) -> Model:
    model = make_model()
    present = _varying_parameters(model)
    changed = {name: value for name, value in parameters if value != present.get(name)}
    if isinstance(changed.get(EARLY_TIMEOUTS), str):
        changed[EARLY_TIMEOUTS] = model.declared_parameters[EARLY_TIMEOUTS].parse(changed[EARLY_TIMEOUTS])
    if changed or dict(sizes) != size_overrides(model) or variant != variant_of(model):
        model = copy_model(
            model, parameters=changed, sizes=dict(sizes), variant=variant, fixes_parameters=bool(changed)
        )
    return ignoring_dead_counters(model, dead_counters)


def _rebuild_trace(model: Model, initial: list[Any], steps: list[Any], loop_start: int | None, remark: str) -> Trace:
    state = tuple(t.join(leaves) for t, leaves in zip(model.variables.values(), initial, strict=True))
    rules = {rule.name: rule for rule in model.rules}

    decoded = []
    for name, ticks, values in steps:
        if ticks > 1:
            decoded.append(wait(model, ticks))
            continue
        parameters = rule_signature(model, rules[name])
        arguments = (Argument(arg, t, t.join(leaves)) for (arg, t), leaves in zip(parameters, values, strict=True))
        decoded.append(Step(name, tuple(arguments)))
    return replace(replay(model, state, decoded, loop_start), remark=remark)
