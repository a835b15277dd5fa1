"""What the walks in the interpreter depend on, and how they end. It imports little, since a check begins with it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from conclave.language.data.sizes import size_overrides
from conclave.language.model import Model
from conclave.questions.ahead import Key, key_of
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace import Trace

WALKS = "walks"
RANDOM_RUNS = "random runs"
"""The name of that engine in ``--plan``."""


class WalksBeyond(NamedTuple):
    """The walks that test the named properties.

    ranges: the sizes that extend ranges from the start.
    is_brief: whether a search has covered the runs in which counters grow together, so that fewer walks suffice.
    has_walks: if not, only the counterexamples of a search are repeated. Walks would not begin at a settled cluster.
    """

    names: tuple[str, ...]
    ranges: Mapping[str, int]
    is_brief: bool
    has_walks: bool = True


@dataclass(frozen=True)
class Unbounded:
    """What the search of the unbounded copy has shown. By default, there was none."""

    run: Run | None = None
    is_interrupted: bool = False
    is_cut_short: bool = False

    @property
    def verdicts(self) -> Sequence[Verdict]:
        return () if self.run is None else self.run.verdicts

    @property
    def ranges(self) -> dict[str, int]:
        """The sizes that extend the same ranges in a lifted model."""
        sizes = {} if self.run is None else size_overrides(self.run.model)
        return {name: size for name, size in sizes.items() if name.startswith("range ")}

    @property
    def counterexamples(self) -> dict[str, Trace]:
        """They count once the lifted model has repeated them."""
        failed = (v for v in self.verdicts if v.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR))
        return {verdict.property: verdict.trace for verdict in failed if verdict.trace is not None}

    @property
    def holding(self) -> dict[str, Verdict]:
        """The properties that no saturated run violates. That need not be a proof."""
        return {v.property: v for v in self.verdicts if v.is_proof or Safeguard.INEXACT_GAPS in v.safeguards}

    @property
    def proved(self) -> list[str]:
        return [verdict.property for verdict in self.verdicts if verdict.is_proof and not verdict.horizon]


class WalkReport(NamedTuple):
    """How walks end that have found no violation.

    is_out_of_work: they still met new states at the end.
    ranges: those of the sample, and those that the walks have extended.
    """

    is_out_of_work: bool
    ranges: Mapping[str, int]


def walks_key(model: Model, sample: WalksBeyond) -> Key:
    """Walks that began before the search had found the sizes count only if they were taken in the same lifted model."""
    from conclave.questions.lifted.lifting import lift

    return key_of(RANDOM_RUNS, lift(model, sample.ranges) or model, sample.names, sample.is_brief)
