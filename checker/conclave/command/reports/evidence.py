"""The HTML sections with evidence: the reason for a verdict, a step-by-step player for a trace, and probabilities.

``evidence_body`` is the section of one verdict, in the reports of checks, suites and faults. Its main part is
``trace_player``. The page lays nothing out itself: the diagram is drawn here in up to four variants, for a desktop and
a phone, whole and folded, and the states are embedded as JSON. ``player.js`` only shows one variant and the state at
the selected step. A trace of programs gets the player of ``timeline/page.py`` instead.
"""

from collections.abc import Mapping, Sequence
from functools import partial

from conclave.base.numerals import in_units
from conclave.command.reports.failed_proof import failed_proof_markup
from conclave.command.reports.false_parts import false_parts_markup
from conclave.command.reports.flow import MessageFlow, idle_steps, message_flow
from conclave.command.reports.folding import routine_steps
from conclave.command.reports.markup import EMPTY, Markup, compressed_markup, element, embedded_json, join, resource
from conclave.command.reports.page import html_page, paragraph
from conclave.command.reports.run_words import describe_irrelevant_steps
from conclave.command.reports.sequence.layout import DESKTOP_WIDTH, PHONE_WIDTH
from conclave.command.reports.sequence.svg import draw_sequence
from conclave.command.reports.standalone.standalone_page import EmbeddedExplorer
from conclave.command.reports.text import probability_rows, trace_text
from conclave.command.reports.timeline.page import timeline_player
from conclave.command.reports.trace_data import trace_data
from conclave.command.reports.why_markup import deciding_source, why_markup
from conclave.explaining.run_ending import describe_loop
from conclave.explaining.timing.clock_rates import footnote
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.probabilistic_results import Chances, Distribution, format_percent, format_rounded
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import doc_summary, format_position

UNKNOWN_ID = "«section-id»"
"""Stands for the id of a section, which the process of a row of faults does not know. Escaping keeps it."""
_MIN_FOLDED_STEPS = 2
_AUTO_FOLD_STEPS = 16
"""Longer traces start out folded if they have irrelevant steps."""
_MAX_PHONE_STEPS = 500
"""A phone scrolls the wide diagram of a longer run, since a narrow one takes three times as long to lay out."""
WIDTH = 480
HEIGHT = 140
MARGIN = 36
MAX_BARS = 60
PALE_BARS_NOTE = "; pale: with the best scheduler"


def evidence_page(title: str, body: Markup, style: str = "", frame_scripts: Sequence[str] = ()) -> str:
    """Return a page that shows one section of evidence at a time."""
    script = resource("player.js", "timeline/timeline.js", "answers.js", "report.js")
    style = resource("timeline/timeline.css", "answers.css") + style
    return html_page(f"{title}: Conclave", body, script, style=style, frame_scripts=frame_scripts)


def lazy_sections(contents: Mapping[str, tuple[Markup, Markup]], first_id: str) -> Markup:
    """Return a section for each id, heading and body. The bodies are compressed together, until first viewed."""
    if not contents:
        return EMPTY

    bundle = f"bundle-{next(iter(contents))}"
    sections = []
    bodies = []
    for id_, (heading, body) in contents.items():
        loading = {"data_first": id_ == first_id, "data_bundle": bundle}
        sections.append(element("section", heading, class_="evidence", id=id_, **loading))
        bodies.append(element("div", Markup(body.replace(UNKNOWN_ID, id_)), data_of=id_))
    return join([*sections, element("div", compressed_markup(join(bodies)), id=bundle, hidden=True)])


def outcome_badge(
    verdict: Verdict | Outcome,
    href: str | None = None,
    expected: bool = False,
    title: str | None = None,
    sign: str = "",
) -> Markup:
    """Return a badge for the outcome. An ``expected`` outcome is never styled as an alarm.

    sign: that of a row or a cell, which its outcome does not tell.
    """
    outcome = verdict.outcome if isinstance(verdict, Verdict) else verdict
    style = _mark_style(outcome)
    text = f"{sign or outcome.sign} {outcome.value}"
    if expected:
        style += " expected"
    if isinstance(verdict, Verdict):
        text = f"{verdict.sign} {outcome.value}{verdict.qualifier}"
        if verdict.vacuous:
            style += " vacuous"
        if verdict.bounded_by:
            style += " bounded"

    return element("a" if href else "span", text, class_=style, href=href, title=title)


def _mark_style(outcome: Outcome) -> str:
    return f"mark {outcome.value.replace(' ', '-')}"


def property_chip(verdict: Verdict, section_id: str) -> Markup:
    """Return a link to the evidence, labeled with the property and its sign. The caller adds the qualifiers."""
    style = _mark_style(verdict.outcome)
    text = f"{verdict.sign} {verdict.property}"
    title = verdict.outcome.value + verdict.limit_qualifier
    if verdict.vacuous:
        style += " vacuous"
        title += f", but vacuously: {verdict.vacuous}"

    return element("a", text, class_=style, href=f"#{section_id}", title=title, data_evidence=section_id)


