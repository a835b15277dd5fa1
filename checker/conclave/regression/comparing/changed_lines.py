"""Finds the lines that make two versions part on a run, by tracing the first step that differs in both."""

import inspect
import linecache
from collections.abc import Sequence
from contextlib import suppress
from types import FrameType
from typing import NamedTuple

from conclave.base.errors import ModelFault, Position
from conclave.base.tracing import traced_lines
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.language.model import State
from conclave.regression.comparing.difference import ChangedLines
from conclave.regression.comparing.lockstep import InterpretedVersion, Label, Lockstep
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_position

_MAX_LINES = 3


class _Line(NamedTuple):
    method: str
    text: str
    place: str


def changed_lines(lockstep: Lockstep, trace: Trace) -> ChangedLines | None:
    """Return the lines that only one version executes where the follower departs from the leader's ``trace``."""
    leader = lockstep.leader
    follower = lockstep.follower
    labels = leader.labels(trace)
    with leader.entered():
        path = leader.follow(trace.initial, labels)
    number = lockstep.first_divergence(path)
    if number == 0:
        return None

    # If all states are equal, the versions differ in what they make of the last one.
    label = None if number is None else labels[number - 1]
    position = -1 if number is None else number - 1
    own = _executed(leader, path.states[position], label)
    other = _executed(follower, lockstep.echo(path).states[position], label)

    edited = _edited(own, follower), _edited(other, leader)
    sides = edited if any(edited) else (_only_in(own, other), _only_in(other, own))
    here, there = (tuple(f"{line.place}  {line.text}" for line in side[:_MAX_LINES]) for side in sides)
    return ChangedLines(number, here, there) if here or there else None


def _only_in(lines: Sequence[_Line], others: Sequence[_Line]) -> list[_Line]:
    texts = {line.text for line in others}
    return [line for line in lines if line.text not in texts]


def _edited(lines: Sequence[_Line], other: InterpretedVersion) -> list[_Line]:
    """Return the lines that the other version's method of the same name lacks, with those that it extends."""
    with other.entered():
        sources = {name: _source(type(other.model), name) for name in {line.method for line in lines}}
    return [line for line in lines if sources[line.method] and line.text not in sources[line.method]]


def _source(model: type, method: str) -> set[str]:
    lines: set[str] = set()
    for base in model.__mro__:
        with suppress(KeyError, OSError, TypeError):
            text = inspect.getsource(vars(base)[method])
            lines.update(map(str.strip, text.splitlines()))
            if f".{method}(" not in text:
                break
    return lines


def _executed(version: InterpretedVersion, state: State, label: Label | None) -> list[_Line]:
    """Return the model's lines that a step executes; without a label, those that observing the state does."""

    def is_traced(frame: FrameType) -> bool:
        is_authors = not is_checker_file(frame.f_code.co_filename)
        return is_authors and any(value is version.model for value in frame.f_locals.values())

    with version.entered():
        step = None if label is None else version.step(state, label)
        with traced_lines(is_traced) as lines:
            if step is not None:
                version.interpreter.perform(state, step)
            elif label is None:
                with suppress(ModelFault):
                    version.observer.observe(state)

        seen: dict[tuple[str, int], str] = {}
        for code, line in lines:
            seen.setdefault((code.co_filename, line), code.co_name)
        return [
            _Line(method, linecache.getline(file, line).strip(), format_position(Position(file, line, 1)))
            for (file, line), method in seen.items()
        ]
