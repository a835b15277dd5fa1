"""The options that request report files, and the writing of those files by the rules of ``base/outputs.py``."""

import argparse
import os
import sys
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.errors import Position, UsageError
from conclave.base.extras import extra
from conclave.base.outputs import FileKind, check_output, defer, has_failed, try_output
from conclave.command.reports.output import OutputFormat, output_formats
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.variable_choice import ALL_VARIABLES, VariableChoice

if TYPE_CHECKING:
    from conclave.command.reports.output import SuiteRow
    from conclave.command.reports.run_head import Overview, RunHead
    from conclave.regression.suites.result import SuiteResult
    from conclave.semantics.requests.request import Request

_OTHER_OUTPUTS = {"save": FileKind.SAVED_RUN, "certificate": FileKind.CERTIFICATE, "umb": FileKind.UMB}


def add_outputs(command: argparse.ArgumentParser, kind: str) -> None:
    """Add an option for each output format that supports ``kind``, which is ``"of_run"`` or ``"of_suites"``."""
    for output in output_formats():
        if getattr(output, kind) is None:
            continue
        if output.metavar:
            command.add_argument(f"--{output.name}", metavar=output.metavar, help=output.help)
        else:
            command.add_argument(f"--{output.name}", action="store_true", help=output.help)


def check_targets(args: argparse.Namespace) -> None:
    """Raise ``UsageError``, before any work is done, if a requested file could not or must not be written."""
    kinds = {output.name: output.kind for output in output_formats() if output.kind} | _OTHER_OUTPUTS
    targets = {option: name for option in kinds if (name := getattr(args, option, None)) is not None}
    for option, name in targets.items():
        check_target(f"--{option}", name, kinds[option])
    if len(targets) < 2:
        return
    from conclave.base.replace_file import is_shared

    files = [os.path.realpath(name) for name in targets.values() if not is_shared(Path(name))]
    for option, name in targets.items():
        if files.count(os.path.realpath(name)) > 1:
            raise UsageError(f"--{option} {name}: another report goes there too: name a file for each")


def check_target(option: str, name: str, kind: FileKind) -> None:
    path = Path(name)
    if path.suffix in (".py", ".toml"):
        raise UsageError(f"{option} {name} would take the place of a model or a suite: give it another ending")
    if kind is FileKind.PICTURE and path.suffix not in (".svg", ".png"):
        raise UsageError(f"{option} {name}: pictures are written as .svg or .png")
    if kind is FileKind.PICTURE and path.suffix == ".png":
        from conclave.command.reports.png import find_browser

        find_browser()
    check_output(path, kind, option)


def with_example(
    args: argparse.Namespace, request: Request, result: Run, choice: VariableChoice = ALL_VARIABLES
) -> Run:
    """Add an example run, if a picture or a report is wanted and nothing has failed. A witness serves as well."""
    is_failing = any(one.outcome is not Outcome.HOLDS for one in result.with_traces) or result.refuted
    if not (args.picture or args.report) or is_failing or result.interrupted:
        return result
    if result.with_traces and not (result.costs or result.textbook):
        return result
    from conclave.explaining.example_runs import find_example
    from conclave.questions.follow_up import with_grace

    example = None
    deadline = with_grace(request.deadline)
    try:
        with extra("the example run", deadline):
            example = find_example(request.model, result, deadline)
    except KeyboardInterrupt:
        return replace(result, interrupted=True)
    if example is None:
        print("conclave: no example run was found in time; give more with --seconds", file=sys.stderr)
        return result
    return replace(result, example=replace(example, trace=replace(example.trace, choice=choice)))


def write_run(args: argparse.Namespace, result: Run, overview: Overview | None = None) -> None:
    flush_verdicts()
    for output in output_formats():
        if output.of_run is not None and getattr(args, output.name, None):
            if output.with_head:
                _write(output, args, output.with_head(result, _head(args, result, overview)))
            else:
                _write(output, args, output.of_run(result))


def _head(args: argparse.Namespace, result: Run, overview: Overview | None) -> RunHead:
    from conclave.command.show_head import head_of

    is_verbose = getattr(args, "verbose", False) or getattr(args, "all", False)
    return replace(head_of(result, getattr(args, "property", None) or (), is_verbose), overview=overview)


def write_suites(args: argparse.Namespace, results: Sequence[SuiteResult], unchecked: str) -> None:
    flush_verdicts()
    rows = [row_of(checked) for checked in results]
    for output in output_formats():
        if output.of_suites is not None and getattr(args, output.name):
            _write(output, args, output.of_suites(rows, unchecked))


def flush_verdicts() -> None:
    """Let the reader have the verdicts while the pages are drawn. If it has left, the files are still written."""
    with suppress(OSError):
        sys.stdout.flush()


def _write(output: OutputFormat, args: argparse.Namespace, text: str | None) -> None:
    if output.kind is None:
        print(text, file=sys.stderr if args.json else sys.stdout)  # standard output must stay valid JSON
    elif text is None:
        print(f"conclave: no counterexample to write into {getattr(args, output.name)}", file=sys.stderr)
    else:
        write_file(getattr(args, output.name), text, output.kind)


def announce_report(args: argparse.Namespace, result: Run | None = None) -> None:
    """Say that the page or an example has been written, below all other output. Standard output may be JSON."""
    example = result.example if result is not None and args.picture else None
    names = [args.report] if example is None else [args.picture, args.report]
    if files := " and ".join(name for name in names if name and not has_failed(Path(name))):
        sys.stdout.flush()
        print(f"wrote {files}" if example is None else f"wrote {files}\n{example.heading}", file=sys.stderr)


def row_of(checked: SuiteResult) -> SuiteRow:
    from conclave.command.reports.output import RowDifference, SuiteRow
    from conclave.semantics.results.scope_text import describe_faults

    configuration = checked.configuration
    result = checked.run
    setting = ""
    if result is not None:
        setting = describe_faults(result.model)
        if "n" in result.parameters:
            setting = f"n={result.parameters['n']}, {setting}"

    return SuiteRow(
        model=configuration.suite.stem,
        name=configuration.name,
        environment=setting,
        expected=configuration.expect,
        run=None if result is None else replace(result, warnings=checked.warnings),
        differences=tuple(RowDifference(one.subject, str(one), one.about) for one in checked.differences),
        mistake=checked.mistake,
        because=configuration.because,
        mistake_at=checked.position,
        position=Position(str(configuration.suite), configuration.line, 1),
    )


def write_file(name: str, text: str, kind: FileKind) -> bool:
    """Write an output, a picture as SVG or PNG according to its name. Defer an error, and then return False."""
    path = Path(name)
    if kind is not FileKind.PICTURE or path.suffix != ".png":
        return try_output(path, text, kind)
    from conclave.command.reports.png import svg_to_png

    try:
        return try_output(path, svg_to_png(text, path.parent), kind)
    except (UsageError, OSError) as problem:
        defer(UsageError(f"{name} cannot be written: {problem}"), path)
        return False
