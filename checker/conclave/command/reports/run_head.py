"""The head of a report: the main verdicts, and their common scope. ``command/show_head.py`` chooses its words."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from conclave.base.numerals import plural
from conclave.command.reports.evidence import property_chip
from conclave.command.reports.markup import EMPTY, Markup, element, join
from conclave.semantics.results.verdict import BOUNDED_SIGN, Outcome, Run, Verdict

ALL_VERDICTS_ID = "all_verdicts"
"""No slug of a property has an underscore."""
_STYLES = {BOUNDED_SIGN: "holds"} | {outcome.sign: outcome.value.replace(" ", "-") for outcome in Outcome}


class HeadRow(NamedTuple):
    """One or more verdicts, and what is said of them. A property that is not checked has only its name."""

    subjects: Sequence[Verdict | str]
    words: str


class OverviewRow(NamedTuple):
    sign: str
    title: str
    words: str


class Overview(NamedTuple):
    """The checks of a command that makes several, what it has tried as a remedy, and the check that the page is of."""

    checks: Sequence[OverviewRow]
    remedies: Sequence[OverviewRow]
    detailed: str


@dataclass(frozen=True)
class RunHead:
    """``scope`` has the label and the text of each line below the rows, such as "covered"."""

    rows: Sequence[HeadRow]
    scope: Sequence[tuple[str, str]] = ()
    overview: Overview | None = None

    @classmethod
    def of_all_verdicts(cls, run: Run) -> RunHead:
        return cls([HeadRow([verdict], verdict.outcome.value + verdict.qualifier) for verdict in run.verdicts])


def head_markup(head: RunHead, section_ids: Mapping[str, str], links: Sequence[Markup] = ()) -> Markup:
    """``section_ids`` has the section of each verdict of the run, and ``links`` lead to other sections."""
    shown = [one for row in head.rows for one in row.subjects if isinstance(one, Verdict)]
    if hidden := len(section_ids) - len(shown):
        links = [*links, element("a", plural(hidden, "further check"), href=f"#{ALL_VERDICTS_ID}")]

    rows = element("ul", *(_row(row, section_ids) for row in head.rows))
    scope = [element("div", element("dt", label), element("dd", text)) for label, text in head.scope]
    further = element("div", *links, class_="chips") if links else EMPTY
    verdicts = element("nav", rows, element("dl", *scope) if scope else EMPTY, further, class_="head")
    return verdicts if head.overview is None else join([_overview(head.overview), verdicts])


def _overview(overview: Overview) -> Markup:
    def item(row: OverviewRow) -> Markup:
        chip = element("span", f"{row.sign} {row.title}", class_=f"mark {_STYLES.get(row.sign, 'unknown')}")
        return element("li", element("span", chip, class_="chips"), " ", element("span", row.words))

    rows = element("ul", *map(item, (*overview.checks, *overview.remedies)))
    return join([element("div", rows, class_="head"), element("h2", f'The row "{overview.detailed}"')])


def _row(row: HeadRow, section_ids: Mapping[str, str]) -> Markup:
    def chip(subject: Verdict | str) -> Markup:
        if isinstance(subject, Verdict):
            return property_chip(subject, section_ids[subject.property])
        return element("span", f"{Outcome.UNKNOWN.sign} {subject}", class_="mark unknown")

    chips = element("span", join(map(chip, row.subjects)), class_="chips")
    return element("li", chips, " ", element("span", row.words), class_="joined" if row.subjects[1:] else None)