def evidence_body(
    verdict: Verdict,
    section_id: str,
    explorer: EmbeddedExplorer | None = None,
    extra: Markup = EMPTY,
    same_run: tuple[str, str] | None = None,
) -> Markup:
    """Return the body of a verdict's section.

    explorer: lets the reader branch off from the trace.
    extra: markup to insert after the reason.
    same_run: the id and the property of a section that already draws this trace.
    """
    position = element("code", format_position(verdict.position)) if verdict.position else None
    trace_view: Markup = EMPTY
    player_id = section_id
    if same_run:
        player_id, owner = same_run
        trace_view = element("p", "The run is the same as for ", element("a", owner, href=f"#{player_id}"), ".")
    elif verdict.trace is not None:
        trace_view = trace_player(verdict.trace, f"{section_id}-data", trace_caption(verdict), explorer)
    elif verdict.failed_proof is not None:
        trace_view = failed_proof_markup(verdict.failed_proof)

    return join(
        [
            paragraph(doc_summary(verdict.doc), "muted"),
            paragraph(verdict.reason, "reason"),
            false_parts_markup(verdict.false_parts),
            why_markup(verdict, player_id),
            extra,
            element("p", position, class_="muted") if position and verdict.trace is None else "",
            paragraph(f"It holds vacuously: {verdict.vacuous}" if verdict.vacuous else ""),
            paragraph(f"Certificate: {verdict.certificate}" if verdict.certificate else ""),
            trace_view,
            deciding_source(verdict),
            paragraph(f"Checked: {verdict.scope} ({verdict.engine})" if verdict.scope else "", "muted"),
        ]
    )


def trace_caption(verdict: Verdict) -> str:
    """Return the caption under the last step of the verdict's trace."""
    trace = verdict.trace
    if trace is None:
        return ""
    if verdict.outcome is Outcome.MODEL_ERROR:
        return "✗ model error"
    if trace.loop_start is not None:
        return describe_loop(trace)
    if verdict.has_witness:
        return f"✓ {verdict.property}: reached here"
    return f"✗ {verdict.property} violated here" if verdict.outcome is Outcome.VIOLATED else ""


def trace_player(trace: Trace, data_id: str, caption: str, explorer: EmbeddedExplorer | None = None) -> Markup:
    """Return the diagram and state panel of a trace. The trace's JSON is embedded under the id ``data_id``."""
    if timeline := Narrator.of(trace.model).timeline(trace):
        return timeline_player(timeline, data_id, caption, explorer.data(trace) if explorer else None)

    flow = message_flow(trace)
    routine = routine_steps(flow) if Traits.of(trace.model).holds_objects else frozenset[int]()
    idle = routine or idle_steps(flow) | trace.aside | frozenset(range(1, trace.beginning + 1))
    can_fold = len(idle) >= _MIN_FOLDED_STEPS
    is_folded = can_fold and bool(trace.beginning or ((trace.aside or routine) and len(trace) > _AUTO_FOLD_STEPS))

    # Every variant is drawn in advance; the page only chooses which one to show.
    variants = [(frozenset[int](), "whole")]
    if can_fold:
        variants.append((idle, "short"))
    devices = [(DESKTOP_WIDTH, "desk"), (PHONE_WIDTH, "phone")]
    if len(trace) > _MAX_PHONE_STEPS:
        devices = [(DESKTOP_WIDTH, "any")]
    pictures = []
    for folded, name in variants:
        for width, device in devices:
            drawing = draw_sequence(flow, caption, folded=folded, max_width=width)
            is_hidden = is_folded != (name == "short")
            pictures.append(element("div", drawing.head, drawing.body, class_=f"{name} {device}", hidden=is_hidden))
    diagram = element("div", *pictures, class_="diagram", tabindex=0)

    checkbox = _fold_checkbox(len(idle), is_folded, bool(routine), bool(trace.beginning)) if can_fold else ""
    pale = paragraph(f"Pale: {describe_irrelevant_steps(trace)}." if trace.aside else "", "muted")
    figure = element("div", diagram, checkbox, _legend(flow), pale, paragraph(footnote(trace), "muted"))
    player = element("div", figure, element("div", class_="panel"), class_="player", data_source=data_id)

    text = element("pre", trace_text(trace), class_="words")
    printable = element("details", element("summary", "The run in words"), text, class_="for-print")

    data = trace_data(flow)
    if explorer is not None:
        data = data | {"explorer": explorer.data(trace)}
    return element("div", player, printable, embedded_json(data_id, data))


def _fold_checkbox(steps: int, is_folded: bool, is_routine: bool, has_beginning: bool) -> Markup:
    box = element("input", type="checkbox", class_="fold-box", checked=is_folded)
    settling = "lead to the settled cluster, " if has_beginning else ""
    which = "routine steps" if is_routine else f"steps that {settling}change nothing or have no part in this"
    return element("label", box, f" fold the {steps} {which}", class_="fold")


