"""Chooses how far the compiler unrolls each ``while`` loop; see ``language/data/loop_sizes.py``."""

from collections.abc import Mapping
from contextlib import suppress

from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.data.loop_sizes import MAX_WHILE_ITERATIONS, with_whole_loops
from conclave.language.data.sizes import INITIAL_SIZE, Overflow, resized, size_overrides
from conclave.language.model import Model
from conclave.semantics.interpreter.instrumented import instrumentation
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.trace import Trace


def unsized_loops(model: Model) -> list[str]:
    """Return the names of the sizes that the loops of a model may be given, and do not have yet."""
    if not Traits.of(model).has_editable_rules:
        return []
    return sorted(instrumentation(type(model)).loops - size_overrides(model).keys())


def with_room_for_loops(model: Model, sampled: Mapping[str, int] | None = None) -> Model:
    """Give a size to each loop that has none: enough to visit all nodes, and for the iterations that were sampled."""
    nodes = model.parameters.get("n")
    least = max(INITIAL_SIZE, nodes + 1 if type(nodes) is int else 0)
    needed = sampled or {}
    sizes = {name: max(least, _with_headroom(needed.get(name, 0))) for name in unsized_loops(model)}
    return resized(model, sizes) if sizes else model


def with_longer_loops(model: Model, overflowed: Trace) -> Model:
    """Return the model with room for all loops of the step that ends a run with the overflow of one."""
    overflow = overflowed.fault
    assert isinstance(overflow, Overflow)
    needed = _iterations_of_last_step(overflowed)
    needed[overflow.size.name] = max(needed.get(overflow.size.name, 0), 2 * (overflow.needed - 1), overflow.needed)
    sizes = size_overrides(model)
    longer = {name: _with_headroom(count) for name, count in needed.items() if count > sizes.get(name, count)}
    return resized(model, longer)


def _iterations_of_last_step(trace: Trace) -> dict[str, int]:
    interpreter = Interpreter(with_whole_loops(trace.model))
    last = trace.steps[-1]
    with suppress(ModelFault, ModelMistake):  # the search reports these
        interpreter.perform(last.before, last.step)
    return interpreter.loop_counts.needed


def _with_headroom(iterations: int) -> int:
    return min(iterations + iterations // 4, MAX_WHILE_ITERATIONS)
