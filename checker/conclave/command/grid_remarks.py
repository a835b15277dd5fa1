"""The remarks below a table of cells. Start with ``remarks_on_grids``.

Each remark stands once, and names its cells unless it is about all of them.
"""

import argparse
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import groupby

from conclave.base.commands import command_line
from conclave.base.extras import extra
from conclave.base.numerals import plural
from conclave.base.text import brief_of
from conclave.command.common import options_to_repeat
from conclave.command.show_scope import phrases_by_subject, run_together
from conclave.command.verdict_meanings import after_faults
from conclave.hints.faults.untried import UntriedFaults, untried_faults, untried_in
from conclave.language.time_values import UNIT_WARNING
from conclave.language.units import time_unit_of
from conclave.regression.suites.grid import NOT_CHECKED, Cell, Grid, cells_of
from conclave.semantics.results.covering import describe_limits
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.notes import AlmostSureNote
from conclave.semantics.results.outage import AFTER_LAST_FAULT
from conclave.semantics.results.reasons import brief_reason
from conclave.semantics.results.scope_text import summarize_runs
from conclave.semantics.results.verdict import VACUOUS_SIGN, Outcome, Verdict
from conclave.semantics.traces.trace_text import join_with_or

_MAX_NAMED = 3
"""Of more cells than this with one remark, the others are counted."""


def remarks_on_grids(
    args: argparse.Namespace, grids: Sequence[Grid], properties: Sequence[str], verbose: bool
) -> Iterator[str]:
    """``properties`` are those that have a column, so that their failures need no remark."""
    cells = cells_of(grids)
    yield f"{sum(cell.holds for cell in cells)} of {plural(len(cells), 'cell' if len(grids) == 1 else 'row')} hold"
    yield from _on_times(cells)
    if len(grids) > 1:
        yield from on_models(grids)
        if any(cell.mark(name) is None for cell in cells for name in properties):
            yield f"{NOT_CHECKED} for a property: the model does not have it, or does not claim it"

    proved = [cell for cell in cells if _reassures(cell, properties)]
    yield from grouped(proved, _scope, cells)
    if args.require_proof and (bounded := [cell for cell in cells if cell.bounded_by]):
        yield f"--require-proof: no proof without limits in {plural(len(bounded), 'cell')}"
    yield from on_scope(proved, cells, verbose)
    yield from grouped(proved, partial(_limits, verbose=verbose), cells)
    yield from grouped([cell for cell in cells if cell.failures], partial(_failures, shown=properties), cells)

    unknown = [cell for cell in cells if cell.outcome is Outcome.UNKNOWN or (properties and cell.obstacle)]
    yield from grouped(unknown, lambda cell: [f"? {cell.obstacle if verbose else brief_reason(cell.obstacle)}"], cells)
    if not verbose and any(brief_reason(cell.obstacle) != cell.obstacle for cell in unknown):
        yield "--verbose says more about each ?, and what to try"
    yield from grouped(cells, _warnings)
    for border in filter(None, (grid.at_border() for grid in grids)):
        options = options_to_repeat(args, border.failures[0].property)
        yield f"a counterexample: {command_line('run', border.model, *border.assignments, *options)}"
    yield from _untried(args, grids, properties)


def on_scope(proved: Sequence[Cell], cells: Sequence[Cell], verbose: bool) -> Iterator[str]:
    """Say what the proofs in some of the cells cover and assume."""
    yield from grouped(proved, _labeled("covered", _folded(proved, covered_faults)), cells)
    assumed = _folded(proved, partial(_assumptions, verbose=verbose))
    yield from grouped(proved, _labeled("assumed", assumed if verbose else _run_together(assumed)), cells)


def on_models(grids: Sequence[Grid]) -> Iterator[str]:
    """Say where models are not compared with the same parameters, although the table does not show it."""
    for parameter in dict.fromkeys(name for grid in grids for name in grid.left_out):
        lacking = dict.fromkeys(grid.model for grid in grids if parameter in grid.left_out)
        yield f"{parameter} is no parameter of {join_with_or([*lacking])}"

    cells = cells_of(grids)
    sizes = {cell.name: cell.run.model.parameters.get("n") for cell in cells if cell.run is not None}
    by_default = [cell for cell in cells if not any(one.startswith("n=") for one in cell.assignments)]
    if len({*sizes.values()} - {None}) > 1:
        yield from grouped(by_default, lambda cell: [f"n={n} by default"] if (n := sizes.get(cell.name)) else [], cells)


