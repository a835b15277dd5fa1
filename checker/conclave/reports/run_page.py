"""``--report FILE.html`` of one run: the verdicts, and the evidence for each, in one self-contained page."""

from __future__ import annotations

import inspect
import linecache
from collections.abc import Sequence
from itertools import groupby

from conclave.base.errors import Position
from conclave.base.numerals import grouped, plural
from conclave.reports.chances_section import chances_section
from conclave.reports.evidence import chip, evidence_section, mark
from conclave.reports.markup import NOTHING, Markup, element, join
from conclave.reports.page import page, paragraph, slug, warning_boxes
from conclave.reports.quantity_words import cost_words, extremes
from conclave.reports.resources import resource
from conclave.reports.sequence.svg import sequence_svg
from conclave.reports.standalone.in_report import Explorer, explorer_of, scripts_of
from conclave.runs.coverage import UnreachedLines
from conclave.runs.environment import absent_faults
from conclave.runs.verdict import Figures, Outcome, RuleFigures, Run, Verdict
from conclave.runs.words import doc_words, place_words


def report_script() -> str:
    """The script of a report."""
    return resource("player.js") + resource("report.js")


def run_report(run: Run) -> str:
    """The page about a run."""
    identities, explorer = evidence_ids(run), explorer_of(run)
    body = element(
        "main",
        element("h1", run.title),
        paragraph(_summary(run), "muted"),
        element("nav", *(chip(*one) for one in zip(run.verdicts, identities, strict=True)), class_="chips"),
        warning_boxes(run.warnings),
        NOTHING if run.chances is None else chances_section(run.chances),
        _evidence(run, identities, explorer),
        element("h2", "What was checked"),
        join(paragraph(scope) for scope in dict.fromkeys(verdict.scope for verdict in run.verdicts)),
        _verdict_table(run, identities),
        paragraph(_beyond(run)),
        join(paragraph(f"Note: {note}") for note in run.remarks),
        _unreached_source(run.unreached),
        _costs(run),
        run_figures(run, is_open=run.holds),
        NOTHING if explorer is None else explorer.markup,
    )
    return page(f"{run.title}: Conclave", body, report_script(), framed=scripts_of(explorer))


def evidence_ids(run: Run, prefix: str = "") -> list[str]:
    """For each verdict the id of its section; all differ."""
    found: list[str] = []
    for verdict in run.verdicts:
        name = prefix + slug(verdict.property)
        found.append(name if name not in found else f"{name}-{len(found) + 1}")
    return found


def _first_shown(run: Run) -> int:
    """The verdict that is in view when the page opens: the first with a run to look at, else the first that fails."""
    ranks = [(v.trace is None, v.outcome is Outcome.HOLDS, k) for k, v in enumerate(run.verdicts)]
    return min(ranks)[2] if ranks else 0


def _evidence(run: Run, identities: list[str], explorer: Explorer | None) -> Markup:
    """A section for each verdict."""
    first = _first_shown(run)
    return join(
        evidence_section(verdict, identity, first=k == first, explorer=explorer)
        for k, (verdict, identity) in enumerate(zip(run.verdicts, identities, strict=True))
    )


def _verdict_table(run: Run, identities: list[str]) -> Markup:
    """The verdicts of a run, each a link to its evidence."""
    rows = [_verdict_row(v, identity) for v, identity in zip(run.verdicts, identities, strict=True)]
    return element("div", element("table", element("tbody", *rows), class_="verdicts"), class_="wide")


def _verdict_row(verdict: Verdict, identity: str) -> Markup:
    words = verdict.reason or doc_words(verdict.doc)
    if verdict.vacuous:
        words = f"{words} (vacuously: {verdict.vacuous})"
    return element(
        "tr",
        element("td", mark(verdict, href=f"#{identity}")),
        element("th", element("a", verdict.property, href=f"#{identity}"), scope="row"),
        element("td", words),
        data_evidence=identity,
    )


def _summary(run: Run) -> str:
    return doc_words(inspect.getdoc(type(run.model)) or "")


