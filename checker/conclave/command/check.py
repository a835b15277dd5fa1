"""``conclave check [SUITE ...]``: check suites and compare with what is expected."""

from __future__ import annotations

import argparse
import json
import re
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.cores import usable_cores
from conclave.base.errors import UsageError
from conclave.checking.engine import EXPLORER, engines
from conclave.command.common import DIFFERENT, EXPECTED, MISTAKE, add_cluster
from conclave.command.progress import Counter
from conclave.command.since_last import Last, findings_of
from conclave.command.watch import add_watch
from conclave.command.write_reports import add_outputs, check_targets, write_suites

if TYPE_CHECKING:
    from conclave.checking.suites.compare import Checked
    from conclave.checking.suites.suite import Configuration

NAME = "check"


def add_to(commands: Any) -> None:
    """Declare the subcommand."""
    command = commands.add_parser(
        NAME,
        help="check suites: compare results with the expected ones",
        description="Check suites and fail if a result differs from the expected one. Without a suite: those that "
        "pyproject.toml names, otherwise all shipped ones (about a minute). After an interruption, the same command "
        "continues.",
    )
    command.add_argument(
        "suites", nargs="*", metavar="SUITE", help="a shipped suite such as bully, a .toml file, or a folder such as ."
    )
    command.add_argument("--large", action="store_true", help="also check the large configurations")
    command.add_argument("--all", action="store_true", help="also check what has not changed since the last check")
    command.add_argument("--only", metavar="WORDS", help="only configurations whose name contains WORDS")
    command.add_argument("--property", action="append", default=[], metavar="NAME", help="check this property only")
    command.add_argument("--record", action="store_true", help="write the results into the suites")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G")
    command.add_argument(
        "--processes", type=int, metavar="K", help="number of configurations at once (default: all cores)"
    )
    add_cluster(command)
    command.add_argument(
        "--engines",
        default="explorer",
        metavar="NAMES",
        help=f"engines to compare: all, or names with commas: explorer (always), {', '.join(_others())}",
    )
    command.add_argument(
        "--budget", metavar="TIME", default="10m", help="total time for the other engines (default: 10m)"
    )
    command.add_argument("--json", action="store_true", help="print the results as JSON")
    add_watch(command)
    add_outputs(command, "of_suites")
    command.set_defaults(action=run)


def run(chosen: argparse.Namespace) -> int:
    """Do it; the exit status."""
    from conclave.checking.suites.check_suites import Plan, check_all, demand_properties
    from conclave.checking.suites.comparison_files import compared, comparison_files, read_comparisons
    from conclave.checking.suites.result_cache import check_changed
    from conclave.command.progress import load_kernels
    from conclave.command.show_opinions import show_engines, show_opinions
    from conclave.command.table import Table, comparison_as_dict, show_comparisons
    from conclave.runs.memory_limit import default_memory, parse_memory

    started = time.perf_counter()
    check_targets(chosen)
    if chosen.record and chosen.property:
        raise UsageError("--record writes what is found of all properties: leave --property out")
    if chosen.processes is not None and chosen.processes < 1:
        raise UsageError(f"--processes takes a number of at least 1, not {chosen.processes}")
    configurations, left_out = _configurations(chosen)
    demand_properties(configurations, chosen.property)
    if chosen.cluster and chosen.processes:
        raise UsageError("a cluster checks as many configurations at once as it has processors: leave --processes out")
    processes = min(chosen.processes or usable_cores(), len(configurations))
    plan = Plan(
        parse_memory(chosen.memory) if chosen.memory else 0 if chosen.cluster else default_memory(),
        tuple(chosen.property),
        engines=_engines(chosen.engines),
        seconds=parse_duration(chosen.budget, "--budget") * processes / len(configurations),
        cluster=chosen.cluster,
    )
    table = None if chosen.json else Table(configurations, chosen.record)
    if table is not None and not chosen.suites:
        print(_about_shipped(len(configurations)))
    counter = Counter(len(configurations))
    load_kernels(quiet=chosen.json)  # once, for all processes
    found: list[Checked] = []
    last = Last(chosen.last)
    checks = (check_all if chosen.all else check_changed)(configurations, plan, processes)
    with counter:
        for checked in _after_changes(checks, last):
            found.append(checked)
            counter.clear()
            if table is not None and not (last.is_known and checked.is_as_before and checked.as_expected):
                table.row(checked)
                show_opinions(checked)
            counter.show(len(found))
    sides = compared([one for file in comparison_files() for one in read_comparisons(file)], found)
    try:
        write_suites(chosen, found)
    finally:  # what cannot be written keeps nothing back
        if table is not None:
            show_comparisons(sides)
            show_engines(found)
            table.end(found, left_out, time.perf_counter() - started)
        else:
            json.dump([*map(_as_dict, found), *map(comparison_as_dict, sides)], sys.stdout, indent=2)
            print()
    if chosen.record:
        as_expected = _record(found, quiet=chosen.json)
    else:
        as_expected = all(one.as_expected for one in found) and all(one.as_expected for one in sides)
    if any(one.mistake for one in found):
        return MISTAKE
    return EXPECTED if as_expected else DIFFERENT


