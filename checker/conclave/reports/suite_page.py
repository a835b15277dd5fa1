"""The HTML report of suites: a matrix of verdicts, each linked to its evidence."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from conclave.base.numerals import plural
from conclave.reports.evidence import SectionLink, evidence_body, evidence_section, outcome_badge
from conclave.reports.markup import Markup, compressed_markup, element, join
from conclave.reports.page import html_page, paragraph, warning_boxes
from conclave.reports.run_page import evidence_ids, report_script, statistics_section
from conclave.reports.standalone.embedded_explorer import EmbeddedExplorer, embedded_explorer, explorer_scripts
from conclave.reports.suite_rows import SuiteRow, group_by_model, property_names, suite_summary, suite_warnings
from conclave.runs.verdict import Outcome, Verdict

_MAX_EMBEDDED_MODELS = 10
"""Each embedded explorer adds about 50 KB."""


_TITLE = "What is claimed, and what was found"


def suite_report(rows: Sequence[SuiteRow]) -> str:
    """Return the page, with unexpected results highlighted and explained."""
    properties = property_names(rows)
    ids = [evidence_ids(row.run, f"{k + 1}-") if row.run is not None else [] for k, row in enumerate(rows)]
    explorers = _explorers(rows)
    body = element(
        "main",
        element("h1", _TITLE),
        paragraph(suite_summary(rows), "reason"),
        warning_boxes(suite_warnings(rows)),
        _matrix(rows, properties, ids),
        _legend(rows),
        _sections(rows, ids, explorers),
        *(explorer.markup for explorer in explorers if explorer is not None),
    )
    return html_page(f"{_TITLE}: Conclave", body, report_script(), frame_scripts=explorer_scripts(*explorers))


def _explorers(rows: Sequence[SuiteRow]) -> list[EmbeddedExplorer | None]:
    """Return each row's explorer. Only the first few unexpected rows embed a page."""
    embedded = [k for k, row in enumerate(rows) if not row.as_expected][:_MAX_EMBEDDED_MODELS]
    return [
        None if row.run is None else embedded_explorer(row.run, f"explorer-{k + 1}", embed_page=k in embedded)
        for k, row in enumerate(rows)
    ]


def _matrix(rows: Sequence[SuiteRow], properties: list[str], ids: list[list[str]]) -> Markup:
    head = element("tr", element("th", "configuration"), *(element("th", name, scope="col") for name in properties))
    index = {id(row): k for k, row in enumerate(rows)}
    bodies = []
    for model, model_rows in group_by_model(rows):
        band = element("tr", element("th", model, colspan=len(properties) + 1, class_="algorithm"))
        lines = [_matrix_row(row, properties, ids[index[id(row)]]) for row in model_rows]
        bodies.append(element("tbody", band, *lines))
    return element("div", element("table", element("thead", head), *bodies, class_="matrix"), class_="wide high")


def _matrix_row(row: SuiteRow, properties: list[str], ids: list[str]) -> Markup:
    notes = join(element("div", f"≠ {text}", class_="difference") for text in row.other_differences())
    name = element("th", row.name, element("div", row.environment, class_="muted small"), notes, scope="row")
    if row.run is None:
        return element("tr", name, element("td", f"! {row.mistake}", colspan=len(properties), class_="difference"))
    cells = {v.property: (v, id_) for v, id_ in zip(row.verdicts, ids, strict=True)}
    unchecked = element("td", element("span", "–", title="not asked of this model"), class_="muted")
    return element("tr", name, *(_cell(row, *cells[prop]) if prop in cells else unchecked for prop in properties))


def _cell(row: SuiteRow, verdict: Verdict, section_id: str) -> Markup:
    differences = row.differences_of(verdict.property)
    steps = element("div", _describe_length(verdict), class_="muted small") if verdict.trace is not None else ""
    notes = join(element("div", f"≠ {text}", class_="difference") for text in differences)
    hint = row.because.get(verdict.property) or verdict.reason or verdict.vacuous or verdict.scope
    badge = outcome_badge(verdict, href=f"#{section_id}", expected=not differences, title=hint)
    return element("td", badge, steps, notes, data_evidence=section_id)


def _describe_length(verdict: Verdict) -> str:
    if verdict.trace is None:
        return ""
    if not len(verdict.trace):
        return "from the start"
    return ("a loop, " if verdict.trace.loop_start is not None else "in ") + plural(len(verdict.trace), "step")


def _legend(rows: Sequence[SuiteRow]) -> Markup:
    seen = dict.fromkeys(verdict.outcome for row in rows for verdict in row.verdicts)
    meaning = {
        Outcome.HOLDS: "in every run",
        Outcome.VIOLATED: "follow the link to the run that breaks it; red where nobody expected that",
        Outcome.UNKNOWN: "not decided",
        Outcome.MODEL_ERROR: "the model itself goes wrong",
    }
    parts = [element("span", outcome_badge(o, expected=True), " ", text) for o, text in meaning.items() if o in seen]
    if any(not row.as_expected for row in rows):
        parts.append(element("span", element("span", "≠", class_="difference"), " differs from what is expected"))
    return element("div", *parts, class_="legend")


def _sections(rows: Sequence[SuiteRow], ids: list[list[str]], explorers: list[EmbeddedExplorer | None]) -> Markup:
    """Return a section for each cell. A trace shared by several properties of a row is drawn once and linked.

    The bodies of a row are compressed together, because they are mostly identical.
    """
    parts: list[Markup] = []
    first = _first_shown(rows)
    for k, row in enumerate(rows):
        drawn: dict[Any, SectionLink] = {}
        bundle = f"bundle-{k + 1}"
        bodies: list[Markup] = []
        for verdict, section_id in zip(row.verdicts, ids[k], strict=True):
            same_run = None
            if verdict.trace is not None:
                key = (verdict.trace.initial, *verdict.trace.names, verdict.trace.loop_start)
                same_run = drawn.get(key)
                drawn.setdefault(key, SectionLink(section_id, verdict.property))
            heading, is_first = f"{row.title}: {verdict.property}", (k, verdict.property) == first
            expected = not row.differences_of(verdict.property)
            parts.append(
                evidence_section(verdict, section_id, first=is_first, heading=heading, expected=expected, bundle=bundle)
            )
            body = evidence_body(verdict, section_id, explorers[k], _expectation_details(row, verdict), same_run)
            bodies.append(element("div", body, data_of=section_id))
        parts.append(element("div", compressed_markup(join(bodies)), id=bundle, hidden=True))
    return join(parts)


def _expectation_details(row: SuiteRow, verdict: Verdict) -> Markup:
    expected = row.expected_outcome(verdict.property)
    differences = row.differences_of(verdict.property)
    notes = join(element("p", f"≠ {text}", class_="difference") for text in differences)
    if not differences and expected is not Outcome.HOLDS:
        because = row.because.get(verdict.property, "")
        notes = paragraph(f"Expected: {expected.marked}{f', {because}' if because else ''}", "muted")
    statistics = statistics_section(row.run) if row.run is not None and verdict.trace is None else Markup("")
    return join([element("p", row.environment, class_="muted mono") if row.environment else "", notes, statistics])


def _first_shown(rows: Sequence[SuiteRow]) -> tuple[int, str] | None:
    """Return the row and property to show first, preferring differences and then verdicts with a trace."""
    ranks = [
        (not row.differences_of(verdict.property), verdict.trace is None, k, verdict.property)
        for k, row in enumerate(rows)
        for verdict in row.verdicts
    ]
    return min(ranks)[2:] if ranks else None
