"""The HTML reports, of a single check and of suites: the verdicts, each linked to its evidence.

``run_report`` lists the verdicts of one result, and ``suite_report`` has a matrix of configurations and properties.
Each verdict links to a section of ``evidence.py``, of which ``report.js`` shows one at a time, beginning with the most
telling. A page is one file that loads nothing. To keep that of a suite small, its sections are compressed row by row, a
trace is drawn once in each row, and only a few unexpected rows embed their model for the explorer.
"""

from collections.abc import Sequence

from conclave.base.errors import Position
from conclave.base.numerals import format_count, plural
from conclave.base.text import join_clauses
from conclave.command.reports.answer_markup import PageAnswers
from conclave.command.reports.evidence import (
    evidence_body,
    evidence_page,
    lazy_sections,
    outcome_badge,
    probability_section,
    trace_player,
)
from conclave.command.reports.excerpts import source_excerpts
from conclave.command.reports.markup import EMPTY, Markup, element, join
from conclave.command.reports.output import SuiteRow, group_by_model, property_names, suite_summary, suite_warnings
from conclave.command.reports.page import paragraph, slug, warning_boxes
from conclave.command.reports.run_head import ALL_VERDICTS_ID, RunHead, head_markup
from conclave.command.reports.run_picture import example_caption
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.command.reports.several_markup import numbered_runs
from conclave.command.reports.standalone.standalone_page import EmbeddedExplorer, embedded_explorer, explorer_scripts
from conclave.command.reports.text import describe_cost
from conclave.hints.faults.untried import untried_in
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.units import time_unit_of
from conclave.semantics.results.coverage import UnreachedLines
from conclave.semantics.results.scope_text import absent_faults
from conclave.semantics.results.verdict import BOUNDED_SIGN, Outcome, RuleStatistics, Run, Statistics, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import doc_summary, format_position

_MAX_EMBEDDED_MODELS = 10
"""Each embedded explorer adds about 50 KB."""

_EXAMPLE_ID = "example_run"
"""No slug of a property has an underscore."""

_TITLE = "What is claimed, and what was found"


def run_report(run: Run, head: RunHead | None = None) -> str:
    section_ids = evidence_ids(run)
    explorer = embedded_explorer(run)
    rows = map(_verdict_row, run.verdicts, section_ids)
    ids_by_property = {verdict.property: id_ for verdict, id_ in zip(run.verdicts, section_ids, strict=True)}
    links = []
    if run.example is not None:
        links.append(element("a", "an example", href=f"#{_EXAMPLE_ID}", data_evidence=_EXAMPLE_ID))
    untried = untried_in(run)
    body = element(
        "main",
        element("h1", run.title),
        paragraph(doc_summary(type(run.model).__doc__ or ""), "muted"),  # an inherited one describes another class
        head_markup(head or RunHead.of_all_verdicts(run), ids_by_property, links),
        warning_boxes(run.warnings),
        EMPTY if untried is None else paragraph(f"Note: {untried.text}"),
        EMPTY if run.chances is None else probability_section(run.chances),
        _example_section(run, explorer),
        _evidence_sections(run, section_ids, explorer),
        element("h2", "What was checked", id=ALL_VERDICTS_ID),
        join(map(paragraph, _scopes(run))),
        element("div", element("table", element("tbody", *rows), class_="verdicts"), class_="wide"),
        _isolated_failover(run),
        paragraph(_scope_disclaimer(run)),
        join(paragraph(f"Note: {note}") for note in run.remarks),
        _unreached_source(run.unreached),
        _cost_section(run),
        statistics_section(run, is_open=run.holds),
        EMPTY if explorer is None else explorer.markup,
    )
    return evidence_page(run.title, body, frame_scripts=explorer_scripts(explorer))


def evidence_ids(run: Run, prefix: str = "") -> list[str]:
    ids: list[str] = []
    for verdict in run.verdicts:
        name = prefix + slug(verdict.property)
        ids.append(name if name not in ids else f"{name}-{len(ids) + 1}")
    return ids


def _example_section(run: Run, explorer: EmbeddedExplorer | None) -> Markup:
    if run.example is None:
        return EMPTY
    player = trace_player(run.example.trace, f"{_EXAMPLE_ID}-data", example_caption(run.example), explorer)
    heading = element("h2", run.example.heading)
    return element("section", heading, player, class_="evidence", id=_EXAMPLE_ID, data_first=True)


def _evidence_sections(run: Run, section_ids: list[str], explorer: EmbeddedExplorer | None) -> Markup:
    """Return the sections. The first with a trace is shown first, or else the first that fails."""
    ranks = [
        (not v.counterexamples, v.trace is None, v.outcome is Outcome.HOLDS, k) for k, v in enumerate(run.verdicts)
    ]
    first = min(ranks)[-1] if ranks and run.example is None else None

    sections = []
    answers = PageAnswers()
    for k, (verdict, section_id) in enumerate(zip(run.verdicts, section_ids, strict=True)):
        heading = element("h2", verdict.property, " ", outcome_badge(verdict))
        for one_id, extra, one in numbered_runs(verdict, section_id):
            body = evidence_body(one, one_id, explorer)
            data = {"data_first": k == first and one_id == section_id, "data_answers": answers.add(one)}
            sections.append(element("section", heading, extra, body, class_="evidence", id=one_id, **data))
    return join([*sections, *answers.elements])


