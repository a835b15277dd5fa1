"""``conclave upgrade OLD NEW [name=value ...]``: check the cluster that runs both versions during a rolling upgrade.

``regression/comparing/upgrading.py`` has the rows, and ``show_upgrade.py`` their words.
A violation is shown, saved and drawn as that of ``conclave run``.
"""

import argparse
import json
import re
import sys
from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from conclave.base.commands import command_line
from conclave.base.errors import UsageError
from conclave.command.common import Subcommands, add_verbose, exit_status, parse_seconds
from conclave.command.write_reports import add_outputs

if TYPE_CHECKING:
    from conclave.language.model import Model
    from conclave.regression.comparing.upgrading import Release, UpgradeResult
    from conclave.semantics.results.verdict import Run


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "upgrade",
        help="check a rolling upgrade from one version of a model to the next, and its rollback",
        description=(
            "Check a cluster whose nodes are upgraded one by one. A version is a shipped name, path/to/file.py:Class, "
            "or a file in a commit: main:models/ring.py. Three or more also tell whether a release may be skipped."
        ),
        usage="%(prog)s OLD [... NEW] [name=value ...] [options]",
        epilog="Example: conclave upgrade v1.4:locks.py locks.py n=2\n\nExit status: 0 only if all rows hold.",
    )
    command.add_argument(
        "words", nargs="+", metavar="VERSION", help="the versions, the oldest first; then parameters, such as n=3"
    )
    for side in ("old", "new"):
        help_text = f"a parameter of the {side} version alone (may be repeated)"
        command.add_argument(f"--{side}", action="append", default=[], metavar="NAME=VALUE", help=help_text)
    command.add_argument(
        "--property", action="append", default=[], metavar="NAME", help="check this property only (may be repeated)"
    )
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit for each row")
    command.add_argument("--memory", metavar="SIZE", help="memory limit, such as 2G")
    command.add_argument("--threads", type=int, metavar="K", help="threads of a search (default: all cores)")
    add_verbose(command, "explain each assumption, and print all notes")
    command.add_argument("--json", action="store_true", help="print the result as JSON")
    command.add_argument("--save", metavar="FILE.json", help="save the first counterexample, for conclave replay")
    add_outputs(command, "of_run")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import load_kernels
    from conclave.command.show_upgrade import rollouts_text, row_text, upgrade_as_dict
    from conclave.command.terminal import labeled
    from conclave.command.write_reports import check_targets
    from conclave.regression.comparing.upgrading import UpgradeCheck

    check_targets(args)
    settings = [word for word in args.words if re.match(r"\w+=", word) and ".py" not in word]
    names = [word for word in args.words if word not in settings]
    releases = _releases(names, args.old, args.new)
    upgrade = UpgradeCheck(releases, _assignments(settings), args.property, partial(_check, args))
    load_kernels(quiet=args.json)

    for row in upgrade.rows():
        if not args.json:
            print(row_text(row), flush=True)
    if upgrade.result.not_tried and not args.json:
        print(labeled("skipped", *upgrade.result.not_tried))
    shown = _show_failure(args, upgrade.result, _further_faults(args, names, settings, upgrade.result))
    rollouts = [*upgrade.rollouts()]
    if args.json:
        print(json.dumps(upgrade_as_dict(upgrade.result), indent=2))
    elif rollouts:
        print(rollouts_text(rollouts))
    _write(args, shown, upgrade.result)
    return exit_status(upgrade.result.statuses)


def _assignments(words: Sequence[str]) -> dict[str, str]:
    if invalid := [word for word in words if "=" not in word]:
        raise UsageError(f"{invalid[0]} is no parameter: write name=value, as in lease=30s")
    return {name.strip(): value for name, _, value in (word.partition("=") for word in words)}


def _releases(names: list[str], old: Sequence[str], new: Sequence[str]) -> list[Release]:
    from conclave.loading.find_model import find_model
    from conclave.loading.versions.names import find_version
    from conclave.regression.comparing.upgrading import Release, with_own_parameters

    versions = with_own_parameters(names, _assignments(old), _assignments(new))
    return [Release(name, find_version(name, find_model), own) for name, own in versions]


def _check(args: argparse.Namespace, model: Model, name: str, properties: Sequence[str], wider: int) -> Run:
    from conclave.base.deadline import Deadline
    from conclave.checking.run_engine import run_engine
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request
    from conclave.workers.runner import Runner

    memory = parse_memory(args.memory) if args.memory else default_memory()
    names = tuple(properties)
    deadline = Deadline(args.seconds)
    request = Request(model, name, names, memory, deadline, args.threads, wider=wider, is_single=True, may_fork=True)
    with Runner(request).in_charge():
        return run_engine(request)


def _further_faults(args: argparse.Namespace, names: list[str], settings: list[str], result: UpgradeResult) -> str:
    """Propose the faults that the proofs leave out, unless the versions have declared theirs."""
    from conclave.hints.faults.untried import untried_in

    if not result.holds or any(row.declared for row in result.rows):
        return ""
    untried = untried_in(next(row.result for row in result.rows if row.is_mixed))
    if untried is None or (completed := untried.added_to(settings)) == settings:
        return ""
    repeated = {"--old": args.old, "--new": args.new, "--property": args.property}
    options = [word for option, values in repeated.items() for value in values for word in (option, value)]
    return f"{untried.summary}: {command_line('upgrade', *names, *completed, *options)}"


def _show_failure(args: argparse.Namespace, result: UpgradeResult, further: str) -> Run:
    """Simplify and print the first counterexample. Return its result, or else that of the last row."""
    from conclave.command.show import counterexamples
    from conclave.command.show_upgrade import ending_text
    from conclave.explaining.shrinking.simplification import simplify_traces
    from conclave.refuting.saved.last_run import keep_last_run

    row = next((row for row in result.rows if row.result.refuted), result.rows[-1])
    found = row.result
    if found.refuted:
        found = simplify_traces(found, [one.property for one in counterexamples(found, False, ())[1]])
    first = next(iter(counterexamples(found, False, ())[1]), None) if found.refuted else None
    is_kept = first is not None and keep_last_run(found, first)
    if not args.json:
        print(ending_text(row.title, found, first, is_kept, args.property, further, args.verbose))
        sys.stdout.flush()
    return found


def _write(args: argparse.Namespace, result: Run, rows: UpgradeResult) -> None:
    from conclave.command.run import save_counterexample
    from conclave.command.upgrade_head import overview_of
    from conclave.command.write_reports import announce_report, write_run

    write_run(args, result, overview_of(rows, result))
    if args.save:
        save_counterexample(result, args.save)
    announce_report(args, result)
