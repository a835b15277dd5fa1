"""``conclave diff OLD NEW [name=value ...]``: compare the verdicts, behavior and costs of two versions of a model.

This module finds the pairs of versions: two named ones, or with ``--since`` those of all models that may have changed.
``regression/comparing/pairs.py`` compares a pair in its configurations, and ``reports/change_text.py`` words the
result. Unchanged configurations are printed at once, and the others at the end, those with new violations first.
What cannot be compared is listed with the reason, and an unknown result fails like a change.
"""

import argparse
import re
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.commands import command_line
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.numerals import plural
from conclave.base.outputs import FileKind
from conclave.command.common import EXIT_USAGE, Subcommands, exit_status, parse_seconds
from conclave.language.timeouts.waits import without_fine_ticks
from conclave.semantics.results.passing import Status

if TYPE_CHECKING:
    from conclave.loading.versions.old_tree import ModelVersion
    from conclave.regression.comparing.changed_models import ChangedModels, NotCompared, SkipReason
    from conclave.regression.comparing.difference import VersionChange
    from conclave.regression.suites.suite import Suite


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "diff",
        help="compare two versions of a model: verdicts, possible steps, costs",
        description=(
            "Compare two versions of a model in the configurations of its suite, or in the one given. A version is a "
            "shipped name, path/to/file.py:Class, or a file in a commit: main:models/ring.py"
        ),
        epilog="Exit status: 0 if no visible behavior has changed, 1 if it has, if this is unknown, or if no "
        "configuration runs some changed code.",
    )

    command.add_argument("old", nargs="?", metavar="OLD", help="the old version")
    command.add_argument("new", nargs="?", metavar="NEW", help="the new version; with --old or --new, OLD by default")
    command.add_argument("parameters", nargs="*", metavar="name=value", help="one configuration, such as n=3 crashes=1")
    for side in ("old", "new"):
        command.add_argument(
            f"--{side}",
            dest=f"{side}_settings",
            action="append",
            default=[],
            metavar="NAME=VALUE",
            help=f"a parameter of the {side} version alone (may be repeated)",
        )
    command.add_argument(
        "--since", metavar="COMMIT", help="compare all models in this folder and below that may have changed since"
    )
    command.add_argument(
        "--seen",
        metavar="NAMES",
        default="messages,properties",
        help="what counts as visible: messages, properties, names of variables (default: messages,properties)",
    )
    command.add_argument(
        "--seconds", type=parse_seconds, metavar="S", help="time limit in seconds for each configuration"
    )
    command.add_argument("--memory", metavar="SIZE", help="memory limit of a search, such as 2G")
    command.add_argument("--threads", type=int, metavar="K", help="number of threads of a search (default: all cores)")
    command.add_argument("--large", action="store_true", help="also compare the large configurations of the suite")
    command.add_argument("--all", action="store_true", help="draw all runs, in every configuration that has changed")
    command.add_argument("--summary", metavar="FILE.md", help="write the result in Markdown, for a pull request")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import load_kernels
    from conclave.command.reports.change_text import Detail, change_markdown, change_text, not_compared_text
    from conclave.command.write_reports import check_targets, write_file
    from conclave.regression.comparing.changed_models import NotCompared, SkipReason

    check_targets(args)
    _resolve_versions(args)
    load_kernels(quiet=False)

    changes: list[VersionChange] = []
    skipped: list[NotCompared] = []
    held: list[VersionChange] = []
    scopes: list[NotCompared] = []
    compare = _compare_since if args.since else _compare_named
    with ExitStack() as loaded_versions:
        try:
            for item in compare(args, loaded_versions):
                if isinstance(item, NotCompared):
                    skipped.append(item)
                    if held and item.reason is SkipReason.SCOPE:
                        scopes.append(item)
                    else:
                        print(not_compared_text(item), flush=True)
                    continue

                changes.append(item)
                if args.all or item.is_none:
                    print(change_text(item, Detail.ALL if args.all else Detail.LINE), flush=True)
                else:
                    held.append(item)
        finally:  # Ctrl-C must not lose the changes that are known
            _print_changed(held)
            for scope in scopes:
                print(not_compared_text(scope))

        is_upgradable = not args.since and all(map(_can_be_upgraded, changes))
        if not changes and not skipped:
            print("no model and no suite has changed in this folder and below")
        if args.summary:
            write_file(args.summary, change_markdown(changes, skipped), FileKind.SUMMARY)

    _print_totals(changes, skipped)
    if is_upgradable and not all(change.is_none for change in changes):
        print(f"\nto check a cluster that runs both: {_upgrade_command(args)}")
    return _exit_status(changes, skipped, bool(args.since))


def _can_be_upgraded(change: VersionChange) -> bool:
    from conclave.language.election import has_leaders
    from conclave.semantics.interpreter.subject import Traits

    return all(has_leaders(one.model) and Traits.of(one.model).has_editable_rules for one in (change.old, change.new))


def _upgrade_command(args: argparse.Namespace) -> str:
    settings = ((f"--{side}", one) for side in ("old", "new") for one in getattr(args, f"{side}_settings"))
    return command_line("upgrade", args.old, args.new, *args.parameters, *chain(*settings))


def _exit_status(changes: Sequence[VersionChange], skipped: Sequence[NotCompared], is_since: bool) -> int:
    from conclave.regression.comparing.changed_models import SkipReason

    if any(item.reason is SkipReason.MISTAKE for item in skipped):
        return EXIT_USAGE
    other_models = [Status.MET] if is_since else []  # Git has shown that their files are the same
    return exit_status([*other_models, *(change.status for change in changes), *(item.status for item in skipped)])


