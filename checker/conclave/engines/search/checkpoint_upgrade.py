"""Resumes from a checkpoint written by another version of Conclave, whose code for the same steps may differ.

A resumed search is sound only if the saved states are. If the code is identical, they are accepted. Otherwise the
search is repeated up to the depth of the checkpoint, which is rejected if a level differs. If repeating would take
long, the states are accepted provided that the model's source is unchanged and sampled runs stay within them.
"""

import hashlib
from collections.abc import Sequence
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.ray_cluster import version_digest
from conclave.engines.search.disk.checkpoint import Checkpoint, Identity
from conclave.engines.search.disk.disk_search import unscrambled
from conclave.engines.search.disk.files import RowFile, Words
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.sleep_sets import LabelKinds
from conclave.engines.search.source_info import SourceInfo
from conclave.language.data.stored_sizes import stored_sizes
from conclave.language.properties import Property
from conclave.language.stored_parameters import stored_assignments
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.native.successors import successors

MAX_REPEATED_TRANSITIONS = 2_000_000
"""A search up to this size is repeated rather than trusted, which takes less than a second."""

_SAMPLES_PER_LEVEL = 400


def open_checkpoint(
    directory: Path,
    title: str,
    properties: Sequence[Property],
    native: NativeSystem,
    problem: SearchProblem,
    source: SourceInfo,
) -> Checkpoint:
    """Open the checkpoint in ``directory``. Raises ``UsageError`` if it belongs to another search."""

    places = [(native.system.cells[number].name, place) for number, place in native.layout.places.items()]
    identity = {
        "title": title,
        "properties": ", ".join(prop.name for prop in properties),
        "rules": [rule.name for rule in native.system.rules],
        "problem": problem.digest(native.assembly),
        "layout": hashlib.sha256(repr(places).encode()).hexdigest(),
        "source": source.digest,
        "sizes": stored_sizes(native.system.model),
        "conclave": version_digest(),
    }

    checkpoint = Checkpoint(directory, identity, partial(stored_assignments, type(native.system.model)))
    try:
        if checkpoint.content is not None:
            _upgrade(checkpoint, checkpoint.content, identity, problem, source)
    except BaseException:
        checkpoint.close()
        raise
    return checkpoint


def _upgrade(
    checkpoint: Checkpoint, content: dict[str, Any], current: Identity, problem: SearchProblem, source: SourceInfo
) -> None:
    stored = content["identity"]
    is_on_disk = content["kind"] == "disk"
    if all(stored[key] == current[key] for key in ("problem", "rules")):
        return

    saved = content["search"] if is_on_disk else content
    levels = [checkpoint.files[name] for name in saved["levels"]]

    progress = _renumber(saved["progress"], stored, current)
    is_same = stored["problem"] == current["problem"]
    is_large = progress is not None and progress["counts"]["transitions"] > MAX_REPEATED_TRANSITIONS
    is_plausible = not is_same and is_large and _is_unchanged(checkpoint, stored, current, source)
    if progress is None or not (is_same or (is_plausible and _passes_spot_check(levels, is_on_disk, problem))):
        checkpoint.require_confirmation([level.rows for level in levels])
        return

    saved["progress"] = progress
    if is_on_disk:  # pending successors are tagged with the old rule and group numbers
        for name in filter(None, (*saved["spilled"], saved["masks"])):
            checkpoint.store.drop(checkpoint.files[name])
        saved.update(spilled=[], masks="", commuting=None, position=0, counted=saved["position"])

    if not is_same and "source" not in stored:
        checkpoint.notes.append(
            "the checkpoint is of an earlier Conclave, which did not save the model's text; it was taken over since "
            "no file of yours is newer, and a sample of runs agrees with it"
        )


