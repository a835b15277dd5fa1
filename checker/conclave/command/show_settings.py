"""Formats safe settings for the terminal, and for ``--json``."""

from collections.abc import Iterator
from typing import Any

from conclave.base.text import brief_of
from conclave.checking.settings.result import Bug, Faces, SafeSettings
from conclave.checking.settings.sampled import SampledSetting, SampledSettings, Side
from conclave.command.as_json import cutoffs_as_list
from conclave.command.show_scope import assumed_block, join_lines, run_together
from conclave.command.show_verdicts import warning_text
from conclave.command.terminal import colorize, labeled, wrap_text

_COMMAND_INDENT = " " * 11


def verdict_text(result: SafeSettings) -> str:
    return "\n\n".join([result.title, join_lines([*_verdict_lines(result), *map(warning_text, result.warnings)])])


def details_text(result: SafeSettings, with_faults: str = "", verbose: bool = False) -> str:
    """``with_faults`` is the command that also tries the faults that the result leaves out."""
    blocks = [labeled(label, *lines) for label, lines in result.details().items()]
    for k, bug in enumerate(result.bugs):  # a command is never wrapped, so that it can be copied
        blocks += [labeled("" if k else "unsafe", f"{bug.text}:"), _COMMAND_INDENT + bug.command]
    for label, lines in result.remarks().items():
        if verbose:
            blocks.append(labeled(label, *lines))
        elif label == "assumed":
            blocks.append(assumed_block(run_together(lines)))
        else:
            blocks.append(labeled(label, *map(brief_of, lines)))
    return join_lines([*blocks, labeled("", with_faults and f"to check that: {with_faults}")])


def _verdict_lines(result: SafeSettings) -> Iterator[str]:
    names = ", ".join(result.properties)
    margin = len(names) + 6
    first, *others = result.statement()
    yield wrap_text(first, f"  {colorize(*result.headline)} {names}  ", margin + 4)
    for line in others:
        yield wrap_text(line, " " * margin, margin + 4)


def settings_as_dict(result: SafeSettings) -> dict[str, Any]:
    failover = result.failover
    clauses = [{"text": one.text, "any_of": _inequalities(result, one.faces)} for one in result.clauses or ()]
    return {
        "model": result.model,
        "parameters": result.parameters,
        "properties": result.properties,
        "box": result.box,
        "time_unit": result.time_unit,
        "requirements": result.requirements,
        "verdict": result.outcome.value,
        "exact": result.is_exact,
        "formula": result.formula,
        "clauses": None if result.clauses is None else clauses,
        "unsafe": [_bug_as_dict(result, bug) for bug in result.bugs],
        "failover": None if failover is None else {"formula": failover.formula, "exact": failover.is_exact},
        "own": {
            "setting": result.own,
            "verdict": result.outcome_at().value,
            "room": result.room,
            "moved": result.moved,
        },
        "shares": {outcome.value: round(share, 3) for outcome, share in result.shares.items()},
        "bounded_by": cutoffs_as_list(result.bounded_by),
        "scope": result.scope,
        "assumptions": result.assumptions,
        "reason": result.reason,
        "cause": None if result.cause is None else result.cause.value,
        "notes": result.notes,
        "warnings": [warning.words for warning in result.warnings],
        "untried_faults": None if result.untried is None else result.untried.as_dict(),
        "sampled": _samples_as_dict(result) if isinstance(result, SampledSettings) else None,
    }


def _samples_as_dict(result: SampledSettings) -> dict[str, Any]:
    return {
        "why": result.why_no_formula,
        "samples": [_sample_as_dict(sample) for sample in result.samples],
        "sides": [_side_as_dict(side) for side in result.sides],
    }


def _sample_as_dict(sample: SampledSetting) -> dict[str, Any]:
    return {
        "setting": sample.setting,
        "verdict": sample.verdict,
        "bounded_by": cutoffs_as_list(sample.bounded_by),
        "vacuous": sample.is_vacuous,
        "reason": sample.reason,
        "command": sample.command,
    }


def _side_as_dict(side: Side) -> dict[str, Any]:
    return {
        "parameter": side.parameter,
        "direction": side.direction,
        "border": side.has_border,
        "finished": side.is_finished,
        "values": [{"value": one.setting[side.parameter], "verdict": one.verdict} for one in side.shown],
    }


def _bug_as_dict(result: SafeSettings, bug: Bug) -> dict[str, Any]:
    return {
        "text": bug.condition,
        "all_of": _inequalities(result, bug.faces),
        "property": bug.verdict.property,
        "verdict": bug.verdict.outcome.value,
        "setting": bug.setting,
        "command": bug.command,
    }


def _inequalities(result: SafeSettings, faces: Faces) -> list[dict[str, Any]]:
    return [
        {"constant": constant, "factors": dict(zip(result.box, factors, strict=True)), "strict": is_strict}
        for (constant, *factors), is_strict in faces
    ]
