"""Conformance testing: runs that cover every transition of the model, then random runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from conclave.base.errors import UsageError
from conclave.language.parameter_text import title_of
from conclave.language.steps import Step
from conclave.runs.scope_text import belongs_to_environment
from conclave.systems.conformance.coverage import TransitionCover
from conclave.systems.conformance.lazy_graph import PackedState
from conclave.systems.conformance.lockstep import Difference, start_lockstep
from conclave.systems.conformance.random_runs import check_random_runs, require_hypothesis
from conclave.systems.conformance.setup import ConformanceSetup


@dataclass(frozen=True)
class Conformance:
    """Coverage of a conformance test that found no difference.

    The covering runs reached ``states`` states and ``steps`` transitions, which are all if ``is_complete``. ``runs``
    random runs followed. ``never`` lists the rules of the algorithm that no step used.
    """

    title: str
    states: int
    steps: int
    is_complete: bool
    runs: int
    never: tuple[str, ...]

    def __repr__(self) -> str:
        extent = f"{self.states} states, {self.steps} steps"
        extent = f"all {extent}" if self.is_complete else f"{extent} (not all)"
        never = f"; never {', '.join(self.never)}" if self.never else ""
        return f"<{self.title}: {extent}, {self.runs} random runs{never}>"


def conform(setup: ConformanceSetup, name: str, steps: int, runs: int) -> Conformance | Difference:
    """Test a system against the model called ``name``. Return the coverage, or a shrunk failing run."""
    if runs:
        require_hypothesis()
    model, title = setup.model, title_of(name, setup.model)
    cover = TransitionCover(setup, steps)
    cover.explore()
    difference = cover.difference or (check_random_runs(setup, runs, title) if runs else None)
    if difference is not None:
        return shrink(setup, difference)
    if not setup.compared:
        raise UsageError("view returns nothing about any node: return variables of the model by name")
    never = tuple(rule.name for rule in model.rules if not (cover.taken[rule.name] or belongs_to_environment(rule)))
    return Conformance(title, cover.states, sum(cover.taken.values()), cover.is_complete, runs, never)


def shrink(setup: ConformanceSetup, difference: Difference) -> Difference:
    """Shrink a failing run by deleting ever smaller chunks of steps. The difference found may change."""
    size = 0 if difference.is_timeout else len(difference.path) // 2
    while size:
        old_length, first = len(difference.path), 0
        while first < len(difference.path):
            remaining = [*difference.path[:first], *difference.path[first + size :]]
            shorter = replay_steps(setup, difference.start, remaining)
            if shorter is None:
                first += size
            else:
                difference = shorter
        size = 1 if size == 1 and len(difference.path) < old_length else size // 2
    return difference


def replay_steps(setup: ConformanceSetup, start: PackedState, steps: Sequence[Step]) -> Difference | None:
    """Run ``steps``, skipping those that are not enabled, and return the first difference."""
    try:
        with start_lockstep(setup, start) as run:
            for step in steps:
                edge = next((edge for edge in setup.graph.edges_from(run.packed) if edge.step == step), None)
                if edge is not None:
                    run.take(edge)
    except Difference as difference:
        return difference
    return None
