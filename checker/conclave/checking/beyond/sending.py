"""Sends the scouts on their errands. Before a search, the guess is that all properties hold up to the horizon."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, cast

from conclave.base.deadline import Deadline, GaveUp, OutOfTime, interruptible
from conclave.checking.beyond.errands import FEW_STATES, Census, Sample, WalkReport, census_of
from conclave.checking.beyond.scout import Scouts
from conclave.language.classes.bytecode import is_user_class
from conclave.language.data.sizes import resized
from conclave.language.formulas.formula import atoms_of, is_ctl
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.widened_model import has_within

if TYPE_CHECKING:
    from conclave.checking.beyond.counting import Counted

_RETURN_SECONDS = 1.0
"""A scout ends its search at the time limit, and gets this long to bring back the violations that it has found."""


def send_ahead(scouts: Scouts, request: Request) -> Request:
    """Return the request for the search, whose progress may correct the guess."""
    model = request.model
    if request.is_bounded or not scouts.are_available or not Traits.of(model).has_editable_rules:
        return request

    is_cut = has_within(model)
    if not is_cut and not model.counting:
        return request

    chosen = request.selection
    names = [NO_MODEL_ERROR.name, *(prop.name for prop in chosen.states if not prop.is_witness)]
    names += [prop.name for prop, _ in chosen.temporal]
    may_count = is_cut and not all(is_ctl(formula) for _, formula in chosen.temporal)
    most_states = 0

    def send() -> None:
        if may_count:  # the walks then go beside that search
            census = census_of(model, names, None if most_states > FEW_STATES else most_states)
            scouts.counted.send(census, partial(_search_copy, request, census))
        else:
            sample = Sample(tuple(names), {}, is_brief=not is_cut)
            scouts.walks.send(sample, partial(_take_first_walks, request, sample))

    def on_progress(progress: Progress) -> None:
        nonlocal most_states
        most_states = max(most_states, progress.states)
        if progress.is_at_horizon:
            send()
        if progress.frontier and not progress.activity:  # the search needs all cores, and may never reach a bound
            scouts.set_paused(not progress.is_at_horizon)
        if request.on_progress is not None:
            request.on_progress(progress)

    if model.counting or is_user_class(type(model)):  # most bounds of shipped models belong to options that are off
        send()
    return replace(request, on_progress=on_progress)


def send_on_walks(scouts: Scouts, model: Model, sample: Sample) -> None:
    scouts.walks.send(sample, partial(_take_walks, model, sample))


def report_on_copy(scouts: Scouts, request: Request) -> Counted | None:
    """Wait for the scout that searches the counted copy, if there is one. Raises like ``check_deadlines``."""
    if not scouts.are_available:
        return None

    from conclave.checking.serialization import from_bytes

    with suppress(OutOfTime), interruptible(request.deadline):
        scouts.counted.wait()
    with interruptible(Deadline(_RETURN_SECONDS)):
        data = scouts.counted.wait()
        return None if data is None else cast("Counted | None", from_bytes(data, lambda: resized(request.model, {})))


def _take_walks(model: Model, sample: Sample) -> WalkReport:
    from conclave.checking.beyond.look import try_sample

    return try_sample(model, sample)


def _take_first_walks(request: Request, sample: Sample) -> WalkReport:
    _require_plain_source(request)
    return _take_walks(request.model, sample)


def _require_plain_source(request: Request) -> None:
    """End a scout that is ahead of the compiler, if that may refuse the model."""
    from conclave.engines.liveness.resolve import resolve_atoms
    from conclave.semantics.compiler.checks import may_interpret_first
    from conclave.semantics.traces.step_properties import EveryStep

    model = request.model
    functions = [prop.function for prop in request.selection.states]
    predicates = [function.method if isinstance(function, EveryStep) else function for function in functions]
    for _, formula in request.selection.temporal:
        atoms = atoms_of(resolve_atoms(model, formula)).values()
        predicates += [atom.predicate for atom in atoms if atom.predicate is not None]
    if not may_interpret_first(model, predicates):
        raise GaveUp("the model is left to the compiler")


def _search_copy(request: Request, census: Census) -> bytes:
    from conclave.checking.beyond.counting import counted_copy
    from conclave.checking.serialization import to_bytes

    copy = counted_copy(request, request.model, census)
    deadline = Deadline(request.deadline.seconds, request.deadline.started)
    return to_bytes(copy and copy.check(replace(request, deadline=deadline)))
