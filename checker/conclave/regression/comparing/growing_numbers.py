"""Copies of two versions whose ``int`` grows forever, so that no size of a search holds all of its values."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from conclave.base.numerals import format_count
from conclave.checking.dispatch import dispatch
from conclave.language.data.lifted_bounds import FIRST_BOUND, chosen_bounds, is_saturated
from conclave.language.data.loop_sizes import with_whole_loops
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    NEGATIVE_INT_SIZE,
    open_sizes,
    size_overrides,
)
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.sizes.growing_numbers import growing_numbers
from conclave.regression.comparing.difference import EnterTree
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run

Version = tuple[Request, EnterTree]

_WIDE_BITS = (34, 20, 15, 12, 10, 8)
"""The first shows a number that wraps at 32 bits. The others let several numbers fit into a message."""


def has_growing_numbers(*searched: Model) -> bool:
    """Return whether a search has saturated or bounded an ``int`` of one of these models."""
    return any(is_saturated(model) or chosen_bounds(model) for model in searched)


def with_real_numbers(searched: Model) -> Model:
    """Return the model with the open sizes of its search, but without saturated gaps and chosen bounds."""
    searched = with_whole_loops(searched)  # their sizes are named after lines, which differ between versions
    if not has_growing_numbers(searched):
        return searched
    return copy_model(searched, variant=replace(variant_of(searched), gap_limit=None, chosen_bounds=()))


def wide_ints(*searched: Model) -> Iterator[dict[str, int]]:
    """Yield sizes of ``int`` that exceed those of the searches, the widest first."""
    used = [(name, size) for model in searched for name, size in size_overrides(model).items()]
    ends = [(name, size) for name, size in used if name in (INT_SIZE, NEGATIVE_INT_SIZE) and size]
    for bits in _WIDE_BITS:
        if all(size <= 1 << bits for _, size in ends):
            yield dict.fromkeys([INT_SIZE, *dict(ends)], 1 << bits)


def describe_compared(searched: Sequence[Model], sizes: Mapping[str, int]) -> str:
    """Word what a comparison with these sizes covers. Beyond a chosen bound, any size of a search may be too small."""
    end = sizes.get(INT_SIZE, INITIAL_SIZE)
    if not any(map(chosen_bounds, searched)):
        return f"numbers below {format_count(end)}"

    numbers = f"numbers from {format_count(-sizes.get(NEGATIVE_INT_SIZE, 0))} to {format_count(end - 1)}"
    capacities = ", ".join(
        f"{size.name} {size.keyword}={sizes.get(size.name, value)}"
        for size, value in open_sizes(searched[0]).items()
        if size.keyword
    )
    return f"{numbers}, with {capacities}" if capacities else numbers


def search_with_equal_bounds(*versions: Version) -> list[Run]:
    """Search each version with the same bound on all growing numbers, which gives it a finite graph of real states."""
    needed = []
    for request, entered in versions:
        with entered():
            needed.append(_needed_bounds(request))
    common = max((abs(bound) for bounds in needed for bound in bounds.values()), default=FIRST_BOUND)

    results = []
    for (request, entered), bounds in zip(versions, needed, strict=True):
        equal_bounds = {name: common if bound > 0 else -common for name, bound in bounds.items()}
        room = max(2 * common, size_overrides(request.model).get(INT_SIZE, 0))
        with entered():
            real = with_real_numbers(request.model)
            model = copy_model(real, sizes={INT_SIZE: room}, variant=variant_of(real).with_bounds(equal_bounds))
            sizing = request.about(model).for_properties((NO_MODEL_ERROR.name,)).with_tactics(ends_growth=False)
            results.append(dispatch(sizing, EXPLORER))
    return results


def _needed_bounds(request: Request) -> dict[str, int]:
    """Return the chosen bounds, or else bounds above all constants that the saturated numbers meet."""
    numbers = growing_numbers(request) if is_saturated(request.model) else None
    if numbers is None:
        return chosen_bounds(request.model)
    bound = max(one.anchor + one.reach for one in numbers.classes) + FIRST_BOUND
    return dict.fromkeys(numbers.names, bound)
