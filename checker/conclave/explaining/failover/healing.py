"""Refuses a fault of the model's own that heals in the instant in which it strikes.

A model does not say which step ends such a fault, and the runs take a fair step without a duration at once. They would
thus measure a fault that lasts no time. So some runs show whether such a step undoes what the fault has done.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

import numpy as np

from conclave.base.errors import UsageError
from conclave.engines.zones.failovers import History
from conclave.language.model import Rule


class _Undoing(NamedTuple):
    """is_new: the run had not had the value that the fault has written, so the algorithm did not merely repeat work."""

    fault: Rule
    step: Rule
    is_new: bool


def require_lasting(faults: Collection[str], histories: Sequence[History]) -> None:
    """Raise ``UsageError`` if a fault is undone at once in each run that has it, or a value of its own in any."""
    for fault in sorted(faults):
        struck = (history for history in histories if any(rule.name == fault for rule in history.rules))
        found = [[*_undoings(fault, history)] for history in struck]
        is_always = all(found)
        if undoing := next((one for of_run in found for one in of_run if one.is_new or is_always), None):
            raise UsageError(_refusal(undoing))


def _undoings(fault: str, history: History) -> Iterator[_Undoing]:
    """Step ``k`` leads from entry ``k`` of a trait to the next."""
    for strike in (k for k, rule in enumerate(history.rules) if rule.name == fault):
        end = int(np.searchsorted(history.times, history.times[strike], side="right"))
        for trait in (*history.variables, history.behavior):
            before, faulty = trait[strike : strike + 2]
            if faulty != before == trait[end]:
                step = strike + int(np.flatnonzero(trait[strike + 1 :] == before)[0])
                is_new = trait is not history.behavior and faulty not in trait[:strike]
                if not history.is_expiry[step]:
                    yield _Undoing(history.rules[strike], history.rules[step], is_new)


def _refusal(undoing: _Undoing) -> str:
    step = undoing.step.method
    problem = f"{undoing.fault.name} would last no time, since {step} has no duration and undoes it at once"
    remedy = f"make {step} a @timeout whose after= says how long the fault lasts"
    if undoing.step.network is not None:
        remedy = "give the messages a latency=, or end the fault in a @timeout whose after= says how long it lasts"
    return f"{problem}: {remedy}"
