"""Records the size of every complete search of a check, of each product with an automaton, and the verdicts."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

import pytest

from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.engines.liveness import decide
from conclave.semantics.results.verdict import Run
from tests.reductions import reductions


@dataclass
class Counts:
    lines: list[str] = field(default_factory=list)
    runs: list[Run] = field(default_factory=list)


def _size_of(states: int, edges: int) -> str:
    return f"{states} states, {edges} edges"


def _summary(run: Run) -> str:
    parts = ["".join(verdict.sign for verdict in run.verdicts)]
    parts += (f"failover {verdict.failover.time}" for verdict in run.verdicts if verdict.failover)
    if (figures := run.figures) is not None and figures.complete and not figures.has_zones:
        parts += _size_of(figures.states, figures.transitions), f"{figures.quiescent} quiescent"
        if figures.representatives:
            parts.append(f"{figures.representatives} representatives")
    return ", ".join(parts)


@contextmanager
def counted() -> Iterator[Counts]:
    """Count while the functions of ``reductions.py`` run."""
    counts = Counts()
    lines = counts.lines
    run_engine = reductions.run_engine
    decide_zones = ZoneFindings.decide
    build_product = decide.build_product

    def count_check(request, engine):
        run = run_engine(request, engine)
        lines.append(f"{engine}: {_summary(run)}")
        counts.runs.append(run)
        return run

    def count_zones(findings, *arguments):
        decide_zones(findings, *arguments)
        zones = findings.runs.zones
        kind = "folded" if zones.space.automaton.is_folded else type(findings).__name__.removesuffix("Findings").lower()
        locations = findings.search.fields.reached
        lines.append(f"{kind}: {locations} locations, {_size_of(zones.zones.size, zones.graph.targets.size)}")

    def count_product(*arguments):
        arena, roots = build_product(*arguments)
        lines.append(f"product: {_size_of(arena.vertices, arena.targets.size)}")
        return arena, roots

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(reductions, "run_engine", count_check)
        patch.setattr(ZoneFindings, "decide", count_zones)
        patch.setattr(decide, "build_product", count_product)
        yield counts
