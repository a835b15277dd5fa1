"""Suites under pytest: ``pytest my_suite.toml`` runs a test for each configuration.

Only files that are named are collected (on the command line, or in ``testpaths``): a suite may take minutes, and nobody
asked for these by naming a directory. pytest loads this file in every project, so it imports nothing of Conclave before
there is a suite.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from conclave.checking.suites.compare import Checked
    from conclave.checking.suites.suite import Configuration

LARGE = "--conclave-large"


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare what may be asked for."""
    parser.getgroup("conclave").addoption(LARGE, action="store_true", help="check large configurations of suites, too")


def _collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """Take a suite that somebody named; other TOML files are left to others."""
    if file_path.suffix != ".toml" or not parent.session.isinitpath(file_path) or not _means_a_suite(file_path):
        return None
    collector: pytest.Collector = SuiteFile.from_parent(parent, path=file_path)
    return collector


if hasattr(pytest, "version_tuple"):  # before 7, pytest refuses this hook, and with it every test of every project
    pytest_collect_file = _collect_file


def _means_a_suite(path: Path) -> bool:
    """Whether a file has the key of a model or of configurations; one that cannot be read is to say so."""
    from conclave.base.errors import UsageError
    from conclave.checking.suites.toml_values import read_toml

    try:
        return not {"model", "configuration"}.isdisjoint(read_toml(path))
    except UsageError:
        return True


class SuiteFile(pytest.File):
    """A suite: its tests are its configurations."""

    def collect(self) -> Iterator[ConfigurationTest]:
        """The configurations, in their order; raises ``CollectError`` for a suite with a mistake."""
        from conclave.base.errors import UsageError
        from conclave.checking.suites.suite import read_suite

        try:
            suite = read_suite(self.path)
        except UsageError as mistake:
            raise self.CollectError(str(mistake)) from None
        for one in suite.configurations:
            yield ConfigurationTest.from_parent(
                self, name=one.name.replace("::", ":"), configuration=one, line=one.line - 1
            )


class Unexpected(AssertionError):
    """What was found is not what the suite expects."""

    def __init__(self, place: str, checked: Checked) -> None:
        from conclave.reports.assertion import difference_text

        super().__init__(f"{place}: {difference_text(checked)}")
        self.summary = checked.mistake or "; ".join(map(str, checked.differences))


class ConfigurationTest(pytest.Item):
    """A configuration: it passes if all is as expected. line: where it starts in the suite, from 0."""

    def __init__(self, configuration: Configuration, line: int, **others: Any) -> None:
        super().__init__(**others)
        self.configuration = configuration
        self.line = line
        if configuration.large and not self.config.getoption(LARGE):
            self.add_marker(pytest.mark.skip(reason=f"large: checked with {LARGE}"))

    def runtest(self) -> None:
        """Check it, with this process's share of the cores and the memory."""
        from conclave.base.cores import usable_cores
        from conclave.checking.suites.check_suites import Plan, check_one
        from conclave.language.warnings import issue
        from conclave.runs.memory_limit import default_memory

        workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
        threads = max(1, usable_cores() // workers)
        checked = check_one(self.configuration, Plan(default_memory() // workers, threads=threads))
        if checked.interrupted:
            raise KeyboardInterrupt
        issue(checked.warnings)
        if not checked.as_expected:
            raise Unexpected(f"{os.path.relpath(self.path)}:{self.line + 1}", checked)

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """What differs, and the run that shows it; a traceback only for a mistake of Conclave's own."""
        if not isinstance(excinfo.value, Unexpected):
            return super().repr_failure(excinfo, style)
        shown = excinfo.getrepr(style="value", chain=False)
        if shown.reprcrash is not None:  # which the last lines of pytest and other tools are made of
            shown.reprcrash.path, shown.reprcrash.lineno = str(self.path), self.line + 1
            shown.reprcrash.message = excinfo.value.summary
        return shown

    def reportinfo(self) -> tuple[Path, int, str]:
        """Where it stands, and its title."""
        return self.path, self.line, self.name