def _legend(flow: MessageFlow) -> Markup:
    fates = {arrow.outcome.value for arrow in flow.arrows}
    band = partial(element, "rect", x=8, y=1, width=12, height=14, rx=3)
    lane = partial(element, "line", x1=14, x2=14, y1=0, y2=16)
    shaft = element("path", class_="shaft", d="M0,8 H20")
    cross = element("path", class_="cross", d="M16,4 l8,8 m0,-8 l-8,8")

    symbols = (
        (flow.leading, "leads", band(class_="band")),
        (any(map(flow.rivalries, flow.leading)), "two lead at once", band(class_="band rivals")),
        (flow.down, "down", lane(class_="lane-down")),
        (flow.paused, "paused or suspended" if suspends_of(flow.trace.model) else "paused", lane(class_="lane-paused")),
        (fates & {"lost", "dropped", "vanished"}, "message lost", element("g", shaft, cross, class_="lost")),
        ("underway" in fates, "still on its way", element("g", shaft, class_="underway")),
    )

    picture = partial(element, "svg", class_="sequence", width=28, height=16, viewBox="0 0 28 16", aria_hidden="true")
    entries = [element("span", picture(shape), " ", text) for is_used, text, shape in symbols if is_used]
    keys = element("span", element("kbd", "←"), " ", element("kbd", "→"), " or a click: step by step", class_="keys")
    return element("div", *entries, keys, class_="legend")


def probability_section(result: Chances) -> Markup:
    quantities = probability_rows(result)
    rows = [element("tr", element("th", name, scope="row"), element("td", text)) for name, text in quantities]
    plot = EMPTY if result.distribution is None else distribution_svg(result.distribution)
    return element("section", element("table", element("tbody", *rows), class_="verdicts"), plot, class_="wide")


def _bars(distribution: Distribution) -> list[Markup]:
    """Return a pair of bars for each sampled round, and the labels under some of them."""
    worst = distribution.worst
    best = distribution.best
    stride = -(-len(worst) // MAX_BARS)  # rounded up
    samples = [(k, worst[k], best[k]) for k in range(stride, len(worst), stride)]
    if (distribution.quantile or 0) >= len(worst):
        samples = list(distribution.marks)

    width = WIDTH / max(len(samples), 1)
    bars: list[Markup] = []
    for i, (k, lower, upper) in enumerate(samples):
        left = MARGIN + i * width
        low = f"{format_percent(lower)}%"
        high = f"{format_percent(upper)}%"
        text = low if low == high else f"{low} to {high}"
        title = element("title", f"at most {in_units(k, distribution.what)}: {text}")
        pale = _bar(left, width, float(upper), "var(--accent-soft)")
        bars.append(element("g", title, pale, _bar(left, width, float(lower))))

        label_count = 10 if samples[-1][0] < 10**4 else 4  # long numbers need more room
        if i % max(len(samples) // label_count, 1) == 0:
            bars.append(_text(left + width / 2, HEIGHT + 24, format_rounded(k), "middle"))

    return bars


def distribution_svg(distribution: Distribution) -> Markup:
    """Plot the fraction of runs that have ended by each round, under the worst-case and best-case schedulers."""
    bars = _bars(distribution)
    grid = [
        element("path", d=f"M{MARGIN} {10 + HEIGHT * (1 - p):.0f}h{WIDTH}", stroke="var(--line)", stroke_width=0.5)
        for p in (0, 0.5, 1)
    ]
    axis_labels = [_text(MARGIN - 4, 14 + HEIGHT * (1 - p), f"{p:.0%}", "end") for p in (0, 0.5, 1)]

    pairs = zip(distribution.worst, distribution.best, strict=True)
    is_same = all(f"{float(a):.3f}" == f"{float(b):.3f}" for a, b in pairs)
    note = "" if is_same else PALE_BARS_NOTE
    caption = _text(MARGIN + WIDTH / 2, HEIGHT + 40, f"over after so many {distribution.what}{note}", "middle")

    view_box = f"0 0 {MARGIN + WIDTH + 8} {HEIGHT + 46}"
    label = f"which part of all runs is over after so many {distribution.what}"
    style = "max-width: 40em; font: 11px sans-serif"
    shapes = join([*grid, *bars, *axis_labels, caption])
    return element("svg", shapes, viewBox=view_box, role="img", aria_label=label, style=style)


def _bar(left: float, width: float, fraction: float, color: str = "var(--accent)") -> Markup:
    top = 10 + HEIGHT * (1 - fraction)
    return element("rect", x=left + width * 0.1, y=top, width=width * 0.8, height=HEIGHT * fraction, fill=color)


def _text(x: float, y: float, text: object, anchor: str) -> Markup:
    return element("text", text, x=x, y=y, text_anchor=anchor, fill="var(--muted)")
