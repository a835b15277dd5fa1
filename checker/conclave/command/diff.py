"""``conclave diff OLD NEW [name=value ...]``: what a change of a model does."""

from __future__ import annotations

import argparse
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.errors import ConclaveError, UsageError
from conclave.command.common import DIFFERENT, EXPECTED, MISTAKE

if TYPE_CHECKING:
    from conclave.checking.comparing.change import VersionChange
    from conclave.checking.comparing.changed_models import NotCompared
    from conclave.checking.comparing.versions import Version
    from conclave.checking.suites.suite import Suite

NAME = "diff"


def add_to(commands: Any) -> None:
    """Declare the subcommand."""
    command = commands.add_parser(
        NAME,
        help="compare two versions of a model: verdicts, possible steps, costs",
        description=(
            "Compare two versions of a model in the configurations of its suite, or in the one given. A version is a "
            "shipped name, path/to/file.py:Class, or a file in a commit: main:models/ring.py"
        ),
        epilog="Exit status: 0 if no visible behavior has changed, 1 if it has, or if this is unknown.",
    )
    command.add_argument("old", nargs="?", metavar="OLD", help="the old version")
    command.add_argument("new", nargs="?", metavar="NEW", help="the new version")
    command.add_argument("parameters", nargs="*", metavar="name=value", help="one configuration, such as n=3 crashes=1")
    command.add_argument(
        "--since", metavar="COMMIT", help="compare all models in this folder and below that may have changed since"
    )
    command.add_argument(
        "--seen",
        metavar="NAMES",
        default="messages,properties",
        help="what counts as visible: messages, properties, variables (default: messages,properties)",
    )
    command.add_argument("--seconds", type=float, metavar="S", help="time limit in seconds for each configuration")
    command.add_argument("--summary", metavar="FILE.md", help="write the result in Markdown, for a pull request")
    command.set_defaults(action=run)


def run(chosen: argparse.Namespace) -> int:
    """Do it; the exit status."""
    from conclave.checking.comparing.changed_models import Fate, NotCompared
    from conclave.command.progress import load_kernels
    from conclave.command.write_reports import write_file
    from conclave.reports.change_text import change_markdown, change_text, not_compared_text

    if bool(chosen.since) == bool(chosen.new):
        raise UsageError("give two versions to compare, or --since COMMIT for all that have changed")
    load_kernels(quiet=False)
    changes: list[VersionChange] = []
    others: list[NotCompared] = []
    with ExitStack() as held:
        for one in _since(chosen, held) if chosen.since else _named(chosen, held):
            if isinstance(one, NotCompared):
                others.append(one)
                print(not_compared_text(one), flush=True)
            else:
                changes.append(one)
                print(change_text(one), flush=True)
        if not changes and not others:
            print("no model and no suite has changed in this folder and below")
        if chosen.summary:
            write_file(chosen.summary, change_markdown(changes, others))
    same = sum(one.is_none for one in changes)
    unknown = sum(one.is_unknown for one in changes)
    if len(changes) > 1:
        more = f", {unknown} unknown" if unknown else ""
        print(f"\n{len(changes)} configurations: {same} the same, {len(changes) - same - unknown} changed{more}")
    fates = {one.fate for one in others}
    if Fate.MISTAKE in fates:
        return MISTAKE
    return EXPECTED if same == len(changes) and fates <= {Fate.NEW, Fate.LEFT_OUT} else DIFFERENT


def _named(chosen: argparse.Namespace, held: ExitStack) -> Iterator[VersionChange]:
    """The two versions that are named."""
    from conclave.checking.comparing.changed_models import suites_of_repository
    from conclave.checking.comparing.repository import root_of_repository
    from conclave.checking.comparing.versions import version

    old, new = (held.enter_context(version(name)) for name in (chosen.old, chosen.new))
    suites: list[Suite] = []
    with suppress(UsageError):  # outside of a repository
        suites = [] if chosen.parameters else suites_of_repository(root_of_repository())
    return _between(chosen, old, new, suites)


def _since(chosen: argparse.Namespace, held: ExitStack) -> Iterator[VersionChange | NotCompared]:
    """All models that may have changed; a mistake in one does not keep the others from being compared."""
    from conclave.checking.comparing.changed_models import ChangedModels, Fate, NotCompared

    models = ChangedModels(chosen.since, held)
    for found in models:
        if isinstance(found, NotCompared):
            yield found
            continue
        old, new = found
        try:
            yield from _between(chosen, old, new, models.suites)
        except ConclaveError as mistake:
            parameters = _configurations([new, old], models.suites)[0][1]
            was_sound, is_sound = (_is_sound(one, parameters) for one in found)
            if was_sound or models.has_suite(Path(new.name.rpartition(":")[0])):
                fate = Fate.UNKNOWN if is_sound and not was_sound else Fate.MISTAKE
            else:
                fate = Fate.UNKNOWN if is_sound else Fate.LEFT_OUT
            yield NotCompared(fate, new.name, str(mistake))


def _is_sound(version: Version, parameters: dict[str, Any]) -> bool:
    """Whether a version is accepted as a model."""
    from conclave.compiler.compile import compile_model
    from conclave.runs.request import Request

    try:
        model = version.bound(parameters)
        with version.entered():
            compile_model(model, list(Request(model).chosen.states))
    except ConclaveError:
        return False
    return True


def _between(
    chosen: argparse.Namespace, old: Version, new: Version, suites: Sequence[Suite]
) -> Iterator[VersionChange]:
    """The configurations of two versions, compared one by one."""
    from conclave.base.deadline import Deadline
    from conclave.checking.comparing.change import change
    from conclave.runs.request import Request

    configurations = [("", chosen.parameters)] if chosen.parameters else _configurations([new, old], suites)
    pair, is_compared = f"{old.name} → {new.name}", False
    for title, parameters in configurations:
        deadline = Deadline(chosen.seconds)
        try:
            before, after = (Request(one.bound(parameters), one.name, deadline=deadline) for one in (old, new))
        except UsageError as mistake:
            if len(configurations) == 1:
                raise
            print(f"  left out  {pair}: {title}: {str(mistake).partition(chr(10))[0]}")
            continue
        is_compared = True
        shown = after.title.removeprefix(new.name).strip()
        heading = ": ".join(filter(None, (pair, title or shown)))
        yield change(heading, before, after, chosen.seen.split(","), old.entered, new.entered)
        if deadline.is_interrupted:
            raise KeyboardInterrupt
    if not is_compared:
        raise UsageError(f"{old.name} and {new.name} have no configuration in common: give one, such as n=3")


def _configurations(versions: Sequence[Version], suites: Sequence[Suite]) -> list[tuple[str, dict[str, Any]]]:
    """The configurations of the suites of the first version that has any, or else the defaults."""
    from conclave.checking.suites.suites_about import quickest_first, suites_about

    own = next((found for one in versions if (found := suites_about(one.model, suites))), [])
    return [(one.name, one.parameters) for one in quickest_first(own)] or [("", {})]
