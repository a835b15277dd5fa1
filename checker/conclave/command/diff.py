"""``conclave diff OLD NEW [name=value ...]``: compare the verdicts, behavior and costs of two versions of a model."""

from __future__ import annotations

import argparse
import re
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.errors import ConclaveError, UsageError
from conclave.base.numerals import plural
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE, Subcommands

if TYPE_CHECKING:
    from conclave.comparing.changed_models import NotCompared
    from conclave.comparing.difference import VersionChange
    from conclave.comparing.old_tree import ModelVersion
    from conclave.suites.suite import Suite


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "diff",
        help="compare two versions of a model: verdicts, possible steps, costs",
        description=(
            "Compare two versions of a model in the configurations of its suite, or in the one given. A version is a "
            "shipped name, path/to/file.py:Class, or a file in a commit: main:models/ring.py"
        ),
        epilog="Exit status: 0 if no visible behavior has changed, 1 if it has, or if this is unknown.",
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
    command.add_argument("--seconds", type=float, metavar="S", help="time limit in seconds for each configuration")
    command.add_argument("--all", action="store_true", help="draw all runs, in every configuration that has changed")
    command.add_argument("--summary", metavar="FILE.md", help="write the result in Markdown, for a pull request")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import load_kernels
    from conclave.command.write_reports import write_file
    from conclave.comparing.changed_models import NotCompared, SkipReason
    from conclave.reports.change_text import Detail, change_markdown, change_text, not_compared_text

    _resolve_versions(args)
    load_kernels(quiet=False)

    changes: list[VersionChange] = []
    skipped: list[NotCompared] = []
    held: list[VersionChange] = []
    with ExitStack() as stack, ExitStack() as printing:
        printing.callback(_print_changed, held)  # also after an interrupt
        compare = _compare_since if args.since else _compare_named
        for item in compare(args, stack):
            if isinstance(item, NotCompared):
                skipped.append(item)
                print(not_compared_text(item), flush=True)
            else:
                changes.append(item)
                if args.all:
                    print(change_text(item, Detail.ALL), flush=True)
                elif item.is_none:
                    print(change_text(item, Detail.LINE), flush=True)
                else:
                    held.append(item)

        printing.close()
        if not changes and not skipped:
            print("no model and no suite has changed in this folder and below")
        if args.summary:
            write_file(args.summary, change_markdown(changes, skipped))

    _print_totals(changes)

    reasons = {item.reason for item in skipped}
    if SkipReason.MISTAKE in reasons:
        return EXIT_USAGE
    # A new model, or one that never worked, changes no behavior that anyone relies on.
    if all(change.is_none for change in changes) and reasons <= {SkipReason.NEW, SkipReason.LEFT_OUT}:
        return EXIT_OK
    return EXIT_FAILED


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
    """Print the configurations with changed verdicts first. Only the first gets more than a line."""
    from conclave.reports.change_text import Detail, change_text

    ordered = sorted(changes, key=lambda change: (change.is_unknown, not any(change.verdicts())))
    for k, change in enumerate(ordered):
        print(change_text(change, Detail.LINE if k else Detail.SCREEN), flush=True)


def _print_totals(changes: Sequence[VersionChange]) -> None:
    if len(changes) <= 1:
        return

    same = sum(change.is_none for change in changes)
    unknown = sum(change.is_unknown for change in changes)
    changed = len(changes) - same - unknown
    suffix = f", {unknown} unknown" if unknown else ""
    print(f"\n{plural(len(changes), 'configuration')}: {same} the same, {changed} changed{suffix}")


def _compare_named(args: argparse.Namespace, stack: ExitStack) -> Iterator[VersionChange]:
    from conclave.comparing.changed_models import suites_of_repository
    from conclave.comparing.old_tree import load_version, root_of_repository

    old, new = (stack.enter_context(load_version(name)) for name in (args.old, args.new))
    suites: list[Suite] = []
    if not args.parameters:
        with suppress(UsageError):  # outside of a repository
            suites = suites_of_repository(root_of_repository())
    return _compare_pair(args, old, new, suites)


def _compare_since(args: argparse.Namespace, stack: ExitStack) -> Iterator[VersionChange | NotCompared]:
    """Compare all models that may have changed. An error in one model does not stop the others."""
    from conclave.comparing.changed_models import ChangedModels, NotCompared, SkipReason

    models = ChangedModels(args.since, stack)
    for item in models:
        if isinstance(item, NotCompared):
            yield item
            continue

        old, new = item
        try:
            yield from _compare_pair(args, old, new, models.suites)
        except ConclaveError as mistake:
            parameters = _configurations([new, old], models.suites)[0][1]
            was_valid = _compiles(old, parameters)
            is_valid = _compiles(new, parameters)
            if is_valid and not was_valid:
                reason = SkipReason.UNKNOWN
            elif was_valid or models.has_suite(Path(new.name.rpartition(":")[0])):
                reason = SkipReason.MISTAKE
            else:
                reason = SkipReason.LEFT_OUT
            yield NotCompared(reason, new.name, str(mistake))


def _compiles(version: ModelVersion, parameters: dict[str, Any]) -> bool:
    from conclave.compiler.compile import compile_model
    from conclave.runs.request import Request

    try:
        model = version.instantiate(parameters)
        with version.entered():
            compile_model(model, list(Request(model).selection.states))
    except ConclaveError:
        return False
    return True


def _compare_pair(
    args: argparse.Namespace, old: ModelVersion, new: ModelVersion, suites: Sequence[Suite]
) -> Iterator[VersionChange]:
    from conclave.base.deadline import Deadline
    from conclave.comparing.versions import compare_versions
    from conclave.language.parameter_text import parse_parameters, shown_parameters
    from conclave.runs.request import Request

    configurations = [("", args.parameters)] if args.parameters else _configurations([new, old], suites)
    sides = ((old, args.old_settings), (new, args.new_settings))
    pair = " → ".join(" ".join([version.name, *settings]) for version, settings in sides)
    for version, settings in sides:  # a mistake in these is not one of a configuration
        with version.entered():
            parse_parameters(version.model, settings)

    is_compared = False
    for title, parameters in configurations:
        deadline = Deadline(args.seconds)
        try:
            before, after = (Request(v.instantiate(parameters, own), v.name, deadline=deadline) for v, own in sides)
        except UsageError as mistake:
            if len(configurations) == 1:
                raise
            first_line = str(mistake).partition("\n")[0]
            print(f"  left out  {pair}: {title}: {first_line}")
            continue

        is_compared = True
        own = {setting.partition("=")[0] for setting in args.new_settings}
        shown = " ".join(f"{name}={text}" for name, text in shown_parameters(after.model).items() if name not in own)
        heading = ": ".join(filter(None, (pair, title or shown)))
        yield compare_versions(
            heading, old=before, new=after, visible=args.seen.split(","), in_old=old.entered, in_new=new.entered
        )
        if deadline.is_interrupted:
            raise KeyboardInterrupt

    if not is_compared:
        raise UsageError(f"{old.name} and {new.name} have no configuration in common: give one, such as n=3")


def _configurations(versions: Sequence[ModelVersion], suites: Sequence[Suite]) -> list[tuple[str, dict[str, Any]]]:
    """Return (name, parameters) from the suites of the first version that has any, or else the defaults."""
    from conclave.suites.model_suites import smallest_first, suites_for

    selected: list[Suite] = []
    for version in versions:
        selected = suites_for(version.model, suites)
        if selected:
            break
    return [(config.name, config.parameters) for config in smallest_first(selected)] or [("", {})]
