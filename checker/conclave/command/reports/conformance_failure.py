"""The message of a failed conformance test: the difference, the run to it, and a test that reproduces it."""

import json
import textwrap
from itertools import islice

from conclave.base.numerals import plural
from conclave.command.reports.initial_state import initial_lines
from conclave.command.reports.sequence.text import diagram_text
from conclave.language.parameter_text import shown_parameters, title_of
from conclave.systems.conformance.abstraction import plain_python
from conclave.systems.conformance.conform import replay_steps
from conclave.systems.conformance.lockstep import Difference
from conclave.systems.conformance.setup import ConformanceSetup

WIDTH = 100


def failure_text(setup: ConformanceSetup, difference: Difference, name: str, is_class: bool) -> str:
    """Format the message. ``name`` is the model's name, or the name of its class if ``is_class``."""
    trace = difference.trace
    title = title_of(name, setup.model)
    count = len(trace)
    position = f"after {plural(count, 'step')}" if count else "before any step"
    lines = [f"the system is not as {title}, {position}:", textwrap.indent(difference.description, "  ")]

    if count:
        picture = diagram_text(trace, WIDTH)
    else:
        picture = "\n".join(map("  ".join, initial_lines(trace)))
    lines += ["", picture, ""]

    # A timeout is not replayed, because that would mean waiting for it again.
    if not difference.is_timeout and replay_steps(setup, difference.start, difference.path) is None:
        lines += ["The same run showed no difference once more: the system does not always do the same.", ""]

    test = _regression_test(setup, difference, name if is_class else _quoted(name))
    return "\n".join([*lines, "This test takes the same run:", "", textwrap.indent(test, "    ")])


def _regression_test(setup: ConformanceSetup, difference: Difference, model: str) -> str:
    """Return the source of a test for this one run. ``model`` is the source text of its first argument."""
    parameters = shown_parameters(setup.model).items()
    arguments = [model, getattr(setup.start, "__name__", "System")]
    arguments += [f"{name}={value if value.isdigit() else _quoted(value)}" for name, value in parameters]

    steps = "".join(f"\n        {_quoted(name)}," for name in difference.trace.names)
    lines = [f"    run = [{steps}\n    ]" if steps else "    run: list[str] = []"]

    # The test names only the variables that can start with more than one value.
    bound = difference.trace.model
    start = {
        name: plain_python(value_type, value)
        for (name, value_type), value in zip(bound.variables.items(), difference.trace.initial, strict=True)
        if name not in bound.networks and len(list(islice(bound.initial_values[name], 2))) > 1
    }

    arguments.append("run=run")
    if start:
        lines.append("    start = " + repr(start).replace("'", '"'))  # names have no quotes
        arguments.append("start=start")
    return "\n".join(["def test_run() -> None:", *lines, f"    conformance({', '.join(arguments)})"])


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
