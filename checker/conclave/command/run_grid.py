"""``conclave run`` with ranges: checks every cell of a grid as a configuration of a suite, and prints the grid.

A cell has room only for a sign and a time. All else goes into remarks below the grid, each of which names its cells
unless it is about all of them.
"""

import argparse
import json
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import UsageError
from conclave.base.extras import extra
from conclave.base.numerals import plural
from conclave.base.outputs import FileKind
from conclave.base.text import brief_of
from conclave.checking.quantitative.textbook_count import with_textbook_count
from conclave.command.as_json import cutoffs_as_list, run_as_dict
from conclave.command.common import exit_status, options_to_repeat
from conclave.command.progress import ProgressCounter, load_kernels
from conclave.command.reports.output import output_formats
from conclave.command.show_counts import count_table
from conclave.command.show_scope import phrases_by_subject, run_together
from conclave.command.terminal import colorize, wrap_text
from conclave.command.verdict_meanings import after_faults
from conclave.command.write_reports import announce_report, flush_verdicts, write_file
from conclave.diagnosing.faults.untried import untried_in
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.language.model import Model
from conclave.language.time_values import UNIT_WARNING
from conclave.language.units import time_unit_of
from conclave.regression.suites.check_suites import SuiteOptions
from conclave.regression.suites.engine_keys import OPTIONS
from conclave.regression.suites.grid import Cell, Grid
from conclave.regression.suites.result_cache import check_changed
from conclave.semantics.requests.memory_limit import default_memory, parse_memory
from conclave.semantics.results.costs import COUNTED_TO_HORIZON
from conclave.semantics.results.covering import describe_limits
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.outage import AFTER_LAST_FAULT
from conclave.semantics.results.passing import Status
from conclave.semantics.results.reasons import brief_reason
from conclave.semantics.results.scope_text import summarize_runs
from conclave.semantics.results.verdict import VACUOUS_SIGN, Outcome, Verdict

_ABOUT_ONE_RUN = ("plan", "all", "diagram", "debug", "save", "show", "hide", "why")
_COUNT = "count_messages"
_SECONDS_PER_COUNT = 30.0
"""Without ``--seconds``. The states grow so fast with n that one row would otherwise hold up the table for hours."""
_MAX_NAMED = 3
"""Of more cells than this with one remark, the others are counted."""


def run_grid(args: argparse.Namespace, model: type[Model], grid: Grid, options: Mapping[str, Any]) -> int:
    """``options`` are those of the engine."""
    formats = [output.name for output in output_formats() if output.name != "report"]
    unfit = [name for name in (*_ABOUT_ONE_RUN, *formats) if getattr(args, name, None)]
    unfit += [] if args.counterexamples is None else ["counterexamples"]
    unfit += [name for name in options if name not in (*OPTIONS, "cluster", _COUNT)]
    if unfit:
        flag = unfit[0].replace("_", "-")
        raise UsageError(f"--{flag} is about one configuration: give a value in place of each range")

    is_counting = _COUNT in options
    if is_counting and args.seconds is None:
        args.seconds = _SECONDS_PER_COUNT
    with suppress(KeyboardInterrupt):  # the finished cells are shown
        _check(args, model, grid, dict(options))
    cells = list(grid.cells.values())
    if all(cell.result is not None and cell.result.mistake for cell in cells):
        raise UsageError(cells[0].obstacle)

    table = list(_table_of_counts(args, grid) if is_counting else _table(grid))
    try:
        if args.json:
            print(json.dumps([_as_dict(cell) for cell in cells], indent=2))
        else:
            print("\n".join([grid.title, "", *table, "", *map(wrap_text, _remarks(args, grid, args.verbose))]))
    finally:  # write the file even if the reader of the output has left
        if args.report:
            from conclave.command.reports.grid_page import grid_report

            flush_verdicts()
            page = grid_report(grid, list(_remarks(args, grid, verbose=True)), table if is_counting else ())
            write_file(args.report, page, FileKind.PAGE)
    announce_report(args)
    statuses = [status for cell in cells for status in cell.statuses(args.require_proof)]
    return exit_status([*statuses, *(Status.UNCHECKED for cell in cells if is_counting and not cell.is_counted)])


