"""Going on from a checkpoint that another version of Conclave has written, whose code for the same steps differs.

A search is only as right as the states that it takes over. They are taken as they are if the code is the same.
Otherwise the search goes to the depth of the checkpoint again, which is exact, and refuses it if a level differs.
If that would take long, the states are taken over, provided that the model's text is unchanged and a sample of its runs
stays among them.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Sequence
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.machines import own_digest
from conclave.language.properties import Property
from conclave.language.sizes import enlarged
from conclave.native.compiled import Native
from conclave.native.successors import successors
from conclave.runs.horizon import HORIZONS
from conclave.search.disk.checkpoint import Checkpoint, Identity
from conclave.search.disk.files import RowFile, Words
from conclave.search.memory.label_kinds import Kinds
from conclave.search.memory.search_problem import SearchProblem

if TYPE_CHECKING:
    from conclave.search.persistence import Source

FEW = 2_000_000
"""So many transitions are followed again rather than trusted: that takes less than a second."""

_SAMPLE = 400
"""States of each level whose steps are taken again."""


def checkpoint_of(
    directory: Path, title: str, properties: Sequence[Property], native: Native, problem: SearchProblem, source: Source
) -> Checkpoint:
    """What is kept of a search in a directory, fit for this code; raises ``UsageError`` where it is of another one."""
    places = [(native.system.cells[number].name, place) for number, place in native.layout.places.items()]
    identity = {
        "title": title,
        "properties": ", ".join(one.name for one in properties),
        "rules": [rule.name for rule in native.system.rules],
        "problem": problem.digest(native.assembly),
        "layout": hashlib.sha256(repr(places).encode()).hexdigest(),
        "source": source.digest,
        "sizes": dict(enlarged(native.system.model)),
        "conclave": own_digest(),
    }
    checkpoint = Checkpoint(directory, identity)
    try:
        if checkpoint.content is not None:
            _adopt(checkpoint, checkpoint.content, identity, problem, source)
    except BaseException:
        checkpoint.close()
        raise
    return checkpoint


def _adopt(
    checkpoint: Checkpoint, content: dict[str, Any], own: Identity, problem: SearchProblem, source: Source
) -> None:
    found, is_on_disk = content["identity"], content["kind"] == "disk"
    if all(found[key] == own[key] for key in ("problem", "rules")):
        return
    saved = content["search"] if is_on_disk else content
    levels = [checkpoint.files[name] for name in saved["levels"]]
    progress = _renumbered(saved["progress"], found, own)
    is_same = found["problem"] == own["problem"]
    if progress is None or not (
        is_same
        or (
            progress["counts"]["transitions"] > FEW
            and _is_unchanged(checkpoint, found, own, source)
            and _holds_sample(levels, is_on_disk, problem)
        )
    ):
        checkpoint.doubt([level.rows for level in levels])
        return
    saved["progress"] = progress
    if is_on_disk:  # what was collected for the next level is marked with the numbers of other rules and steps
        for name in filter(None, (*saved["spilled"], saved["masks"])):
            checkpoint.store.drop(checkpoint.files[name])
        counted = saved["position"]
        saved.update(spilled=[], masks="", commuting=None, position=0, counted=counted)
    if not is_same and "source" not in found:
        checkpoint.notes.append(
            "the checkpoint is of an earlier Conclave, which did not save the model's text; it was taken over since "
            "no file of yours is newer, and a sample of runs agrees with it"
        )


def _is_unchanged(checkpoint: Checkpoint, found: Identity, own: Identity, source: Source) -> bool:
    """Whether the text of the model is as it was; without a digest of it, by the times of files."""
    if "source" in found:
        return bool(source.digest) and all(found[key] == own[key] for key in ("source", "layout"))
    release = "8c74324" if "fault cut_link, none fairness" in found["rules"] else "2360ba6"  # of elections
    return release not in source.corrected_after and source.edited_at <= (checkpoint.begun_at or 0.0)


def _renumbered(progress: dict[str, Any], found: Identity, own: Identity) -> dict[str, Any] | None:
    """How far a search had come, with our numbers of rules and properties; None if it has used a rule that we lack."""
    counts, rules = dict(progress["counts"]), found["rules"]
    if "source" not in found:  # "fault crash, none fairness", and no names for the horizon
        rules = [rule.partition(" ")[2].rpartition(",")[0] for rule in rules]
        more = len(counts["taken"]) - 1 - len(rules)
        rules += [rule.name for rule in HORIZONS] if more == len(HORIZONS) else [""] * more
    for table in ("taken", "enabled", "fresh"):
        *by_rule, initial = counts[table]
        used = {name: count for name, count in zip(rules, by_rule, strict=True) if count}
        if not used.keys() <= {*own["rules"]}:
            return None
        counts[table] = [*(used.get(name, 0) for name in own["rules"]), initial]
    theirs, ours = (one["properties"].split(", ") for one in (found, own))
    violations = [[ours.index(theirs[one]), *state] for one, *state in progress["violations"]]
    return {**progress, "counts": counts, "violations": violations}


def _holds_sample(levels: Sequence[RowFile], are_scrambled: bool, problem: SearchProblem) -> bool:
    """Whether the levels begin with the initial states, and hold the successors of some states of each but the last.

    Steps are taken only from states that they have made themselves: on other words, their code may do anything.
    """
    initial = np.ascontiguousarray(problem.initial, np.uint64).reshape(-1, problem.words)
    if levels[0].width != problem.words or levels[0].rows != len(initial):
        return False
    if not _are_in(levels[0], are_scrambled, initial).all():
        return False
    kinds, states = Kinds(problem.rule_start), initial
    older = [initial[:0]]
    for before, level in pairwise(levels):
        is_whole = len(states) == before.rows <= _SAMPLE
        made = [initial[:0]]
        for state in states[:: max(1, len(states) // _SAMPLE)]:
            found = successors(problem.step, state, problem.fanout, kinds.of.ctypes.data)
            if found is None:
                return False
            made.append(found[0])
        following = np.concatenate(made)
        are_new = _are_in(level, are_scrambled, following)
        states = np.unique(following[are_new], axis=0)
        if is_whole and len(states) != level.rows:
            return False
        older.append(following[~are_new])
    missing = np.concatenate(older)
    for level in levels:
        missing = missing[~_are_in(level, are_scrambled, missing)]
    return not len(missing)


def _are_in(level: RowFile, is_scrambled: bool, states: Words) -> NDArray[np.bool_]:
    """For each state, whether a level has it."""
    wanted, places = np.unique(_keys(states), return_inverse=True)
    found = np.zeros(len(wanted), np.bool_)
    for block in _blocks(level, is_scrambled) if len(wanted) else ():
        keys = _keys(block)
        near = np.searchsorted(wanted, keys).clip(max=len(wanted) - 1)
        found[near[wanted[near] == keys]] = True
    return found[places]


def _blocks(level: RowFile, is_scrambled: bool) -> Iterator[Words]:
    from conclave.native.kernels.load_kernels import load_kernels

    for block in level.blocks():
        if is_scrambled:
            plain = np.empty_like(block)
            load_kernels().plain_states(block, len(block), level.width, plain)
            yield plain
        else:
            yield block


def _keys(states: Words) -> Words:
    """A hash of each state."""
    keys = np.zeros(len(states), np.uint64)
    for word in states.T:
        keys = (keys ^ word) * np.uint64(0x9E3779B97F4A7C15)
        keys ^= keys >> np.uint64(29)
    return keys
