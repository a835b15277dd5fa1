"""Formats the differences between two versions of a model, for a terminal or a pull request."""

import html
from collections.abc import Iterator, Sequence
from dataclasses import replace
from textwrap import indent

from conclave.base.numerals import agreeing, plural
from conclave.comparing.changed_models import NotCompared
from conclave.comparing.difference import EnterTree, VersionChange
from conclave.reports.outputs.summary import code_block
from conclave.reports.sequence.text import diagram_text
from conclave.runs.trace import Trace
from conclave.runs.trace_text import join_with_and
from conclave.runs.verdict import Outcome, Verdict

WIDTH = 100


def change_text(change: VersionChange) -> str:
    """Describe the changes in one configuration, in a single line if none is observable."""
    if change.is_none:
        return f"  same  {change.title}"
    status = "unknown" if change.is_unknown else "CHANGED"
    return "\n".join([f"\n  {status}  {change.title}", *_change_lines(change)])


def not_compared_text(skipped: NotCompared) -> str:
    detail = f"\n{indent(skipped.detail, '    ')}" if skipped.detail else ""
    return f"  {skipped.reason.value}  {skipped.name}{detail}"


def change_markdown(changes: Sequence[VersionChange], skipped: Sequence[NotCompared] = ()) -> str:
    """Return a Markdown report of the changed configurations, with diagrams, and of the skipped models."""
    changed = [change for change in changes if not change.is_none]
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

    parts = [f"**{title}**"]
    if skipped:
        parts.append(code_block("\n".join(map(not_compared_text, skipped))))
    for change in changed:
        text = code_block("\n".join(_change_lines(change)))
        parts.append(f"<details><summary>{html.escape(change.title)}</summary>\n\n{text}\n\n</details>")
    if unchanged and changed:
        parts.append(f"{unchanged} are the same.")
    return "\n\n".join(parts) + "\n"


def _change_lines(change: VersionChange) -> Iterator[str]:
    for name, before, after in change.verdicts():
        yield f"    {name}: {_describe_verdict(before)} → {_describe_verdict(after)}"
    for cost, old, new in change.costs():
        if old != new:
            yield f"    {cost}: {old} → {new}"

    diff = change.difference
    if diff.unknown:
        yield f"    whether each can do all that the other can is unknown: {diff.unknown}"
    for split, side, in_tree in ((diff.only_old, "old", change.in_old), (diff.only_new, "new", change.in_new)):
        if split is not None:
            run = "the run below, at whose end" if len(split.trace) else "an initial state that differs:"
            yield f"\n  Possible only in the {side} version: {run} {split.last}"
            yield _diagram(split.trace, in_tree)

    # Properties that are violated by the same run share its diagram.
    violations: dict[str, list[str]] = {}
    for name, before, after in change.verdicts():
        if after is not None and after.trace is not None and (before is None or before.outcome is Outcome.HOLDS):
            violations.setdefault(_diagram(after.trace, change.in_new), []).append(name)

    for diagram, names in violations.items():
        yield f"\n  {join_with_and(names)} {'is' if len(names) == 1 else 'are'} violated in the new version:"
        yield diagram


def _diagram(trace: Trace, in_tree: EnterTree) -> str:
    with in_tree():  # Drawing queries the model for its leaders.
        return diagram_text(replace(trace, remark=""), WIDTH)


def _describe_verdict(verdict: Verdict | None) -> str:
    if verdict is None:
        return "not checked"
    if verdict.trace is None:
        return verdict.outcome.value + verdict.qualifier
    if verdict.trace.loop_start is not None:
        return f"{verdict.outcome.value} by a run that goes on forever"

    steps = len(verdict.trace)
    where = plural(steps, "step") if steps else "an initial state"
    return f"{verdict.outcome.value} in {where}"
