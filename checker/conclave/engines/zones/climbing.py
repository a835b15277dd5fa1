"""Random runs that drive the numbers of a model up, by multilevel splitting.

A term may pass its size in one of many thousand runs, since that takes several rare elections in a row. So most runs
branch off an earlier one, shortly before its numbers were highest. A climb soon gets stuck, and then begins again.
"""

from collections.abc import Collection, Iterator
from random import Random

import numpy as np

from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.runs import Find, TimedWalker

_RUNS_PER_CLIMB = 100
_FRESH_SHARE = 0.25
_MEAN_RETREAT = 150
"""In events, which is an election or two."""
_POWER = 4.0
"""Only the highest number overflows, so it outweighs the others."""


def climbs(walker: TimedWalker, cells: Collection[int], random: Random) -> Iterator[Find | None]:
    """Take runs that raise these scalar cells. Yield for each the run if a step fails, or else None."""
    space = walker.space
    fields = [(word, mask) for cell in cells for word, mask in enumerate(space.native.layout.masks([cell])) if mask]
    while True:
        highest = -1
        peaks: list[Find] = []
        for _ in range(_RUNS_PER_CLIMB):
            peak = random.choice(peaks) if peaks and random.random() > _FRESH_SHARE else walker.empty_run()
            retreat = min(_MEAN_RETREAT, len(peak.script) / 2) * random.expovariate(1)
            run = walker.branch(peak, max(len(peak.script) - int(retreat), 0))
            if not run.violated and walker.edges.size:
                states = space.column(Location.state, space.column(Edge.target, walker.edges))
                words = ((space.read(states + 8 * word).view(np.uint64), mask) for word, mask in fields)
                heights = np.sum([((values & mask) // (mask & -mask)) ** _POWER for values, mask in words], axis=0)
                height = int(heights.max())
                if height > highest or (height == highest and heights.argmax()):  # else it only prolongs a peak
                    end = len(run.script) - heights.size + int(heights.argmax()) + 1
                    peaks = [*(peaks if height == highest else ()), run._replace(script=run.script[:end])]
                    highest = height
            yield run if run.violated else None
