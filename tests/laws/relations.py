"""How the answers to two questions may have to relate. A failure shows both models, commands and answers."""

from collections.abc import Collection
from math import inf

import pytest

from conclave.semantics.results.cutoffs import HORIZON_KINDS
from tests.laws.question import HOLDS, MODEL_ERROR, UNKNOWN, VIOLATED, Answer, Question, answer


def require(is_true: bool, problem: str, *questions: Question) -> None:
    if not is_true:
        shown = [f"{question}\n{answer(question)}" for question in questions]
        pytest.fail("\n\n".join([problem, *shown]), pytrace=False)


def assert_verdict(question: Question, *right: str) -> None:
    """The question is about one property. ``HOLDS`` allows both marks."""
    (name,) = question.properties
    found = answer(question)
    is_right = found.verdicts[name] in right or found.marks[name] in right
    require(is_right, f"{name}: {found.marks[name]}, instead of {' or '.join(right)}", question)


def _open_beyond_horizon(found: Answer) -> set[str]:
    return found.having(UNKNOWN) | found.bounded_by(HORIZON_KINDS)


def assert_same_verdicts(first: Question, second: Question, properties: Collection[str] = ()) -> None:
    """A ✓ and a ◐ count as different."""
    before = answer(first)
    after = answer(second)
    names = set(properties or before.verdicts | after.verdicts) - before.unfinished - after.unfinished
    # A limit: the runs beyond a horizon are a random sample, which another variable shifts. Neither side may get a ✓.
    names -= before.beyond & _open_beyond_horizon(after) | after.beyond & _open_beyond_horizon(before)
    pairs = {name: (before.marks.get(name), after.marks.get(name)) for name in sorted(names)}
    changes = [f"{name}: {old} becomes {new}" for name, (old, new) in pairs.items() if old != new]
    require(not changes, "; ".join(changes), first, second)


def assert_same_answer(first: Question, second: Question) -> None:
    assert_same_verdicts(first, second)
    before = answer(first)
    after = answer(second)
    if not before.unfinished and not after.unfinished:
        require(before.figure == after.figure, f"{before.figure} becomes {after.figure}", first, second)


def assert_no_violation_is_lost(first: Question, second: Question, may_be_vacuous: Collection[str] = ()) -> None:
    """Only a violation that was sampled beyond the horizon may become a ◐, which must then name that horizon."""
    violated = answer(first).having(VIOLATED)
    if not violated:
        return

    lost = violated & answer(second).having(HOLDS)
    lost -= answer(second).vacuous.intersection(may_be_vacuous)
    lost -= answer(first).beyond & answer(second).bounded_by(HORIZON_KINDS)
    require(not lost, f"✗ becomes holds: {sorted(lost)}", first, second)


def assert_nothing_is_refuted(first: Question, second: Question) -> None:
    refuted = answer(first).having(HOLDS) & (answer(second).having(VIOLATED) | answer(second).having(MODEL_ERROR))
    refuted &= set(second.properties)
    require(not refuted, f"holds becomes ✗: {sorted(refuted)}", first, second)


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
