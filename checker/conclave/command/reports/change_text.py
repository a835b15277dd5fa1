"""Formats the differences between two versions of a model, for a terminal or a pull request."""

import html
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from enum import Enum, auto
from textwrap import indent

from conclave.base.numerals import agreeing, plural
from conclave.command.reports.outputs.summary import code_block
from conclave.command.reports.sequence.text import diagram_text
from conclave.explaining.time_axis import TimeAxis
from conclave.regression.comparing.changed_models import NotCompared
from conclave.regression.comparing.difference import EnterTree, VersionChange
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_step, join_with_and

WIDTH = 100
_STEPS = 12
"""The steps of all runs together for which a screen has room."""
_FURTHER_STEPS = 3
"""The steps that are shown of a run even if the screen is full."""
_EFFECTS = 3


class Detail(Enum):
    """How much room a changed configuration gets."""

    LINE = auto()
    SCREEN = auto()
    ALL = auto()


def change_text(change: VersionChange, detail: Detail) -> str:
    """Describe the changes in one configuration, in a single line if none is observable."""
    if change.is_none:
        return f"  same  {change.title}  ({change.evidence})"
    status = "unknown" if change.is_unknown else "CHANGED"
    if detail is Detail.LINE:
        return f"  {status}  {change.title}  ({_gist(change)})"
    return "\n".join([f"  {status}  {change.title}", *_change_lines(change, detail), ""])


def gravest_first(changes: Iterable[VersionChange]) -> list[VersionChange]:
    """Order by new violations, of invariants first, then by other verdicts that have changed, and then by runs."""

    def rank(change: VersionChange) -> tuple[bool, ...]:
        loops = [trace.loop_start is not None for trace, _ in _new_violations(change)]
        return not loops, all(loops), change.is_unknown, not any(change.verdicts())

    return sorted(changes, key=rank)


def not_compared_text(skipped: NotCompared) -> str:
    detail = f"\n{indent(skipped.detail, '    ')}" if skipped.detail else ""
    return f"  {skipped.reason.value}  {skipped.name}{detail}"


def undecided_text(skipped: Sequence[NotCompared]) -> str:
    """Return the clause with which a total ends if the scopes name something as not decided."""
    count = sum(item.undecided for item in skipped)
    return f"; {plural(count, 'further configuration')} not decided (see scope)" if count else ""


def change_markdown(changes: Sequence[VersionChange], skipped: Sequence[NotCompared] = ()) -> str:
    """Return a Markdown report of the changed configurations, with diagrams, and of the skipped models."""
    changed = gravest_first(change for change in changes if not change.is_none)
    unchanged = len(changes) - len(changed)
    unknown = sum(change.is_unknown for change in changes)

    if changed:
        verb = agreeing(len(changes), "has", "have")
        title = f"{len(changed) - unknown} of {plural(len(changes), 'configuration')} {verb} changed"
    elif skipped:
        title = "No configuration that was compared has changed"
    else:
        title = "Nothing has changed"
    if unknown:
        title += f", {unknown} are unknown"

    parts = [f"**{title}{undecided_text(skipped)}**"]
    if skipped:
        parts.append(code_block("\n".join(map(not_compared_text, skipped))))
    for change in changed:
        text = code_block("\n".join(_change_lines(change, Detail.ALL)))
        summary = html.escape(f"{change.title} ({_gist(change)})")
        parts.append(f"<details><summary>{summary}</summary>\n\n{text}\n\n</details>")
    if unchanged and changed:
        parts.append(f"{unchanged} are the same.")
    return "\n\n".join(parts) + "\n"


def _gist(change: VersionChange) -> str:
    verdicts = list(_verdict_lines(change))
    if verdicts:
        return _first_of(verdicts, 1)
    diff = change.difference
    if diff.only_old and diff.only_new:
        return "each version has a run that the other lacks"
    return diff.unknown or f"a run is possible only in the {'old' if diff.only_old else 'new'} version"