def _on_times(cells: Sequence[Cell]) -> Iterator[str]:
    timed = [cell.run for cell in cells if cell.run is not None and cell.run.failover and not cell.is_counted]
    if timed:
        unit = f" in {unit}" if (unit := time_unit_of(type(timed[0].model))) else ""
        has_faults = any(after_faults(verdict) for run in timed for verdict in run.verdicts if verdict.failover)
        meaning = "failover is the longest time without a leader"
        if not cells[0].heading:
            meaning = f"a number is the longest time without a leader{unit}"
        yield f"{meaning}, {AFTER_LAST_FAULT}" if has_faults else meaning
    if any(cell.run is not None and cell.run.failover and cell.run.failover.excludes_ties for cell in cells):
        yield "if nodes can time out together again and again, it leaves out the failovers in which they do"


def _untried(args: argparse.Namespace, grids: Sequence[Grid], properties: Sequence[str]) -> Iterator[str]:
    """Name the faults that the cells leave out. Of times that follow the ranges, the last cell has the longest."""
    cells = cells_of(grids)
    texts: dict[str, str] = {}
    command = ""
    for grid in grids:
        checked = [cell for cell in grid.cells.values() if cell.run is not None]
        found = {cell.name: untried for cell in checked if (untried := _untried_in(cell))}
        holding = [found[cell.name] for cell in checked if _reassures(cell, properties) and cell.name in found]
        by_finding = {untried.finding: untried.text for untried in holding}
        texts |= {name: by_finding[one.finding] for name, one in found.items() if one.finding in by_finding}
        if holding and len(found) == len(checked) and len(grids) == 1:  # otherwise the ranges have the faults
            command = holding[-1].command("run", grid.model, grid.assignments, options_to_repeat(args))

    checked = [cell for cell in cells if cell.run is not None]
    yield from grouped(checked, lambda cell: [texts[cell.name]] if cell.name in texts else [], cells)
    if command:
        yield f"to check that: {command}"


def _reassures(cell: Cell, shown: Sequence[str]) -> bool:
    """Return whether the table shows a ✓ or a ◐ of the cell. Beside other models, each property has a mark."""
    return any(proof.property in shown for proof in _proofs(cell)) if cell.heading else cell.outcome is Outcome.HOLDS


def _untried_in(cell: Cell) -> UntriedFaults | None:
    """A cell without a proof counts, too: it may be the one that has the faults."""
    assert cell.run is not None
    if _proofs(cell):
        return untried_in(cell.run)
    with extra("the hint on untried faults"):
        return untried_faults(cell.run.model)
    return None


def _scope(cell: Cell) -> list[str]:
    provisos = [f"{_sign(cell)} holds {proof.proviso}" for proof in _proofs(cell) if proof.proviso]
    if not cell.heading:
        return [f"{cell.sign} holds {describe_cutoffs(cell.bounded_by)}", *provisos] if cell.bounded_by else provisos
    bounded = (proof for proof in _proofs(cell) if proof.bounded_by and not proof.vacuous)
    return [*(f"{proof.sign} holds {describe_cutoffs(proof.bounded_by)}" for proof in bounded), *provisos]


def _sign(cell: Cell) -> str:
    """Return the sign with which a remark on the proofs of a cell begins. A row beside other models has several."""
    return "" if cell.heading else cell.sign


def _proofs(cell: Cell) -> list[Verdict]:
    return [] if cell.run is None else [verdict for verdict in cell.run.verdicts if verdict.is_proof]


def covered_faults(cell: Cell) -> list[str]:
    """Return the faults that all proofs of a cell cover. ``_scope`` has the early timeouts of a ◐."""
    settings = [proof.extent.setting for proof in _proofs(cell)]
    phrases = [[*setting.faults, setting.early_timeouts] for setting in settings]
    shared = [phrase for phrase in next(iter(phrases), []) if phrase and all(phrase in own for own in phrases)]
    return [summarize_runs("", shared).removeprefix("with ")] if shared else []


def _assumptions(cell: Cell, verbose: bool) -> list[str]:
    phrases = (one.phrase for proof in _proofs(cell) for one in proof.assumptions if one.phrase)
    return [*dict.fromkeys(phrases if verbose else map(brief_of, phrases))]


