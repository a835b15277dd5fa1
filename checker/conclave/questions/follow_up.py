"""Derives a further question from the user's: what it inherits, and how much of the remaining time it gets."""

from collections.abc import Callable, Iterable
from contextlib import suppress

from conclave.base import budgets
from conclave.base.deadline import Deadline
from conclave.base.errors import ModelMistake
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import AS_WRITTEN, copy_model, variant_of
from conclave.language.model import Model
from conclave.semantics.requests.parts import CheckQuestion, Tactics
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.verdict import Run

Ask = Callable[[Request, str], Run]
"""Has the engine of this name answer."""

SEARCH_SHARE = 0.6
"""Of the remaining time, for a search that a sample follows if it does not end. With more, the sample ends late."""
GRACE_SECONDS = 1.5
"""A test of "holds" may exceed the time limit by this much, which compiling a small model and sampling it take. With
less, an engine that spends all the time on one property loses its proofs of the others.
"""
_SAMPLE_MEMORY = 16 << 20
"""A sample stores no states, and gets this much even if a search on disk has less."""


def follow_up(request: Request, model: Model, names: Iterable[str], max_states: int | None = None) -> Request:
    """Return a silent request that inherits the resources and the policy, and widens no limits."""
    question = CheckQuestion(model, request.name, tuple(names), is_follow_up=True)
    tactics = Tactics(max_states=max_states, widening_seconds=0)
    return request.with_parts(question=question, tactics=tactics).silent()


def as_search(request: Request) -> Request:
    remaining = request.deadline.remaining
    if remaining == 0 or not request.deadline.has_grace:  # a new deadline would outlast a budget of work
        return request
    return request.until(Deadline(None if remaining is None else SEARCH_SHARE * remaining))


def widening_work(request: Request) -> float:
    """Return the nominal seconds for widening the limits unasked."""
    return budgets.WIDENING_WORK if request.tactics.widening_seconds is None else request.tactics.widening_seconds


def as_sample(request: Request, runs: int = budgets.SAMPLED_RUNS) -> Request:
    memory = max(request.memory, _SAMPLE_MEMORY)
    return request.until(with_grace(request.deadline)).with_resources(memory=memory).with_options({RUNS.name: runs})


def with_grace(deadline: Deadline) -> Deadline:
    """All tests after the time limit share one grace."""
    if not deadline.has_grace:
        return deadline
    remaining = deadline.remaining
    overdue = 0.0 if deadline.seconds is None else max(deadline.elapsed - deadline.seconds, 0.0)
    return Deadline(None if remaining is None else max(remaining + GRACE_SECONDS - overdue, 0.0))


def with_limits_of(earlier: Model, model: Model) -> Model:
    """Return ``model`` with the sizes that an earlier search has needed, and the limits that have kept it finite.

    Each overflow would cost a compilation, and with other limits the two answers would be about different scopes.
    """
    sizes = size_overrides(earlier)
    variant = variant_of(model).with_limits_of(variant_of(earlier))
    if not sizes and variant == AS_WRITTEN:
        return model
    with suppress(ModelMistake):  # the variant may have larger messages
        return copy_model(model, sizes=sizes, variant=variant)
    return model
