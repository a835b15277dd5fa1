"""The message of a failed conformance test: the difference, the run to it, and a test that reproduces it."""

from __future__ import annotations

import json
import textwrap

from conclave.base.numerals import plural
from conclave.language.parameter_words import shown_parameters, title_of
from conclave.reports.sequence.text import diagram_text
from conclave.runs.words import initial_lines
from conclave.systems.conformance.conform import along
from conclave.systems.conformance.pair import Pair
from conclave.systems.conformance.plan import start_words
from conclave.systems.conformance.side_by_side import Difference

WIDTH = 100


def failure_text(setup: Pair, difference: Difference, name: str, is_class: bool) -> str:
    """Format the message. ``name`` is the model's name, or the name of its class if ``is_class``."""
    trace, title = difference.trace, title_of(name, setup.model)
    count = len(trace)
    position = f"after {plural(count, 'step')}" if count else "before any step"
    lines = [f"the system is not as {title}, {position}:", textwrap.indent(difference.what, "  ")]
    lines += ["", diagram_text(trace, WIDTH) if count else _beginning(difference), ""]
    if not difference.is_endless and along(setup, difference.start, difference.path) is None:
        lines += ["The same run showed no difference once more: the system does not always do the same.", ""]
    return "\n".join(
        [
            *lines,
            "This test takes the same run:",
            "",
            textwrap.indent(_test(setup, difference, name if is_class else _quoted(name)), "    "),
        ]
    )


def _beginning(difference: Difference) -> str:
    return "\n".join(f"{name}  {value}" for name, value in initial_lines(difference.trace))


def _test(setup: Pair, difference: Difference, model: str) -> str:
    """Return the source of a test for this one run. ``model`` is the source text of its first argument."""
    parameters = shown_parameters(setup.model).items()
    arguments = [model, getattr(setup.start, "__name__", "System")]
    arguments += [f"{name}={value if value.isdigit() else _quoted(value)}" for name, value in parameters]
    steps = "".join(f"\n        {_quoted(name)}," for name in difference.trace.names)
    lines = [f"    run = [{steps}\n    ]" if steps else "    run: list[str] = []"]
    start = start_words(difference.trace.model, difference.trace.initial)
    if start:
        lines.append("    start = " + repr(start).replace("'", '"'))  # names have no quotes
    arguments += ["run=run", "start=start"] if start else ["run=run"]
    return "\n".join(["def test_run() -> None:", *lines, f"    conformance({', '.join(arguments)})"])


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
