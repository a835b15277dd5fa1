"""Converts results to the plain dictionaries that ``--json`` prints.

Start with ``run_as_dict``. Each function converts one part of a result, and spells out its keys: users' scripts read
them, so they stay as they are when an attribute is renamed. A trace becomes its initial state and the names of its
steps. Most keys for the optional parts of a verdict are left out if there is nothing to say.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from conclave.base.errors import Position
from conclave.base.version import VERSION
from conclave.hints.faults.untried import untried_in
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.timers import has_instants
from conclave.language.units import time_unit_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.cutoffs import Cutoff
from conclave.semantics.results.election_properties import unclaimed_among
from conclave.semantics.results.fairness import fairness_by_rule
from conclave.semantics.results.verdict import Counterexamples, Run, Statistics, Verdict
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.trace import Trace

if TYPE_CHECKING:
    from conclave.explaining.answers import WhyAnswer
    from conclave.semantics.results.condition import Condition
    from conclave.semantics.results.costs import Bound, Cost, TextbookCount
    from conclave.semantics.results.deciding_lines import DecidingFact, DecidingLine, Reading
    from conclave.semantics.results.failed_proof import FailedProof
    from conclave.semantics.results.outage import IsolatedFailover
    from conclave.semantics.results.probabilistic_results import Average, Chances, Value


def run_as_dict(result: Run) -> dict[str, Any]:
    """Convert a result: statistics of the search and of each rule, and a verdict for each property."""
    data: dict[str, Any] = {
        "model": result.name,
        "parameters": result.parameters,
        "properties": {verdict.property: verdict_as_dict(verdict) for verdict in result.verdicts},
    }

    if result.figures is not None:
        data |= _statistics_as_dict(result.figures)
        if result.figures.has_zones:
            data["zones"] = True
    data["rules"] = {
        rule.name: {"enabled": rule.enabled, "taken": rule.taken, "new": rule.fresh} for rule in result.rules
    }
    if result.costs:
        data["bounds"] = {cost.what: cost_as_dict(cost) for cost in result.costs}
    if result.textbook is not None:
        data["textbook"] = _textbook_as_dict(result.textbook)
    if result.mean_messages is not None:
        data["mean_messages"] = _average_as_dict(result.mean_messages)
    if result.without_leader is not None:
        data["without_leader"] = result.without_leader.as_dict()
    if result.isolated_failover is not None:
        data["without_working_leader"] = isolated_failover_as_dict(result.isolated_failover)
    if unit := time_unit_of(type(result.model)):
        data["time_unit"] = unit
    if result.chances is not None:
        data["chances"] = chances_as_dict(result.chances)

    data["unreached"] = [
        {"file": Position(lines.file, lines.first, 1).short_file, "first": lines.first, "last": lines.last}
        for lines in result.unreached
    ]
    data["notes"] = list(result.remarks)
    data["assumptions"] = list(result.assumptions)
    data["fairness"] = fairness_by_rule(result.model)
    data["warnings"] = [warning_as_dict(warning) for warning in result.warnings]
    data["not_claimed"] = unclaimed_among(type(result.model), [*data["properties"]])
    data["not_checked"] = dict(result.left_out)
    untried = untried_in(result)
    data["untried_faults"] = None if untried is None else untried.as_dict()
    data["version"] = VERSION
    return data


def _statistics_as_dict(stats: Statistics) -> dict[str, Any]:
    return {
        "states": stats.states,
        "initial_states": stats.initial,
        "transitions": stats.transitions,
        "depth": stats.depth,
        "terminal": stats.terminal,
        "quiescent": stats.quiescent,
        "complete": stats.complete,
        "memory": stats.memory,
        "bits": stats.bits,
        "on_disk": stats.on_disk,
        "resumed_at": stats.resumed,
        "representatives": stats.representatives,
        "seconds": {"search": round(stats.seconds, 4), "total": round(stats.total, 4)},
    }


def warning_as_dict(warning: ModelWarning) -> dict[str, Any]:
    position = warning.position and position_as_dict(warning.position)
    return {"kind": warning.kind, "problem": warning.problem, "remedy": warning.remedy, "position": position}


def _failed_proof_as_dict(proof: FailedProof) -> dict[str, Any]:
    example = proof.example
    return {
        "failures": dict(proof.failures),
        "n": example.nodes,
        "before": example.before,
        "step": example.step,
        "lines": [position_as_dict(position) for position, _ in example.lines],
        "after": example.after,
        "confirmed": example.is_confirmed,
        "feature": example.feature,
    }


def verdict_as_dict(verdict: Verdict) -> dict[str, Any]:
    data: dict[str, Any] = {
        "verdict": verdict.outcome.value,
        "scope": verdict.scope,
        "engine": verdict.engine,
        "cause": verdict.cause and verdict.cause.value,
        "extent": {
            "method": verdict.extent.method.value,
            "states": verdict.extent.states,
            "steps": verdict.extent.steps if verdict.depth is None else verdict.depth,
            "horizon": bool(verdict.stated_extent.horizon),
            "limits": [{"kind": limit.kind.value, "text": limit.text} for limit in verdict.stated_extent.limits],
            "confirmed": verdict.extent.is_confirmed,
        },
        "bounded_by": cutoffs_as_list(verdict.bounded_by),
        "assumptions": [
            {"kind": one.kind.value, "subject": one.subject, "text": str(one)} for one in verdict.assumptions
        ],
        "trace": None if verdict.trace is None else verdict.trace.names,
    }

    if verdict.trace is not None:
        from conclave.explaining.time_axis import TimeAxis
        from conclave.language.timeouts.stretching import fixed_rates

        if verdict.trace.loop_start is not None:
            data["loop_start"] = verdict.trace.loop_start
        if verdict.trace.beginning:
            data["settled_after"] = verdict.trace.beginning
        data["initial"] = initial_as_dict(verdict.trace)
        if times := TimeAxis(verdict.trace).times:
            data["times"] = list(times[1:])
        if rates := fixed_rates(verdict.trace.model):
            data["clock_rates"] = {name: float(rate) for name, rate in rates.items()}
        if has_instants(verdict.trace.model):
            data |= _clocks_as_dict(verdict.trace)
        if any(step.output for step in verdict.trace):
            data["output"] = [list(step.output) for step in verdict.trace]
        if shown := _shown_as_dict(verdict.trace):
            data["shown"] = shown

    if verdict.reason:
        data["reason"] = verdict.reason
    if verdict.weaker:
        data["weaker"] = [answer._asdict() for answer in verdict.weaker]
    if verdict.tried:
        data["tried"] = [trial.as_dict() for trial in verdict.tried]
    if verdict.failed_proof is not None:
        data["failed_proof"] = _failed_proof_as_dict(verdict.failed_proof)
    if verdict.beyond:
        data["beyond"] = verdict.beyond
    if verdict.false_parts:
        data["false_parts"] = list(map(_condition_as_dict, verdict.false_parts))
    if verdict.why:
        data["why"] = verdict.why
    if verdict.deciding_lines:
        data["deciding_lines"] = list(map(_finding_as_dict, verdict.deciding_lines))
    if verdict.is_almost_sure:
        data["with_probability_1"] = True
    if verdict.vacuous:
        data["vacuous"] = verdict.vacuous
    if verdict.position:
        data["position"] = position_as_dict(verdict.position)
    if verdict.certificate:
        data["certificate"] = str(verdict.certificate)
    if verdict.counterexamples is not None:
        data["counterexamples"] = _counterexamples_as_dict(verdict.counterexamples)
    return data


def _shown_as_dict(trace: Trace) -> dict[str, Any]:
    """Convert the values of what ``--show`` names in a model of rules."""
    if not trace.choice.shown or Traits.of(trace.model).holds_objects:
        return {}
    from conclave.explaining.expressions.shown_values import shown_values
    from conclave.explaining.expressions.user_expressions import variable_expression

    variables = [variable_expression(name) for name in trace.model.variables if name in trace.choice.shown]
    return {
        text: [{"error": value.text} if value.is_error else value.text for value in values]
        for text, values in shown_values(trace, [*variables, *trace.choice.expressions]).items()
    }


def _counterexamples_as_dict(listed: Counterexamples) -> dict[str, Any]:
    found = [
        {"uses": list(one.uses), "difference": one.difference, **verdict_as_dict(one.verdict)} for one in listed.found
    ]
    others = listed.others.value
    return {"found": found, "others": others, "limits": list(listed.limits), "conclusion": listed.conclusion}


def _clocks_as_dict(trace: Trace) -> dict[str, Any]:
    from conclave.explaining.timing.clock_readings import describe_step, initial_offsets

    return {"clock_offsets": initial_offsets(trace), "readings": [describe_step(trace.model, step) for step in trace]}


def isolated_failover_as_dict(figure: IsolatedFailover) -> dict[str, Any]:
    """A time within artificial limits is not ``exact``."""
    data: dict[str, Any] = {
        "faults": list(figure.faults),
        "decided": figure.failover is not None or figure.is_vacuous,
        "vacuous": figure.is_vacuous,
        "bounded_by": cutoffs_as_list(figure.bounded_by),
        "left_out": list(figure.left_out),
        "reason": figure.reason,
    }
    if figure.failover is not None:
        data |= figure.failover.as_dict()
        data["exact"] = figure.failover.is_exact and not figure.bounded_by
    return data


def cutoffs_as_list(cutoffs: Iterable[Cutoff]) -> list[dict[str, str]]:
    return [{"kind": cutoff.kind.value, "text": cutoff.text} for cutoff in cutoffs]


def _condition_as_dict(condition: Condition) -> dict[str, Any]:
    return {
        "position": position_as_dict(condition.position),
        "expression": condition.expression,
        "is_true": condition.is_true,
        "bindings": dict(condition.bindings),
        "values": dict(condition.values),
        "parts": list(map(_condition_as_dict, condition.parts)),
        "omitted": condition.omitted,
    }


def answer_as_dict(answer: WhyAnswer, property_name: str | None) -> dict[str, Any]:
    sections = [{"title": one.title, "facts": list(map(_finding_as_dict, one.facts))} for one in answer.sections]
    return {
        "question": answer.question,
        "property": property_name,
        "step": answer.step,
        "text": answer.text,
        "sections": sections,
        "further": list(answer.further),
    }


def _finding_as_dict(finding: DecidingFact) -> dict[str, Any]:
    return {"text": finding.text, "lines": list(map(_line_as_dict, finding.lines)), "is_detail": finding.is_detail}


def _line_as_dict(line: DecidingLine) -> dict[str, Any]:
    return {
        "position": position_as_dict(line.position),
        "source": line.source,
        "result": line.result,
        "values": list(map(_reading_as_dict, line.readings)),
        "step": line.step,
        "note": line.note,
        "is_detail": line.is_detail,
    }


def _reading_as_dict(reading: Reading) -> dict[str, Any]:
    return {
        "name": reading.name,
        "value": reading.value,
        "origin": reading.origin,
        "step": reading.step,
        "position": None if reading.position is None else position_as_dict(reading.position),
    }


def cost_as_dict(cost: Cost) -> dict[str, Any]:
    ends = ("fewest", "most", "fewest_in_vain", "most_in_vain")
    return {"until": cost.until} | {name: bound_as_dict(getattr(cost, name)) for name in ends}


def _textbook_as_dict(count: TextbookCount) -> dict[str, Any]:
    return {"assumptions": count.ASSUMPTIONS, "fewest": bound_as_dict(count.fewest), "most": bound_as_dict(count.most)}


def bound_as_dict(bound: Bound) -> dict[str, Any]:
    """Convert a bound and its run. The value is null if there is no such run or the cost is unbounded."""
    data: dict[str, Any] = {"value": bound.value, "unbounded": bound.unbounded}
    if bound.unbounded:
        data["fair"] = bound.fair
    if bound.trace is not None:
        data |= {"trace": bound.trace.names, "initial": initial_as_dict(bound.trace)}
        if shown := _shown_as_dict(bound.trace):
            data["shown"] = shown
        if bound.trace.loop_start is not None:
            data["loop_start"] = bound.trace.loop_start
    return data


def chances_as_dict(chances: Chances) -> dict[str, Any]:
    """Convert probabilities and expected costs. Exact values become fractions, and others become intervals."""
    from conclave.semantics.results.probabilistic_results import format_exact

    data: dict[str, Any] = {
        "event": chances.event,
        "probability": [_value(chances.least), _value(chances.most)],
        "averages": {average.what: _average_as_dict(average) for average in chances.averages},
    }

    if chances.infinite:
        data["infinite"] = list(chances.infinite)
    if chances.distribution is not None:
        dist = chances.distribution
        data["within"] = {
            "what": dist.what,
            "worst": list(map(float, dist.worst)),
            "best": list(map(float, dist.best)),
            "marks": [
                {"at": format_exact(k), "worst": float(worst), "best": float(best)} for k, worst, best in dist.marks
            ],
            "quantile": None if dist.quantile is None else format_exact(dist.quantile),
        }

    if chances.trap is not None:
        data |= {"trap": chances.trap.names, "initial": initial_as_dict(chances.trap)}
    return data


def _average_as_dict(average: Average) -> dict[str, Any]:
    return {"least": _value(average.least), "most": _value(average.most), "at_random": _value(average.at_random)}


def _value(value: Value | None) -> str | list[float] | None:
    if value is None:
        return None
    if value.is_exact:
        return str(value)
    return [float(value.low), float(value.high)]


def initial_as_dict(trace: Trace) -> dict[str, str]:
    variables = zip(trace.model.variables.items(), trace.initial, strict=True)
    hidden = hidden_names(trace.model)
    return {name: var_type.show(value) for (name, var_type), value in variables if name not in hidden}


def position_as_dict(position: Position) -> dict[str, Any]:
    return {"file": position.short_file, "line": position.line, "column": position.column}
