"""Runs a few tests with one mutant."""

import sys
from typing import NamedTuple

from pytest import ExitCode

from tests.mutation.checkout import Checkout
from tests.mutation.mutants import Mutant, broken
from tests.mutation.recording import Recording

_SPARE_SECONDS = 20
"""For imports and the compilation of kernels. A mutant counts as endless after this and twice the time of its tests."""

_SECONDS_PER_FILE = 0.2
"""For the collection of a file's tests, which the recording leaves out."""


class Outcome(NamedTuple):
    is_caught: bool
    reason: str


class Trials:
    """``seconds`` is the processor time that the tests of one mutant may have taken in the recording."""

    def __init__(self, checkout: Checkout, recording: Recording, seconds: float) -> None:
        self._checkout = checkout
        self._recording = recording
        self._seconds = seconds
        self._passes_alone: dict[str, bool] = {}

    def outcome(self, mutant: Mutant) -> Outcome:
        tests = [test for test in self._recording.tests_of(mutant) if self._passes_alone.get(test, True)]
        if not tests:
            return Outcome(False, "it affects no test")

        chosen = self._affordable(tests)
        with self._checkout.with_source(mutant.file, broken(self._checkout.source(mutant.file), mutant)):
            status = self._run(chosen)
        if status == ExitCode.OK:
            return Outcome(False, f"{len(chosen)} of the {len(tests)} tests that it may affect")

        # If no test has started, an import has failed.
        last, _ = (self._checkout.records("started") or [[chosen[0], ""]])[-1]
        if status != ExitCode.TESTS_FAILED and self._run(chosen) != ExitCode.OK:
            return Outcome(False, "its tests do not run to their end, even without it")
        if last not in self._passes_alone:
            self._passes_alone[last] = self._run([last]) == ExitCode.OK
        if not self._passes_alone[last]:
            print(f"Left out, since it fails without a mutant: {last}", file=sys.stderr)
            return self.outcome(mutant)
        return Outcome(True, f"by {last}" + ", which crashes or does not end" * (status != ExitCode.TESTS_FAILED))

    def _affordable(self, tests: list[str]) -> list[str]:
        """Return the first test, and each further one that still fits."""
        chosen: list[str] = []
        files = set[str]()
        left = self._seconds
        for test in tests:
            file, _, _ = test.partition("::")
            seconds = self._recording.seconds[test] + _SECONDS_PER_FILE * (file not in files)
            if not chosen or seconds <= left:
                chosen.append(test)
                files.add(file)
                left -= seconds
        return chosen

    def _run(self, tests: list[str]) -> int:
        limit = _SPARE_SECONDS + round(2 * sum(self._recording.seconds[test] for test in tests))
        return self._checkout.run_pytest(["--exitfirst", *tests], limit)
