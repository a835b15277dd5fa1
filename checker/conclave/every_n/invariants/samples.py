"""Reachable states of small instances, from which lemmas are inferred. Soundness does not depend on the sample."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

import numpy as np

from conclave.base.errors import ConclaveError
from conclave.compiler.compile import compile_model
from conclave.every_n.invariants.sampling import StateSample
from conclave.every_n.invariants.structures import SampledStates, ValueColumn
from conclave.every_n.translation.transitions import TranslatedRules
from conclave.language.model import Model
from conclave.language.rules import IGNORES_BOUNDS
from conclave.language.sizes import INT_SIZE, NEGATIVE_INT_SIZE, Size, open_sizes, resized
from conclave.runs.absolute_counters import absolute_model
from conclave.smt.batch import BatchEvaluator, Rows
from conclave.smt.limits import Limits

MAX_STATES = 1000
"""Approximate number of states that breadth-first search collects per instance."""

WALKERS = 40
WALK_LENGTH = 40
"""If the search is incomplete, ``WALKERS`` random walks of this length continue from its states."""

RUNS = 300
STEPS_PER_NODE = 20
"""History variables need whole runs: ``RUNS`` random runs are sampled, with this many steps per node."""

INT_LIMIT = 8

FAULT_BUDGET = 2
"""Number of times that each fault may occur in a sampled instance."""


def sample_instances(
    model: Model, rules: TranslatedRules, nodes: int, with_faults: bool = False
) -> Iterator[SampledStates]:
    """Yield reachable states of the instances with up to ``nodes`` nodes and a small fault budget."""
    faults = [name for name, parameter in model.declared_parameters.items() if parameter.unlimited]
    budgets = [name for name in faults if with_faults or not 0 <= model.parameters[name] <= FAULT_BUDGET]
    int_limit = max(INT_LIMIT, rules.vocabulary.min_int_limit)
    for n in range(rules.vocabulary.min_nodes, max(nodes, rules.vocabulary.min_nodes) + 1):
        small = type(model)(**{**model.parameters, "n": n})
        for name in budgets:
            with suppress(ConclaveError):
                small = type(model)(**{**small.parameters, name: FAULT_BUDGET})
        small = absolute_model(small) if rules.histories else small
        if Size(INT_SIZE) in open_sizes(small):  # a proof ignores bounds, so lemmas must hold beyond them
            with suppress(ConclaveError):
                small = resized(small, dict.fromkeys((INT_SIZE, NEGATIVE_INT_SIZE), int_limit))
            vars(small)[IGNORES_BOUNDS] = True
        if rules.histories:
            yield _sample_runs(small, rules)
            continue
        batches = BatchEvaluator(compile_model(small, []))
        sample = StateSample(batches, MAX_STATES, Limits())
        rows = sample.rows[:: 1 + len(sample) // WALKERS]
        for _ in range(0 if sample.complete else WALK_LENGTH):  # states that are farther away
            rows, _ = sample.random_step(rows)
            sample.add(rows)
        yield SampledStates(small, _variable_values(batches, sample.rows), rules)


def _sample_runs(model: Model, rules: TranslatedRules) -> SampledStates:
    """Sample whole runs, which history variables need."""
    batches = BatchEvaluator(compile_model(model, []))
    sample = StateSample(batches, 1, Limits())
    rows = sample.initial[np.arange(RUNS) % len(sample.initial)]
    levels, last = [rows], np.arange(RUNS)
    predecessors = [last]
    for _ in range(STEPS_PER_NODE * model.parameters["n"]):
        rows, survivors = sample.random_step(rows)
        levels.append(rows)
        predecessors.append(last[survivors])
        last = np.arange(len(rows)) + sum(map(len, levels[:-1]))
    values = _variable_values(batches, np.concatenate(levels))
    return SampledStates(model, values, rules, np.concatenate(predecessors).tolist())


def _variable_values(batches: BatchEvaluator, rows: Rows) -> dict[str, ValueColumn]:
    values: dict[str, ValueColumn] = {}
    for name, (value_type, cells) in batches.system.places.items():
        columns = [rows[:, batches.columns[cell]] for cell in cells if cell in batches.columns]
        matrix = np.concatenate(columns, axis=1) if columns else rows[:, :0]
        _, first, inverse = np.unique(matrix, axis=0, return_index=True, return_inverse=True)
        states = [batches.cells(rows[k]) for k in first]
        values[name] = [value_type.join([state[cell] for cell in cells]) for state in states], inverse.reshape(-1)
    return values
