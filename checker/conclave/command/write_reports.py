"""Options that write reports beside what is printed, and the writing: whole files, or none."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.errors import Position, UsageError
from conclave.reports.output import Output, outputs
from conclave.runs.verdict import Run

if TYPE_CHECKING:
    from conclave.checking.suites.compare import Checked
    from conclave.reports.suite_rows import SuiteRow


def add_outputs(command: argparse.ArgumentParser, what: str) -> None:
    """Declare an option for each output format. what: ``of_run`` or ``of_suites``, what there is to be written of."""
    for output in outputs():
        if getattr(output, what) is not None and output.metavar:
            command.add_argument(f"--{output.name}", metavar=output.metavar, help=output.help)
        elif getattr(output, what) is not None:
            command.add_argument(f"--{output.name}", action="store_true", help=output.help)


def check_targets(chosen: argparse.Namespace) -> None:
    """Raise ``UsageError`` for a report that could not be written, before any work is done."""
    for picture in (output.name for output in outputs() if output.is_picture):
        if getattr(chosen, picture, None) is not None:
            check_picture(f"--{picture}", getattr(chosen, picture))
    options = [output.name for output in outputs() if output.metavar] + ["certificate", "umb"]
    named = {option: getattr(chosen, option) for option in options if getattr(chosen, option, None) is not None}
    for option, name in named.items():
        path = Path(name)
        if path.is_dir() or not path.parent.is_dir() or not os.access(path if path.exists() else path.parent, os.W_OK):
            remedy = "name a file in a directory that exists, and that you can write to"
            raise UsageError(f"--{option} {name} cannot be written: {remedy}")
        if path.suffix in (".py", ".toml"):
            raise UsageError(f"--{option} {name} would take the place of a model or a suite: give it another ending")
        if list(map(str, named.values())).count(str(name)) > 1:
            raise UsageError(f"--{option} {name}: another report goes there too: name a file for each")


def write_run(chosen: argparse.Namespace, run: Run) -> None:
    """Write what was asked for about one run."""
    for output in outputs():
        if output.of_run is not None and getattr(chosen, output.name):
            _write(output, chosen, output.of_run(run))


def write_suites(chosen: argparse.Namespace, found: Sequence[Checked]) -> None:
    """Write what was asked for about suites."""
    rows = [row_of(one) for one in found]
    for output in outputs():
        if output.of_suites is not None and getattr(chosen, output.name):
            _write(output, chosen, output.of_suites(rows))


def _write(output: Output, chosen: argparse.Namespace, text: str | None) -> None:
    if not output.metavar:
        print(text, file=sys.stderr if chosen.json else sys.stdout)
    elif text is None:
        print(f"conclave: no counterexample to write into {getattr(chosen, output.name)}", file=sys.stderr)
    elif output.is_picture:
        write_picture(getattr(chosen, output.name), text)
    else:
        write_file(getattr(chosen, output.name), text)


def row_of(checked: Checked) -> SuiteRow:
    """A checked configuration as reports take it."""
    from conclave.reports.suite_rows import SuiteRow
    from conclave.runs.environment import faults_in_words

    configuration, run = checked.configuration, checked.run
    nodes = [f"n={run.parameters['n']}"] if run is not None and "n" in run.parameters else []
    return SuiteRow(
        configuration.suite.stem,
        configuration.name,
        "" if run is None else ", ".join([*nodes, faults_in_words(run.model)]),
        configuration.expect,
        run,
        tuple((difference.what, str(difference)) for difference in checked.differences),
        checked.mistake,
        configuration.because,
        checked.position,
        Position(str(configuration.suite), configuration.line, 1),
    )


def check_picture(option: str, name: str) -> None:
    """Raise ``UsageError`` for a picture that could not be written."""
    from conclave.reports.png import find_browser

    if Path(name).suffix not in (".svg", ".png"):
        raise UsageError(f"{option} {name}: pictures are written as .svg or .png")
    if Path(name).suffix == ".png":
        find_browser()


def write_picture(name: str, svg: str) -> None:
    """Write a picture as its ending says; raises ``UsageError`` where it cannot be written."""
    from conclave.reports.png import png_of

    write_file(name, png_of(svg, Path(name).parent) if Path(name).suffix == ".png" else svg)


def write_file(name: str, text: str | bytes) -> None:
    """Write a whole file or nothing; raises ``UsageError`` where it cannot be written."""
    from conclave.base.replace_file import replace_file

    try:
        replace_file(Path(name), text)
    except OSError as problem:
        raise UsageError(f"{name} cannot be written: {problem.strerror}") from None
