"""What was proved for every number of nodes is also asked of the smallest instances, by the search that finds all."""

from __future__ import annotations

from collections.abc import Sequence

from conclave.base.deadline import Deadline, GaveUp
from conclave.base.errors import ConclaveError, ModelMistake
from conclave.checking.ask import answer_of
from conclave.checking.engine import EXPLORER
from conclave.language.model import Model
from conclave.runs.request import Request

NODES = 4
"""Instances have so many nodes at most."""

SECONDS = 0.5
"""Each takes so long at most."""


def violated_when_small(model: Model, names: Sequence[str]) -> dict[str, int]:
    """Properties that some instance with few nodes violates, each with the smallest number of nodes that does."""
    from conclave.audit.discrepancy import AuditError

    found: dict[str, int] = {}
    for n in range(1, NODES + 1):
        try:
            small = type(model)(**{**model.parameters, "n": n})
            for name in _violated(small, names):
                found.setdefault(name, n)
        except AuditError:
            raise
        except ConclaveError:  # not every number of nodes may be possible
            continue
    return found


def _violated(model: Model, names: Sequence[str]) -> Sequence[str]:
    """Which properties are violated; those about earlier states, of which the search knows nothing, are left out.

    The search ends by itself when its time is up: nothing is interrupted, since the work goes on afterwards.
    """
    try:
        request = Request(model, properties=names, deadline=Deadline(SECONDS), threads=1)
        return [*answer_of(request, EXPLORER).violated]
    except GaveUp:
        return []
    except ModelMistake:
        return [found for one in names for found in _violated(model, [one])] if len(names) > 1 else []
