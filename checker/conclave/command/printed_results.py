"""What ``print`` shows of the results of the Python interface. Importing this module registers that."""

from typing import TYPE_CHECKING

from conclave.semantics.traces.display_hooks import text_renderers

if TYPE_CHECKING:
    from conclave.explaining.failover.result import FailoverTimes
    from conclave.semantics.results.verdict import Run


def _run_text(result: Run) -> str:
    """Return the title, a line for each verdict, and the warnings, without the colors and wrapping of a terminal."""
    from conclave.command.show_verdicts import details_text
    from conclave.semantics.results.verdict import Outcome

    rows = [(v.sign, v.property, v.outcome.value + details_text(v, result.model)) for v in result.verdicts]
    rows += [(Outcome.UNKNOWN.sign, name, f"not checked: {result.left_out[name]}") for name in result.unchecked]
    width = max((len(name) for _, name, _ in rows), default=0)
    lines = [f"  {sign} {name:<{width}}  {' '.join(status.split())}" for sign, name, status in rows]
    return "\n".join([result.title, *lines, *(f"  warning: {warning.words}" for warning in result.warnings)])


def _failover_text(times: FailoverTimes) -> str:
    from conclave.command.reports.failover_tables import Row
    from conclave.command.show_failovers import failovers_text

    experiment = times.experiment
    row = Row(times.model, times.assignments, lambda: experiment, experiment=experiment, times=times)
    return failovers_text([row])


text_renderers.update(Run=_run_text, FailoverTimes=_failover_text)
