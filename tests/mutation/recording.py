"""One run of the tests without a mutant: what each costs, and which mutants could affect it."""

import json
import sys
from importlib import import_module
from pathlib import Path, PurePath
from typing import NamedTuple, Self

from pytest import ExitCode

from conclave import Model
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
    by_file: dict[str, dict[int, Mutant]] = {}
    for number, mutant in enumerate(mutants):
        if _can_be_probed(mutant.file):
            by_file.setdefault(mutant.file, {})[number] = mutant
    with checkout.with_bytecode({file: with_probes(checkout.source(file), own) for file, own in by_file.items()}):
        status = checkout.run_pytest(["-m", "not middle", *paths] if paths else [])
    if status not in (ExitCode.OK, ExitCode.TESTS_FAILED):
        sys.exit(f"{checkout.log.read_text()}\nThe tests do not run, even without a mutant.")

    failed = sorted({test for test, _ in checkout.records("failed")})
    seconds = {test: float(seconds) for test, seconds in checkout.records("passed") if test not in failed}
    affected = {mutant.name: set[str]() for mutant in mutants if mutant.file in by_file}
    for test, number in checkout.records("affected"):
        affected[mutants[int(number)].name].add(test)
    # What differs outside of any test, as in an import, may affect all.
    return Recording(mutants, seconds, failed, {name: sorted(own) for name, own in affected.items() if "" not in own})


def _can_be_probed(file: str) -> bool:
    """Conclave compiles kernels and models from their source, so their machine code would flag nothing."""
    is_kernel = PurePath(file).name.startswith("kernels_")
    return not is_kernel and is_checker_file(str(PACKAGE / file)) and not _defines_model(file)


def _defines_model(file: str) -> bool:
    name = ".".join(["conclave", *PurePath(file).with_suffix("").parts]).removesuffix(".__init__")
    try:
        members = vars(import_module(name)).values()
    except ImportError:  # it needs an optional package
        return False
    return any(isinstance(one, type) and issubclass(one, Model) and one.__module__ == name for one in members)


def _is_near(test: str, file: str) -> bool:
    """The folders of the tests mirror the packages."""
    package = PurePath("tests", *PurePath(file).parent.parts[:2])
    return test.startswith(f"{package}/") or PurePath(file).stem.removeprefix("kernels_") in test
