"""Runs a comparison on generated cases, for tests that also count what the cases have shown::

    @batches(5, middle=20, full=2000)
    def test_something(seeds: range) -> None:
        shown = Counter(map_examples(compare, protocols(), seeds=seeds))
        assert shown["reduced"] >= 3

Hypothesis shrinks the decisions of a generator. What every model of that generator contains is pruned afterwards.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import count
from types import TracebackType
from typing import Any, TypeVar

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests import random_cases
from tests.generation.drawing import seeded
from tests.generation.pruning import pruned
from tests.generation.source import Source

T = TypeVar("T")


def batches(default: int, *, middle: int | None = None, full: int = 0) -> pytest.MarkDecorator:
    """Parametrize ``seeds``: so many by default, so many in all with ``--middle``, and with ``--full``."""
    size = middle or default
    ranges: list[Any] = [range(default)]
    if middle:
        ranges.append(random_cases.middle(range(default, middle)))
    further = range(size, full)
    step = 5 * size  # a count that the first batch reaches by luck should be safe in these
    ranges += [random_cases.large(further[k : k + step]) for k in range(0, len(further), step)]
    return pytest.mark.parametrize("seeds", ranges, ids=lambda seeds: f"{seeds[0]}..{seeds[-1]}")


def choices() -> st.SearchStrategy[int]:
    """A seed for what a comparison picks from a model, such as a state. Pruning repeats it outside Hypothesis."""
    return st.integers(0, 255)


def map_examples(compare: Callable[..., T], *strategies: st.SearchStrategy[Any], seeds: Sequence[int]) -> list[T]:
    """The results of ``compare`` on the example of each seed. Seed 0 adds the plainest example, uncounted."""
    calls = count()
    results: list[T] = []
    failures: dict[str, tuple[Exception, TracebackType | None]] = {}
    passed: set[str] = set()
    failed_case: tuple[Any, ...] = ()

    @seeded(seeds)
    @given(st.tuples(*strategies))
    def run(case: tuple[Any, ...]) -> None:
        nonlocal failed_case
        if next(calls) == 0 and 0 not in seeds:
            return
        if not isinstance(case[0], Source):
            results.append(compare(*case))
            return

        # Most attempts at shrinking change a decision that does not show in the source.
        shown = repr(case)
        if failures and shown in passed:
            return
        if shown not in failures:
            try:
                results.append(compare(*case))
                passed.add(shown)
                return
            except Exception as failure:
                failures[shown] = failure, failure.__traceback__
        failed_case = case
        known, traceback = failures[shown]
        raise known.with_traceback(traceback)  # or it would grow each time

    try:
        run()
    except Exception as failure:
        if failed_case:
            made, *others = failed_case
            smallest = pruned(made, lambda smaller: compare(smaller, *others))
            failure.add_note(f"Without the statements that the failure does not need:\n{smallest.source}")
        raise
    return results[1:] if 0 in seeds else results
