"""The counterexamples of ``--counterexamples`` in a report: a section for each, with links to the others."""

from conclave.command.reports.markup import EMPTY, Markup, element, join
from conclave.command.reports.page import paragraph
from conclave.semantics.results.verdict import Verdict


def numbered_runs(verdict: Verdict, section_id: str) -> list[tuple[str, Markup, Verdict]]:
    """Return the id, the list of links and the verdict of each section about a property."""
    listed = verdict.counterexamples
    if listed is None:
        return [(section_id, EMPTY, verdict)]

    ids = [section_id, *(f"{section_id}--{k + 1}" for k in range(1, len(listed.found)))]
    runs = dict(zip(ids, listed.found, strict=True))

    def links(current: str) -> Markup:
        items = (
            element("strong", one.difference) if one_id == current else element("a", one.difference, href=f"#{one_id}")
            for one_id, one in runs.items()
        )
        return join([element("ol", *(element("li", item) for item in items)), paragraph(listed.conclusion, "muted")])

    return [(one_id, links(one_id), one.verdict) for one_id, one in runs.items()]
