"""What a test says that fails: how the system differs, the run that leads there, and a test of that run alone."""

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


def failure_text(pair: Pair, difference: Difference, name: str, is_class: bool) -> str:
    """All of it. name: what the model is called, or its class."""
    trace, title = difference.trace, title_of(name, pair.model)
    count = len(trace)
    place = f"after {plural(count, 'step')}" if count else "before any step"
    told = [f"the system is not as {title}, {place}:", textwrap.indent(difference.what, "  ")]
    told += ["", diagram_text(trace, WIDTH) if count else _beginning(difference), ""]
    if not difference.is_endless and along(pair, difference.start, difference.path) is None:
        told += ["The same run showed no difference once more: the system does not always do the same.", ""]
    return "\n".join(
        [
            *told,
            "This test takes the same run:",
            "",
            textwrap.indent(_test(pair, difference, name if is_class else _quoted(name)), "    "),
        ]
    )


def _beginning(difference: Difference) -> str:
    return "\n".join(f"{name}  {value}" for name, value in initial_lines(difference.trace))


def _test(pair: Pair, difference: Difference, model: str) -> str:
    """A test that takes one run. model: as it is written there."""
    parameters = shown_parameters(pair.model).items()
    asked = [model, getattr(pair.start, "__name__", "System")]
    asked += [f"{name}={value if value.isdigit() else _quoted(value)}" for name, value in parameters]
    steps = "".join(f"\n        {_quoted(name)}," for name in difference.trace.names)
    lines = [f"    run = [{steps}\n    ]" if steps else "    run: list[str] = []"]
    start = start_words(difference.trace.model, difference.trace.initial)
    if start:
        lines.append("    start = " + repr(start).replace("'", '"'))  # names have no quotes
    asked += ["run=run", "start=start"] if start else ["run=run"]
    return "\n".join(["def test_run() -> None:", *lines, f"    conformance({', '.join(asked)})"])


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
