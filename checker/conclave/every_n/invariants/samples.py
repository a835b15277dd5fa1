"""Reachable states of small instances, from which lemmas are inferred. Soundness does not depend on the sample."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

import numpy as np

from conclave.base.errors import ConclaveError
from conclave.compiler.compile import compile_model
from conclave.every_n.invariants.sampling import Sample
from conclave.every_n.invariants.worlds import Held, Tables
from conclave.every_n.translation.steps import Rules
from conclave.language.model import Model
from conclave.runs.real_numbers import that_counts_on
from conclave.smt.batch import Batches, Rows
from conclave.smt.limits import Limits

MOST = 1000
"""Approximate number of states that breadth-first search collects per instance."""

WALKERS = 40
WALK = 40
"""If the search is incomplete, ``WALKERS`` random walks of this length continue from its states."""

RUNS = 300
LENGTH = 20
"""History variables need whole runs: ``RUNS`` random runs are sampled, with this many steps per node."""

FEW_FAULTS = 2
"""Number of times that each fault may occur in a sampled instance."""


def samples(model: Model, rules: Rules, nodes: int, with_faults: bool = False) -> Iterator[Tables]:
    """Yield reachable states of the instances with up to ``nodes`` nodes and a small fault budget."""
    budgets = {
        name: FEW_FAULTS
        for name, parameter in model.declared_parameters.items()
        if parameter.unlimited and (with_faults or not 0 <= model.parameters[name] <= FEW_FAULTS)
    }
    for n in range(rules.vocabulary.least, max(nodes, rules.vocabulary.least) + 1):
        small = type(model)(**{**model.parameters, "n": n})
        for name in budgets:
            with suppress(ConclaveError):
                small = type(model)(**{**small.parameters, name: FEW_FAULTS})
        if rules.histories:
            yield _runs(that_counts_on(small), rules)
            continue
        batches = Batches(compile_model(small, []))
        sample = Sample(batches, MOST, Limits())
        rows = sample.rows[:: 1 + len(sample) // WALKERS]
        for _ in range(0 if sample.complete else WALK):  # states that are farther away
            rows, _ = sample.random_step(rows)
            sample.add(rows)
        yield Tables(small, _held(batches, sample.rows), rules)


def _runs(model: Model, rules: Rules) -> Tables:
    """Sample whole runs, which history variables need."""
    batches = Batches(compile_model(model, []))
    sample = Sample(batches, 1, Limits())
    rows = sample.initial[np.arange(RUNS) % len(sample.initial)]
    levels, last = [rows], np.arange(RUNS)
    predecessors = [last]
    for _ in range(LENGTH * model.parameters["n"]):
        rows, survivors = sample.random_step(rows)
        levels.append(rows)
        predecessors.append(last[survivors])
        last = np.arange(len(rows)) + sum(map(len, levels[:-1]))
    return Tables(model, _held(batches, np.concatenate(levels)), rules, np.concatenate(predecessors).tolist())


def _held(batches: Batches, rows: Rows) -> dict[str, Held]:
    values: dict[str, Held] = {}
    for name, (value_type, cells) in batches.system.places.items():
        columns = [rows[:, batches.columns[cell]] for cell in cells if cell in batches.columns]
        matrix = np.concatenate(columns, axis=1) if columns else rows[:, :0]
        _, first, inverse = np.unique(matrix, axis=0, return_index=True, return_inverse=True)
        states = [batches.cells(rows[k]) for k in first]
        values[name] = [value_type.join([state[cell] for cell in cells]) for state in states], inverse.reshape(-1)
    return values
