"""Probabilities beside Storm: ``python -m benchmarks.storm``, if ``stormpy`` 2 is installed.

Seeded processes with rare branches, choices and cycles inside of cycles must have the values of Storm's exact mode.
Times are those of the processor, from a finished process to its values.
"""

import argparse
import sys
import tempfile
import time
from collections.abc import Callable
from fractions import Fraction
from importlib.metadata import version
from importlib.util import find_spec
from pathlib import Path
from random import Random
from typing import Any

import numpy as np

from benchmarks import page
from conclave.checking.quantitative.probabilities import compute_chances
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.probability.mdp import ModelMdp
from conclave.engines.probability.queries import ReachabilityQuery
from conclave.engines.search.exploration import explore
from conclave.models.randomized import Randomized
from conclave.semantics.requests.request import Request

Table = list[list[dict[int, int]]]
"""An MDP: for each state, its choices as weights by target. State 0 is the goal, and the last state is initial."""

TOTAL_WEIGHT = 10**12


def random_mdp(seed: int) -> Table:
    """Return an MDP whose choices rarely approach the goal and mostly lead back. For odd seeds, state 1 is a trap."""
    rng = Random(seed)
    size = rng.randint(3, 40)
    table = [[{0: 1}]] + [[{1: 1}]] * (seed % 2)
    for state in range(len(table), size):
        choices = []
        for _ in range(rng.choice([1, 1, 2, 3])):
            odds = {rng.randrange(max(state - 3, 0), state): 10 ** rng.randint(0, 11)}
            for target in rng.sample(range(state, size), min(2, size - state)):
                odds[target] = 10 ** rng.randint(0, 11)
            odds[max(odds)] += TOTAL_WEIGHT - sum(odds.values())
            choices.append(odds)
        table.append(choices)
    return table


def consecutive_losses(length: int) -> Table:
    """Return a chain whose goal is ``length`` consecutive lost heartbeats, each with probability 1/100."""
    return [[{0: 1}], *([{state - 1: 1, length: 99}] for state in range(1, length + 1))]


def _has_trap(table: Table) -> bool:
    return table[1] == [{1: 1}]


def conclave_values(table: Table) -> list[Fraction]:
    """Return the minimum and maximum probability of the goal if there is a trap, else those of the expected steps."""
    choices = [choice for state_choices in table for choice in state_choices]
    targets = np.array([target for choice in choices for target in choice], np.uint32)
    odds = np.array([weight for choice in choices for weight in choice.values()], object)
    offsets = np.cumsum([0, *map(len, table)]), np.cumsum([0, *map(len, choices)])
    steps = ModelMdp(*offsets, targets, np.full(len(choices), -1), np.arange(targets.size), odds=odds)
    prospect = ReachabilityQuery(steps, FairnessGroups.none(0), np.array([len(table) - 1]), np.arange(len(table)) == 0)
    if _has_trap(table):
        return [value.low for value in prospect.probability()]
    average, _ = prospect.average("steps", np.ones(targets.size, np.uint32))
    return [value.low for value in (average.least, average.most) if value is not None]


def to_storm(table: Table) -> Any:
    """Build the MDP as a Storm model with exact numbers."""
    import stormpy

    lines = ["mdp", "module process", f"s: [0..{len(table) - 1}] init {len(table) - 1};"]
    for state, state_choices in enumerate(table):
        for choice in state_choices:
            branches = (f"{weight}/{sum(choice.values())}: (s'={target})" for target, weight in choice.items())
            lines.append(f"[] s={state} -> {' + '.join(branches)};")
    lines += ["endmodule", 'label "goal" = s=0;', "rewards true: 1; endrewards"]
    with tempfile.TemporaryDirectory() as folder:
        (file := Path(folder) / "process.prism").write_text("\n".join(lines))
        return stormpy.build_model[stormpy.Rational](stormpy.parse_prism_program(str(file)))


def storm_values(model: Any, queries: list[str]) -> list[Any]:
    """Return Storm's values of the queries in the first initial state."""
    import stormpy

    start = next(iter(model.initial_states))
    formulas = stormpy.parse_properties(";".join(f'{query}=? [F "goal"]' for query in queries))
    return [stormpy.model_checking(model, formula).get_value(start) for formula in formulas]


def _timed[T](work: Callable[[], T]) -> tuple[T, float]:
    started = time.process_time()
    return work(), time.process_time() - started


def compare(table: Table) -> tuple[float, float]:
    """Return the times of Conclave and Storm. Raise ``AssertionError`` if their values differ."""
    model = to_storm(table)
    queries = ["Pmin", "Pmax"] if _has_trap(table) else ["Rmin", "Rmax"]
    values, conclave_time = _timed(lambda: conclave_values(table))
    expected, storm_time = _timed(lambda: storm_values(model, queries))
    assert values == [Fraction(str(value)) for value in expected], table
    return conclave_time, storm_time


def _time_large_graph() -> tuple[float, float]:
    import stormpy

    runs = RunGraph(explore(Request(Randomized(n=4))))
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "randomized.umb"
        compute_chances(runs, umb=file)
        model = stormpy.build_model_from_umb(str(file))
    queries = [
        "Pmin",
        "Pmax",
        *(f'R{{"{reward}"}}{extremum}' for reward in ("rounds", "messages") for extremum in ("min", "max")),
    ]
    return _timed(lambda: compute_chances(runs))[1], _timed(lambda: storm_values(model, queries))[1]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--processes", type=int, default=300, help="how many seeded processes (default: 300)")
    count = parser.parse_args().processes
    if find_spec("stormpy") is None:
        print("skipped: pip install stormpy")
        return
    sys.set_int_max_str_digits(0)
    compare(consecutive_losses(2))  # loads both
    rows = {f"{length} losses in a row, exact": compare(consecutive_losses(length)) for length in (4, 10, 100)}
    conclave_times, storm_times = zip(*(compare(random_mdp(seed)) for seed in range(count)), strict=True)
    rows[f"{count} seeded processes, exact"] = sum(conclave_times), sum(storm_times)
    rows["`randomized n=4`, six values; Storm in floating point"] = _time_large_graph()
    print(page.head("process", "Conclave", f"stormpy {version('stormpy')}"))
    for name, (conclave_time, storm_time) in rows.items():
        print(f"| {name} | {conclave_time:.3f} s | {storm_time:.3f} s |")


if __name__ == "__main__":
    main()