def _after_changes(checks: Iterator[Checked], last: Last) -> Iterator[Checked]:
    """The same as they come; where there was a last time, after what has changed since."""
    found = []
    for checked in checks:
        found.append(checked)
        if not last.is_known:
            yield checked
    last.tell_changes(
        {
            f"{one.configuration.suite.stem}: {one.configuration.name}": findings_of(one.run)
            for one in found
            if one.run is not None
        }
    )
    if last.is_known:
        yield from found


def _configurations(chosen: argparse.Namespace) -> tuple[list[Configuration], int]:
    """Those to check, and how many large ones are left out; raises ``UsageError`` for none."""
    from conclave.base.errors import UsageError
    from conclave.checking.suites.suite import read_suite, suite_files

    files = list(dict.fromkeys(file for name in chosen.suites for file in _suites(name))) or suite_files()
    configurations: list[Configuration] = []
    left_out = 0
    for file in files:
        for one in read_suite(file).configurations:
            if chosen.only and chosen.only.lower() not in f"{one.model} {one.name}".lower():
                continue
            if one.large and not chosen.large:
                left_out += 1
                continue
            configurations.append(one)
    if not configurations:
        why = f": the name of none contains {chosen.only!r}" if chosen.only and not left_out else ""
        raise UsageError(f"nothing to check: no configuration is chosen{' (see --large)' if left_out else why}")
    return configurations, left_out


def _suites(name: str) -> list[Path]:
    """The files that a name stands for; raises ``UsageError`` for none."""
    from conclave.base.errors import UsageError
    from conclave.checking.suites.suite import find_suite, suites_in

    if not Path(name).is_dir():
        return [find_suite(name)]
    found = suites_in(Path(name))
    if not found:
        raise UsageError(f"there is no suite in {name}: conclave new NAME writes an election with one")
    return found


def _about_shipped(count: int) -> str:
    """What the command does if nobody names a suite."""
    from conclave.checking.suites.suite import suites_in

    own = suites_in(Path())
    of_folder = f"\nTo check the suites of this folder ({own[0].name}, ...): conclave check ." if own else ""
    several = "s, which takes about a minute the first time" if count > 100 else "s" if count > 1 else ""
    return f"Checking {count} shipped configuration{several}.{of_folder}"


def _engines(text: str) -> tuple[str, ...]:
    """The engines besides the explorer, in their own order; raises ``UsageError`` for one that there is not."""
    from conclave.base.errors import UsageError

    names = {name.strip() for name in text.split(",")}
    unknown = names - {"all", EXPLORER, *_others()}
    if unknown:
        raise UsageError(f"there is no engine {', '.join(sorted(unknown))}: write all, or {', '.join(_others())}")
    return tuple(name for name in _others() if name in names or "all" in names)


def _others() -> list[str]:
    """The engines that may be asked besides the explorer."""
    return [name for name, engine in engines().items() if engine.is_second_opinion]


def _as_dict(checked: Any) -> dict[str, Any]:
    from conclave.checking.simplify_counterexample import retold
    from conclave.command.as_json import run_as_dict
    from conclave.command.show_opinions import opinion_as_dict

    return {
        "suite": checked.configuration.suite.stem,
        "configuration": checked.configuration.name,
        "as_expected": checked.as_expected,
        "as_before": checked.is_as_before,
        "differences": [str(difference) for difference in checked.differences],
        "expect": {name: outcome.value for name, outcome in checked.configuration.expect.items()},
        **({"mistake": checked.mistake} if checked.mistake else {}),
        **({"opinions": [opinion_as_dict(one) for one in checked.opinions]} if checked.opinions else {}),
        **(run_as_dict(retold(checked.run)) if checked.run is not None else {}),
    }


def _record(found: Sequence[Any], quiet: bool) -> bool:
    """Write what was found into the suites, after showing it; whether all of it could be."""
    from conclave.base.errors import UsageError
    from conclave.checking.suites.record import changes, is_recorded, record, unexplained, unfinished

    left = unfinished(found)
    if not quiet:
        _list("recording:", changes(found) or ["nothing" if left else "nothing: all is as recorded"])
        _list("violations without a reason; the suite fails until you add because = { ... }:", unexplained(found))
        _list("not recorded, because they were not checked completely:", left)
    try:
        record(found)
    except OSError as problem:
        raise UsageError(f"what was found cannot be recorded: {problem}") from None
    return all(map(is_recorded, found))


def _list(title: str, lines: Sequence[str]) -> None:
    if lines:
        print("\n".join(["", title, *(f"  {line}" for line in lines)]))


_UNITS = {"": 1, "s": 1, "m": 60, "h": 3600}


def parse_duration(text: str, option: str) -> float:
    """Seconds; a bare number means seconds. Raises ``UsageError``, which names the option."""
    match = re.fullmatch(r"(\d+(?:\.\d+)?)\s*([smh]?)", text.strip().lower())
    if not match or float(match[1]) <= 0:
        raise UsageError(f"{option} takes a time such as 90s, 10m or 1h, not {text}")
    return float(match[1]) * _UNITS[match[2]]
