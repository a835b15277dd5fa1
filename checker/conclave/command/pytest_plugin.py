"""A pytest plugin: ``pytest my_suite.toml`` runs one test per configuration.

pytest collects the suites in the folders that it enters, except those that ``skipped`` in ``[tool.conclave]`` names.
The report names the project's suites that lie outside ``testpaths``. pytest loads this plugin in every project, so it
imports Conclave only once it meets a file that may be a suite, or that table.
"""

import os
import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from glob import glob
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from conclave.command.project_suites import Project
    from conclave.regression.suites.result import SuiteResult
    from conclave.regression.suites.suite import Configuration

LARGE = "--conclave-large"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.getgroup("conclave").addoption(LARGE, action="store_true", help="check large configurations of suites, too")


@pytest.hookimpl(tryfirst=True)  # a conftest.py may import Conclave
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    finder = _PlainImports()
    sys.meta_path.insert(0, finder)

    def remove() -> None:
        sys.meta_path[:] = [other for other in sys.meta_path if other is not finder]

    early_config.add_cleanup(remove)


class _PlainImports:
    """Finds Conclave's modules before pytest does, which rewrites the assertions of every package that has a plugin.

    That takes seconds, and pytest has no setting against it. The tests among the shipped examples are left to pytest.
    """

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        is_own = name.startswith("conclave.") and not name.rpartition(".")[2].startswith(("test_", "conftest"))
        return PathFinder.find_spec(name, path, target) if is_own else None


def pytest_configure(config: pytest.Config) -> None:
    if hasattr(pytest, "version_tuple"):  # pytest before version 7 rejects these hooks, which would break every project
        config.pluginmanager.register(_Collection(config))


class _Collection:
    """Collects the suites. pytest itself forgets that a file was named if a folder above it is named, too."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._seen: set[Path] = set()
        self._remarks: dict[str, None] = {}

    @cached_property
    def _arguments(self) -> list[Path]:
        folder = self._config.invocation_params.dir
        return [Path(os.path.abspath(folder / str(word).partition("::")[0])) for word in self._config.args]

    @cached_property
    def _testpaths(self) -> dict[str, list[Path]]:
        """The files that each entry stands for."""
        root = self._config.rootpath
        return {
            entry: [Path(os.path.abspath(root / name)) for name in glob(entry, root_dir=root, recursive=True)]
            for entry in self._config.getini("testpaths")
        }

    @cached_property
    def _project(self) -> Project | None:
        """None without a ``[tool.conclave]``."""
        root = self._config.rootpath
        if not any(_contains(folder / "pyproject.toml", rb"tool\.conclave") for folder in (root, *root.parents)):
            return None
        from conclave.base.errors import UsageError
        from conclave.command.project_suites import Project

        try:
            project = Project(root)
        except UsageError as mistake:
            raise pytest.UsageError(str(mistake)) from None
        return project if project.has_table else None

    def pytest_collect_file(self, file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
        """Other TOML files are left to other plugins."""
        if file_path.suffix.lower() != ".toml":
            return None
        self._seen.add(file_path)
        is_named = any(file_path in paths for paths in (self._arguments, *self._testpaths.values()))
        if not is_named and not self._is_wanted(file_path):
            return None
        from conclave.regression.suites.suite import is_suite

        return SuiteFile.from_parent(parent, path=file_path) if is_suite(file_path) else None

    def _is_wanted(self, file: Path) -> bool:
        """A project that does not mention Conclave may have broken TOML files of its own."""
        if not any(folder in file.parents for folder in self._arguments):
            return False
        if self._project is not None:
            return not self._project.skips(file)
        return _contains(file, rb"configuration")

    def _name_uncollected(self, collected: set[Path]) -> None:
        """Without arguments, name the project's suites that lie outside ``testpaths``."""
        is_bare = not self._config.getoption("file_or_dir", None)
        if not is_bare or self._config.invocation_params.dir != self._config.rootpath or self._project is None:
            return
        for suite in self._project.own_suites():
            if Path(os.path.abspath(suite)) not in collected and not self._project.skips(suite):
                self._remarks[f"{suite} is not checked; name it, for example in testpaths"] = None

    @pytest.hookimpl(tryfirst=True)  # before -k and the like select
    def pytest_collection_modifyitems(self, session: pytest.Session, items: list[pytest.Item]) -> None:
        """Add the named suites in folders that pytest does not enter, such as those of ``norecursedirs``."""
        for path in self._arguments:
            if path not in self._seen and path.is_file() and (suite := self.pytest_collect_file(path, session)):
                items.extend(session.genitems(suite))
        for entry, paths in self._testpaths.items():
            if entry.lower().endswith(".toml") and not paths and not self._config.getoption("file_or_dir", None):
                items.append(MissingSuite.from_parent(session, name=entry))
        self._name_uncollected({item.path for item in items})
        getattr(self._config, "workeroutput", {})[__name__] = list(self._remarks)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        """With pytest-xdist, only the workers collect."""
        self._remarks |= dict.fromkeys(getattr(node, "workeroutput", {}).get(__name__, ()))

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        for remark in self._remarks:
            terminalreporter.write_line(f"conclave: {remark}", yellow=True)


def _contains(path: Path, pattern: bytes) -> bool:
    with suppress(OSError):
        return re.search(pattern, path.read_bytes()) is not None
    return False


class MissingSuite(pytest.Item):
    """An entry of ``testpaths`` without a file, which pytest itself ignores."""

    def runtest(self) -> None:
        pytest.fail(f"testpaths names {self.name}, but there is no such file: correct or remove it", pytrace=False)

    def reportinfo(self) -> tuple[Path, None, str]:
        return self.path, None, self.name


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
        from conclave.command.api import library_call
        from conclave.language.diagnostics.warnings import emit_warnings
        from conclave.regression.suites.check_suites import SuiteOptions, check_one
        from conclave.semantics.requests.memory_limit import default_memory

        workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
        threads = max(1, usable_cores() // workers)
        options = SuiteOptions(default_memory() // workers, threads=threads)
        checked = library_call(check_one)(self.configuration, options)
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
