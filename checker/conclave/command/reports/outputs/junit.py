"""``--junit FILE``: suite results as JUnit XML for continuous integration.

Each configuration has one test case per property and one for its sizes and rules. An expected violation passes.
One skipped test case counts all that was not checked.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from conclave.base.outputs import FileKind
from conclave.command.reports.output import OutputFormat, SuiteRow, blame_position, group_by_model
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace_text import printable

if TYPE_CHECKING:
    from xml.etree import ElementTree


def junit_xml(rows: Sequence[SuiteRow], unchecked: str = "") -> str:
    from xml.etree import ElementTree  # deferred, because every start loads this module

    root = ElementTree.Element("testsuites", name="conclave")
    for model, model_rows in group_by_model(rows):
        suite = ElementTree.SubElement(root, "testsuite", name=printable(model))
        for row in model_rows:
            _add_cases(suite, row)

        cases = list(suite)
        suite.set("tests", str(len(cases)))
        suite.set("failures", str(sum(case.find("failure") is not None for case in cases)))
        suite.set("errors", str(sum(case.find("error") is not None for case in cases)))
        suite.set("time", f"{sum(float(case.get('time', 0)) for case in cases):.3f}")

    if unchecked:
        suite = ElementTree.SubElement(root, "testsuite", name="not checked", tests="1", skipped="1")
        case = ElementTree.SubElement(suite, "testcase", classname="not checked", name="not checked")
        _add_text(case, "skipped", "", message=unchecked)

    for name in ("tests", "failures", "errors"):
        root.set(name, str(sum(int(suite.get(name, 0)) for suite in root)))

    ElementTree.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ElementTree.tostring(root, encoding="unicode") + "\n"


def _add_cases(suite: ElementTree.Element, row: SuiteRow) -> None:
    if row.run is None:
        _add_text(_add_case(suite, row, "model"), "error", row.mistake, message=row.mistake.split("\n")[0])
        return

    for verdict in row.verdicts:
        case = _add_case(suite, row, verdict.property, verdict.seconds)
        if differences := row.differences_of(verdict.property):
            _add_text(case, "failure", _failure_details(row, verdict), message="; ".join(differences))
        elif verdict.qualifier:
            _add_text(case, "system-out", verdict.outcome.value + verdict.qualifier)

    seconds = 0.0 if row.run.figures is None else row.run.figures.total
    case = _add_case(suite, row, "sizes and rules", seconds)
    if differences := row.other_differences():
        _add_text(case, "failure", "\n".join(differences), message="; ".join(differences))
    if row.run.warnings:
        _add_text(case, "system-err", "\n".join(f"warning: {warning}" for warning in row.run.warnings))


def _add_text(case: ElementTree.Element, tag: str, text: str, **attributes: str) -> None:
    from xml.etree import ElementTree

    ElementTree.SubElement(case, tag, {key: printable(v) for key, v in attributes.items()}).text = printable(text)


def _add_case(suite: ElementTree.Element, row: SuiteRow, name: str, seconds: float = 0.0) -> ElementTree.Element:
    from xml.etree import ElementTree

    title = printable(f"{row.model}.{row.name}")
    return ElementTree.SubElement(suite, "testcase", classname=title, name=printable(name), time=f"{seconds:.3f}")


def _failure_details(row: SuiteRow, verdict: Verdict) -> str:
    from conclave.command.reports.assertion import deciding_text
    from conclave.command.reports.text import trace_text  # deferred, because every start loads this module

    assert row.run is not None
    position = blame_position(verdict, row.run)
    lines = [
        *row.differences_of(verdict.property),
        row.run.title,
        verdict.reason,
        verdict.scope,
        f"at {position}" if position else "",
        deciding_text(row.run, verdict),
        f"\n{trace_text(verdict.trace, None)}" if verdict.trace is not None else "",
    ]
    return "\n".join(line for line in lines if line)


OUTPUT = OutputFormat("junit", "write the results as JUnit XML", "FILE.xml", of_suites=junit_xml, kind=FileKind.JUNIT)
