"""Formats the result of ``--counterexamples``: each run under its number, then a line for each on how they differ."""

from collections.abc import Callable

from conclave.base.numerals import plural
from conclave.command.terminal import wrap_text
from conclave.semantics.results.verdict import Verdict


def several_text(verdict: Verdict, format_one: Callable[[Verdict], str]) -> str:
    """Return the text of the counterexamples that a verdict lists, if it lists any."""
    if verdict.counterexamples is None:
        return ""
    found = verdict.counterexamples.found
    blocks = []
    summary = [f"{plural(len(found), 'counterexample')} to {verdict.property}:"]
    for number, one in enumerate(found, start=1):
        heading = wrap_text(one.difference, f"counterexample {number} of {len(found)}: ", 2)
        blocks.append(f"{heading}\n{format_one(one.verdict)}")
        summary.append(wrap_text(one.difference, f"  {number}  ", 5))
    summary.append(wrap_text(verdict.counterexamples.conclusion, "  "))
    return "\n\n".join([*blocks, "\n".join(summary)])
