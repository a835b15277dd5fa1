"""One run of the tests without a mutant: what each costs, and which mutants could affect it."""

import json
import sys
from pathlib import Path, PurePath
from typing import NamedTuple, Self

from pytest import ExitCode

from conclave.language.diagnostics.source_positions import is_checker_file
from tests.layers import PACKAGE
from tests.mutation.checkout import Checkout
from tests.mutation.mutants import Mutant, with_probes


class Recording(NamedTuple):
    mutants: list[Mutant]
    seconds: dict[str, float]
    """The processor time of each test that passes."""
    failed: list[str]
    affected: dict[str, list[str]]
    """By the name of a mutant, the tests in which it would differ. It is missing if no probe can tell."""

    @classmethod
    def load(cls, path: Path) -> Self:
        mutants, *rest = json.loads(path.read_text(encoding="utf-8"))
        return cls([Mutant(*fields) for fields in mutants], *rest)

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(self), encoding="utf-8")

    def tests_of(self, mutant: Mutant) -> list[str]:
        """Return the tests that could catch a mutant: first those of its package, and among them the cheapest."""
        tests = (test for test in self.affected.get(mutant.name, self.seconds) if test in self.seconds)
        return sorted(tests, key=lambda test: (not _is_near(test, mutant.file), self.seconds[test]))


def record(checkout: Checkout, mutants: list[Mutant], paths: list[str]) -> Recording:
    """Run the default tests of some paths, or else all."""
    by_file: dict[str, list[Mutant]] = {}
    for mutant in filter(_can_be_probed, mutants):
        by_file.setdefault(mutant.file, []).append(mutant)
    with checkout.with_bytecode({file: with_probes(checkout.source(file), own) for file, own in by_file.items()}):
        status = checkout.run_pytest(["-m", "not middle", *paths] if paths else [])
    if status not in (ExitCode.OK, ExitCode.TESTS_FAILED):
        sys.exit(f"{checkout.log.read_text()}\nThe tests do not run, even without a mutant.")
    return last_run(checkout, mutants)


def last_run(checkout: Checkout, mutants: list[Mutant]) -> Recording:
    failed = sorted({test for test, _ in checkout.records("failed")})
    seconds = {test: float(seconds) for test, seconds in checkout.records("passed") if test not in failed}
    affected = {mutant.name: set[str]() for mutant in filter(_can_be_probed, mutants)}
    for test, name in checkout.records("affected"):
        affected[name].add(test)
    # What differs outside of any test, as in an import, may affect all.
    return Recording(mutants, seconds, failed, {name: sorted(own) for name, own in affected.items() if "" not in own})


def _can_be_probed(mutant: Mutant) -> bool:
    """Conclave compiles the kernels, and the code that all models share, from their source."""
    return not PurePath(mutant.file).name.startswith("kernels_") and is_checker_file(str(PACKAGE / mutant.file))


def _is_near(test: str, file: str) -> bool:
    """The folders of the tests mirror the packages."""
    package = PurePath("tests", *PurePath(file).parent.parts[:2])
    return test.startswith(f"{package}/") or PurePath(file).stem.removeprefix("kernels_") in test
