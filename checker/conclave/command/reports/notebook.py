"""Renders verdicts and traces in Jupyter notebooks, with the report's diagrams but no script.

A notebook's theme may differ from the browser's, and notebooks strip styles from untrusted output. Diagrams are
therefore embedded as images and always use the light theme.
"""

import base64
from collections.abc import Sequence

from conclave.command.reports.evidence import outcome_badge, probability_section, trace_caption
from conclave.command.reports.false_parts import false_parts_markup
from conclave.command.reports.markup import EMPTY, Markup, element, join, resource
from conclave.command.reports.page import paragraph, warning_boxes
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.command.reports.text import trace_text
from conclave.command.reports.why_markup import why_markup
from conclave.explaining.timing.clock_rates import footnote
from conclave.hints.faults.untried import untried_in
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.display_hooks import picture_renderers, text_renderers


def run_html(run: Run) -> str:
    """Render a result compactly. Verdicts with equal outcome and reason share a row, and one diagram is open."""
    rows: dict[tuple[str, str], list[Verdict]] = {}
    for verdict in run.verdicts:
        reason = verdict.reason or verdict.vacuous or verdict.scope
        rows.setdefault((verdict.outcome.value + verdict.qualifier, reason), []).append(verdict)
    table = [_verdict_row(group, reason) for (_, reason), group in rows.items()]

    with_traces = [verdict for verdict in run.verdicts if verdict.trace is not None]
    diagrams = [
        element("details", element("summary", verdict.property), _verdict_markup(verdict), open=k == 0)
        for k, verdict in enumerate(with_traces)
    ]

    notes = [paragraph(f"Note: {note}") for note in run.remarks]
    if (untried := untried_in(run)) is not None:
        notes.append(paragraph(f"Note: {untried.text}"))
    probabilities = EMPTY if run.chances is None else probability_section(run.chances)
    verdicts = [element("strong", run.title), element("table", *table), warning_boxes(run.warnings)]
    return _with_styles(join([*verdicts, probabilities, *notes, *diagrams]))


def _verdict_row(verdicts: Sequence[Verdict], reason: str) -> Markup:
    names = element("th", ", ".join(verdict.property for verdict in verdicts))
    return element("tr", element("td", outcome_badge(verdicts[0])), names, element("td", reason))


def _verdict_markup(verdict: Verdict) -> Markup:
    trace = verdict.trace
    diagram = EMPTY
    if trace is not None:
        picture = _image(sequence_svg(trace, trace_caption(verdict), is_light=True))
        diagram = join([picture, paragraph(footnote(trace))])

    name = element("strong", verdict.property)
    return join(
        [
            element("p", outcome_badge(verdict), " ", name, " ", verdict.doc.replace("``", "")),
            paragraph(verdict.reason),
            false_parts_markup(verdict.false_parts),
            why_markup(verdict),
            diagram,
            paragraph(f"It holds vacuously: {verdict.vacuous}" if verdict.vacuous else ""),
            paragraph(f"Checked: {verdict.scope} ({verdict.engine})"),
        ]
    )


def _image(svg: str) -> Markup:
    """Embed an SVG as an image in a scrollable box that fills about half the screen."""
    source = f"data:image/svg+xml;base64,{base64.b64encode(svg.encode()).decode()}"
    picture = element("img", src=source, alt="sequence diagram", style="max-width: none")
    return element("div", picture, style="max-height: 55vh; overflow: auto")


def _with_styles(content: Markup) -> str:
    style = element("style", Markup(resource("colors.css", "marks.css", "notebook.css")))
    return element("div", style, content, class_="conclave")


# Results are defined in a package below this one, so they find their renderers through these registries.
picture_renderers.update(
    Trace=lambda trace: sequence_svg(trace, is_light=True),
    Verdict=lambda verdict: _with_styles(_verdict_markup(verdict)),
    Run=run_html,
    Chances=lambda chances: _with_styles(probability_section(chances)),
)
text_renderers.update(Trace=trace_text)
