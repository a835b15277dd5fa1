"""Words about a run that only reports use."""

from conclave.language.data.types import Plain
from conclave.language.model import Model, State
from conclave.language.rules import RuleKind
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import identity_name, join_with_and, node_name


def lane_name(model: Model, node: Plain, state: State | None = None) -> str:
    """Return the heading of a lane, which links the two names of a node with an identity: ``id 12 (node 2)``."""
    name = identity_name(model, node, state)
    return f"{name} (node {node})" if name else node_name(model, node)


def format_step_kind(step: TraceStep) -> str:
    return "fault" if step.rule.kind is RuleKind.FAULT else ""


def describe_irrelevant_steps(trace: Trace) -> str:
    numbers = join_with_and(sorted(trace.aside))
    if len(trace.aside) == 1:
        return f"step {numbers} has no part in this"
    return f"steps {numbers} have no part in this"
