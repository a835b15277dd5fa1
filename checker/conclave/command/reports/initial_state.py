"""The variables that a report shows of the initial state.

To find the initial values that matter, ``needed_values`` executes the steps of a run again with other values.
"""

from collections.abc import Collection, Iterator
from itertools import islice

from conclave.language.data.types import MapType, Plain, Type
from conclave.language.model import InitialKind
from conclave.language.tables import NumberedType
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import budget_names, environment_names, format_variable, printable

_MAX_STEPS = 40
"""Number of steps, from the start of the run, that are repeated."""

_MAX_ALTERNATIVES = 3
"""Number of alternative values that are tried per variable."""


def initial_lines(trace: Trace) -> list[tuple[str, str]]:
    """Return the names and formatted values of the variables that matter in the initial state.

    Fault counters are omitted. So is a variable that always starts at its default value, if no step changes it or
    depends on it, unless the run has no steps.
    """
    model = trace.model
    hidden = budget_names(model) | model.networks.keys()
    relevant = {change.variable for step in trace for change in step.changes}
    if not trace.steps:
        relevant = set(model.variables)
    unchanged = model.variables.keys() - hidden - relevant - environment_names(model)
    relevant |= needed_values(trace, unchanged)

    lines: list[tuple[str, str]] = []
    for (name, typ), value in zip(model.variables.items(), trace.initial, strict=True):
        initial = model.initial_values[name]
        is_default = initial.kind is InitialKind.LISTED and initial.listed == (typ.first,)
        if trace.choice and isinstance(typ, MapType) and getattr(typ.element_type, "parts", None):
            lines += _chosen_attributes(trace, name, typ, value)
        elif trace.choice.shows(name, name not in hidden and (name in relevant or not is_default)):
            lines.append((printable(name), printable(format_variable(typ, value))))
    return lines


def _chosen_attributes(trace: Trace, name: str, typ: MapType, actors: Plain) -> Iterator[tuple[str, str]]:
    assert isinstance(typ.element_type, NumberedType) and typ.element_type.parts is not None
    for key, actor in zip(typ.keys, actors, strict=True):
        attributes, _ = typ.element_type.parts(actor)
        if shown := [f"{path}={text}" for path, text in attributes.items() if trace.choice.shows(path)]:
            yield printable(f"{name}[{typ.domain.show(key)}]"), printable(", ".join(shown))


def needed_values(trace: Trace, names: Collection[str]) -> set[str]:
    """Return those of the unchanging variables ``names`` for which some step differs with another value."""
    interpreter = Interpreter(trace.model)
    needed = set()
    for index, (name, typ) in enumerate(trace.model.variables.items()):
        if name not in names:
            continue
        values = list(islice(_alternatives(typ, trace.initial[index]), _MAX_ALTERNATIVES))
        if any(_affects_step(interpreter, step, index, value) for step in trace.steps[:_MAX_STEPS] for value in values):
            needed.add(name)
    return needed


def _alternatives(typ: Type, value: Plain) -> Iterator[Plain]:
    """Yield other values of the type. For a map, every element differs."""
    if isinstance(typ, MapType):
        yield from zip(*(_alternatives(typ.element_type, part) for part in value), strict=False)
    else:
        yield from (candidate for candidate in typ.values() if candidate != value)


def _affects_step(interpreter: Interpreter, step: TraceStep, index: int, value: Plain) -> bool:
    """Return whether the step has another outcome if variable ``index`` is set to ``value``."""
    before = (*step.before[:index], value, *step.before[index + 1 :])
    outcome = interpreter.perform(before, step.step)
    if outcome is None or outcome.state is None or step.state is None:
        return outcome is None or (outcome.state is None) != (step.state is None)
    # The variable itself differs by construction, so it is left out of the comparison.
    after = (*outcome.state[:index], step.state[index], *outcome.state[index + 1 :])
    return after != step.state or outcome.sent != step.sent