def _check(args: argparse.Namespace, model: type[Model], grid: Grid, options: dict[str, Any]) -> None:
    cluster = options.pop("cluster", "")
    engine = args.engine or EXPLORER
    if engine == EXPLORER:
        options["exhaustive"] = False  # a grid records no sizes, so a violation may end the search
    configurations = [
        replace(
            one,
            engine=engine,
            options=options,
            bounds={} if _COUNT in options else None,
            seconds=args.seconds,
            bounded=args.bounded,
            wider=args.wider,
            races=args.races,
            settled=args.settled,
        )
        for one in grid.configurations(model)
    ]

    memory = 0 if cluster else default_memory()  # each machine of a cluster uses most of its own
    if args.memory:
        memory = parse_memory(args.memory)
    properties = tuple(args.property)
    shared = SuiteOptions(memory, properties, cluster=cluster, is_like_run=args.engine in (None, AUTO))

    load_kernels(quiet=args.json)
    with ProgressCounter(len(configurations)) as counter:
        results = check_changed(configurations, shared, args.threads)
        for done, (result, cell) in enumerate(zip(results, grid.cells.values(), strict=True), 1):
            cell.result = result
            if _COUNT in options and result.run is not None:
                with extra("the textbook's count"):
                    cell.result = replace(result, run=with_textbook_count(result.run))
            counter.show(done)


def _table_of_counts(args: argparse.Namespace, grid: Grid) -> Iterator[str]:
    cells = list(grid.cells.values())
    yield from count_table({f"{cell.sign} {cell.label}": cell.run for cell in cells})
    yield from _grouped(
        cells, lambda cell: {COUNTED_TO_HORIZON}.intersection(() if cell.run is None else cell.run.notes)
    )
    missing = next((cell for cell in cells if cell.run is not None and not cell.is_counted), None)
    if missing is not None and missing.run is not None:
        options = ["--count-messages", *options_to_repeat(args)]
        yield f"?: not counted; each row has at most {args.seconds:g} s (--seconds)"
        yield f"  without that limit: {command_line('run', grid.model, *missing.assignments, *options)}"
        if missing.run.model.parameters.get("initiators") == ():
            yield f"  with fewer runs: {command_line('run', grid.model, *grid.assignments, 'initiators=1', *options)}"


def _table(grid: Grid) -> Iterator[str]:
    margin = max(map(len, grid.rows))
    width = max(map(len, [*grid.columns, *(cell.text for cell in grid.cells.values())]))
    if any(grid.columns):
        yield "  ".join(["", " " * margin, *(heading.ljust(width) for heading in grid.columns)]).rstrip()
    for label, cells in grid.rows.items():
        texts = (_padded(cell.text, cell.outcome, width) for cell in cells)
        yield "  ".join(["", label.ljust(margin), *texts]).rstrip()


def _padded(text: str, outcome: Outcome, width: int) -> str:
    """The codes of colors take no room."""
    return colorize(text, outcome) + " " * (width - len(text))


def _remarks(args: argparse.Namespace, grid: Grid, verbose: bool) -> Iterator[str]:
    cells = list(grid.cells.values())
    holding = [cell for cell in cells if cell.outcome is Outcome.HOLDS]
    yield f"{sum(cell.holds for cell in cells)} of {plural(len(cells), 'cell')} hold"
    timed = [cell.run for cell in cells if cell.run is not None and cell.run.failover and not cell.is_counted]
    if timed:
        unit = f" in {unit}" if (unit := time_unit_of(type(timed[0].model))) else ""
        has_faults = any(after_faults(verdict) for run in timed for verdict in run.verdicts if verdict.failover)
        yield f"a number is the longest time without a leader{unit}{f', {AFTER_LAST_FAULT}' if has_faults else ''}"
    if any(cell.run is not None and cell.run.failover and cell.run.failover.excludes_ties for cell in cells):
        yield "if nodes can time out together again and again, it leaves out the failovers in which they do"

    yield from _grouped(holding, _scope)
    if args.require_proof and (bounded := [cell for cell in cells if cell.bounded_by]):
        yield f"--require-proof: no proof without limits in {plural(len(bounded), 'cell')}"
    yield from _grouped(holding, _labeled("covered", _folded(holding, _faults)))
    assumed = _folded(holding, partial(_assumptions, verbose=verbose))
    yield from _grouped(holding, _labeled("assumed", assumed if verbose else _run_together(assumed)))
    yield from _grouped(holding, partial(_limits, verbose=verbose))
    yield from _grouped([cell for cell in cells if cell.failures], _failures)
    unknown = [cell for cell in cells if cell.outcome is Outcome.UNKNOWN]
    yield from _grouped(unknown, lambda cell: [f"? {cell.obstacle if verbose else brief_reason(cell.obstacle)}"])
    if not verbose and any(brief_reason(cell.obstacle) != cell.obstacle for cell in unknown):
        yield "--verbose says more about each ?, and what to try"
    yield from _grouped(cells, _warnings)
    if (border := grid.at_border()) is not None:
        options = options_to_repeat(args, border.failures[0].property)
        yield f"a counterexample: {command_line('run', grid.model, *border.assignments, *options)}"
    yield from _untried(args, grid, holding)


