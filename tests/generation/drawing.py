"""Makes a Hypothesis strategy of a generator that takes a ``Random``, so that a failure shrinks to a small case::

    @seeded(20, full=2000)
    @given(strategy_of(protocol))
    def test_something(made: RandomModel) -> None: ...

Under ``seeded``, the examples are the plainest one, and what the generator makes of ``Random(0)``, ``Random(1)`` and so
on. Hypothesis's own would be mostly tiny or variants of each other, which wastes the few that a test of engines can
afford. They also depend on the constants in all imported modules, and so on the tests that run beside this one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import count
from random import Random
from typing import Any, TypeVar

from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st
from hypothesis.internal.conjecture.providers import AVAILABLE_PROVIDERS, PrimitiveProvider

from tests import random_cases

T = TypeVar("T")

_BELOW_ONE = 1 - 2**-53


class DrawnRandom(Random):
    """Each decision is drawn from Hypothesis. It shrinks to the first alternative, and ``random() < p`` to false."""

    def __init__(self, draw: st.DrawFn) -> None:
        super().__init__(0)
        self._draw = draw

    def _randbelow(self, n: int) -> int:
        return self._draw(st.integers(0, n - 1))

    def getrandbits(self, k: int) -> int:
        return self._randbelow(1 << k)

    def random(self) -> float:
        return _BELOW_ONE - self._draw(st.floats(0, _BELOW_ONE))


@st.composite
def strategy_of(draw: st.DrawFn, generate: Callable[..., T], *arguments: Any, **keywords: Any) -> T:
    """The values of ``generate(random, *arguments, **keywords)``."""
    return generate(DrawnRandom(draw), *arguments, **keywords)


def randoms() -> st.SearchStrategy[Random]:
    """For a test that decides as it goes, such as the steps of a walk."""
    return st.data().map(lambda data: DrawnRandom(data.draw))


class SeededBackend(PrimitiveProvider):
    """Draws example k from ``Random(k)``, evenly. Hypothesis shrinks a failure as usual."""

    lifetime = "test_function"

    def __init__(self, conjecturedata: Any, /) -> None:
        super().__init__(conjecturedata)
        self._seeds = count()
        self._random = Random(0)

    @contextmanager
    def per_test_case_context_manager(self) -> Iterator[None]:
        self._random = Random(next(self._seeds))
        yield

    def draw_boolean(self, p: float = 0.5) -> bool:
        return self._random.random() < p

    def draw_integer(self, min_value: Any = None, max_value: Any = None, **_: Any) -> int:
        return self._random.randint(min_value, max_value)

    def draw_float(self, *, min_value: float = 0.0, max_value: float = 1.0, **_: Any) -> float:
        assert (min_value, max_value) == (0, _BELOW_ONE), "only DrawnRandom draws floats from this backend"
        return _BELOW_ONE - self._random.random()

    def draw_string(self, *_: Any, **__: Any) -> str:
        raise NotImplementedError("texts need Hypothesis's own backend: leave out @seeded")

    def draw_bytes(self, *_: Any, **__: Any) -> bytes:
        raise NotImplementedError("bytes need Hypothesis's own backend: leave out @seeded")


AVAILABLE_PROVIDERS["seeded"] = SeededBackend


def seeded(examples: int, full: int | None = None) -> settings:
    """The settings of a test with so many examples, or with ``full`` examples in ``pytest --full``."""
    if full and random_cases.is_full:
        examples = full
    return settings(
        backend="seeded",
        max_examples=examples + 1,  # Hypothesis begins with the plainest
        derandomize=True,
        database=None,
        deadline=None,
        phases=(Phase.explicit, Phase.generate, Phase.shrink),  # explaining would run the engines hundreds of times
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