def _scopes(run: Run) -> list[str]:
    """If the verdicts come from several searches, name the properties of each."""
    names_by_scope: dict[str, list[str]] = {}
    for verdict in run.verdicts:
        names_by_scope.setdefault(verdict.scope, []).append(verdict.property)
    if len(names_by_scope) == 1:
        return [*names_by_scope]
    return [f"{', '.join(names)}: {scope}" for scope, names in names_by_scope.items()]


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


def _isolated_failover(run: Run) -> Markup:
    if run.isolated_failover is None:
        return EMPTY
    text = run.isolated_failover.text_in(time_unit_of(type(run.model)))
    return paragraph(f"{text[0].upper()}{text[1:]}.")


def _scope_disclaimer(run: Run) -> str:
    """Describe what the verdicts do not cover: other numbers of nodes, and disabled faults."""
    absent = absent_faults(run.model)
    if "n" in run.parameters:
        absent.insert(0, f"other numbers of nodes than {run.parameters['n']}")
    return f"Nothing is said here of {', '.join(absent)}." if absent else ""


def _unreached_source(unreached: Sequence[UnreachedLines]) -> Markup:
    """Return source excerpts that highlight the lines that no reachable step executed."""
    places = [(lines.file, number) for lines in unreached for number in range(lines.first, lines.last + 1)]
    if not places:
        return EMPTY
    return join([element("h3", "Lines that no reachable step ran"), source_excerpts(places, "unreached")])


def _cost_section(run: Run) -> Markup:
    """Return the message and step counts, with a run that sends the most messages."""
    if not run.costs and run.textbook is None:
        return EMPTY
    rows = [
        element("tr", element("th", c.what), element("td", describe_cost(c)), element("td", f"until {c.until}"))
        for c in run.costs
    ]
    if count := run.textbook:
        span = " to ".join(dict.fromkeys(map(str, (count.fewest, count.most))))
        cells = element("td", span), element("td", f"messages of the whole run, if {count.ASSUMPTIONS}")
        rows.insert(0, element("tr", element("th", "textbook"), *cells))

    longest = None if run.most_messages is None else run.most_messages.most.trace
    picture = EMPTY
    if longest is not None:
        picture = element("details", element("summary", "A run with the most messages"), Markup(sequence_svg(longest)))

    return join([element("h3", "How many messages and steps"), element("table", *rows), picture])


def statistics_section(run: Run, is_open: bool = False) -> Markup:
    """Return the state space and per-rule statistics, collapsed unless ``is_open``."""
    if run.figures is None and not run.rules:
        return EMPTY

    stats = run.figures
    if stats is None:
        title = "What the rules did"
        totals = EMPTY
    else:
        complete = "explored completely" if stats.complete else "explored in part"
        title = f"{plural(stats.states, stats.unit)}, {plural(stats.transitions, 'step')}, {complete}"
        totals = _statistics_paragraph(stats)

    table = _rules_table(run.rules) if run.rules else ""
    return element("details", element("summary", title), totals, table, class_="for-print", open=is_open)


def _statistics_paragraph(stats: Statistics) -> Markup:
    parts = [
        f"{plural(stats.initial, 'initial state')}" if stats.initial > 1 else "",
        f"depth {format_count(stats.depth)}",
        f"{plural(stats.terminal, 'state')} without any step",
        f"{format_count(stats.quiescent)} quiescent",
        f"{plural(stats.bits, 'bit')} a state" if stats.bits else "",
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
            element("td", f"{plural(rule.enabled, 'state')}", class_="number"),
            element("td", format_count(rule.taken), class_="number"),
            element("td", format_count(rule.fresh), class_="number"),
            element("td", _rule_place(rule.position), class_="muted"),
        )
        for rule in rules
    ]
    return element("div", element("table", element("thead", head), element("tbody", *rows)), class_="wide")


def _rule_place(position: Position | None) -> Markup:
    if position is None or is_conclave_file(position.file):
        return EMPTY
    return element("code", format_position(position))


def suite_report(rows: Sequence[SuiteRow], unchecked: str = "") -> str:
    """Return the page, with unexpected results highlighted and explained."""
    properties = property_names(rows)
    ids = [evidence_ids(row.run, f"{k + 1}-") if row.run is not None else [] for k, row in enumerate(rows)]

    explorers = _explorers(rows)
    first_id = _first_shown(rows, ids)
    body = element(
        "main",
        element("h1", _TITLE),
        paragraph(join_clauses(suite_summary(rows), unchecked), "reason"),
        warning_boxes(suite_warnings(rows)),
        _matrix(rows, properties, ids),
        _matrix_legend(rows),
        *(lazy_sections(contents, first_id) for contents in map(_contents, rows, ids, explorers)),
        *(explorer.markup for explorer in explorers if explorer is not None),
    )
    return evidence_page(_TITLE, body, frame_scripts=explorer_scripts(*explorers))


