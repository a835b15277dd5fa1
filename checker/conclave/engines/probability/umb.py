"""Exports an MDP for Storm and other probabilistic model checkers.

The format is the *unified Markov binary format* (https://pmc-tools.github.io/umb/), a tar archive of little-endian
arrays.
"""

import io
import json
import re
import tarfile
from collections.abc import Iterable, Mapping
from itertools import chain, count
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Int64Array
from conclave.engines.probability.mdp import ModelMdp

_DOUBLE = {"type": "double", "size": 64}
_BOOL = {"type": "bool", "size": 1}
_KEYWORDS = {"true", "false", "min", "max", "multi", "quantile"}
"""Reserved words of Storm's property language."""


def umb_archive(mdp: ModelMdp, initial: Int64Array, goal: BoolArray, weights: Mapping[str, NDArray[Any]]) -> bytes:
    """Return the archive, with the state label ``goal`` and a reward structure for each entry of ``weights``.

    weights: for each counter, the cost of each transition of the state graph.
    """
    # Merge the branches of a choice that share a target.
    choice = np.repeat(np.arange(mdp.labels.size), np.diff(mdp.branches))
    order = np.lexsort((mdp.targets, choice))
    targets = mdp.targets[order]
    choice = choice[order]
    first = np.flatnonzero(np.append(True, (choice[1:] != choice[:-1]) | (targets[1:] != targets[:-1])))

    sizes = np.diff(mdp.branches)
    odds = np.ones(targets.size, np.int64) if mdp.odds is None else mdp.odds
    branch_probability = (odds / np.repeat(mdp.totals, sizes)).astype(np.float64)
    probability = (np.add.reduceat(odds[order], first) / mdp.totals[choice[first]]).astype(np.float64)

    names = reward_names(weights)
    starts = np.zeros(mdp.states, np.bool_)
    starts[initial] = True
    files: dict[str, bytes] = {
        "index.json": json.dumps(_index(mdp, initial.size, first.size, list(names.values()))).encode(),
        "state-to-choices.bin": mdp.choices.astype("<u8").tobytes(),
        "state-is-initial.bin": _pack_bits(starts),
        "choice-to-branches.bin": np.searchsorted(choice[first], np.arange(sizes.size + 1)).astype("<u8").tobytes(),
        "branch-to-target.bin": targets[first].astype("<u8").tobytes(),
        "branch-to-probability.bin": probability.astype("<f8").tobytes(),
        "annotations/aps/goal/states/values.bin": _pack_bits(goal),
    }

    for counter, costs in weights.items():
        mean = np.add.reduceat(mdp.weights(costs) * branch_probability, mdp.branches[:-1])
        files[f"annotations/rewards/{names[counter]}/choices/values.bin"] = mean.astype("<f8").tobytes()

    return _tar(files)


def _tar(files: Mapping[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return buffer.getvalue()


def reward_names(counters: Iterable[str]) -> dict[str, str]:
    """Give each counter a unique name that is valid both as a folder in the archive and in a formula."""
    names: dict[str, str] = {}
    for counter in counters:
        name = re.sub(r"[^a-z0-9_]+", "_", counter.lower())[:40].strip("_")
        if not name[:1].isalpha() or name in _KEYWORDS:
            name = f"count_{name}".rstrip("_")
        options = chain([name], (f"{name}_{k}" for k in count(2)))
        names[counter] = next(option for option in options if option not in names.values())
    return names


def _index(mdp: ModelMdp, initial: int, branches: int, rewards: list[str]) -> dict[str, Any]:
    return {
        "format-version": 1,
        "format-revision": 0,
        "transition-system": {
            "time": "discrete",
            "#players": 1,
            "#states": mdp.states,
            "#initial-states": initial,
            "#choices": int(mdp.labels.size),
            "#choice-actions": 0,
            "#branches": branches,
            "#branch-actions": 0,
            "#observations": 0,
            "branch-probability-type": _DOUBLE,
        },
        "annotations": {
            "aps": {"goal": {"alias": "goal", "applies-to": ["states"], "type": _BOOL}},
            "rewards": {name: {"alias": name, "applies-to": ["choices"], "type": _DOUBLE} for name in rewards},
        },
    }


def _pack_bits(mask: BoolArray) -> bytes:
    """Pack a mask with the lowest bit first, padded to 64-bit words."""
    packed = np.packbits(mask, bitorder="little").tobytes()
    return packed + bytes(-len(packed) % 8)
