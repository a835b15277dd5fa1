"""How the answers to two questions may have to relate. A failure shows both models, commands and answers."""

from collections.abc import Collection
from math import inf

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Question, answer


def require(is_true: bool, problem: str, *questions: Question) -> None:
    if not is_true:
        shown = [f"{question}\n{answer(question)}" for question in questions]
        pytest.fail("\n\n".join([problem, *shown]), pytrace=False)


def assert_same_verdicts(first: Question, second: Question, properties: Collection[str] = ()) -> None:
    before = answer(first)
    after = answer(second)
    names = set(properties or before.verdicts | after.verdicts) - before.unfinished - after.unfinished
    # A limit: the runs beyond a horizon are a random sample, which another variable shifts. Neither side may hold.
    names -= before.beyond & after.having(UNKNOWN) | after.beyond & before.having(UNKNOWN)
    pairs = {name: (before.verdicts.get(name), after.verdicts.get(name)) for name in sorted(names)}
    changes = [f"{name}: {old} becomes {new}" for name, (old, new) in pairs.items() if old != new]
    require(not changes, "; ".join(changes), first, second)


def assert_same_answer(first: Question, second: Question) -> None:
    assert_same_verdicts(first, second)
    before = answer(first)
    after = answer(second)
    if not before.unfinished and not after.unfinished:
        require(before.figure == after.figure, f"{before.figure} becomes {after.figure}", first, second)


def assert_no_violation_is_lost(first: Question, second: Question, may_be_vacuous: Collection[str] = ()) -> None:
    lost = answer(first).having(VIOLATED) & answer(second).having(HOLDS)
    lost -= answer(second).vacuous.intersection(may_be_vacuous)
    require(not lost, f"✗ becomes ✓: {sorted(lost)}", first, second)


def assert_no_proof_is_refuted(first: Question, second: Question) -> None:
    refuted = answer(first).having(HOLDS) & answer(second).having(VIOLATED)
    require(not refuted, f"✓ becomes ✗: {sorted(refuted)}", first, second)


def assert_no_exact_figure_grows(first: Question, second: Question) -> None:
    """A figure without ties may grow by a tick: two expiries that do not tie can be closer than a tick."""
    before = answer(first).figure
    after = answer(second).figure
    if before is None or before.time is None or not before.is_exact or after is None:
        return

    slack = answer(first).tick if before.excludes_ties else 0
    is_unbounded = after.time is None or (after.excludes_ties and not before.excludes_ties)
    time = inf if is_unbounded else after.time
    require(time <= before.time + slack, f"{before} grows to {after}", first, second)