def _untried(args: argparse.Namespace, grid: Grid, holding: list[Cell]) -> Iterator[str]:
    """Name the faults that the cells leave out. Of times that follow the ranges, the last cell has the longest."""
    found = {cell.label: untried for cell in holding if cell.run is not None and (untried := untried_in(cell.run))}
    by_finding = {untried.finding: untried for untried in found.values()}
    texts = {label: by_finding[untried.finding].text for label, untried in found.items()}
    yield from _grouped(holding, lambda cell: [texts[cell.label]] if cell.label in texts else [])
    if len(found) == len(holding) > 0:  # otherwise the ranges have the faults
        untried = found[holding[-1].label]
        if command := untried.command("run", grid.model, grid.assignments, options_to_repeat(args)):
            yield f"to check that: {command}"


def _scope(cell: Cell) -> list[str]:
    limits = [describe_cutoffs(cell.bounded_by)] if cell.bounded_by else []
    provisos = [proof.proviso for proof in _proofs(cell) if proof.proviso]
    return [f"{cell.sign} holds {words}" for words in (*limits, *provisos)]


def _proofs(cell: Cell) -> list[Verdict]:
    return [] if cell.run is None else [verdict for verdict in cell.run.verdicts if verdict.is_proof]


def _faults(cell: Cell) -> list[str]:
    """Return the faults that all proofs of a cell cover. ``_scope`` has the early timeouts of a ◐."""
    settings = [proof.extent.setting for proof in _proofs(cell)]
    phrases = [[*setting.faults, setting.early_timeouts] for setting in settings]
    shared = [phrase for phrase in next(iter(phrases), []) if phrase and all(phrase in own for own in phrases)]
    return [summarize_runs("", shared).removeprefix("with ")] if shared else []


def _assumptions(cell: Cell, verbose: bool) -> list[str]:
    phrases = (one.phrase for proof in _proofs(cell) for one in proof.assumptions if one.phrase)
    return [*dict.fromkeys(phrases if verbose else map(brief_of, phrases))]


def _folded(cells: list[Cell], phrases_of: Callable[[Cell], list[str]]) -> dict[str, list[str]]:
    """Return the phrases of each cell, by its label. Those that differ only in their numbers become one."""
    phrases = {cell.label: phrases_of(cell) for cell in cells}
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
    return lambda cell: [f"{cell.sign} {label}: {phrase}" for phrase in phrases[cell.label]]


def _limits(cell: Cell, verbose: bool) -> Iterator[str]:
    assert cell.run is not None
    verdicts = cell.run.verdicts
    for proof in (verdict for verdict in verdicts if verdict.is_proof):
        yield from (f"{cell.sign} covered: {brief_of(phrase)}" for phrase in describe_limits(proof, verdicts))
        if proof.is_almost_sure and not proof.vacuous:
            yield f"{proof.sign} {proof.property}: with probability 1"
    beyond = [verdict.property for verdict in verdicts if verdict.is_proved_beyond and not verdict.vacuous]
    if beyond and verbose:
        yield f"{cell.sign} also proved beyond the horizon: {', '.join(beyond)}"
    if vacuous := [verdict.property for verdict in verdicts if verdict.vacuous]:
        yield f"{VACUOUS_SIGN} vacuous: {', '.join(vacuous)}"


def _warnings(cell: Cell) -> list[str]:
    warnings = () if cell.run is None else cell.run.warnings
    return [f"warning: {one.words if one.kind == UNIT_WARNING else one.problem}" for one in warnings]


def _failures(cell: Cell) -> Iterator[str]:
    return (f"{verdict.outcome.sign} {verdict.property}: {verdict.outcome.value}" for verdict in cell.failures)


def _grouped(cells: list[Cell], remarks_on: Callable[[Cell], Iterable[str]]) -> Iterator[str]:
    """Yield each remark once. If it is not about all of the cells, name those that it is about."""
    groups: dict[str, list[str]] = {}
    for cell in cells:
        for remark in dict.fromkeys(remarks_on(cell)):
            groups.setdefault(remark, []).append(cell.label)

    for remark, labels in groups.items():
        others = [f"{len(labels) - _MAX_NAMED} more"] if len(labels) > _MAX_NAMED else []
        yield remark if len(labels) == len(cells) else f"{remark} ({'; '.join([*labels[:_MAX_NAMED], *others])})"


def _as_dict(cell: Cell) -> dict[str, Any]:
    data = {"cell": cell.label, "outcome": cell.outcome.value, "reason": "" if cell.failures else cell.obstacle}
    if cell.run is not None:
        data |= run_as_dict(simplify_traces(cell.run, may_search=False))
    return data | {"faults": "".join(_faults(cell)), "bounded_by": cutoffs_as_list(cell.bounded_by)}
