"""Branch coverage as decision trees, which map a state to the branches of the model's code that a step takes.

Symbolic execution logs each statement and condition with its path condition (``transitions/execution_log.py``).
``BranchFinder`` splits these conditions into literals and merges them into trees that compute a mask of branches.
Branches that are always taken together share a bit. ``probes.py`` compiles the trees into the search, so that
the audit gets a reachable state for each branch that is taken.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import NamedTuple

from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.semantics.frontend.core import Builtin, Junction, Node, Not
from conclave.semantics.transitions.execution_log import ExecutionLog, Reached, ReachedCall, RuleExecution
from conclave.semantics.transitions.expr import Expr, Op, subterms
from conclave.semantics.transitions.system import Instance, Predicate

BITS = 64
"""Bits in the mask that a decision tree computes."""

_MAX_LITERALS = 40
"""A longer conjunction counts as one literal, which keeps the trees shallow."""

_MAX_CONDITION_SIZE = 24
"""Maximum number of subexpressions in a condition that is evaluated again for a step that is disabled."""

_MAX_DISABLED_BRANCHES = 24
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

    def conditions(self) -> Iterator[Expr]:
        """Yield the condition of each literal in the tree."""
        stack = [self]
        while stack:
            for (condition, _), subtree in stack.pop().subtrees.items():
                yield condition
                stack.append(subtree)

    def cut(self, path: Sequence[Literal]) -> tuple[DecisionTree, DecisionTree | None]:
        """Return the tree without the subtree at a path, and that subtree if there is one. Changes nothing."""
        if path[0] not in self.subtrees:
            return self, None

        subtrees = dict(self.subtrees)
        if len(path) == 1:
            found: DecisionTree | None = subtrees.pop(path[0])
        else:
            subtrees[path[0]], found = subtrees[path[0]].cut(path[1:])
        return DecisionTree(self.bits, subtrees), found


class BranchGroup(NamedTuple):
    """Branches of one rule or predicate that share a mask.

    branches: for each bit, the branches that it stands for. These are always taken together.
    trees: the decision tree of each instance, by its index.
    """

    branches: Sequence[Sequence[Branch]]
    trees: dict[int, DecisionTree]


class BranchFinder:
    def __init__(self) -> None:
        self._paths: dict[int, dict[tuple[Expr, Path], list[Branch]]] = {}
        self._is_cheap = cache(lambda condition: len(subterms([condition])) <= _MAX_CONDITION_SIZE)
        self._literals = cache(_literals)

    def for_transitions(self, instances: Iterable[tuple[int, Instance]]) -> list[BranchGroup]:
        """Return the branches of a rule's instances. Each tree assumes that its instance's guard holds."""
        occurrences: list[tuple[int, Path, Sequence[Branch]]] = []
        for index, instance in instances:
            assumed = dict(self._literals(instance.guard))
            occurrences.append((index, (), [(None, None)]))
            for (_, path), branches in self.paths_in(instance.log).items():
                if (rest := _simplify(path, assumed)) is not None:
                    occurrences.append((index, rest, branches))
        return _build_groups(occurrences)

    def for_disabled_steps(self, executions: Iterable[tuple[int, RuleExecution]]) -> list[BranchGroup]:
        """Return the branches that end in a false guard, which no transition covers.

        These are evaluated in every state. To limit the cost, expensive conditions are skipped, and so are the last
        instances of a rule with many such branches.
        """
        occurrences: list[tuple[int, Path, Sequence[Branch]]] = []
        for index, execution in executions:
            if len(occurrences) > _MAX_DISABLED_BRANCHES:
                break

            assumed = dict(self._literals(execution.guard))
            for (enabled, path), branches in self.paths_in(execution.log).items():
                if enabled is execution.guard:
                    continue
                is_excluded = execution.guard.is_const or _simplify(path, assumed) is None
                if is_excluded or any(isinstance(node, Builtin) and side is False for node, side in branches):
                    full_path = _simplify((*self._literals(enabled), *path), {})
                    if full_path and all(self._is_cheap(condition) for condition, _ in full_path):
                        occurrences.append((index, full_path, branches))
        return _build_groups(occurrences)

    def for_predicate(self, predicate: Predicate, with_value: bool) -> list[BranchGroup]:
        """Return the branches of a predicate. With ``with_value``, its two results also count as branches."""
        paths = [(_simplify(path, {}), branches) for (_, path), branches in self.paths_in(predicate.log).items()]
        condition, is_positive = literal_of(predicate.value)
        paths += [(((condition, is_positive is value),), [(None, value)]) for value in (True, False) if with_value]
        return _build_groups([(0, path, branches) for path, branches in paths if path is not None])

    def paths_in(self, log: ExecutionLog) -> dict[tuple[Expr, Path], list[Branch]]:
        """Return the user code's branches in a log, keyed by the preceding guards and the path condition."""
        if (cached := self._paths.get(id(log))) is not None:
            return cached

        paths = self._paths[id(log)] = defaultdict(list)
        for entry in log:
            if isinstance(entry, Reached) and (isinstance(entry.node, Junction | Not) and entry.value is not None):
                continue  # the branches of its operands cover it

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
                condition, is_positive = literal_of(entry.value)
                paths[entry.enabled, prefix + self._literals(entry.value)].append((entry.node, True))
                paths[entry.enabled, (*prefix, (condition, not is_positive))].append((entry.node, False))
        return paths


_is_environment = cache(is_environment_file)


def literal_of(condition: Expr) -> Literal:
    """Return a condition as a literal. A condition and its negation share the expression."""
    opposite = condition.opposite
    if opposite is not None and opposite.number < condition.number:
        return opposite, False
    return condition, True


def _literals(condition: Expr) -> Path:
    if condition.is_const and condition.data:
        return ()
    is_split = condition.op is Op.AND and len(condition.args) <= _MAX_LITERALS
    return tuple(map(literal_of, condition.args if is_split else (condition,)))


def _simplify(path: Path, assumed: dict[Expr, bool]) -> Path | None:
    """Drop repeated and assumed literals from a path. Return None if the path is contradictory."""
    rest: dict[Expr, bool] = {}
    for condition, value in path:
        known = assumed.get(condition)
        if known is None:
            known = rest.setdefault(condition, value)
        if known is not value:
            return None
    return tuple(rest.items())


def _build_groups(occurrences: Sequence[tuple[int, Path, Sequence[Branch]]]) -> list[BranchGroup]:
    """Build decision trees. An occurrence is the index of an instance, a path, and the branches on that path."""
    sites_of: defaultdict[Branch, dict[tuple[int, Path], None]] = defaultdict(dict)
    for index, path, branches in occurrences:
        for branch in branches:
            sites_of[branch][index, path] = None

    # Branches that occur at the same sites are always taken together, so they can share a bit.
    by_sites: defaultdict[frozenset[tuple[int, Path]], list[Branch]] = defaultdict(list)
    for branch, sites in sites_of.items():
        by_sites[frozenset(sites)].append(branch)

    groups = []
    classes = list(by_sites.values())
    for members in (classes[start : start + BITS] for start in range(0, len(classes), BITS)):
        trees: defaultdict[int, DecisionTree] = defaultdict(DecisionTree)
        for bit, branches in enumerate(members):
            # Short paths come first, since they make their extensions needless.
            for index, path in sorted(sites_of[branches[0]], key=lambda site: len(site[1])):
                trees[index].add(path, 1 << bit)
        groups.append(BranchGroup(members, dict(trees)))
    return groups
