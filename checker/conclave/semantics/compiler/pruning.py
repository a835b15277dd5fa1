"""Skips disabled instances of a rule in groups, by branch and bound on the leaves of its arguments.

The instances of a group agree on their first leaves. The rule is executed once with unknowns for the other leaves. If
it is then disabled in every state, so is each instance of the group.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import chain
from operator import attrgetter

from conclave.language.data.types import ScalarLeaf
from conclave.language.model import Rule
from conclave.language.steps import Argument
from conclave.semantics.results.scope_text import belongs_to_environment

MIN_INSTANCES = 1000
"""A rule with fewer instances is not divided into groups."""

MIN_GROUP = 16
"""Executing a group costs about as much as executing this many instances."""

_FREE_ATTEMPTS = 8
"""Groups of a rule that may turn out to be live before pruning has saved anything."""


@dataclass(eq=False)
class _Group:
    """The instances of a rule whose leaves start with ``prefix``. ``first`` is the index of the first one."""

    rule: int
    prefix: tuple[int, ...]
    first: int
    is_live: bool = False


class Pruner:
    """``execute`` takes a rule and a prefix. It returns the cells whose assumed values disable the group, or None."""

    def __init__(self, execute: Callable[[int, tuple[int, ...]], set[int] | None]) -> None:
        self._execute = execute
        self._groups: defaultdict[int, list[_Group]] = defaultdict(list)
        """The groups of each instance, largest first."""
        self._disabled: dict[_Group, set[int]] = {}
        self._savings: Counter[int] = Counter()
        """For each rule, the executions saved so far, less the cost of its live groups."""

    def add_rule(self, number: int, rule: Rule, instances: dict[int, Sequence[Argument]]) -> None:
        """Divide the instances of a rule into groups. ``instances`` maps their indices to their arguments."""
        is_scalar = all(isinstance(leaf, ScalarLeaf) for parameter in rule.parameters for leaf in parameter.type.leaves)
        if rule.network is not None or not is_scalar:
            return

        if len(instances) >= MIN_GROUP and belongs_to_environment(rule):  # most faults are turned off as a whole
            whole = _Group(number, (), next(iter(instances)))
            self._groups.update({index: [whole] for index in instances})
        if len(instances) < MIN_INSTANCES:
            return

        splits = [cache(parameter.type.split) for parameter in rule.parameters]
        columns = (
            map(split, map(attrgetter("value"), column))
            for split, column in zip(splits, zip(*instances.values(), strict=True), strict=True)
        )
        rows = map(tuple, map(chain.from_iterable, zip(*columns, strict=True)))
        leaves = dict(zip(instances, rows, strict=True))

        for length in range(1, len(next(iter(leaves.values())))):
            members: defaultdict[tuple[int, ...], list[int]] = defaultdict(list)
            for index, row in leaves.items():
                members[row[:length]].append(index)
            if all(len(indices) < MIN_GROUP for indices in members.values()):
                break
            for prefix, indices in members.items():
                if len(indices) < MIN_GROUP:
                    continue
                group = _Group(number, prefix, indices[0])
                for index in indices:
                    self._groups[index].append(group)

    def disabling_cells(self, index: int) -> set[int] | None:
        """Return the cells whose assumed values disable an instance, or None if it must be executed."""
        for group in self._groups.get(index, ()):
            if not group.is_live and group not in self._disabled:
                can_afford = self._savings[group.rule] > -_FREE_ATTEMPTS * MIN_GROUP
                cells = self._execute(group.rule, group.prefix) if can_afford else None
                if cells is not None:
                    self._disabled[group] = cells
                else:
                    group.is_live = True
                    if can_afford:  # the attempt was in vain
                        self._savings[group.rule] -= MIN_GROUP

            if not group.is_live:
                self._savings[group.rule] += 1
                return None if index == group.first else self._disabled[group]  # the audit needs one execution log
        return None

    def invalidate(self, cell: int) -> None:
        """Forget what relied on the assumed value of a cell."""
        self._disabled = {group: cells for group, cells in self._disabled.items() if cell not in cells}
