"""Lets an attempt begin with the sizes that the other searches of the check have reached."""

from contextlib import suppress

from conclave.language.data.lifted_bounds import (
    chosen_bounds,
    gap_limit,
    is_lifted,
    is_saturated,
    is_widened,
    replaces_bounds,
    with_gap_limit,
)
from conclave.language.data.loop_sizes import is_loop_size
from conclave.language.data.sizes import SizesTooLarge, open_sizes, own_int_sizes, resized, size_overrides
from conclave.language.data.variant import variant_of
from conclave.language.model import Model
from conclave.questions.time_method import time_method
from conclave.semantics.compiler.prepared import inherited_models
from conclave.semantics.requests.request import Request


def with_inherited_sizes(request: Request, model: Model) -> Model:
    """Return a model of the request with the largest open sizes so far. Outside an attempt, that is the same."""
    searched = _searched_copies(model)
    if not searched:
        return model

    # A size that the model gives is part of its meaning, though a search for advice may have enlarged it.
    open_names = {size.name for size in open_sizes(model)}
    if not time_method(request).is_by_zones:  # spare room on a link makes each state of ticks wider
        open_names -= model.networks.keys()
    sizes = dict(size_overrides(model))
    for other in searched:
        for name, value in size_overrides(other).items():
            if name in open_names or name in own_int_sizes(other) or is_loop_size(name):
                sizes[name] = max(value, sizes.get(name, 0))
    with suppress(SizesTooLarge):
        return resized(model, sizes)
    return model


def with_inherited_gaps(model: Model) -> Model:
    """Return a saturated copy if the latest search had one, since the numbers of a smaller scope mostly grow, too."""
    searched = _searched_copies(model)
    if searched and is_saturated(searched[-1]) and variant_of(model).gap_limit is None:
        return with_gap_limit(model, gap_limit(searched[-1]))
    return model


def _searched_copies(model: Model) -> list[Model]:
    return [other for other in inherited_models(model) if _has_own_limits(other) and _has_own_limits(model)]


def _has_own_limits(model: Model) -> bool:
    """Other copies have sizes that go with their limits."""
    has_other_bounds = is_lifted(model) or replaces_bounds(model) or is_widened(model) or chosen_bounds(model)
    return not has_other_bounds and not variant_of(model).folds_links
