"""Branch coverage as decision trees, which tell from a state which branches of the author's code a step takes there.

The trees are made from execution logs (``execution_log.py``). ``native/probes.py`` compiles them into the search.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import NamedTuple

from conclave.compiler.execution_log import ExecutionLog, Reached, ReachedCall, RuleExecution
from conclave.compiler.expr import Expr, Op, all_below
from conclave.compiler.system import Instance, Predicate
from conclave.frontend.core import Builtin, Junction, Node, Not
from conclave.language.source_places import is_environment

BITS = 64
"""Bits in the mask that a decision tree computes."""

_MOST_LITERALS = 40
"""A longer conjunction counts as one literal, which keeps the trees shallow."""

_CHEAP = 24
"""Maximum number of subexpressions in a condition that is evaluated again for a step that is disabled."""

_MOST_DISABLED = 24
"""Number of branches of disabled steps after which no further instance of the rule is observed."""

Branch = tuple[Node | None, bool | None]
"""A statement (with None), or one side of a condition. Without a node: a step as a whole, or a predicate's value."""

Literal = tuple[Expr, bool]
Path = tuple[Literal, ...]


@dataclass
class DecisionTree:
    """Computes a mask: its own ``bits``, and those of each subtree whose literal is true."""

    bits: int = 0
    subtrees: dict[Literal, DecisionTree] = field(default_factory=dict)

    def add(self, path: Path, bits: int) -> None:
        """Set ``bits`` in the states where all literals of ``path`` are true."""
        tree = self
        for literal in path:
            if tree.bits & bits:  # a shorter path sets them already
                return
            tree = tree.subtrees.get(literal) or tree.subtrees.setdefault(literal, DecisionTree())
        tree.bits |= bits


class BranchGroup(NamedTuple):
    """Branches of one rule or predicate that share a mask.

    branches: for each bit, the branches that it stands for. These are always taken together.
    trees: the decision tree of each instance, by its index.
    """

    branches: Sequence[Sequence[Branch]]
    trees: dict[int, DecisionTree]


class Branches:
    """Finds the branches in the logs of one transition system."""

    def __init__(self) -> None:
        self._paths: dict[int, dict[tuple[Expr, Path], list[Branch]]] = {}
        self._is_cheap = cache(lambda condition: len(all_below([condition])) <= _CHEAP)
        self._literals = cache(_literals)

    def of_transitions(self, instances: Iterable[tuple[int, Instance]]) -> list[BranchGroup]:
        """The branches that the instances of a rule take. The trees assume that the guard of the instance holds."""
        occurrences: list[tuple[int, Path, Sequence[Branch]]] = []
        for index, instance in instances:
            assumed = dict(self._literals(instance.guard))
            occurrences.append((index, (), [(None, None)]))
            for (_, path), branches in self.paths_in(instance.log).items():
                if (rest := _simplified(path, assumed)) is not None:
                    occurrences.append((index, rest, branches))
        return _groups(occurrences)

    def of_disabled_steps(self, executions: Iterable[tuple[int, RuleExecution]]) -> list[BranchGroup]:
        """The branches that end in a guard that fails, so that no transition takes them.

        They are evaluated in every state. So expensive conditions are left out, and so are the last instances of a
        rule that has many such branches.
        """
        occurrences: list[tuple[int, Path, Sequence[Branch]]] = []
        for index, execution in executions:
            if len(occurrences) > _MOST_DISABLED:
                break
            assumed = dict(self._literals(execution.guard))
            for (enabled, path), branches in self.paths_in(execution.log).items():
                if enabled is execution.guard:
                    continue
                is_excluded = execution.guard.is_const or _simplified(path, assumed) is None
                if is_excluded or any(isinstance(node, Builtin) and side is False for node, side in branches):
                    whole = _simplified((*self._literals(enabled), *path), {})
                    if whole and all(self._is_cheap(condition) for condition, _ in whole):
                        occurrences.append((index, whole, branches))
        return _groups(occurrences)

    def of_predicate(self, predicate: Predicate, with_value: bool) -> list[BranchGroup]:
        """The branches of a predicate; ``with_value`` counts its two values among them."""
        paths = [(_simplified(path, {}), branches) for (_, path), branches in self.paths_in(predicate.log).items()]
        condition, is_positive = _literal(predicate.value)
        paths += [(((condition, is_positive is value),), [(None, value)]) for value in (True, False) if with_value]
        return _groups([(0, path, branches) for path, branches in paths if path is not None])

    def paths_in(self, log: ExecutionLog) -> dict[tuple[Expr, Path], list[Branch]]:
        """The author's branches in a log, by the condition that the guards before them hold and by their path."""
        if (known := self._paths.get(id(log))) is not None:
            return known
        paths = self._paths[id(log)] = defaultdict(list)
        for entry in log:
            if isinstance(entry, Reached) and (isinstance(entry.node, Junction | Not) and entry.value is not None):
                continue  # the sides of its operands cover its own
            prefix = self._literals(entry.path)
            if isinstance(entry, ReachedCall):
                for (_, path), branches in self.paths_in(entry.log).items():
                    paths[entry.enabled, prefix + path] += branches
            elif _is_environment(entry.node.at.file):
                continue
            elif entry.value is None:
                paths[entry.enabled, prefix].append((entry.node, None))
            elif entry.value.is_const:
                paths[entry.enabled, prefix].append((entry.node, bool(entry.value.data)))
            else:
                condition, is_positive = _literal(entry.value)
                paths[entry.enabled, prefix + self._literals(entry.value)].append((entry.node, True))
                paths[entry.enabled, (*prefix, (condition, not is_positive))].append((entry.node, False))
        return paths


_is_environment = cache(is_environment)


def _literal(condition: Expr) -> Literal:
    """A condition as a literal; its negation has the same expression."""
    opposite = condition.opposite
    return (opposite, False) if opposite is not None and opposite.number < condition.number else (condition, True)


def _literals(condition: Expr) -> Path:
    if condition.is_const and condition.data:
        return ()
    is_split = condition.op is Op.AND and len(condition.args) <= _MOST_LITERALS
    return tuple(map(_literal, condition.args if is_split else (condition,)))


def _simplified(path: Path, assumed: dict[Expr, bool]) -> Path | None:
    """A path without repeated and assumed literals; None if it is contradictory."""
    rest: dict[Expr, bool] = {}
    for condition, value in path:
        known = assumed.get(condition)
        if (rest.setdefault(condition, value) if known is None else known) is not value:
            return None
    return tuple(rest.items())


def _groups(occurrences: Sequence[tuple[int, Path, Sequence[Branch]]]) -> list[BranchGroup]:
    """Decision trees for some branches. An occurrence is the index of an instance, a path, and the branches on it."""
    where: defaultdict[Branch, dict[tuple[int, Path], None]] = defaultdict(dict)
    for index, path, branches in occurrences:
        for branch in branches:
            where[branch][index, path] = None
    together: defaultdict[frozenset[tuple[int, Path]], list[Branch]] = defaultdict(list)
    for branch, places in where.items():
        together[frozenset(places)].append(branch)
    groups = []
    for members in _batches(list(together.values())):
        trees: defaultdict[int, DecisionTree] = defaultdict(DecisionTree)
        for bit, branches in enumerate(members):
            for index, path in sorted(where[branches[0]], key=lambda place: len(place[1])):
                trees[index].add(path, 1 << bit)
        groups.append(BranchGroup(members, dict(trees)))
    return groups


def _batches(classes: list[list[Branch]]) -> Iterator[list[list[Branch]]]:
    return (classes[start : start + BITS] for start in range(0, len(classes), BITS))
