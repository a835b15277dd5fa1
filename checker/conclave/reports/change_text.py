"""What a change of a model does, for a terminal and for a pull request."""

from __future__ import annotations

import html
from collections.abc import Iterator, Sequence
from dataclasses import replace
from textwrap import indent

from conclave.base.numerals import plural
from conclave.checking.comparing.change import VersionChange
from conclave.checking.comparing.changed_models import NotCompared
from conclave.checking.comparing.difference import Tree
from conclave.reports.outputs.summary import fenced
from conclave.reports.sequence.text import diagram_text
from conclave.runs.trace import Trace
from conclave.runs.verdict import Outcome, Verdict
from conclave.runs.words import listed

WIDTH = 100


def change_text(change: VersionChange) -> str:
    """A configuration: in a line if nothing that is seen has changed, otherwise what has."""
    if change.is_none:
        return f"  same  {change.title}"
    word = "unknown" if change.is_unknown else "CHANGED"
    return "\n".join([f"\n  {word}  {change.title}", *_parts(change)])


def not_compared_text(one: NotCompared) -> str:
    """A model of which there are no two versions to compare, and why."""
    return f"  {one.fate.value}  {one.name}" + (f"\n{indent(one.why, '    ')}" if one.why else "")


def change_markdown(changes: Sequence[VersionChange], others: Sequence[NotCompared] = ()) -> str:
    """All configurations, those that have changed with diagrams; and the models that were not compared."""
    changed = [one for one in changes if not one.is_none]
    same, unknown = len(changes) - len(changed), sum(one.is_unknown for one in changes)
    if changed:
        title = f"{len(changed) - unknown} of {len(changes)} configurations have changed"
    else:
        title = "No configuration that was compared has changed" if others else "Nothing has changed"
    parts = [f"**{title}{f', {unknown} are unknown' if unknown else ''}**"]
    if others:
        parts.append(fenced("\n".join(map(not_compared_text, others))))
    for one in changed:
        text = fenced("\n".join(_parts(one)))
        parts.append(f"<details><summary>{html.escape(one.title)}</summary>\n\n{text}\n\n</details>")
    if same and changed:
        parts.append(f"{same} are the same.")
    return "\n\n".join(parts) + "\n"


def _parts(change: VersionChange) -> Iterator[str]:
    for name, before, after in change.verdicts():
        yield f"    {name}: {_words(before)} → {_words(after)}"
    for what, old, new in change.costs():
        if old != new:
            yield f"    {what}: {old} → {new}"
    found = change.difference
    if found.unknown:
        yield f"    whether each can do all that the other can is unknown: {found.unknown}"
    for parting, which, in_tree in ((found.only_old, "old", change.in_old), (found.only_new, "new", change.in_new)):
        if parting is not None:
            run = "the run below, at whose end" if len(parting.trace) else "an initial state that differs:"
            yield f"\n  Possible only in the {which} version: {run} {parting.last}"
            yield _drawn(parting.trace, in_tree)
    broken: dict[str, list[str]] = {}
    for name, before, after in change.verdicts():
        if after is not None and after.trace is not None and (before is None or before.outcome is Outcome.HOLDS):
            broken.setdefault(_drawn(after.trace, change.in_new), []).append(name)
    for drawn, names in broken.items():
        yield f"\n  {listed(names)} {'is' if len(names) == 1 else 'are'} violated in the new version:"
        yield drawn


def _drawn(trace: Trace, in_tree: Tree) -> str:
    with in_tree():  # a diagram asks the model who leads
        return diagram_text(replace(trace, remark=""), WIDTH)


def _words(verdict: Verdict | None) -> str:
    if verdict is None:
        return "not checked"
    if verdict.trace is None:
        return verdict.outcome.value + (" vacuously" if verdict.vacuous else "")
    steps = len(verdict.trace)
    if verdict.trace.loop_start is not None:
        return f"{verdict.outcome.value} by a run that goes on forever"
    return f"{verdict.outcome.value} in " + (plural(steps, "step") if steps else "an initial state")
