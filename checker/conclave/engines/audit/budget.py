"""The size of the audit's random sample. It is a count, so it does not depend on the machine's speed."""

from conclave.base.thresholds import threshold

_STEPS_PER_STATE = 8
"""Decoding a state and evaluating its predicates takes about as long as trying so many steps."""

_STATES_PER_STEP = 1_000
"""A search earns its audit a further step with so many states, which makes about 1 % of its time."""

_LONG_SEARCH_STEPS = 2_000
"""With low thresholds, the sample is that of a search of about two million states."""


class SampleBudget:
    """Counts the compared states, each weighted by the steps that are tried in it."""

    def __init__(self, min_steps: int, searched_states: int = 0) -> None:
        self._steps_left = threshold(min_steps, low=max(min_steps, _LONG_SEARCH_STEPS))
        self._steps_left += searched_states // _STATES_PER_STEP

    @property
    def is_spent(self) -> bool:
        return self._steps_left <= 0

    def count_state(self) -> None:
        self._steps_left -= _STEPS_PER_STATE

    def count_steps(self, steps: int) -> None:
        self._steps_left -= steps
