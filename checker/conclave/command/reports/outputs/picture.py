"""``--picture FILE``: the sequence diagram of the first counterexample or of an example, as an image."""

from conclave.base.outputs import FileKind
from conclave.command.reports.output import OutputFormat
from conclave.semantics.results.verdict import Run


def _render_run(run: Run) -> str | None:
    # Every start loads this module, so the slow imports wait until they are needed.
    from conclave.command.reports.run_picture import result_picture

    return result_picture(run)


OUTPUT = OutputFormat(
    "picture",
    "draw the first counterexample, or else an example run",
    "FILE.svg|png",
    _render_run,
    kind=FileKind.PICTURE,
)
