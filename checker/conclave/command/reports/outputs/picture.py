"""``--picture FILE``: the sequence diagram of the first counterexample, as an image."""

from conclave.command.reports.output import OutputFormat
from conclave.semantics.results.verdict import Run


def _render_run(run: Run) -> str | None:
    # Every start loads this module, so the slow imports wait until they are needed.
    from conclave.command.reports.evidence import trace_caption
    from conclave.command.reports.sequence.svg import sequence_svg

    first = next(iter(run.with_traces), None)
    if first is None or first.trace is None:
        return None
    return f"{sequence_svg(first.trace, trace_caption(first))}\n"


OUTPUT = OutputFormat(
    "picture", "write the diagram of the first counterexample alone", "FILE.svg|png", _render_run, is_picture=True
)
