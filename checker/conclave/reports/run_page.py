"""The HTML report of a single check: the verdicts and the evidence for each."""

from __future__ import annotations

import linecache
from collections.abc import Sequence
from itertools import groupby

from conclave.base.errors import Position
from conclave.base.numerals import format_count, plural
from conclave.reports.evidence import evidence_section, outcome_badge, property_chip
from conclave.reports.markup import EMPTY, Markup, element, join
from conclave.reports.page import html_page, paragraph, slug, warning_boxes
from conclave.reports.probability_section import probability_section
from conclave.reports.quantity_text import attained_bounds, describe_cost
from conclave.reports.resources import resource
from conclave.reports.sequence.svg import sequence_svg
from conclave.reports.standalone.embedded_explorer import EmbeddedExplorer, embedded_explorer, explorer_scripts
from conclave.runs.coverage import UnreachedLines
from conclave.runs.scope_text import absent_faults
from conclave.runs.trace_text import doc_summary, format_position
from conclave.runs.verdict import Outcome, RuleStatistics, Run, Statistics, Verdict


def report_script() -> str:
    return resource("player.js") + resource("report.js")


def run_report(run: Run) -> str:
    section_ids, explorer = evidence_ids(run), embedded_explorer(run)
    body = element(
        "main",
        element("h1", run.title),
        paragraph(_model_summary(run), "muted"),
        element("nav", *(property_chip(*pair) for pair in zip(run.verdicts, section_ids, strict=True)), class_="chips"),
        warning_boxes(run.warnings),
        EMPTY if run.chances is None else probability_section(run.chances),
        _evidence_sections(run, section_ids, explorer),
        element("h2", "What was checked"),
        join(paragraph(scope) for scope in dict.fromkeys(verdict.scope for verdict in run.verdicts)),
        _verdict_table(run, section_ids),
        paragraph(_scope_disclaimer(run)),
        join(paragraph(f"Note: {note}") for note in run.remarks),
        _unreached_source(run.unreached),
        _cost_section(run),
        statistics_section(run, is_open=run.holds),
        EMPTY if explorer is None else explorer.markup,
    )
    return html_page(f"{run.title}: Conclave", body, report_script(), frame_scripts=explorer_scripts(explorer))


def evidence_ids(run: Run, prefix: str = "") -> list[str]:
    ids: list[str] = []
    for verdict in run.verdicts:
        name = prefix + slug(verdict.property)
        ids.append(name if name not in ids else f"{name}-{len(ids) + 1}")
    return ids


def _first_shown(run: Run) -> int:
    """Return the index of the verdict to show first: the first with a trace, or else the first that fails."""
    ranks = [(v.trace is None, v.outcome is Outcome.HOLDS, k) for k, v in enumerate(run.verdicts)]
    return min(ranks)[2] if ranks else 0


def _evidence_sections(run: Run, section_ids: list[str], explorer: EmbeddedExplorer | None) -> Markup:
    first = _first_shown(run)
    return join(
        evidence_section(verdict, section_id, first=k == first, explorer=explorer)
        for k, (verdict, section_id) in enumerate(zip(run.verdicts, section_ids, strict=True))
    )


def _verdict_table(run: Run, section_ids: list[str]) -> Markup:
    rows = [_verdict_row(v, section_id) for v, section_id in zip(run.verdicts, section_ids, strict=True)]
    return element("div", element("table", element("tbody", *rows), class_="verdicts"), class_="wide")


def _verdict_row(verdict: Verdict, section_id: str) -> Markup:
    text = verdict.reason or doc_summary(verdict.doc)
    if verdict.vacuous:
        text = f"{text} (vacuously: {verdict.vacuous})"
    return element(
        "tr",
        element("td", outcome_badge(verdict, href=f"#{section_id}")),
        element("th", element("a", verdict.property, href=f"#{section_id}"), scope="row"),
        element("td", text),
        data_evidence=section_id,
    )


def _model_summary(run: Run) -> str:
    return doc_summary(type(run.model).__doc__ or "")  # an inherited docstring describes another class