def _resolve_versions(args: argparse.Namespace) -> None:
    """Tell the second version from a parameter. Two settings of one model need no second version."""
    has_settings = bool(args.old_settings or args.new_settings)
    if args.since and has_settings:
        raise UsageError("--old and --new do not work with --since: name the model, as in diff ring --new crashes=1")
    if args.new and re.match(r"\w+=", args.new) and ".py" not in args.new:
        args.parameters = [args.new, *args.parameters]
        args.new = None
    if has_settings:
        args.new = args.new or args.old
    if bool(args.since) == bool(args.new) or (args.since and args.parameters):
        raise UsageError(
            "give two versions to compare, or --since COMMIT for all that have changed, "
            "or one model with --new NAME=VALUE"
        )


def _print_changed(changes: Sequence[VersionChange]) -> None:
    """Only the gravest change gets more than a line."""
    from conclave.command.reports.change_text import Detail, change_text, gravest_first

    for k, change in enumerate(gravest_first(changes)):
        print(change_text(change, Detail.LINE if k else Detail.SCREEN), flush=True)


def _print_totals(changes: Sequence[VersionChange], skipped: Sequence[NotCompared]) -> None:
    from conclave.command.reports.change_text import undecided_text
    from conclave.regression.comparing.changed_models import SkipReason

    undecided = undecided_text(skipped)
    left_out = sum(item.reason is SkipReason.LEFT_OUT for item in skipped)
    failed = sum(item.status in (Status.UNCHECKED, Status.DIFFERS) for item in skipped)
    if not changes or (len(changes) + left_out + failed == 1 and not undecided):
        return

    same = sum(change.is_none for change in changes)
    unknown = sum(change.is_unknown for change in changes)
    changed = len(changes) - same - unknown
    suffix = f", {unknown} unknown" if unknown else ""
    if left_out:
        suffix += f"; {left_out} left out"
    if failed:
        suffix += f"; {plural(failed, 'change')} not compared"
    print(f"\n{plural(len(changes), 'configuration')}: {same} the same, {changed} changed{suffix}{undecided}")


def _compare_named(args: argparse.Namespace, stack: ExitStack) -> Iterator[VersionChange | NotCompared]:
    from conclave.loading.find_model import find_model
    from conclave.loading.versions.old_tree import load_version, root_of_repository
    from conclave.regression.comparing.changed_models import suites_of_repository

    old, new = (stack.enter_context(load_version(name, find_model)) for name in (args.old, args.new))
    suites: list[Suite] = []
    if not args.parameters:
        with suppress(UsageError):  # outside of a repository
            suites = suites_of_repository(root_of_repository())
    return _compare_pair(args, old, new, suites)


def _compare_since(args: argparse.Namespace, stack: ExitStack) -> Iterator[VersionChange | NotCompared]:
    """Compare all models that may have changed. An error in one model does not stop the others."""
    from conclave.regression.comparing.changed_models import ChangedModels, NotCompared

    models = ChangedModels(args.since, stack)
    for item in list(models):  # a base class is known as such once all files are loaded
        if isinstance(item, NotCompared):
            yield item
            continue

        old, new = item
        try:
            yield from _compare_pair(args, old, new, models.suites)
        except ConclaveError as mistake:
            yield NotCompared(_why_not_compared(old, new, models), new.name, str(mistake))


def _why_not_compared(old: ModelVersion, new: ModelVersion, models: ChangedModels) -> SkipReason:
    """Judge a comparison that has failed. A base class, or an untouched draft, must not fail each commit."""
    from conclave.regression.comparing.changed_models import SkipReason
    from conclave.regression.comparing.pairs import configurations_of

    listed = configurations_of([new, old], models.suites)
    parameters = listed[0].parameters if listed else {}
    if _compiles(old, parameters):
        return SkipReason.MISTAKE
    if _compiles(new, parameters):  # it has been fixed, and there is nothing to compare it with
        return SkipReason.UNKNOWN
    file, _, _ = new.name.rpartition(":")
    if models.has_suite(Path(file)):
        return SkipReason.MISTAKE
    is_untouched_or_base = new.model.__subclasses__() or not models.has_changed(new.model)
    return SkipReason.LEFT_OUT if is_untouched_or_base else SkipReason.UNKNOWN


def _compiles(version: ModelVersion, parameters: dict[str, Any]) -> bool:
    from conclave.language.timeouts.timing import TooManyTicks
    from conclave.semantics.compiler.compile import compile_model
    from conclave.semantics.requests.request import Request

    try:
        model = version.instantiate(parameters)
        with version.entered(), suppress(TooManyTicks):
            compile_model(without_fine_ticks(model), list(Request(model).selection.states))
    except ConclaveError:
        return False
    return True


def _compare_pair(
    args: argparse.Namespace, old: ModelVersion, new: ModelVersion, suites: Sequence[Suite]
) -> Iterator[VersionChange | NotCompared]:
    from conclave.regression.comparing.pairs import PairOptions, VersionPair
    from conclave.semantics.requests.memory_limit import parse_memory

    options = PairOptions(
        parameters=args.parameters,
        old_settings=args.old_settings,
        new_settings=args.new_settings,
        visible=args.seen.split(","),
        with_large=args.large,
        seconds=args.seconds,
        memory=parse_memory(args.memory) if args.memory else None,
        threads=args.threads,
    )
    return VersionPair(old, new, options).compare(suites)