def _explorers(rows: Sequence[SuiteRow]) -> list[EmbeddedExplorer | None]:
    """Return each row's explorer. Only the first few unexpected rows embed a page."""
    embedded = [k for k, row in enumerate(rows) if not row.as_expected][:_MAX_EMBEDDED_MODELS]
    return [
        None if row.run is None else embedded_explorer(row.run, f"explorer-{k + 1}", embed_page=k in embedded)
        for k, row in enumerate(rows)
    ]


def _matrix(rows: Sequence[SuiteRow], properties: list[str], ids: list[list[str]]) -> Markup:
    head = element("tr", element("th", "configuration"), *(element("th", name, scope="col") for name in properties))
    ids_of = dict(zip(map(id, rows), ids, strict=True))
    bodies = []
    for model, model_rows in group_by_model(rows):
        band = element("tr", element("th", model, colspan=len(properties) + 1, class_="algorithm"))
        lines = [_matrix_row(row, properties, ids_of[id(row)]) for row in model_rows]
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
    steps = EMPTY
    if verdict.trace is not None:
        steps = element("div", _describe_length(verdict.trace), class_="muted small")

    differences = row.differences_of(verdict.property)
    notes = join(element("div", f"≠ {text}", class_="difference") for text in differences)
    hint = row.because.get(verdict.property) or verdict.reason or verdict.vacuous or verdict.scope
    badge = outcome_badge(verdict, href=f"#{section_id}", expected=not differences, title=hint)
    return element("td", badge, steps, notes, data_evidence=section_id)


def _describe_length(trace: Trace) -> str:
    if not len(trace):
        return "from the start"
    steps = plural(len(trace), "step")
    return f"in {steps}" if trace.loop_start is None else f"a loop, {steps}"


def _matrix_legend(rows: Sequence[SuiteRow]) -> Markup:
    seen = dict.fromkeys(verdict.outcome for row in rows for verdict in row.verdicts)
    meaning = {
        Outcome.HOLDS: "in every run",
        Outcome.VIOLATED: "follow the link to the run that breaks it; red where nobody expected that",
        Outcome.UNKNOWN: "not decided",
        Outcome.MODEL_ERROR: "the model itself goes wrong",
    }

    parts = [element("span", outcome_badge(o, expected=True), " ", text) for o, text in meaning.items() if o in seen]
    if any(verdict.bounded_by for row in rows for verdict in row.verdicts):
        parts.append(element("span", outcome_badge(Outcome.HOLDS, sign=BOUNDED_SIGN), " within the limits named"))
    if any(not row.as_expected for row in rows):
        parts.append(element("span", element("span", "≠", class_="difference"), " differs from what is expected"))
    return element("div", *parts, class_="legend")


def _contents(row: SuiteRow, ids: list[str], explorer: EmbeddedExplorer | None) -> dict[str, tuple[Markup, Markup]]:
    """Return the heading and body of each cell's section. A trace that several share is drawn once and linked."""
    contents = {}
    drawn: dict[tuple[object, ...], tuple[str, str]] = {}  # for each trace, the section that draws it
    for verdict, section_id in zip(row.verdicts, ids, strict=True):
        same_run = None
        if verdict.trace is not None:
            key = (verdict.trace.initial, *verdict.trace.names, verdict.trace.loop_start)
            same_run = drawn.get(key)
            drawn.setdefault(key, (section_id, verdict.property))

        badge = outcome_badge(verdict, expected=not row.differences_of(verdict.property))
        heading = element("h2", f"{row.title}: {verdict.property} ", badge)
        details = _expectation_details(row, verdict)
        contents[section_id] = heading, evidence_body(verdict, section_id, explorer, extra=details, same_run=same_run)
    return contents


def _expectation_details(row: SuiteRow, verdict: Verdict) -> Markup:
    expected = row.expected.get(verdict.property, Outcome.HOLDS)
    differences = row.differences_of(verdict.property)
    notes = join(element("p", f"≠ {text}", class_="difference") for text in differences)
    if not differences and expected is not Outcome.HOLDS:
        because = row.because.get(verdict.property, "")
        reason = f", {because}" if because else ""
        notes = paragraph(f"Expected: {expected.marked}{reason}", "muted")

    statistics = EMPTY
    if row.run is not None and verdict.trace is None:
        statistics = statistics_section(row.run)

    environment = element("p", row.environment, class_="muted mono") if row.environment else ""
    return join([environment, notes, statistics])


def _first_shown(rows: Sequence[SuiteRow], ids: list[list[str]]) -> str:
    """Return the id of the section to show first, preferring differences and then verdicts with a trace."""
    ranks = {
        section_id: (not row.differences_of(verdict.property), verdict.trace is None, k, verdict.property)
        for k, row in enumerate(rows)
        for verdict, section_id in zip(row.verdicts, ids[k], strict=True)
    }
    return min(ranks, key=ranks.__getitem__, default="")
