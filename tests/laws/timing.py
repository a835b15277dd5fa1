"""Rewritings of the timers and bounds of any model."""

import ast
from collections.abc import Callable

from tests.laws.draft import Draft, calls, is_call, rewriting

TIMES = ("latency", "drift", "leader_within", "longest_stall", "resolution")
"""The parameters whose unit is that of the durations."""


@rewriting
def with_idle_timer(draft: Draft, duration: int | tuple[int, int]) -> None:
    """Each node gets a periodic timer that does nothing. It is random if its duration is a range."""
    draft.add_to_module("from conclave import timeout as idle_timeout")  # a model may have a rule "timeout"
    mark = f"@idle_timeout(i={draft.node_type}, after={duration}, random={isinstance(duration, tuple)})"
    draft.add_last(f"{mark}\ndef do_nothing(self, i): pass")


def _times(duration: ast.expr, factor: float) -> ast.expr:
    match duration:
        case ast.Tuple():
            return ast.Tuple([_times(end, factor) for end in duration.elts])
        case ast.Lambda():
            return ast.Lambda(duration.args, _times(duration.body, factor))
    return ast.BinOp(ast.Constant(factor), ast.Mult(), duration)


@rewriting
def in_smaller_unit(draft: Draft, factor: float) -> None:
    for duration in draft.durations:
        duration.value = _times(duration.value, factor)
    for name in TIMES:
        if name in draft.parameters:
            draft.parameters[name] *= factor
        elif name in draft.declarations:
            draft.parameters[name] = factor * draft.declarations[name].value.args[0].value


@rewriting
def with_bounds(draft: Draft, new_limit: Callable[[int], int]) -> None:
    """Replace each spread, and each limit of a ``within`` that is a literal or a parameter.

    ``new_limit`` maps one limit to the next. That of ``x < 3`` is 3, and that of ``x <= 3`` is 4.
    """
    limits = [
        (word.value, 0) for call in calls(draft.model, "Counter") for word in call.keywords if word.arg == "spread"
    ]
    for call in calls(draft.model, "within"):
        match call.args[0]:
            case ast.Compare(ops=[ast.Lt() | ast.LtE() as order], comparators=[limit]):
                limits.append((limit, int(isinstance(order, ast.LtE))))

    parameters = {}
    for limit, excess in limits:
        match limit:
            case ast.Constant():
                limit.value = new_limit(limit.value + excess) - excess
            case ast.Attribute(attr=name) | ast.Name(id=name) if name in draft.declarations:
                if is_call(declared := draft.declarations[name].value, "Param"):
                    parameters[name] = new_limit(draft.parameters.get(name, declared.args[0].value) + excess) - excess
    draft.parameters |= parameters
