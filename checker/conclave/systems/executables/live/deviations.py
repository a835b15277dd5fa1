"""Counts how often a node has not repeated its replies, and decides whether that is rare.

On a busy machine, a runtime such as Go's may preempt a thread, so that one life in thousands replies differently.
Random runs prove nothing, and each violation is repeated on new processes, so they can drop such a run and go on.
"""

from dataclasses import dataclass

from conclave.base.numerals import plural

_ALWAYS_RARE = 3
_REPETITIONS_PER_DEVIATION = 50


@dataclass
class Deviations:
    """The runs and the replays of one check share it. A search tolerates none, since its proof would be void."""

    are_tolerated: bool = False
    count: int = 0
    repetitions: int = 0
    """How often a process has repeated the events of a life."""

    @property
    def are_rare(self) -> bool:
        return self.count <= _ALWAYS_RARE + self.repetitions // _REPETITIONS_PER_DEVIATION

    def notes(self) -> tuple[str, ...]:
        if not self.count:
            return ()
        how_often = f"{plural(self.count, 'time')} in {plural(self.repetitions, 'repetition')}"
        return (f"the node gave other replies to the same events {how_often}; the affected runs began again",)
