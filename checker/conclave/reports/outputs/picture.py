"""The diagram of a counterexample alone, as a picture for slides and pages."""

from __future__ import annotations

from conclave.reports.output import Output
from conclave.runs.verdict import Run


def _of_run(run: Run) -> str | None:
    from conclave.reports.evidence import ending
    from conclave.reports.sequence.svg import sequence_svg

    shown = next((verdict for verdict in run.with_traces), None)
    return None if shown is None or shown.trace is None else f"{sequence_svg(shown.trace, ending(shown))}\n"


OUTPUT = Output(
    "picture", "write the diagram of the first counterexample alone", "FILE.svg|png", of_run=_of_run, is_picture=True
)
