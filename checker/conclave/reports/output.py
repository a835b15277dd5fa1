"""The registry of output formats. Each format adds an option to ``conclave run``, ``conclave check`` or both.

A format is a module in ``conclave/reports/outputs`` that defines ``OUTPUT``. These modules are loaded at every start,
so they defer slow imports.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from pkgutil import iter_modules

from conclave.reports.suite_rows import SuiteRow
from conclave.runs.verdict import Run


@dataclass(frozen=True)
class OutputFormat:
    """An output format, selected by ``--name FILE``.

    metavar: the file's placeholder in the help text; empty if the output is printed.
    of_run: renders one result; None if unsupported. It returns None if there is nothing to write.
    of_suites: likewise for suites, given one row per configuration.
    is_picture: whether the output is SVG, which can also be converted to PNG.
    """

    name: str
    help: str
    metavar: str = ""
    of_run: Callable[[Run], str | None] | None = None
    of_suites: Callable[[Sequence[SuiteRow]], str | None] | None = None
    is_picture: bool = False


@cache
def output_formats() -> tuple[OutputFormat, ...]:
    from conclave.reports import outputs as package

    modules = [import_module(f"{package.__name__}.{module.name}") for module in iter_modules(package.__path__)]
    return tuple(module.OUTPUT for module in modules)
