"""``conclave diff OLD NEW [name=value ...]``: compare the verdicts, behavior and costs of two versions of a model.

This module finds what to compare: two named versions, or with ``--since`` all models that may have changed, each in the
configurations of its suites. ``regression/comparing/`` compares one configuration, and ``reports/change_text.py`` words
the result. Unchanged configurations are printed at once, and the others at the end, those with changed verdicts first.
What cannot be compared is listed with the reason, and an unknown result fails like a change.
"""

from __future__ import annotations

import argparse
import re
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from conclave.base.errors import ConclaveError, UsageError
from conclave.base.numerals import plural
from conclave.base.outputs import FileKind
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE, Subcommands, parse_seconds
from conclave.language.timeouts.waits import without_fine_ticks

if TYPE_CHECKING:
    from conclave.regression.comparing.changed_models import ChangedModels, NotCompared, SkipReason
    from conclave.regression.comparing.difference import VersionChange
    from conclave.regression.comparing.old_tree import ModelVersion
    from conclave.regression.suites.suite import Configuration, Suite
    from conclave.semantics.requests.request import Request


class _Side(NamedTuple):
    """One of the two versions, in one configuration."""

    version: ModelVersion
    request: Request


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
    command.add_argument(
        "--seconds", type=parse_seconds, metavar="S", help="time limit in seconds for each configuration"
    )
    command.add_argument("--large", action="store_true", help="also compare the large configurations of the suite")
    command.add_argument("--all", action="store_true", help="draw all runs, in every configuration that has changed")
    command.add_argument("--summary", metavar="FILE.md", help="write the result in Markdown, for a pull request")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import load_kernels
    from conclave.command.reports.change_text import Detail, change_markdown, change_text, not_compared_text
    from conclave.command.write_reports import check_targets, write_file
    from conclave.regression.comparing.changed_models import NotCompared

    check_targets(args)
    _resolve_versions(args)
    load_kernels(quiet=False)

    changes: list[VersionChange] = []
    skipped: list[NotCompared] = []
    held: list[VersionChange] = []
    compare = _compare_since if args.since else _compare_named
    with ExitStack() as loaded_versions:
        try:
            for item in compare(args, loaded_versions):
                if isinstance(item, NotCompared):
                    skipped.append(item)
                    print(not_compared_text(item), flush=True)
                    continue

                changes.append(item)
                if args.all or item.is_none:
                    print(change_text(item, Detail.ALL if args.all else Detail.LINE), flush=True)
                else:
                    held.append(item)
        finally:  # Ctrl-C must not lose the changes that are known
            _print_changed(held)

        if not changes and not skipped:
            print("no model and no suite has changed in this folder and below")
        if args.summary:
            write_file(args.summary, change_markdown(changes, skipped), FileKind.SUMMARY)

    _print_totals(changes, skipped)
    return _exit_status(changes, skipped)


def _exit_status(changes: Sequence[VersionChange], skipped: Sequence[NotCompared]) -> int:
    from conclave.regression.comparing.changed_models import SkipReason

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
    from conclave.command.reports.change_text import Detail, change_text

    ordered = sorted(changes, key=lambda change: (change.is_unknown, not any(change.verdicts())))
    for k, change in enumerate(ordered):
        print(change_text(change, Detail.LINE if k else Detail.SCREEN), flush=True)


def _print_totals(changes: Sequence[VersionChange], skipped: Sequence[NotCompared]) -> None:
    from conclave.regression.comparing.changed_models import SkipReason

    left_out = sum(item.reason is SkipReason.LEFT_OUT for item in skipped)
    if not changes or len(changes) + left_out == 1:
        return

    same = sum(change.is_none for change in changes)
    unknown = sum(change.is_unknown for change in changes)
    changed = len(changes) - same - unknown
    suffix = f", {unknown} unknown" if unknown else ""
    if left_out:
        suffix += f"; {left_out} left out"
    print(f"\n{plural(len(changes), 'configuration')}: {same} the same, {changed} changed{suffix}")


def _compare_named(args: argparse.Namespace, stack: ExitStack) -> Iterator[VersionChange | NotCompared]:
    from conclave.regression.comparing.changed_models import suites_of_repository
    from conclave.regression.comparing.old_tree import load_version, root_of_repository

    old, new = (stack.enter_context(load_version(name)) for name in (args.old, args.new))
    suites: list[Suite] = []
    if not args.parameters:
        with suppress(UsageError):  # outside of a repository
            suites = suites_of_repository(root_of_repository())
    return _compare_pair(args, old, new, suites)