def _folded(cells: Sequence[Cell], phrases_of: Callable[[Cell], list[str]]) -> dict[str, list[str]]:
    """Return the phrases of each cell, by its name. Those that differ only in their numbers become one."""
    phrases = {cell.name: phrases_of(cell) for cell in cells}
    forms = {phrase: re.sub(r" \d[\d.]*\b", " …", phrase) for own in phrases.values() for phrase in own}
    counts = Counter(forms.values())
    shared = {phrase: f"{form}, depending on the cell" for phrase, form in forms.items() if counts[form] > 1}
    return {label: [shared.get(one, one) for one in own] for label, own in phrases.items()}


def _run_together(phrases: Mapping[str, list[str]]) -> dict[str, list[str]]:
    """Join the phrases that are about the same cells."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for phrase, labels in phrases_by_subject(phrases).items():
        groups.setdefault(labels, []).append(phrase)
    return {label: [run_together(group) for labels, group in groups.items() if label in labels] for label in phrases}


def _labeled(label: str, phrases: Mapping[str, list[str]]) -> Callable[[Cell], list[str]]:
    return lambda cell: [f"{_sign(cell)} {label}: {phrase}" for phrase in phrases[cell.name]]


def _limits(cell: Cell, verbose: bool) -> Iterator[str]:
    assert cell.run is not None
    verdicts = cell.run.verdicts
    for proof in (verdict for verdict in verdicts if verdict.is_proof):
        yield from (f"{_sign(cell)} covered: {brief_of(phrase)}" for phrase in describe_limits(proof, verdicts))
        if proof.is_almost_sure and not proof.vacuous:
            yield f"{proof.sign} {proof.property}: with probability 1"
    beyond = [verdict.property for verdict in verdicts if verdict.is_proved_beyond and not verdict.vacuous]
    if beyond and verbose:
        yield f"{_sign(cell)} also proved beyond the horizon: {', '.join(beyond)}"
    if vacuous := [verdict.property for verdict in verdicts if verdict.vacuous]:
        yield f"{VACUOUS_SIGN} vacuous: {', '.join(vacuous)}"


def _warnings(cell: Cell) -> list[str]:
    warnings = () if cell.run is None else cell.run.warnings
    return [f"warning: {one.words if one.kind == UNIT_WARNING else one.problem}" for one in warnings]


def _failures(cell: Cell, shown: Sequence[str]) -> Iterator[str]:
    assert cell.run is not None
    failures = (verdict for verdict in cell.failures if verdict.property not in shown)
    yield from (f"{verdict.outcome.sign} {verdict.property}: {verdict.outcome.value}" for verdict in failures)
    if cell.heading:  # a bare ✗ would be unfair to a randomized algorithm
        yield from (f"despite the ✗, {brief_of(note)}" for note in cell.run.notes if isinstance(note, AlmostSureNote))


def grouped(
    cells: Sequence[Cell], remarks_on: Callable[[Cell], Iterable[str]], table: Sequence[Cell] = ()
) -> Iterator[str]:
    """Yield each remark once. If it is not about all of the cells, name those that it is about.

    table: all cells. With several models, no sign shows which are meant, so only a remark on all of these names none.
    """
    groups: dict[str, list[Cell]] = {}
    for cell in cells:
        for remark in dict.fromkeys(remarks_on(cell)):
            groups.setdefault(remark.strip(), []).append(cell)

    for remark, group in groups.items():
        whole = table if table and group[0].heading else cells
        yield remark if len(group) == len(whole) else f"{remark} ({_names(group, whole)})"


def _names(group: Sequence[Cell], whole: Sequence[Cell]) -> str:
    """A model stands for its cells if all of them are in the group."""
    outside = Counter(cell.heading for cell in whole) - Counter(cell.heading for cell in group)
    names = []
    for heading, cells in groupby(group, lambda cell: cell.heading):
        labels = [cell.label for cell in cells] if outside[heading] else []
        others = [f"{len(labels) - _MAX_NAMED} more"] if len(labels) > _MAX_NAMED else []
        names.append(f"{heading} {(', ' if heading else '; ').join([*labels[:_MAX_NAMED], *others])}".strip())
    return "; ".join(names)
