"""The budget of one explanation. It counts work, so that *Why* is the same on every machine."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from conclave.base import budgets
from conclave.base.deadline import GaveUp, under_deadline
from conclave.base.extras import extra
from conclave.base.work import (
    EXAMINED_LINE,
    FOLLOWED_VALUE,
    INTERPRETED_STEP,
    RECORDED_STEP,
    TRIAL_STEP,
    Allowance,
    spending,
    unmetered,
)
from conclave.language.model import Model
from conclave.semantics.interpreter.interpreter import LIVE_STEPS
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.interpreter.timer_waits import forget_lengths
from conclave.semantics.traces.replayer import Replayer

_UNITS = frozenset({EXAMINED_LINE, FOLLOWED_VALUE, INTERPRETED_STEP, RECORDED_STEP, TRIAL_STEP})
"""The moves of actors do not count, since a search may have cached them."""


class Effort:
    """The work on the explanation of one property."""

    def __init__(self, model: Model, name: str) -> None:
        self._model = model
        self._name = name
        share = budgets.WHY_SHARE_OF_OBJECTS if Traits.of(model).holds_objects else 1
        self._allowance = Allowance(share * budgets.WHY_WORK, f"the explanation of {name}", _UNITS)
        forget_lengths()

    def portion(self, share: float) -> Callable[[], bool]:
        return self._allowance.portion(share)

    @contextmanager
    def on(self, part: str, expected: tuple[type[Exception], ...] = ()) -> Iterator[None]:
        """Abandon the block once the budget is spent, or if it raises.

        expected: what the author's code may cause in states that no run reaches. That is no bug.
        """
        with (
            extra(f"{part} of {self._name}"),
            suppress(GaveUp, MemoryError, *expected),
            unmetered(),
            spending(self._allowance) as deadline,
            under_deadline(deadline),
            _without_live_steps(),
            Replayer.of(self._model).speculation(),
        ):
            yield


@contextmanager
def _without_live_steps() -> Iterator[None]:
    """Hide what searches know of disabled steps, which would save work."""
    known = dict(LIVE_STEPS)
    LIVE_STEPS.clear()
    try:
        yield
    finally:
        LIVE_STEPS.update(known)
