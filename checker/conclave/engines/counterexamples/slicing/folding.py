"""Folds the entries of symmetric nodes into one, as in "likewise node 2"."""

import re
from collections.abc import Hashable, Sequence

from conclave.engines.counterexamples.slicing.entries import Entry, precedence
from conclave.semantics.traces.trace_text import join_with_and

_STEP = re.compile(r"step \d+")


def symmetric_groups(entries: Sequence[Entry]) -> dict[Entry, list[Entry]]:
    """Group the entries that differ only in their node and their step numbers, each group under its nearest."""
    groups: dict[Hashable, list[Entry]] = {}
    for entry in sorted(entries, key=precedence):
        groups.setdefault(_shape(entry), []).append(entry)
    return {group[0]: group for group in groups.values()}


def _shape(entry: Entry) -> Hashable:
    """Return what an entry prints, with its node and all steps masked. "Likewise" stands for these very words."""
    lines = [line for line in entry.lines if not line.is_detail]
    texts = [entry.text, *(str(part) for line in lines for part in (*line.readings, line.note))]
    if isinstance(entry.node, int):
        own = re.compile(rf"(node |\w\[|\w\((?:\w+=)?){entry.node}\b")
        texts = [_STEP.sub("step", own.sub(r"\1*", text)) for text in texts]
    return tuple(texts), tuple((line.position, line.result) for line in lines)


def likewise(group: list[Entry]) -> str:
    """Name the other nodes of a group, each with its step if that differs."""
    first = group[0]
    names = {}
    for entry in group:
        if entry.node != first.node and entry.text != first.text:
            when = "" if entry.step == first.step else f" (step {entry.step})"
            names[entry.node] = f"node {entry.node}{when}"
    return f"; likewise {join_with_and(list(names.values()))}" if names else ""
