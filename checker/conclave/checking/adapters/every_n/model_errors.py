"""Looks for the model errors that a proof for every n leaves out: to its formulas, an ``assert`` is a guard."""

import dis
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from inspect import iscode

from conclave.base.deadline import GaveUp
from conclave.base.errors import ConclaveError, FailedComputation
from conclave.checking.adapters.every_n.small_instances import ALL_SIZES, MAX_NODES, MAX_STATES
from conclave.checking.dispatch import dispatch
from conclave.language.classes.referenced_names import user_functions
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.follow_up import with_grace
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Outcome, Verdict

_SAMPLED_SIZES = (3, MAX_NODES, 5, 8)
"""A model with assertions gets random runs with these numbers of nodes, unless they are searched completely.
Without the larger ones, an assertion that only many nodes can fail stays hidden behind a proof."""

_RUNS = 500
"""Runs for each size. Fewer miss rare failures, and more delay every proof of a model with assertions."""


def find_model_error(request: Request) -> Verdict | None:
    """Return the error of the smallest instance. Few models have types that fit one node, or very many."""
    for n, error in _errors(request):
        if 1 < n <= MAX_NODES or _is_failed_computation(error):
            return error
    return None


def find_failed_assertion(request: Request) -> Verdict | None:
    if not _raising_lines(request.model):
        return None
    return next((error for _, error in _errors(request) if _is_failed_computation(error)), None)


def _errors(request: Request) -> Iterator[tuple[int, Verdict]]:
    deadline = with_grace(request.deadline)
    search = Request(request.model, request.name, [NO_MODEL_ERROR.name], request.memory, deadline, threads=1)
    has_assertions = bool(_raising_lines(request.model))

    searched = 0
    for n in ALL_SIZES if has_assertions else ALL_SIZES[1:]:
        verdict = _ask(search.with_tactics(max_states=MAX_STATES), n, EXPLORER)
        if verdict is not None and verdict.outcome is Outcome.UNKNOWN:
            break
        if verdict is not None and verdict.outcome is Outcome.MODEL_ERROR:
            yield n, verdict
        searched = n

    for n in (n for n in _SAMPLED_SIZES if has_assertions and n > searched):
        verdict = _ask(search.with_options({RUNS.name: _RUNS}), n, SIMULATE)
        if verdict is not None and verdict.outcome is Outcome.MODEL_ERROR:
            yield n, verdict


def _ask(request: Request, n: int, engine: str) -> Verdict | None:
    with suppress(ConclaveError, GaveUp):  # the model may reject this number of nodes
        request.deadline.check_time()
        instance = copy_model(request.model, parameters={"n": n})
        result = dispatch(request.about(instance), engine)
        return replace(result.verdict(NO_MODEL_ERROR.name), engine=EVERY_N)
    return None


def _is_failed_computation(error: Verdict) -> bool:
    if error.trace is None or (fault := error.trace.fault) is None:
        return False
    line = fault.position and (fault.position.file, fault.position.line)
    return isinstance(fault, FailedComputation) or line in _raising_lines(error.trace.model)


def _raising_lines(model: Model) -> set[tuple[str, int | None]]:
    """Return the file and the line of each ``assert`` and ``raise`` that the user's methods may get to."""
    codes = [function.__code__ for function in user_functions(type(model))]
    for code in codes:  # the list grows by the inner functions
        codes += filter(iscode, code.co_consts)
    raises = ((code, op) for code in codes for op in dis.get_instructions(code) if op.opname == "RAISE_VARARGS")
    return {(code.co_filename, op.positions.lineno) for code, op in raises if op.positions}