def _is_unchanged(checkpoint: Checkpoint, stored: Identity, current: Identity, source: SourceInfo) -> bool:
    """Return whether the model's source is unchanged, by its digest or else by modification times."""
    if "source" in stored:
        return bool(source.digest) and all(stored[key] == current[key] for key in ("source", "layout"))
    # Format 2 records no release. The rules of an election tell the two that wrote it apart.
    next_version = "0.3.0" if "fault cut_link, none fairness" in stored["rules"] else "0.2.0"
    return next_version not in source.corrected_in and source.edited_at <= (checkpoint.started_at or 0.0)


def _renumber(progress: dict[str, Any], stored: Identity, current: Identity) -> dict[str, Any] | None:
    """Translate saved progress to the current rule and property numbers; None if it used a rule that is missing."""
    counts = dict(progress["counts"])
    rules = stored["rules"]
    if "source" not in stored:  # format 2 names a rule as "fault crash, none fairness", and omits the horizon
        rules = [rule.partition(" ")[2].rpartition(",")[0] for rule in rules]
        extra = len(counts["taken"]) - 1 - len(rules)
        if extra == len(HORIZONS):
            rules += [rule.name for rule in HORIZONS]
        else:
            rules += [""] * extra

    for table in ("taken", "enabled", "fresh"):
        *by_rule, initial = counts[table]
        used = {name: count for name, count in zip(rules, by_rule, strict=True) if count}
        if not used.keys() <= {*current["rules"]}:
            return None
        counts[table] = [*(used.get(name, 0) for name in current["rules"]), initial]

    old_names, new_names = (identity["properties"].split(", ") for identity in (stored, current))
    violations = [[new_names.index(old_names[prop]), *state] for prop, *state in progress["violations"]]
    return {**progress, "counts": counts, "violations": violations}


def _passes_spot_check(levels: Sequence[RowFile], are_scrambled: bool, problem: SearchProblem) -> bool:
    """Return whether the levels start with the initial states and contain the successors of sampled states.

    Only states generated here are expanded, because the step function is undefined on arbitrary words.
    """
    initial = np.ascontiguousarray(problem.initial, np.uint64).reshape(-1, problem.words)
    if levels[0].width != problem.words or levels[0].rows != len(initial):
        return False
    if not _contains(levels[0], are_scrambled, initial).all():
        return False

    kinds = LabelKinds(problem.rule_start)
    states = initial
    revisited = [initial[:0]]

    for before, level in pairwise(levels):
        # If the whole level is expanded, its successors must be the whole next level.
        is_whole = len(states) == before.rows <= _SAMPLES_PER_LEVEL
        batches = [initial[:0]]
        for state in states[:: max(1, len(states) // _SAMPLES_PER_LEVEL)]:
            expansion = successors(problem.step, state, problem.fanout, kinds.by_label.ctypes.data)
            if expansion is None:
                return False
            batches.append(expansion[0])

        targets = np.concatenate(batches)
        are_new = _contains(level, are_scrambled, targets)
        states = np.unique(targets[are_new], axis=0)
        if is_whole and len(states) != level.rows:
            return False
        revisited.append(targets[~are_new])

    # A successor that is not in the next level must be in another one.
    missing = np.concatenate(revisited)
    for level in levels:
        missing = missing[~_contains(level, are_scrambled, missing)]
    return not len(missing)


def _contains(level: RowFile, is_scrambled: bool, states: Words) -> NDArray[np.bool_]:
    wanted, places = np.unique(_hashes(states), return_inverse=True)
    is_present = np.zeros(len(wanted), np.bool_)
    if not len(wanted):
        return is_present[places]

    for block in level.blocks():
        hashes = _hashes(unscrambled(block) if is_scrambled else block)
        near = np.searchsorted(wanted, hashes).clip(max=len(wanted) - 1)
        is_present[near[wanted[near] == hashes]] = True
    return is_present[places]


def _hashes(states: Words) -> Words:
    hashes = np.zeros(len(states), np.uint64)
    for word in states.T:
        hashes = (hashes ^ word) * np.uint64(0x9E3779B97F4A7C15)
        hashes ^= hashes >> np.uint64(29)
    return hashes
