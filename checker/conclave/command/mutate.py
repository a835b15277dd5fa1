"""``conclave mutate MODEL``: mutation testing, which measures whether a suite catches mistakes in a model."""

import argparse
from contextlib import suppress

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.command.common import Subcommands, add_cluster, exit_status, parse_seconds


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "mutate",
        help="make small changes in a model: does its suite catch them?",
        description=(
            "Make small mistakes in the rules of a model, one at a time, and check each with the suite of the model. "
            "It shows those that survive, and what would catch them."
        ),
        epilog="Exit status: 0 if every mutant is caught, 1 if one survives, is not decided, or is never run.",
    )
    command.add_argument("model", metavar="MODEL", help="a shipped name, or path/to/file.py:Class")
    command.add_argument("parameters", nargs="*", metavar="name=value", help="one configuration instead of the suite")
    command.add_argument("--suite", metavar="SUITE", help="a shipped suite, or a .toml file (default: the model's)")
    command.add_argument("--seconds", type=parse_seconds, metavar="S", help="time limit in seconds")
    add_cluster(command)
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import StatusLine, load_kernels
    from conclave.command.reports.mutants_text import mutants_text
    from conclave.language.faults.survived import survived_faults
    from conclave.language.parameter_text import format_title, parse_parameters
    from conclave.loading.find_model import find_model
    from conclave.regression.comparing.mutants import mutants_of
    from conclave.regression.comparing.mutation_testing import MutantResult, MutantStatus, run_mutants
    from conclave.regression.suites.model_suites import smallest_first, suites_for
    from conclave.regression.suites.suite import find_suite, read_suite
    from conclave.semantics.interpreter.subject import Traits

    model = find_model(args.model)
    if not Traits.of_class(model).has_editable_rules:
        raise UsageError("mutate changes the rules of a model; an Actor has none, so use a mutation tester for Python")

    values = parse_parameters(model, args.parameters)
    parameters = {name: model.declared_parameters[name].show(value) for name, value in values.items()}  # for workers
    if args.parameters and args.suite:
        raise UsageError("give a suite or parameters, not both")

    if args.suite:
        suites = [read_suite(find_suite(args.suite))]
    elif args.parameters:
        suites = []
    else:
        suites = suites_for(model)
    configurations = smallest_first(suites)

    mutants = mutants_of(model)
    if not mutants:
        raise UsageError(f"{args.model} has no rule of its own to change")

    survived = {} if configurations or args.parameters else survived_faults(model) or {}
    names = dict.fromkeys(config.suite.name for config in configurations)
    own = format_title("its defaults and with", survived) if survived else "its defaults"
    basis = ", ".join(names) or " ".join(args.parameters) or f"{own}, because it has no suite"
    print(f"{args.model}: {plural(len(mutants), 'mutant')}, one at a time, checked with {basis}\n", flush=True)
    load_kernels(quiet=False)

    results: list[MutantResult] = []
    status = StatusLine()
    with suppress(KeyboardInterrupt):
        arriving = run_mutants(
            args.model,
            mutants=mutants,
            configurations=configurations,
            parameters=parameters,
            survived=survived,
            seconds=args.seconds,
            cluster=args.cluster,
        )
        for result in arriving:
            results.append(result)
            status.show(f"{len(results)} of {len(mutants)}")
    status.clear()

    # After Ctrl-C, the report still lists every mutant.
    tried = {result.mutant for result in results}
    results += [MutantResult(mutant, MutantStatus.LEFT_OUT) for mutant in mutants if mutant not in tried]
    print(mutants_text(results))

    return exit_status(result.in_ledger for result in results)
