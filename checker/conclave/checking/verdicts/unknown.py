"""Results in which every property is unknown."""

from __future__ import annotations

from conclave.base.deadline import GaveUp, Interrupted
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.runs.request import Request
from conclave.runs.scope_text import describe_scope
from conclave.runs.verdict import Outcome, Run, VerdictBuilder

STOPPED_AT_ERROR = "the search stopped at a model error; fix it first"


def all_unknown(request: Request, engine: str, reason: str, interrupted: bool = False) -> Run:
    model, chosen = request.model, request.selection
    props: list[Property | TemporalProperty] = [NO_MODEL_ERROR, *chosen.states, *(p for p, _ in chosen.temporal)]
    builder = VerdictBuilder(engine, describe_scope(model))
    verdicts = tuple(builder.build(prop, Outcome.UNKNOWN, reason) for prop in props)
    return Run(
        model, request.name, shown_parameters(model), verdicts, left_out=chosen.left_out, interrupted=interrupted
    )


def compilation_stopped(request: Request, engine: str, problem: GaveUp) -> Run:
    """Return the result for a model whose compilation timed out or was interrupted."""
    interrupted = isinstance(problem, Interrupted)
    remedy = "run it again to finish" if interrupted else "give more with --seconds"
    reason = f"{problem}, while the model was being compiled; {remedy}, or choose smaller parameters"
    return all_unknown(request, engine, reason, interrupted)
