"""``conclave mutate MODEL``: whether a suite would notice mistakes in a model."""

from __future__ import annotations

import argparse
import sys
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from conclave.base.errors import UsageError
from conclave.command.common import DIFFERENT, EXPECTED, add_cluster

if TYPE_CHECKING:
    from conclave.checking.comparing.mutation_testing import MutantFate
    from conclave.checking.suites.suite import Configuration

NAME = "mutate"


def add_to(commands: Any) -> None:
    """Declare the subcommand."""
    command = commands.add_parser(
        NAME,
        help="make small changes in a model: does its suite catch them?",
        description=(
            "Make small mistakes in the rules of a model, one at a time, and check each with the suite of the model. "
            "It shows those that survive, and what would catch them."
        ),
        epilog="Exit status: 0 if every mutant is caught, 1 if one survives or was not tried.",
    )
    command.add_argument("model", metavar="MODEL", help="a shipped name, or path/to/file.py:Class")
    command.add_argument("parameters", nargs="*", metavar="name=value", help="one configuration instead of the suite")
    command.add_argument("--suite", metavar="SUITE", help="a shipped suite, or a .toml file (those about the model)")
    command.add_argument("--seconds", type=float, metavar="S", help="time limit in seconds")
    add_cluster(command)
    command.set_defaults(action=run)


def run(chosen: argparse.Namespace) -> int:
    """Do it; the exit status."""
    from conclave.checking.comparing.mutants import mutants_of
    from conclave.checking.comparing.mutation_testing import End, MutantFate, fates
    from conclave.checking.find_model import find_model
    from conclave.command.progress import load_kernels
    from conclave.language.parameter_words import parse_parameters
    from conclave.language.tables import has_tables
    from conclave.reports.mutants_text import mutants_text

    model = find_model(chosen.model)
    if has_tables(model):
        raise UsageError("mutate changes the rules of a model; an Actor has none, so use a mutation tester for Python")
    parse_parameters(model, chosen.parameters)
    parameters = dict(word.split("=", 1) for word in chosen.parameters)
    configurations, mutants = _configurations(chosen), mutants_of(model)
    if not mutants:
        raise UsageError(f"{chosen.model} has no rule of its own to change")
    names = dict.fromkeys(one.suite.name for one in configurations)
    where = ", ".join(names) or " ".join(chosen.parameters) or "its defaults, because it has no suite"
    print(f"{chosen.model}: {len(mutants)} mutants, one at a time, checked with {where}\n", flush=True)
    load_kernels(quiet=False)
    found: list[MutantFate] = []
    with suppress(KeyboardInterrupt):
        for fate in fates(chosen.model, mutants, configurations, parameters, chosen.seconds, chosen.cluster):
            found.append(fate)
            _show(found, len(mutants))
    tried = {fate.mutant for fate in found}
    found += [MutantFate(mutant, End.LEFT_OUT) for mutant in mutants if mutant not in tried]
    print(mutants_text(found))
    return DIFFERENT if any(fate.end in (End.SURVIVED, End.LEFT_OUT) for fate in found) else EXPECTED


def _show(found: list[MutantFate], count: int) -> None:
    """How far it is, where somebody watches."""
    if sys.stderr.isatty():
        print(f"\r{len(found)} of {count} ", end="" if len(found) < count else "\r\x1b[K", file=sys.stderr, flush=True)


def _configurations(chosen: argparse.Namespace) -> list[Configuration]:
    """Those of the suite that is given, or of those about the model; none where parameters are given."""
    from conclave.checking.find_model import find_model
    from conclave.checking.suites.suite import find_suite, read_suite
    from conclave.checking.suites.suites_about import quickest_first, suites_about

    if chosen.parameters and chosen.suite:
        raise UsageError("give a suite or parameters, not both")
    if chosen.parameters:
        return []
    return quickest_first(
        [read_suite(find_suite(chosen.suite))] if chosen.suite else suites_about(find_model(chosen.model))
    )
