"""Results for machines: plain dictionaries of what ``run`` and ``check`` print."""

from __future__ import annotations

from typing import Any

from conclave.base.errors import Position
from conclave.language.warnings import ModelWarning
from conclave.runs.chances import Chances, Value, in_full
from conclave.runs.trace import Trace
from conclave.runs.verdict import Bound, Cost, Run, Verdict


def run_as_dict(run: Run) -> dict[str, Any]:
    """A run: sizes, a verdict and a trace for each property, figures for each rule."""
    result: dict[str, Any] = {
        "model": run.name,
        "parameters": run.parameters,
        "properties": {verdict.property: verdict_as_dict(verdict) for verdict in run.verdicts},
    }
    figures = run.figures
    if figures is not None:
        result |= {
            "states": figures.states,
            "initial_states": figures.initial,
            "transitions": figures.transitions,
            "depth": figures.depth,
            "terminal": figures.terminal,
            "quiescent": figures.quiescent,
            "complete": figures.complete,
            "memory": figures.memory,
            "bits": figures.bits,
            "on_disk": figures.on_disk,
            "resumed_at": figures.resumed,
            "representatives": figures.representatives,
            "seconds": {"search": round(figures.seconds, 4), "total": round(figures.total, 4)},
        }
    result["rules"] = {
        rule.name: {"enabled": rule.enabled, "taken": rule.taken, "new": rule.fresh} for rule in run.rules
    }
    if run.costs:
        result["bounds"] = {cost.what: cost_as_dict(cost) for cost in run.costs}
    if run.chances is not None:
        result["chances"] = chances_as_dict(run.chances)
    result["unreached"] = [
        {"file": Position(lines.file, lines.first, 1).short_file, "first": lines.first, "last": lines.last}
        for lines in run.unreached
    ]
    result["notes"] = list(run.remarks)
    result["warnings"] = [warning_as_dict(warning) for warning in run.warnings]
    return result


def warning_as_dict(warning: ModelWarning) -> dict[str, Any]:
    """A warning; its position is null where it has none."""
    position = warning.position and position_as_dict(warning.position)
    return {"kind": warning.kind, "problem": warning.problem, "remedy": warning.remedy, "position": position}


def verdict_as_dict(verdict: Verdict) -> dict[str, Any]:
    """A verdict with its evidence."""
    found: dict[str, Any] = {
        "verdict": verdict.outcome.value,
        "scope": verdict.scope,
        "engine": verdict.engine,
        "trace": None if verdict.trace is None else verdict.trace.names,
    }
    if verdict.trace is not None and verdict.trace.loop_start is not None:
        found["loop_start"] = verdict.trace.loop_start
    if verdict.trace is not None:
        found["initial"] = initial_as_dict(verdict.trace)
    if verdict.trace is not None and any(step.output for step in verdict.trace):
        found["output"] = [list(step.output) for step in verdict.trace]
    if verdict.reason:
        found["reason"] = verdict.reason
    if verdict.why:
        found["why"] = verdict.why
    if verdict.vacuous:
        found["vacuous"] = verdict.vacuous
    if verdict.position:
        found["position"] = position_as_dict(verdict.position)
    if verdict.certificate:
        found["certificate"] = str(verdict.certificate)
    return found


def cost_as_dict(cost: Cost) -> dict[str, Any]:
    """Bounds on messages or steps, and the runs that attain them."""
    ends = {
        "fewest": cost.fewest,
        "most": cost.most,
        "fewest_in_vain": cost.fewest_in_vain,
        "most_in_vain": cost.most_in_vain,
    }
    return {"until": cost.until} | {name: bound_as_dict(bound) for name, bound in ends.items()}


def bound_as_dict(bound: Bound) -> dict[str, Any]:
    """A bound: its value (null for no such run, or no bound), and a run that attains it or goes on without end."""
    found: dict[str, Any] = {"value": bound.value, "unbounded": bound.unbounded}
    if bound.unbounded:
        found["fair"] = bound.fair
    if bound.trace is not None:
        found |= {"trace": bound.trace.names, "initial": initial_as_dict(bound.trace)}
        if bound.trace.loop_start is not None:
            found["loop_start"] = bound.trace.loop_start
    return found


def chances_as_dict(chances: Chances) -> dict[str, Any]:
    """What is likely: the least and the most of each number, as fractions; a pair where one is known to lie between."""
    found: dict[str, Any] = {
        "event": chances.event,
        "probability": [_value(chances.least), _value(chances.most)],
        "averages": {
            one.what: {"least": _value(one.least), "most": _value(one.most), "at_random": _value(one.at_random)}
            for one in chances.averages
        },
    }
    if chances.distribution is not None:
        of = chances.distribution
        found["within"] = {"what": of.what, "worst": list(map(float, of.worst)), "best": list(map(float, of.best))}
        found["within"] |= {
            "marks": [{"at": in_full(k), "worst": float(worst), "best": float(best)} for k, worst, best in of.marks],
            "quantile": None if of.quantile is None else in_full(of.quantile),
        }
    if chances.trap is not None:
        found |= {"trap": chances.trap.names, "initial": initial_as_dict(chances.trap)}
    return found


def _value(value: Value | None) -> str | list[float] | None:
    if value is None:
        return None
    return str(value) if value.is_exact else [float(value.low), float(value.high)]


def initial_as_dict(trace: Trace) -> dict[str, str]:
    """The initial state of a trace, as text by variable."""
    variables = trace.model.variables.items()
    return {name: of.show(value) for (name, of), value in zip(variables, trace.initial, strict=True)}


def position_as_dict(position: Position) -> dict[str, Any]:
    """A place in a file."""
    return {"file": position.short_file, "line": position.line, "column": position.column}
