"""``conclave export MODEL [name=value ...] --output FOLDER``: write one configuration as TLA+, for TLC to check."""

import argparse
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.checksum import is_intact, with_checksum
from conclave.base.commands import command_line
from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.outputs import FileKind, check_output, write_output
from conclave.command.common import EXIT_OK, Subcommands, add_configuration, parse_seconds

if TYPE_CHECKING:
    from conclave.engines.tla.module import Configuration, Export
    from conclave.language.model import Model
    from conclave.semantics.results.verdict import Run

_SECONDS = 60.0


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "export",
        help="write a configuration as a TLA+ module, so that TLC can confirm its verdicts",
        description="Check one configuration, and write it as a module of TLA+ with configurations for TLC. "
        "Print the commands that run TLC, and what it should find.",
        epilog="Example: conclave export bully n=3 crashes=1 --output tla",
    )
    add_configuration(command, "n=3")
    command.add_argument("--output", required=True, metavar="FOLDER", help="where the files go; it is made if needed")
    command.add_argument(
        "--property", action="append", default=[], metavar="NAME", help="export this property only (may be repeated)"
    )
    command.add_argument(
        "--seconds", type=parse_seconds, default=_SECONDS, metavar="S", help="time limit of the check (default: 60)"
    )
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    from conclave.command.progress import load_kernels
    from conclave.command.terminal import labeled
    from conclave.language.parameter_text import instantiate, parse_parameters
    from conclave.loading.find_model import find_model

    folder = Path(args.output)
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"--output {folder} is a file: name a folder")
    cls = find_model(args.model)
    model = instantiate(cls, parse_parameters(cls, args.parameters))
    load_kernels(quiet=False)
    result, exported = checked_export(model, args.model, args.property, args.seconds)

    files = {f"{exported.name}.tla": exported.text} | {one.file: one.text for one in exported.configurations}
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as problem:
        raise UsageError(f"--output {folder} cannot be made: {problem.strerror}") from None
    for name in files:
        _require_unedited(folder / name)
    for name, text in files.items():
        write_output(folder / name, with_checksum(text, "\\* conclave export"), FileKind.TLA)

    module = folder / f"{exported.name}.tla"
    print(f"{result.title}: written to {module}\n")
    first, *others = exported.configurations
    print(command_line("-cp", "tla2tools.jar", "tlc2.TLC", "-deadlock", "-config", first.file, module, program="java"))
    print(labeled("expect", _expectation(first, result)))
    if others:  # TLC stops at its first violation
        print(labeled("then", *(f"with {one.file}, {_expectation(one, result)}" for one in others)))
    print(labeled("covered", _scope(result)))
    if exported.left_out:
        print(labeled("left out", *(f"{name}: {reason}" for name, reason in exported.left_out.items())))
    return EXIT_OK


def _require_unedited(path: Path) -> None:
    """Users add their own properties to an export. One without a checksum may have such edits, too."""
    check_output(path, FileKind.TLA)
    if path.is_file() and (text := path.read_text("utf-8", "replace")) and not is_intact(text):
        remedy = "name another folder with --output, or remove this file"
        raise UsageError(f"the export would replace {path}, which may have been edited: {remedy}")


def checked_export(model: Model, name: str, properties: Sequence[str], seconds: float | None) -> tuple[Run, Export]:
    """Search the very states that TLC will: single ticks, no reductions, and nothing beyond the bounds."""
    from conclave.checking.run_engine import run_engine
    from conclave.engines.tla.module import export
    from conclave.language.properties import NO_MODEL_ERROR
    from conclave.language.timeouts.timing import timing_of
    from conclave.language.timers import refuse_instants
    from conclave.semantics.interpreter.subject import Traits
    from conclave.semantics.requests.questions import first_question
    from conclave.semantics.requests.request import Request

    if not Traits.of(model).has_editable_rules:
        raise UsageError(f"{name} is real code, whose steps are only found while it runs: export a model of it")
    refuse_instants(type(model), "conclave export")
    if reason := timing_of(model).too_long:
        raise UsageError(f"TLA+ needs time in single ticks, but {reason}")
    names = [NO_MODEL_ERROR.name, *properties] if properties else []
    options = {"exhaustive": True, "no_symmetry": True}
    request = Request(first_question(model), name, names, deadline=Deadline(seconds), options=options)
    request = request.with_policy(is_bounded=True, prefers_zones=False).with_question(tries_competition=False)
    result = run_engine(request.with_tactics(ends_growth=False))
    _require_whole_search(result)
    return result, export(result, request.about(result.model).selection, _scope(result))


def _require_whole_search(result: Run) -> None:
    """Otherwise the sizes may be too small, and TLC would check another model."""
    from conclave.language.properties import NO_MODEL_ERROR
    from conclave.language.timeouts.timing import timing_of
    from conclave.semantics.results.verdict import Outcome

    verdict = result.verdict(NO_MODEL_ERROR.name)
    timing = timing_of(result.model)
    if verdict.outcome is not Outcome.UNKNOWN:
        return
    if not verdict.lacked_resources:
        problem = f"TLC needs finitely many states, but {str(verdict.reason).partition('. ')[0]}"
        raise UsageError(f"{problem}\n    bound what grows with within(...), or declare a Counter")
    if timing.has_durations:
        problem = f"TLA+ needs time in single ticks of {timing.resolution}, which make too many states"
        raise UsageError(f"{problem}: choose rounder durations, fewer nodes or slow_links=0, or give more --seconds")
    raise UsageError("the check has not ended, and TLC is slower: choose fewer nodes or faults, or give more --seconds")


def _scope(result: Run) -> str:
    return result.verdicts[0].scope


def _expectation(configuration: Configuration, result: Run) -> str:
    from conclave.base.numerals import plural

    names = ", ".join(configuration.properties)
    if configuration.finds_violation is False and result.verdict(configuration.properties[0]).lacks_witness:
        return f"no error, which confirms a violation of {names}"
    if configuration.finds_violation is False:
        count = "" if configuration.states is None else f" in {plural(configuration.states, 'distinct state')}"
        return f"no error{count}: {names}" + (f"; but {configuration.caveat}" if configuration.caveat else "")
    verdict = result.verdict(names)
    if configuration.finds_violation is None:
        return f"nothing, since Conclave has no verdict on {names}: {verdict.reason}"
    return f"an error, whose run is a witness of {names}" if verdict.has_witness else f"a violation of {names}"