def _first_of(parts: Sequence[str], count: int) -> str:
    text = "; ".join(parts[:count])
    return f"{text}; and {len(parts) - count} more" if len(parts) > count else text


def _verdict_lines(change: VersionChange) -> Iterator[str]:
    """New violations come first, since the other changes tend to follow from them."""
    violated = {name for _, names in _new_violations(change) for name in names}
    for name, before, after in sorted(change.verdicts(), key=lambda changed: changed[0] not in violated):
        yield f"{name}: {_describe_verdict(before)} → {_describe_verdict(after)}"
    yield from map(str, change.figures)


def _change_lines(change: VersionChange, detail: Detail) -> Iterator[str]:
    yield from (f"    {line}" for line in _verdict_lines(change))
    if not change.is_exhaustive and (undecided := change.undecided()):
        yield f"    not decided in both versions (--seconds allows more time): {', '.join(undecided)}"
    costs = [f"{cost}: {old} → {new}" for cost, old, new in change.costs() if old != new]
    for k in range(0, len(costs), 2):
        yield f"    {'; '.join(costs[k : k + 2])}"

    diff = change.difference
    if diff.unknown:
        yield f"    whether each can do all that the other can is unknown: {diff.unknown}"
    steps = _STEPS
    for run, side, in_tree in ((diff.only_new, "new", change.in_new), (diff.only_old, "old", change.in_old)):
        if run is not None:
            where = "the run below, at whose end" if len(run.trace) else "an initial state that differs:"
            last = run.last if detail is Detail.ALL else _first_of(run.effects, _EFFECTS)
            yield f"  Possible only in the {side} version: {where} {last}"
            yield from _run_lines(run.trace, in_tree, detail, steps)
            steps = max(steps - len(run.trace), _FURTHER_STEPS)

    violations = _new_violations(change)
    for trace, names in violations if detail is Detail.ALL else violations[:1]:
        yield f"  {join_with_and(names)} {agreeing(len(names), 'is', 'are')} violated in the new version:"
        yield from _run_lines(trace, change.in_new, detail, steps)


def _new_violations(change: VersionChange) -> list[tuple[Trace, list[str]]]:
    """Return the counterexamples that the old version lacks, each with the properties that it violates."""
    violations: dict[object, tuple[Trace, list[str]]] = {}
    for name, before, after in change.verdicts():
        if after is None or not after.trace or after.outcome not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
            continue
        if before is None or before.outcome in (Outcome.HOLDS, Outcome.UNKNOWN):
            trace = after.trace
            _, names = violations.setdefault((trace.initial, *trace.names, trace.loop_start), (trace, []))
            names.append(name)
    return list(violations.values())


def _run_lines(trace: Trace, in_tree: EnterTree, detail: Detail, steps: int) -> list[str]:
    """Return the diagram of a run, or its last ``steps``. A run without steps has neither."""
    if not trace.steps:
        return []
    with in_tree():  # Drawing queries the model for its leaders.
        if detail is Detail.ALL:
            return [diagram_text(replace(trace, remark=""), WIDTH), ""]
        trace = with_absolute_counters(trace)
        axis = TimeAxis(trace)
        shown = [step for step in trace if step.number not in axis.merged]
        lines = [f"    {step.number:>3}  {axis.label(step, format_step(trace.model, step))}" for step in shown]

    if len(lines) > steps + 1:
        lines[:-steps] = [f"    ...  {plural(shown[-steps - 1].number, 'step')}, which --all shows"]
    if trace.loop_start is not None and trace.loop_start < len(trace):
        lines[-1] += f", and again from step {trace.loop_start + 1}"
    return lines


def _describe_verdict(verdict: Verdict | None) -> str:
    if verdict is None:
        return "not checked"
    if verdict.trace is None or not verdict.is_final:
        return verdict.outcome.value + verdict.qualifier
    if verdict.trace.loop_start is not None:
        return f"{verdict.outcome.value} by a run that goes on forever"

    steps = len(verdict.trace)
    where = plural(steps, "step") if steps else "an initial state"
    return f"{verdict.outcome.value} in {where}"
