"""Exit statuses and arguments shared by the subcommands."""

import argparse
import sys
from argparse import ArgumentParser
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

from conclave.semantics.results.passing import Status, passes

if TYPE_CHECKING:
    from conclave.regression.suites.grid import Grid

type Subcommands = argparse._SubParsersAction[ArgumentParser]
"""What ``add_subparsers`` returns. ``argparse`` has no public name for it."""

EXIT_OK = 0
"""All is as expected."""
EXIT_FAILED = 1
"""A result is unexpected or unknown."""
EXIT_USAGE = 2
"""A usage error, or an invalid model."""
EXIT_BUG = 3
"""A bug in Conclave."""

RARE_COLLECTIONS = (2_000_000, 20, 20)
"""The thresholds of ``gc``. A model's many expressions are long-lived, so collections free little."""


def exit_status(statuses: Iterable[Status]) -> int:
    return EXIT_OK if passes(statuses) else EXIT_FAILED


def parse_seconds(text: str) -> float:
    """Parse the value of ``--seconds`` or ``--budget``: a number of seconds, or a time such as ``10m`` or ``1m30s``."""
    with suppress(ValueError):
        return float(text)
    from conclave.language.units import seconds_in

    seconds = seconds_in(text.lower())
    if seconds is None:
        raise argparse.ArgumentTypeError(f"give a time such as 90, 90s, 10m or 1h, not {text}")
    return float(seconds)


def add_model(command: ArgumentParser) -> None:
    command.add_argument("model", help="a shipped name (see conclave list), or path/to/file.py:Class")


def add_configuration(command: ArgumentParser, example: str = "n=4") -> None:
    add_model(command)
    command.add_argument(
        "parameters", nargs="*", default=[], metavar="name=value", help=f"parameters of the model, such as {example}"
    )


def add_table(command: ArgumentParser) -> None:
    """Add the arguments that ``parse_table`` reads."""
    add_model(command)
    command.add_argument(
        "parameters",
        nargs="*",
        default=[],
        metavar="name=value",
        help="parameters such as n=4, ranges such as n=3..5, and further models",
    )


def parse_table(args: argparse.Namespace) -> list[Grid]:
    """Return a grid for each model if the command line has ranges or several models, and otherwise none."""
    if all("=" in word and not any(sign in word for sign in ("..", ",", ".py")) for word in args.parameters):
        return []  # a single check should not pay for the import
    from conclave.regression.suites.several_models import parse_grids

    grids = parse_grids([args.model, *args.parameters])
    return grids if len(grids) > 1 or grids[0].ranges else []


def add_cluster(command: ArgumentParser) -> None:
    command.add_argument(
        "--cluster",
        default="",
        metavar="ADDRESS",
        help="work on all machines of a Ray cluster: auto, local, or its address (see conclave help cluster)",
    )


def add_why(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--why",
        action="append",
        default=[],
        metavar="EXPR",
        help="ask the counterexample about a value, a rule or its property, such as 'term[0]@7' (may be repeated)",
    )


def add_verbose(command: ArgumentParser, effect: str = "print what runs when, on standard error") -> None:
    command.add_argument("--verbose", action="store_true", help=effect)


@contextmanager
def showing_turns() -> Iterator[None]:
    """Print the scheduler's log during the block. This is ``--verbose``."""
    import logging

    from conclave.base.scheduler import log

    handler = logging.StreamHandler()
    if sys.stderr.isatty():  # the line of progress is in the way
        handler.setFormatter(logging.Formatter("\r\x1b[K%(message)s"))
    log.addHandler(handler)
    log.setLevel(logging.DEBUG)
    try:
        yield
    finally:
        log.removeHandler(handler)
        log.setLevel(logging.NOTSET)


def options_to_repeat(args: argparse.Namespace, *properties: str) -> list[str]:
    """Return the options of ``conclave run`` that decide what is asked, with these properties or the user's."""
    options = [word for name in properties or args.property for word in ("--property", name)]
    options += ["--bounded"] * args.bounded
    options += ["--settled"] * args.settled
    options += ["--wider", str(args.wider)] * (args.wider > 1)
    options += ["--races", str(args.races)] * (args.races is not None)
    return options + (["--engine", args.engine] if args.engine else [])
