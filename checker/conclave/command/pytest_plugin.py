"""A pytest plugin: ``pytest my_suite.toml`` runs one test per configuration.

A suite may take minutes, so only files named on the command line or in ``testpaths`` are collected, not whole
directories. pytest loads this plugin in every project, so it imports Conclave only once it meets a suite.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from conclave.regression.suites.result import SuiteResult
    from conclave.regression.suites.suite import Configuration

LARGE = "--conclave-large"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("conclave").addoption(LARGE, action="store_true", help="check large configurations of suites, too")


def _collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """Collect a suite that was named explicitly. Other TOML files are left to other plugins."""
    if file_path.suffix != ".toml" or not parent.session.isinitpath(file_path) or not _looks_like_suite(file_path):
        return None
    collector: pytest.Collector = SuiteFile.from_parent(parent, path=file_path)
    return collector


if hasattr(pytest, "version_tuple"):  # pytest before version 7 rejects this hook, which would break every project
    pytest_collect_file = _collect_file


def _looks_like_suite(path: Path) -> bool:
    """Return whether a file has the keys of a suite. An unreadable file counts, so that its error is reported."""
    from conclave.base.errors import UsageError
    from conclave.regression.suites.suite import is_suite
    from conclave.regression.suites.toml_values import read_toml

    try:
        return not {"model", "configuration"}.isdisjoint(read_toml(path)) or is_suite(path)
    except UsageError:
        return True


class SuiteFile(pytest.File):
    """A suite, with one test per configuration."""

    def collect(self) -> Iterator[ConfigurationTest]:
        """Yield the configurations in order. Raise ``CollectError`` if the suite is invalid."""
        from conclave.base.errors import UsageError
        from conclave.regression.suites.suite import read_suite

        try:
            suite = read_suite(self.path)
        except UsageError as mistake:
            raise self.CollectError(str(mistake)) from None
        for config in suite.configurations:
            yield ConfigurationTest.from_parent(self, name=config.name.replace("::", ":"), configuration=config)


class UnexpectedResult(AssertionError):
    """A result differs from the expectation in the suite."""

    def __init__(self, place: str, checked: SuiteResult) -> None:
        from conclave.command.reports.assertion import difference_text

        super().__init__(f"{place}: {difference_text(checked)}")
        self.summary = checked.mistake or "; ".join(map(str, checked.differences))


class ConfigurationTest(pytest.Item):
    """The test of one configuration. ``line`` is its first line in the suite, counted from 0."""

    def __init__(self, configuration: Configuration, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.configuration = configuration
        self.line = configuration.line - 1
        if configuration.large and not self.config.getoption(LARGE):
            self.add_marker(pytest.mark.skip(reason=f"large: checked with {LARGE}"))

    def runtest(self) -> None:
        """Check the configuration with this process's share of the cores and the memory."""
        from conclave.base.cores import usable_cores
        from conclave.language.diagnostics.warnings import emit_warnings
        from conclave.regression.suites.check_suites import SuiteOptions, check_one
        from conclave.semantics.requests.memory_limit import default_memory

        workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
        threads = max(1, usable_cores() // workers)
        checked = check_one(self.configuration, SuiteOptions(default_memory() // workers, threads=threads))
        if checked.interrupted:
            raise KeyboardInterrupt
        emit_warnings(checked.warnings)
        if not checked.as_expected:
            raise UnexpectedResult(f"{os.path.relpath(self.path)}:{self.line + 1}", checked)

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Show the differences and the counterexample. Only a bug in Conclave gets a traceback."""
        if not isinstance(excinfo.value, UnexpectedResult):
            return super().repr_failure(excinfo, style)
        shown = excinfo.getrepr(style="value", chain=False)
        if shown.reprcrash is not None:  # used by pytest's summary and by other tools
            shown.reprcrash.path = str(self.path)
            shown.reprcrash.lineno = self.line + 1
            shown.reprcrash.message = excinfo.value.summary
        return shown

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, self.line, self.name