def _scope_disclaimer(run: Run) -> str:
    """Describe what the verdicts do not cover: other numbers of nodes, and disabled faults."""
    absent = absent_faults(run.model)
    if "n" in run.parameters:
        absent.insert(0, f"other numbers of nodes than {run.parameters['n']}")
    return f"Nothing is said here of {', '.join(absent)}." if absent else ""


def _unreached_source(unreached: Sequence[UnreachedLines]) -> Markup:
    """Return source excerpts that highlight the lines that no reachable step executed."""
    excerpts = []
    for file, ranges in groupby(unreached, key=lambda lines: lines.file):
        marked = {number for lines in ranges for number in range(lines.first, lines.last + 1)}
        shown = sorted({nearby for number in marked for nearby in range(max(1, number - 3), number + 2)})
        for _, consecutive in groupby(enumerate(shown), key=lambda pair: pair[1] - pair[0]):
            numbers = [number for _, number in consecutive]
            rows = []
            for number in numbers:
                code = linecache.getline(file, number).rstrip()
                style = "code-line unreached" if number in marked else "code-line"
                rows.append(element("span", element("span", str(number), class_="number"), code, class_=style))
            location = paragraph(format_position(Position(file, min(marked.intersection(numbers)), 1)), "muted")
            excerpts.append(element("div", location, element("pre", *rows), class_="source"))
    return join([element("h3", "Lines that no reachable step ran"), *excerpts]) if excerpts else EMPTY


def _cost_section(run: Run) -> Markup:
    """Return the message and step counts, with a run that sends the most messages."""
    if not run.costs:
        return EMPTY
    rows = [
        element("tr", element("th", c.what), element("td", describe_cost(c)), element("td", f"until {c.until}"))
        for c in run.costs
    ]
    longest = next((bound.trace for label, bound in attained_bounds(run.costs) if label == "maximum of messages"), None)
    svg = "" if longest is None else Markup(sequence_svg(longest))
    picture = element("details", element("summary", "A run with the most messages"), svg) if svg else ""
    return join([element("h3", "How many messages and steps"), element("table", *rows), picture])


def statistics_section(run: Run, is_open: bool = False) -> Markup:
    """Return the state space and per-rule statistics, collapsed unless ``is_open``."""
    if run.figures is None and not run.rules:
        return EMPTY
    title = _describe_size(run.figures) if run.figures is not None else "What the rules did"
    table = _rules_table(run.rules) if run.rules else ""
    totals = _statistics_paragraph(run.figures)
    return element("details", element("summary", title), totals, table, class_="for-print", open=is_open)


def _describe_size(stats: Statistics) -> str:
    complete = "explored completely" if stats.complete else "explored in part"
    return f"{format_count(stats.states)} states, {format_count(stats.transitions)} steps, {complete}"


def _statistics_paragraph(stats: Statistics | None) -> Markup:
    if stats is None:
        return EMPTY
    parts = [
        f"{format_count(stats.initial)} initial states" if stats.initial > 1 else "",
        f"depth {format_count(stats.depth)}",
        f"{plural(stats.terminal, 'state')} without any step",
        f"{format_count(stats.quiescent)} quiescent",
        f"{stats.bits} bits a state" if stats.bits else "",
        f"{stats.memory / 2**20:.1f} MiB",
        f"{stats.seconds:.2f} s searching, {stats.total:.2f} s in all",
    ]
    return element("p", ", ".join(part for part in parts if part), class_="muted")


def _rules_table(rules: tuple[RuleStatistics, ...]) -> Markup:
    head = element("tr", *(element("th", text) for text in ("rule", "possible in", "taken", "found new states", "")))
    rows = [
        element(
            "tr",
            element("td", element("code", rule.name), " (fault)" if rule.is_fault else ""),
            element("td", f"{format_count(rule.enabled)} states", class_="number"),
            element("td", format_count(rule.taken), class_="number"),
            element("td", format_count(rule.fresh), class_="number"),
            element("td", element("code", format_position(rule.position)) if rule.position else "", class_="muted"),
        )
        for rule in rules
    ]
    return element("div", element("table", element("thead", head), element("tbody", *rows)), class_="wide")
