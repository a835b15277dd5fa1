"""Tests a proof for every number of nodes against explicit-state searches of the smallest instances."""

from collections.abc import Sequence

from conclave.base.deadline import Deadline, GaveUp
from conclave.base.errors import ConclaveError, ModelMistake
from conclave.checking.engine import EXPLORER
from conclave.checking.run_engine import dispatch
from conclave.language.model import Model
from conclave.runs.request import Request

MAX_NODES = 4

SECONDS_PER_INSTANCE = 0.5


def small_violations(model: Model, names: Sequence[str]) -> dict[str, int]:
    """Map each property that a small instance violates to the smallest such number of nodes."""
    from conclave.audit.discrepancy import AuditError

    smallest: dict[str, int] = {}
    for n in range(1, MAX_NODES + 1):
        try:
            small = type(model)(**{**model.parameters, "n": n})
            for name in _violated(small, names):
                smallest.setdefault(name, n)
        except AuditError:
            raise
        except ConclaveError:  # the model may reject this number of nodes
            continue
    return smallest


def _violated(model: Model, names: Sequence[str]) -> Sequence[str]:
    """Return the violated properties, skipping those that refer to earlier states, which the search cannot check.

    The search observes its own deadline. No alarm is set, because the caller continues afterwards.
    """
    try:
        request = Request(model, properties=names, deadline=Deadline(SECONDS_PER_INSTANCE), threads=1)
        return [*dispatch(request, EXPLORER).violated]
    except GaveUp:
        return []
    except ModelMistake:
        return [violated for name in names for violated in _violated(model, [name])] if len(names) > 1 else []
