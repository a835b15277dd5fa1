"""Breaks random conditions of the code that proofs trust, and reports the mutants that survive the default tests."""

import argparse
import re
import sys
from itertools import accumulate
from pathlib import Path
from tempfile import TemporaryDirectory

from pytest import ExitCode

from tests.mutation.areas import AREAS, TESTS
from tests.mutation.checkout import PACKAGE, ROOT, Checkout
from tests.mutation.mutants import Mutant, broken, drawn, mutants_of, with_probes

_SPARE_SECONDS = 30
"""For imports and the compilation of kernels. A mutant counts as endless after this and twice the time of its tests."""


class Baseline:
    """One run of the tests without a mutant: what each costs, and which mutants could affect it."""

    def __init__(self, checkout: Checkout, mutants: list[Mutant], tests: list[str]) -> None:
        files = {mutant.file for mutant in mutants if not mutant.is_in_kernel}
        probed = {file: with_probes(checkout.source(file), (m for m in mutants if m.file == file)) for file in files}
        with checkout.changed(probed):
            status = checkout.run_pytest(["-m", "not middle", *tests])
        if status not in (ExitCode.OK, ExitCode.TESTS_FAILED):
            sys.exit(f"{checkout.log.read_text()}\nThe tests do not run, even without a mutant.")
        self.seconds = {test: float(seconds) for test, seconds in checkout.records("passed")}
        self.failed = [test for test, _ in checkout.records("failed")]
        self._affected = {(test, name) for test, name in checkout.records("affected")}

    def tests_of(self, mutant: Mutant) -> list[str]:
        """Return the tests that could catch a mutant: first those of its area, and among them the cheapest."""
        own = {test for test in self.seconds if re.search(AREAS[mutant.area].own_tests, test)}
        affected = {test for test in self.seconds if (test, mutant.name) in self._affected}
        return sorted(own if mutant.is_in_kernel else affected, key=lambda test: (test not in own, self.seconds[test]))


def survives(checkout: Checkout, baseline: Baseline, mutant: Mutant, seconds: float) -> bool:
    """Run the tests of a mutant up to the first failure, and print the outcome."""
    tests = baseline.tests_of(mutant)
    starts = accumulate((baseline.seconds[test] for test in tests), initial=0.0)
    chosen = [test for test, start in zip(tests, starts, strict=False) if start <= seconds]
    if not chosen:
        print(f"SURVIVED {mutant}\n         it affects no test", flush=True)
        return True

    limit = _SPARE_SECONDS + round(2 * sum(baseline.seconds[test] for test in chosen))
    with checkout.changed({mutant.file: broken(checkout.source(mutant.file), mutant)}):
        status = checkout.run_pytest(["--exitfirst", *chosen], limit)
    if status == ExitCode.OK:
        print(f"SURVIVED {mutant}\n         {len(chosen)} of the {len(tests)} tests that it may affect", flush=True)
        return True
    if status > ExitCode.TESTS_FAILED:
        sys.exit(f"{checkout.log.read_text()}\nThe tests do not run with {mutant}")
    cause = next((test for test, _ in checkout.records("failed")), "a crash, or a test that does not end")
    print(f"caught   {mutant}\n         by {cause}", flush=True)
    return False


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("python -m tests.mutation", description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="chooses the order of the conditions (default: 0)")
    parser.add_argument("--count", type=_natural, default=20, help="how many conditions to break (default: 20)")
    parser.add_argument("--skip", type=_natural, default=0, help="leave out the first conditions of this order")
    parser.add_argument("--areas", nargs="+", choices=AREAS, default=[*AREAS], help="draw only from these")
    parser.add_argument("--only", nargs="+", metavar="NAME", help="try these mutants of an earlier report")
    parser.add_argument(
        "--tests", nargs="+", metavar="PATH", default=TESTS, help="use the default tests of these paths"
    )
    parser.add_argument("--seconds", type=_natural, default=30, help="processor time of a mutant's tests (default: 30)")
    parser.add_argument("--list", action="store_true", help="print the mutants, and run no test")
    return parser


def _natural(text: str) -> int:
    if not text.isdecimal():
        raise argparse.ArgumentTypeError(f"give a whole number of at least 0, not {text}")
    return int(text)


def main() -> int:
    """Return the exit status, which is 1 if a mutant survives."""
    parser = _parser()
    options = parser.parse_args()
    known = {mutant.name: mutant for area in options.areas for mutant in mutants_of(ROOT / PACKAGE, area)}
    if options.only is None:
        mutants = drawn(known.values(), options.seed)[options.skip :][: options.count]
    elif unknown := [name for name in options.only if name not in known]:
        parser.error(f"there is no mutant {unknown[0]}: its condition may have changed, so draw again")
    else:
        mutants = [known[name] for name in options.only]
    if not mutants:
        parser.error("no condition is left: give a lower --skip, or a higher --count")
    if options.list:
        print(*mutants, sep="\n")
        return 0

    with TemporaryDirectory(prefix="conclave-mutants-") as folder:
        checkout = Checkout(Path(folder))
        baseline = Baseline(checkout, mutants, options.tests)
        for test in baseline.failed:
            print(f"Left out, since it fails without a mutant: {test}")
        print(f"{len(baseline.seconds)} tests pass, in {sum(baseline.seconds.values()):.0f} s of processor time.")
        survivors = [mutant.name for mutant in mutants if survives(checkout, baseline, mutant, options.seconds)]
    print(f"{len(survivors)} of {len(mutants)} mutants survive.")
    if survivors:
        print("To try them again: --only", *survivors)
    return int(bool(survivors))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("Interrupted.")
