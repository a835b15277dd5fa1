"""Several models on one command line, as in ``bully ring n=3..5``, with a grid for each. Start with ``parse_grids``.

An assignment between two models is the first one's. One after the last model is for all that have its parameter.
"""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.loading.find_model import find_model
from conclave.regression.suites.grid import MAX_CELLS, Grid, cells_of, parse_ranges


class _Named(NamedTuple):
    """A model as it was typed, its class, and the assignments that follow it."""

    name: str
    model: type[Model]
    assignments: list[str]


def parse_grids(words: Sequence[str]) -> list[Grid]:
    """Return a grid for each model, also if it has no range. Raise ``UsageError`` or ``ModelMistake``."""
    *earlier, last = _split(words)
    if not earlier:
        return [Grid(last.name, last.assignments, parse_ranges(last.model, last.assignments))]

    models = [*earlier, last._replace(assignments=[])]
    known = {parameter for one in models for parameter in one.model.declared_parameters}
    differing = {_parameter_of(assignment) for one in earlier for assignment in one.assignments}
    grids = []
    for name, model, own in models:
        # A parameter that no model has stays, so that it is refused with the usual hints.
        lacking = known - model.declared_parameters.keys()
        shared = [one for one in last.assignments if _parameter_of(one) not in map(_parameter_of, own)]
        assignments = [*own, *(one for one in shared if _parameter_of(one) not in lacking)]
        ranges = parse_ranges(model, assignments)
        heading = " ".join([name, *(one for one in assignments if _parameter_of(one) in differing - ranges.keys())])
        left_out = [parameter for parameter in map(_parameter_of, shared) if parameter in lacking]
        grids.append(Grid(name, assignments, ranges, heading, left_out))
    _validate(grids)
    return grids


def _split(words: Sequence[str]) -> list[_Named]:
    models: list[_Named] = []
    has_gap = any(word.startswith("=") or word.endswith("=") for word in words)  # as in "order = fifo"
    for word in words:
        is_file = Path(word.partition(":")[0]).is_file()
        if models and not is_file and (has_gap or _is_assignment(word, models[-1])):
            models[-1].assignments.append(word)
        else:
            models.append(_Named(word, find_model(word), []))
    return models


def _is_assignment(word: str, before: _Named) -> bool:
    """A mistyped one counts, such as ``n:3`` or a part of ``n 3``, so that its error is not about an unknown model."""
    if "=" in word or re.fullmatch(r"[\d.,:]+", word):
        return True
    if word.partition(":")[0] not in before.model.declared_parameters:
        return False
    try:
        find_model(word)  # ``lease`` is both
    except UsageError:
        return True
    return False


def _parameter_of(assignment: str) -> str:
    return assignment.partition("=")[0].strip()


def _validate(grids: Sequence[Grid]) -> None:
    names = [cell.name for cell in cells_of(grids)]
    if len(names) > MAX_CELLS:
        raise UsageError(f"the table has {len(names)} rows, and at most {MAX_CELLS} are checked: give fewer values")
    if twice := next((name for name in names if names.count(name) > 1), None):
        raise UsageError(f"{twice} is named twice: leave one out, or write a parameter that differs after the first")
