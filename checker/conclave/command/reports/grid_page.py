"""The HTML report of ``conclave run`` with ranges or several models: the table, and the evidence of each cell."""

from collections.abc import Iterator, Mapping, Sequence

from conclave.command.reports.count_charts import count_charts
from conclave.command.reports.evidence import evidence_page, lazy_sections, outcome_badge
from conclave.command.reports.fault_page import render_evidence
from conclave.command.reports.markup import Markup, element, join, resource
from conclave.command.reports.page import paragraph, slug
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.regression.suites.grid import NOT_CHECKED, Cell, Grid, cells_of

_STYLE = """
.grid { overflow-x: auto; margin: 10px 0; }
.grid td, .grid th { padding: 4px 8px; white-space: nowrap; }
.grid .current { background: var(--accent-soft); }
.grid .first { border-top: 1px solid var(--line); }
.grid th[scope="row"] { position: sticky; left: 0; background: var(--paper); }
.grid th[scope="row"] a { display: block; width: max-content; max-width: 40vw;
  white-space: normal; overflow-wrap: anywhere; }
.curve-keys { gap: 2px 18px; }
.curve.dot { stroke-width: 8; stroke-linecap: round; }
.regions { margin-bottom: 14px; }
@media (max-width: 600px) {
  .grid .property { writing-mode: sideways-lr; vertical-align: middle; }
  .grid .word { display: none; }
  .grid .first td, .grid .further td { padding: 4px; }
}
"""


def grid_report(
    title: str,
    grids: Sequence[Grid],
    properties: Sequence[str],
    columns: Sequence[Sequence[str]],
    remarks: Sequence[str],
) -> str:
    """Return the page.

    properties: those that have a column, if there are several models.
    columns: the headings of further columns, such as counts of messages, and the figures of each cell.
    """
    cells = cells_of(grids)
    ids = {cell.name: f"cell-{k}" for k, cell in enumerate(cells, 1)}
    first = next(filter(None, (grid.at_border() for grid in grids)), cells[0])
    rows = _list_rows(cells, ids, properties, columns) if len(grids) > 1 or columns else _grid_rows(grids[0], ids)
    body = element(
        "main",
        element("h1", title),
        element("div", element("table", element("tbody", *rows)), class_="grid"),
        count_charts(cells),
        *(paragraph(remark, "muted") for remark in remarks),
        *(lazy_sections(_contents(cell, ids[cell.name]), ids[first.name]) for cell in cells),
    )
    return evidence_page(title, body, resource("settings.css", "failover.css") + _STYLE)


def _head(properties: Sequence[str], others: Sequence[str]) -> Markup:
    marks = (element("th", name, scope="col", class_="property") for name in properties)
    return element("tr", element("td"), *marks, *(element("th", heading, scope="col") for heading in others))


def _grid_rows(grid: Grid, ids: Mapping[str, str]) -> Iterator[Markup]:
    yield _head((), grid.columns)
    for label, row in grid.rows.items():
        yield element("tr", element("th", label, scope="row"), *(_table_cell(cell, ids[cell.name]) for cell in row))


def _list_rows(
    cells: Sequence[Cell], ids: Mapping[str, str], properties: Sequence[str], columns: Sequence[Sequence[str]]
) -> Iterator[Markup]:
    """Yield a row for each cell. Without columns for the properties, one badge stands for all."""
    yield _head(properties or [""], next(iter(columns), ()))
    above = None
    for cell, figures in zip(cells, columns[1:] or [()] * len(cells), strict=True):
        cell_id = ids[cell.name]
        yield element(
            "tr",
            element("th", element("a", cell.name, href=f"#{cell_id}"), scope="row"),
            *([_mark(cell, cell_id, name) for name in properties] or [_table_cell(cell, cell_id)]),
            *(element("td", figure) for figure in figures),
            class_="further" if cell.heading == above else "first",
            data_evidence=cell_id,
        )
        above = cell.heading


def _mark(cell: Cell, cell_id: str, name: str) -> Markup:
    """The mark of a failure leads to its counterexample."""
    mark = cell.mark(name)
    if mark is None:
        return element("td", NOT_CHECKED)
    sign, outcome = mark
    failure = next((k for k, verdict in enumerate(cell.failures) if verdict.property == name), 0)
    word = element("span", f" {outcome.value}", class_="word")
    link = element("a", sign, word, class_=f"mark {slug(outcome.value)}", href=f"#{_section_id(cell_id, failure)}")
    return element("td", link)


def _table_cell(cell: Cell, cell_id: str) -> Markup:
    links = (
        element("div", element("a", one.property, href=f"#{_section_id(cell_id, k)}"))
        for k, one in enumerate(cell.failures)
    )
    badge = outcome_badge(cell.outcome, href=f"#{cell_id}", sign=cell.sign)
    return element("td", badge, cell.figure, *links, data_evidence=cell_id)


def _section_id(cell_id: str, failure: int) -> str:
    return f"{cell_id}-{failure + 1}" if failure else cell_id


def _contents(cell: Cell, cell_id: str) -> dict[str, tuple[Markup, Markup]]:
    heading = element("h2", f"{cell.name} ", outcome_badge(cell.outcome, sign=cell.sign))
    if cell.run is None:
        return {cell_id: (heading, paragraph(cell.obstacle, "reason"))}

    evidence = render_evidence(simplify_traces(cell.run, may_search=False))
    contents = {cell_id: (heading, join([paragraph(cell.obstacle, "reason"), Markup(evidence.overview)]))}
    for k, verdict in enumerate(cell.failures):
        heading = element("h2", f"{cell.name}: {verdict.property} ", outcome_badge(verdict.outcome))
        contents[_section_id(cell_id, k)] = heading, Markup(evidence.violations[verdict.property])
    return contents
