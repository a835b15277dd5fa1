"""Looks for the model errors that a proof for every n leaves out: to its formulas, an ``assert`` is a guard."""

import dis
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Deadline, GaveUp
from conclave.base.errors import ConclaveError, FailedComputation
from conclave.checking.adapters.every_n.small_instances import ALL_SIZES, MAX_NODES, MAX_STATES
from conclave.checking.run_engine import dispatch
from conclave.language.classes.bytecode import functions_of, is_user_class
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Outcome, Verdict

_SAMPLED_SIZES = (3, MAX_NODES, 5, 8)
"""A model with assertions gets random runs with these numbers of nodes, unless they are searched completely."""
_RUNS = 500
_GRACE_SECONDS = 2.0
"""Time for these searches if other properties have used up the time limit."""


def find_model_error(request: Request) -> Verdict | None:
    """Return the error of the smallest instance. Few models have types that fit one node, or very many."""
    for n, error in _errors(request):
        if 1 < n <= MAX_NODES or _is_failed_computation(error):
            return error
    return None


def find_failed_assertion(request: Request) -> Verdict | None:
    if not _has_assertions(request.model):
        return None
    return next((error for _, error in _errors(request) if _is_failed_computation(error)), None)


def _errors(request: Request) -> Iterator[tuple[int, Verdict]]:
    remaining = request.deadline.remaining
    deadline = Deadline(None if remaining is None else remaining + _GRACE_SECONDS)
    search = Request(request.model, request.name, [NO_MODEL_ERROR.name], request.memory, deadline, threads=1)
    has_assertions = _has_assertions(request.model)

    searched = 0
    for n in ALL_SIZES if has_assertions else ALL_SIZES[1:]:
        verdict = _ask(replace(search, max_states=MAX_STATES), n, EXPLORER)
        if verdict is not None and verdict.outcome is Outcome.UNKNOWN:
            break
        if verdict is not None and verdict.outcome is Outcome.MODEL_ERROR:
            yield n, verdict
        searched = n

    for n in (n for n in _SAMPLED_SIZES if has_assertions and n > searched):
        verdict = _ask(replace(search, options={RUNS.name: _RUNS}), n, SIMULATE)
        if verdict is not None and verdict.outcome is Outcome.MODEL_ERROR:
            yield n, verdict


def _ask(request: Request, n: int, engine: str) -> Verdict | None:
    with suppress(ConclaveError, GaveUp):  # the model may reject this number of nodes
        request.deadline.check_time()
        instance = type(request.model)(**{**request.model.parameters, "n": n})
        result = dispatch(replace(request, model=instance), engine)
        return replace(result.verdict(NO_MODEL_ERROR.name), engine=EVERY_N)
    return None


def _is_failed_computation(error: Verdict) -> bool:
    return error.trace is not None and isinstance(error.trace.fault, FailedComputation)


def _has_assertions(model: Model) -> bool:
    functions = functions_of([cls for cls in type(model).__mro__[:-1] if is_user_class(cls)])
    return any(op.opname == "RAISE_VARARGS" for function in functions for op in dis.get_instructions(function))