def _compare_since(args: argparse.Namespace, stack: ExitStack) -> Iterator[VersionChange | NotCompared]:
    """Compare all models that may have changed. An error in one model does not stop the others."""
    from conclave.regression.comparing.changed_models import ChangedModels, NotCompared

    models = ChangedModels(args.since, stack)
    for item in models:
        if isinstance(item, NotCompared):
            yield item
            continue

        old, new = item
        try:
            yield from _compare_pair(args, old, new, models.suites)
        except ConclaveError as mistake:
            yield NotCompared(_why_not_compared(old, new, models), new.name, str(mistake))


def _why_not_compared(old: ModelVersion, new: ModelVersion, models: ChangedModels) -> SkipReason:
    """Judge a comparison that has failed. A draft that never compiled and has no suite must not fail each commit."""
    from conclave.regression.comparing.changed_models import SkipReason

    listed = _configurations([new, old], models.suites)
    parameters = listed[0].parameters if listed else {}
    if _compiles(old, parameters):
        return SkipReason.MISTAKE
    if _compiles(new, parameters):  # it has been fixed, and there is nothing to compare it with
        return SkipReason.UNKNOWN
    file, _, _ = new.name.rpartition(":")
    return SkipReason.MISTAKE if models.has_suite(Path(file)) else SkipReason.LEFT_OUT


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
    from conclave.base.deadline import Deadline
    from conclave.language.parameter_text import parse_parameters, shown_parameters
    from conclave.regression.comparing.changed_models import NotCompared, SkipReason
    from conclave.semantics.requests.request import Request

    sides = ((old, args.old_settings), (new, args.new_settings))
    pair = " → ".join(" ".join([version.name, *settings]) for version, settings in sides)
    for version, settings in sides:  # a mistake in these is not one of a configuration
        with version.entered():
            parse_parameters(version.model, settings)

    listed = [] if args.parameters else _configurations([new, old], suites)
    large = [config for config in listed if config.large and not args.large]
    # None stands for the parameters of the command line, or else the defaults.
    chosen: Sequence[Configuration | None] = [config for config in listed if config not in large] or [None]
    is_compared = False
    for config in chosen:
        title = config.name if config else ""
        parameters = config.parameters if config else args.parameters
        deadline = Deadline(args.seconds)
        try:
            before, after = (Request(v.instantiate(parameters, own), v.name, deadline=deadline) for v, own in sides)
        except UsageError as mistake:
            if len(chosen) == 1:
                raise
            first_line = str(mistake).partition("\n")[0]
            yield NotCompared(SkipReason.LEFT_OUT, f"{pair}: {title}: {first_line}")
            continue

        is_compared = True
        own = {setting.partition("=")[0] for setting in args.new_settings}
        shown = " ".join(f"{name}={text}" for name, text in shown_parameters(after.model).items() if name not in own)
        heading = ": ".join(filter(None, (pair, title or shown)))
        yield _compare(heading, _Side(old, before), _Side(new, after), args.seen.split(","), config)
        if deadline.is_interrupted:
            raise KeyboardInterrupt

    if not is_compared:
        raise UsageError(f"{old.name} and {new.name} have no configuration in common: give one, such as n=3")
    for config in large:
        yield NotCompared(SkipReason.LEFT_OUT, f"{pair}: {config.name}: it is large, and not compared without --large")


def _compare(title: str, old: _Side, new: _Side, visible: Sequence[str], config: Configuration | None) -> VersionChange:
    """Compare all that the configuration asks about, as well as all that the versions claim."""
    from conclave.regression.comparing.every_n import with_proofs
    from conclave.regression.comparing.versions import compare_versions
    from conclave.regression.suites.suite import UNTIL
    from conclave.semantics.results.engine_names import EVERY_N

    only = config.only if config else ()
    until = (config.chances or {}).get(UNTIL, "") if config else ""
    before = _asking_also(*old, only)
    after = _asking_also(*new, only)
    change = compare_versions(title, before, after, visible, old.version.entered, new.version.entered, until)
    if config is None or config.engine != EVERY_N:
        return change
    return with_proofs(change, before, after, only, config.options)


def _asking_also(version: ModelVersion, request: Request, names: Sequence[str]) -> Request:
    """Add those of the properties that the version has, but does not claim."""
    from conclave.language.lemmas import needs_history
    from conclave.semantics.requests.property_selection import existing_properties

    model = request.model
    with version.entered():
        claimed = request.selection.names
        about_the_past = [name.replace("_", " ") for name in model.lemma_names if needs_history(model, name)]
        added = existing_properties(model, names) - {*claimed, *about_the_past}
    return request.for_properties(sorted(claimed | added)) if added else request


def _configurations(versions: Sequence[ModelVersion], suites: Sequence[Suite]) -> list[Configuration]:
    """Return those of the suites of the first version that has any."""
    from conclave.regression.suites.model_suites import smallest_first, suites_for

    selected: list[Suite] = []
    for version in versions:
        selected = suites_for(version.model, suites)
        if selected:
            break
    return smallest_first(selected, with_large=True)
