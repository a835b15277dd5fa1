"""What is said of a run that violates a formula."""

from __future__ import annotations

import pytest

from conclave import Model, Var, check, rule, temporal, when
from conclave.engines.counterexamples.confirm import exit_after
from conclave.engines.counterexamples.wording import describe_failure, describe_false, describe_true
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, Position
from conclave.language.formulas.formula import (
    Formula,
    always,
    always_eventually,
    atom,
    eventually,
    eventually_always,
    implies,
    leads_to,
    next_,
    step,
)


def run(*moments: str, loop_start: int) -> ObservedRun:
    """A run whose moments are given by the letters that hold; capitals are steps."""
    made = tuple(
        Position(
            k,
            frozenset(c for c in letters if c.islower()),
            frozenset(c for c in letters if c.isupper()),
            frozenset(),
            frozenset(),
        )
        for k, letters in enumerate(moments)
    )
    return ObservedRun(made, loop_start, loop_start)


P = atom("p")
Q = atom("q", otherwise="nobody is q")
NEVER_Q = "but from then on at no moment 'q' holds"
NOT_P = "at first 'p' does not hold"


@pytest.mark.parametrize(
    ("claim", "observed", "words"),
    [
        (eventually("p"), run("", "q", loop_start=1), "at no moment 'p' holds"),
        (eventually_always("p"), run("p", "", loop_start=1), "from step 2 on, 'p' does not hold"),
        (eventually_always("p"), run("p", "", loop_start=0), "infinitely often, 'p' does not hold"),
        (eventually_always(Q), run("q", "", loop_start=0), "infinitely often, nobody is q"),
        (always_eventually("p"), run("p", "p", "", loop_start=2), "from step 3 on, 'p' does not hold"),
        (always_eventually("p"), run("", loop_start=0), "at no moment 'p' holds"),
        (always("p"), run("p", "", loop_start=1), "after step 1 'p' does not hold"),
        (always(~P), run("p", loop_start=0), "at first 'p' holds"),
        (leads_to("p", "q"), run("", "p", "", loop_start=2), f"after step 1 'p' holds, {NEVER_Q}"),
        (always(implies(P, eventually("q"))), run("p", loop_start=0), f"at first 'p' holds, {NEVER_Q}"),
        (always("p") & eventually("q"), run("p", loop_start=0), "at no moment 'q' holds"),
        (always("p") & eventually("q"), run("q", loop_start=0), NOT_P),
        (implies(eventually("p"), always(Q)), run("p", loop_start=0), "at first nobody is q"),
        (always("p") | always("q"), run("", loop_start=0), f"{NOT_P}, nor otherwise: at first 'q' does not hold"),
        (next_("p"), run("p", "", loop_start=1), "'next_(p)' does not hold of this run"),
    ],
)
def test_failures(claim: Formula, observed: ObservedRun, words: str) -> None:
    assert describe_failure(observed, claim) == words


def test_affirming_and_denying() -> None:
    assert describe_true(P & ~Q) == "'p' holds and nobody is q"
    assert describe_true(P | step("go")) == "'p' holds or the step go is taken"
    assert describe_false(P | ~Q) == "'p' does not hold and 'q' holds"
    assert describe_false(step("go")) == "the step go is not taken"
    assert describe_false(P & Q) == "'p & q' does not hold"


class Fuse(Model):
    is_blown = Var(bool)

    @rule
    def blow(self):
        when(not self.is_blown)
        self.is_blown = True

    def conducts(self):
        return not self.is_blown

    @temporal
    def recovers(self):
        return always_eventually(self.conducts)


def test_no_step_is_named_after_the_end_of_a_run() -> None:
    verdict = check(Fuse, properties="recovers", engine="explorer").verdict("recovers")
    assert verdict.reason == "After step 1 no step is enabled, and at the end, 'conducts' does not hold."
    assert repr(verdict.trace) == "<run of 1 step, which ends: blow()>"


@pytest.mark.parametrize("open_part", [always("p"), always_eventually("p"), eventually("r"), leads_to("p", "r")])
def test_a_bad_prefix_blames_no_conjunct_that_may_still_hold(open_part: Formula) -> None:
    prefix = exit_after([*run("pq", "p", loop_start=0).positions], 1)
    assert describe_failure(prefix, open_part & always("q")) == "after step 1 'q' does not hold"
