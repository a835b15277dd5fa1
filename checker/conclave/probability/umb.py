"""A process as a file that Storm and other probabilistic model checkers read: UMB, an archive of plain arrays.

See the *unified Markov binary format* (https://pmc-tools.github.io/umb/). Numbers are little-endian.
"""

from __future__ import annotations

import io
import json
import re
import tarfile
from collections.abc import Iterable, Mapping
from itertools import chain, count
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.liveness.graph import BoolArray, Int64Array
from conclave.probability.process import Steps

_DOUBLE, _BOOL = {"type": "double", "size": 64}, {"type": "bool", "size": 1}
_KEYWORDS = {"true", "false", "min", "max", "multi", "quantile"}
"""What Storm's formulas do not take as a name."""


def umb_archive(steps: Steps, initial: Int64Array, goal: BoolArray, weights: Mapping[str, NDArray[Any]]) -> bytes:
    """The archive: states with the label ``goal``, and a reward for each choice for all that has a weight.

    weights: by name, for each transition of the state graph.
    """
    # a state is named once for each choice, with all that leads there
    choice = np.repeat(np.arange(steps.labels.size), np.diff(steps.branches))
    order = np.lexsort((steps.targets, choice))
    targets, choice = steps.targets[order], choice[order]
    first = np.flatnonzero(np.append(True, (choice[1:] != choice[:-1]) | (targets[1:] != targets[:-1])))
    sizes = np.diff(steps.branches)
    odds = np.ones(targets.size, np.int64) if steps.odds is None else steps.odds
    parts = (odds / np.repeat(steps.totals, sizes)).astype(np.float64)
    probability = (np.add.reduceat(odds[order], first) / steps.totals[choice[first]]).astype(np.float64)
    names = reward_names(weights)
    starts = np.zeros(steps.states, np.bool_)
    starts[initial] = True
    files: dict[str, bytes] = {
        "index.json": json.dumps(_index(steps, initial.size, first.size, list(names.values()))).encode(),
        "state-to-choices.bin": steps.choices.astype("<u8").tobytes(),
        "state-is-initial.bin": _bits(starts),
        "choice-to-branches.bin": np.searchsorted(choice[first], np.arange(sizes.size + 1)).astype("<u8").tobytes(),
        "branch-to-target.bin": targets[first].astype("<u8").tobytes(),
        "branch-to-probability.bin": probability.astype("<f8").tobytes(),
        "annotations/aps/goal/states/values.bin": _bits(goal),
    }
    for what, of_transitions in weights.items():
        mean = np.add.reduceat(steps.weights(of_transitions) * parts, steps.branches[:-1])
        files[f"annotations/rewards/{names[what]}/choices/values.bin"] = mean.astype("<f8").tobytes()
    target = io.BytesIO()
    with tarfile.open(fileobj=target, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return target.getvalue()


def reward_names(counters: Iterable[str]) -> dict[str, str]:
    """By counter, a name that is one of a folder in the archive, and that a formula may have."""
    found: dict[str, str] = {}
    for what in counters:
        name = re.sub(r"[^a-z0-9_]+", "_", what.lower())[:40].strip("_")
        name = name if name[:1].isalpha() and name not in _KEYWORDS else f"count_{name}".rstrip("_")
        found[what] = next(one for one in chain([name], (f"{name}_{k}" for k in count(2))) if one not in found.values())
    return found


def _index(steps: Steps, initial: int, branches: int, rewards: list[str]) -> dict[str, Any]:
    """What the arrays are."""
    return {
        "format-version": 1,
        "format-revision": 0,
        "transition-system": {
            "time": "discrete",
            "#players": 1,
            "#states": steps.states,
            "#initial-states": initial,
            "#choices": int(steps.labels.size),
            "#choice-actions": 0,
            "#branches": branches,
            "#branch-actions": 0,
            "#observations": 0,
            "branch-probability-type": _DOUBLE,
        },
        "annotations": {
            "aps": {"goal": {"alias": "goal", "applies-to": ["states"], "type": _BOOL}},
            "rewards": {what: {"alias": what, "applies-to": ["choices"], "type": _DOUBLE} for what in rewards},
        },
    }


def _bits(of: BoolArray) -> bytes:
    """A bit for each, the lowest first, in whole words."""
    packed = np.packbits(of, bitorder="little").tobytes()
    return packed + bytes(-len(packed) % 8)
