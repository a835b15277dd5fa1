"""States that small instances of a model reach: what lemmas are guessed from. Nothing rests on how many are seen."""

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
"""About so many states of each instance are found."""

WALKERS = 40
WALK = 40
"""Where there are more states, random runs go on from so many of them, for so many steps."""

RUNS = 300
LENGTH = 20
"""Where it matters what was true in earlier states, so many random runs are looked at, for so many steps of a node."""

FEW_FAULTS = 2
"""So often each fault may happen there."""


def samples(model: Model, rules: Rules, nodes: int, with_faults: bool = False) -> Iterator[Tables]:
    """Reachable states of instances with up to so many nodes, and with few faults."""
    few = {
        name: FEW_FAULTS
        for name, parameter in model.declared_parameters.items()
        if parameter.unlimited and (with_faults or not 0 <= model.parameters[name] <= FEW_FAULTS)
    }
    for n in range(rules.vocabulary.least, max(nodes, rules.vocabulary.least) + 1):
        small = type(model)(**{**model.parameters, "n": n})
        for name in few:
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
    """States of whole runs, which tell what was true in earlier ones."""
    batches = Batches(compile_model(model, []))
    sample = Sample(batches, 1, Limits())
    rows = sample.initial[np.arange(RUNS) % len(sample.initial)]
    found, last = [rows], np.arange(RUNS)
    before = [last]
    for _ in range(LENGTH * model.parameters["n"]):
        rows, goes_on = sample.random_step(rows)
        found.append(rows)
        before.append(last[goes_on])
        last = np.arange(len(rows)) + sum(map(len, found[:-1]))
    return Tables(model, _held(batches, np.concatenate(found)), rules, np.concatenate(before).tolist())


def _held(batches: Batches, rows: Rows) -> dict[str, Held]:
    """What each variable holds in some states."""
    found: dict[str, Held] = {}
    for name, (of, cells) in batches.system.places.items():
        columns = [rows[:, batches.columns[cell]] for cell in cells if cell in batches.columns]
        told = np.concatenate(columns, axis=1) if columns else rows[:, :0]
        _, first, which = np.unique(told, axis=0, return_index=True, return_inverse=True)
        states = [batches.cells(rows[k]) for k in first]
        found[name] = [of.join([state[cell] for cell in cells]) for state in states], which.reshape(-1)
    return found