def _beyond(run: Run) -> str:
    """What the verdicts do not speak of: other sizes, and faults that could not happen here."""
    absent = absent_faults(run.model)
    if "n" in run.parameters:
        absent.insert(0, f"other numbers of nodes than {run.parameters['n']}")
    return f"Nothing is said here of {', '.join(absent)}." if absent else ""


def _unreached_source(unreached: Sequence[UnreachedLines]) -> Markup:
    """The lines that no reachable step ran, marked among the lines around them."""
    excerpts = []
    for file, ranges in groupby(unreached, key=lambda lines: lines.file):
        marked = {number for lines in ranges for number in range(lines.first, lines.last + 1)}
        shown = sorted({near for number in marked for near in range(max(1, number - 3), number + 2)})
        for _, consecutive in groupby(enumerate(shown), key=lambda pair: pair[1] - pair[0]):
            numbers = [number for _, number in consecutive]
            rows = [
                element(
                    "span",
                    element("span", str(number), class_="number"),
                    linecache.getline(file, number).rstrip(),
                    class_="code-line unreached" if number in marked else "code-line",
                )
                for number in numbers
            ]
            place = paragraph(place_words(Position(file, min(marked.intersection(numbers)), 1)), "muted")
            excerpts.append(element("div", place, element("pre", *rows), class_="source"))
    return join([element("h3", "Lines that no reachable step ran"), *excerpts]) if excerpts else NOTHING


def _costs(run: Run) -> Markup:
    """How many messages and steps runs take, and a run that takes the most messages."""
    if not run.costs:
        return NOTHING
    rows = [
        element("tr", element("th", cost.what), element("td", cost_words(cost)), element("td", f"until {cost.until}"))
        for cost in run.costs
    ]
    longest = next((bound.trace for words, bound in extremes(run.costs) if words == "maximum of messages"), None)
    shown = "" if longest is None else Markup(sequence_svg(longest))
    picture = element("details", element("summary", "A run with the most messages"), shown) if shown else ""
    return join([element("h3", "How many messages and steps"), element("table", *rows), picture])


def run_figures(run: Run, is_open: bool = False) -> Markup:
    """The size of the state space and what each rule did, folded away unless ``is_open``."""
    if run.figures is None and not run.rules:
        return NOTHING
    words = _size(run.figures) if run.figures is not None else "What the rules did"
    table = _rules_table(run.rules) if run.rules else ""
    return element("details", element("summary", words), _figures(run.figures), table, class_="for-print", open=is_open)


def _size(figures: Figures) -> str:
    complete = "explored completely" if figures.complete else "explored in part"
    return f"{grouped(figures.states)} states, {grouped(figures.transitions)} steps, {complete}"


def _figures(figures: Figures | None) -> Markup:
    if figures is None:
        return NOTHING
    parts = [
        f"{grouped(figures.initial)} initial states" if figures.initial > 1 else "",
        f"depth {grouped(figures.depth)}",
        f"{plural(figures.terminal, 'state')} without any step",
        f"{grouped(figures.quiescent)} quiescent",
        f"{figures.bits} bits a state" if figures.bits else "",
        f"{figures.memory / 2**20:.1f} MiB",
        f"{figures.seconds:.2f} s searching, {figures.total:.2f} s in all",
    ]
    return element("p", ", ".join(part for part in parts if part), class_="muted")


def _rules_table(rules: tuple[RuleFigures, ...]) -> Markup:
    head = element("tr", *(element("th", text) for text in ("rule", "possible in", "taken", "found new states", "")))
    rows = [
        element(
            "tr",
            element("td", element("code", rule.name), " (fault)" if rule.is_fault else ""),
            element("td", f"{grouped(rule.enabled)} states", class_="number"),
            element("td", grouped(rule.taken), class_="number"),
            element("td", grouped(rule.fresh), class_="number"),
            element("td", element("code", place_words(rule.position)) if rule.position else "", class_="muted"),
        )
        for rule in rules
    ]
    return element("div", element("table", element("thead", head), element("tbody", *rows)), class_="wide")
