"""The head of a report: the main verdicts, and their common scope. ``command/show_head.py`` chooses its words."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from conclave.base.numerals import plural
from conclave.command.reports.evidence import property_chip
from conclave.command.reports.markup import EMPTY, Markup, element, join
from conclave.semantics.results.verdict import Outcome, Run, Verdict

ALL_VERDICTS_ID = "all_verdicts"
"""No slug of a property has an underscore."""


class HeadRow(NamedTuple):
    """One or more verdicts, and what is said of them. A property that is not checked has only its name."""

    subjects: Sequence[Verdict | str]
    words: str


@dataclass(frozen=True)
class RunHead:
    """``scope`` has the label and the text of each line below the rows, such as "covered"."""

    rows: Sequence[HeadRow]
    scope: Sequence[tuple[str, str]] = ()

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
    return element("nav", rows, element("dl", *scope) if scope else EMPTY, further, class_="head")


def _row(row: HeadRow, section_ids: Mapping[str, str]) -> Markup:
    def chip(subject: Verdict | str) -> Markup:
        if isinstance(subject, Verdict):
            return property_chip(subject, section_ids[subject.property])
        return element("span", f"{Outcome.UNKNOWN.sign} {subject}", class_="mark unknown")

    chips = element("span", join(map(chip, row.subjects)), class_="chips")
    return element("li", chips, " ", element("span", row.words), class_="joined" if row.subjects[1:] else None)
