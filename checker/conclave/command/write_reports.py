"""The options that request report files, and atomic writing of those files."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.errors import Position, UsageError
from conclave.base.extras import extra
from conclave.command.reports.output import OutputFormat, output_formats
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.variable_choice import ALL_VARIABLES, VariableChoice

if TYPE_CHECKING:
    from conclave.command.reports.output import SuiteRow
    from conclave.regression.suites.result import SuiteResult
    from conclave.semantics.requests.request import Request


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
    """Raise ``UsageError``, before any work is done, if a requested report could not be written."""
    for picture in (output.name for output in output_formats() if output.is_picture):
        if getattr(args, picture, None) is not None:
            check_picture(f"--{picture}", getattr(args, picture))

    options = [output.name for output in output_formats() if output.metavar] + ["certificate", "umb", "save"]
    targets = {option: getattr(args, option) for option in options if getattr(args, option, None) is not None}
    for option, name in targets.items():
        path = Path(name)
        if not is_writable(path):
            remedy = "name a file in a directory that exists, and that you can write to"
            raise UsageError(f"--{option} {name} cannot be written: {remedy}")
        if path.suffix in (".py", ".toml"):
            raise UsageError(f"--{option} {name} would take the place of a model or a suite: give it another ending")
        if list(map(str, targets.values())).count(str(name)) > 1:
            raise UsageError(f"--{option} {name}: another report goes there too: name a file for each")


def is_writable(path: Path) -> bool:
    if path.is_dir() or not path.parent.is_dir():
        return False
    return os.access(path if path.exists() else path.parent, os.W_OK)


def with_example(
    args: argparse.Namespace, request: Request, result: Run, choice: VariableChoice = ALL_VARIABLES
) -> Run:
    """Add an example run, if a picture or a report is wanted and nothing has failed. A witness serves as well."""
    has_failed = any(one.outcome is not Outcome.HOLDS for one in result.with_traces) or result.violated
    if not (args.picture or args.report) or has_failed or result.interrupted:
        return result
    if result.with_traces and not result.costs:
        return result
    from conclave.checking.asking.follow_up import with_grace
    from conclave.checking.example_runs import find_example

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


def write_run(args: argparse.Namespace, result: Run) -> None:
    for output in output_formats():
        if output.of_run is not None and getattr(args, output.name, None):
            _write(output, args, output.of_run(result))


def write_suites(
    args: argparse.Namespace, results: Sequence[SuiteResult], unchecked: str, unlisted: Sequence[str]
) -> None:
    rows = [row_of(checked) for checked in results]
    for output in output_formats():
        if output.of_suites is not None and getattr(args, output.name):
            if output.of_unlisted is not None and unlisted:
                _write(output, args, output.of_unlisted(unlisted))
            _write(output, args, output.of_suites(rows, unchecked))


def _write(output: OutputFormat, args: argparse.Namespace, text: str | None) -> None:
    if not output.metavar:
        print(text, file=sys.stderr if args.json else sys.stdout)  # standard output must stay valid JSON
    elif text is None:
        print(f"conclave: no counterexample to write into {getattr(args, output.name)}", file=sys.stderr)
    elif output.is_picture:
        write_picture(getattr(args, output.name), text)
    else:
        write_file(getattr(args, output.name), text)


def announce_report(args: argparse.Namespace, result: Run | None = None) -> None:
    """Say that the page or an example has been written, below all other output. Standard output may be JSON."""
    if result is not None and result.example is not None and args.picture:
        sys.stdout.flush()
        files = " and ".join(filter(None, [args.picture, args.report]))
        print(f"wrote {files}\n{result.example.heading}", file=sys.stderr)
    elif args.report:
        sys.stdout.flush()
        print(f"wrote {args.report}", file=sys.stderr)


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


def check_picture(option: str, name: str) -> None:
    """Raise ``UsageError`` if the picture format is unsupported or needs a browser that is missing."""
    from conclave.command.reports.png import find_browser

    if Path(name).suffix not in (".svg", ".png"):
        raise UsageError(f"{option} {name}: pictures are written as .svg or .png")
    if Path(name).suffix == ".png":
        find_browser()


def write_picture(name: str, svg: str) -> None:
    """Write ``svg`` as SVG or PNG, according to the suffix of ``name``."""
    from conclave.command.reports.png import svg_to_png

    if Path(name).suffix == ".png":
        write_file(name, svg_to_png(svg, Path(name).parent))
    else:
        write_file(name, svg)


def write_file(name: str, text: str | bytes) -> None:
    """Write a file atomically. Raise ``UsageError`` if that fails."""
    from conclave.base.replace_file import replace_file

    try:
        replace_file(Path(name), text)
    except OSError as problem:
        raise UsageError(f"{name} cannot be written: {problem.strerror}") from None
