"""The table of ``conclave chance`` with ranges or several models: a probability and the expected costs in each row."""

import argparse
from collections.abc import Iterator, Sequence

from conclave.base.commands import command_line
from conclave.command.grid_remarks import grouped, on_models, on_scope
from conclave.command.show_chances import notes_on_chances
from conclave.command.show_counts import value_span
from conclave.command.show_models import row_labels
from conclave.command.terminal import aligned, wrap_text
from conclave.regression.suites.grid import Cell, Grid, cells_of
from conclave.semantics.results.probabilistic_results import Chances
from conclave.semantics.results.reasons import brief_reason

_PROBABILITY = "probability"


def chance_table(args: argparse.Namespace, grids: Sequence[Grid]) -> str:
    cells = cells_of(grids)
    figures = [_figures(_chances(cell)) for cell in cells]
    names = [*dict.fromkeys([_PROBABILITY, *(name for row in figures for name in row)])]
    rows = [["", "", *names]]
    for labels, row in zip(row_labels(cells), figures, strict=True):
        rows.append([*labels, *(row.get(name, "-" if row else "?") for name in names)])
    remarks = map(wrap_text, _remarks(args, grids))
    return "\n".join([" ".join([args.model, *args.parameters]), "", *aligned(rows), "", *remarks])


def _chances(cell: Cell) -> Chances | None:
    return None if cell.run is None else cell.run.chances


def _figures(chances: Chances | None) -> dict[str, str]:
    if chances is None:
        return {}
    averages = {average.what: value_span(average.least, average.most) for average in chances.averages}
    infinite = dict.fromkeys(chances.infinite, "infinite")
    return {_PROBABILITY: value_span(chances.least, chances.most), **averages, **infinite}


def _remarks(args: argparse.Namespace, grids: Sequence[Grid]) -> Iterator[str]:
    cells = cells_of(grids)
    computed = [cell for cell in cells if _chances(cell)]
    missing = [cell for cell in cells if not _chances(cell)]
    yield from grouped(computed, lambda cell: [f"the goal: {chances.event}"] if (chances := _chances(cell)) else [])
    if computed:
        yield "costs are expected values until the goal; a range goes from one extreme scheduler to the other"
    yield from on_models(grids)
    yield from on_scope(computed, cells, verbose=False)
    yield from grouped(
        computed, lambda cell: notes_on_chances(cell.run, args.until) if cell.run is not None else [], cells
    )
    yield from grouped(missing, lambda cell: [f"? {brief_reason(_obstacle(cell))}"], cells)

    shown = next((cell for cell in missing if cell.run is not None), None)
    if shown is not None:
        options = ["--until", args.until] if args.until else []
        command = command_line("chance", shown.model, *shown.assignments, *options)
        if shown.failures:
            yield f"the run to that error: {command}"
        else:
            yield f"each row has at most {args.seconds:g} s (--seconds); one in full, without that limit: {command}"


def _obstacle(cell: Cell) -> str:
    """Return why a cell has no figures. If its search was complete, only the last note says so."""
    if cell.failures:
        return f"{cell.failures[0].outcome.value}: {cell.failures[0].reason}"
    notes = () if cell.run is None else cell.run.notes
    return cell.obstacle or next(reversed(notes), "not computed")
