"""What a test says that fails: what does not hold, and the sequence diagram of the run that shows it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from conclave.checking.simplify_counterexample import retold
from conclave.checking.suites.compare import Checked
from conclave.language.tables import has_tables
from conclave.reports.sequence.text import diagram_text
from conclave.reports.text import trace_text
from conclave.runs.verdict import Outcome, Run, Verdict

WIDTH = 100


def failure_text(run: Run) -> str:
    """All verdicts of a run that are not as one wishes; a run that refutes several properties is drawn once."""
    return "\n\n".join([run.title, *_stories(one for one in run.verdicts if one.outcome is not Outcome.HOLDS)])


def difference_text(checked: Checked) -> str:
    """All that differs from what a suite expects, and the runs that nobody expected."""
    if checked.run is None:
        return checked.mistake
    differ = {difference.what.removeprefix("counterexample to ") for difference in checked.differences}
    shown = [one for one in checked.run.verdicts if one.property in differ and one.trace is not None]
    told = retold(replace(checked.run, verdicts=tuple(shown)))
    lines = "\n".join([told.title, *map(str, checked.differences)])
    return "\n\n".join([lines, *_stories(told.verdicts)])


def _stories(verdicts: Iterable[Verdict]) -> Iterator[str]:
    """What is said of each verdict, and the diagram of its run."""
    drawn: dict[tuple[str, ...], str] = {}
    for verdict in verdicts:
        yield f"{verdict.property}: {verdict.outcome.value}\n{verdict.reason}\n{verdict.why}".rstrip()
        if verdict.trace is not None:
            same = drawn.setdefault((str(verdict.trace.initial), *verdict.trace.names), verdict.property)
            picture = diagram_text(replace(verdict.trace, remark=""), WIDTH)
            if has_tables(verdict.trace.model):  # what actors hold, print and raise is in the list alone
                picture = f"{trace_text(verdict.trace, WIDTH)}\n\n{picture}"
            yield picture if same == verdict.property else f"(the same run as for {same})"
