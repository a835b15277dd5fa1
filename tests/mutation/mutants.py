"""Finds the conditions of a source file, and breaks them.

A condition is one of Python, or one that the code builds for the compiled model, as with ``terms.and_``.
"""

import ast
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from copy import deepcopy
from fnmatch import fnmatch
from functools import partial
from hashlib import sha256
from itertools import chain, zip_longest
from pathlib import Path
from typing import NamedTuple

from tests.mutation.areas import AREAS

_OTHER_ORDER = {ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt}
_OTHER_FUNCTION = {"any": "all", "all": "any", "lt": "le", "le": "lt"}


class Mutant(NamedTuple):
    """A broken condition. ``name`` outlasts changes of other lines, and ``node`` counts as ``ast.walk`` does."""

    name: str
    area: str
    file: str
    line: int
    node: int
    old: str
    new: str

    @property
    def is_in_kernel(self) -> bool:
        return Path(self.file).name.startswith("kernels_")

    def __str__(self) -> str:
        return f"{self.name} {self.file}:{self.line}: {self.old}  ->  {self.new}"


def mutants_of(package: Path, area: str) -> Iterator[Mutant]:
    for pattern in AREAS[area].sources:
        files, _, functions = pattern.partition("::")
        for path in sorted(package.glob(files)):
            file = path.relative_to(package).as_posix()
            yield from mutants_in(path.read_text(encoding="utf-8"), area, file, functions or "*")


def mutants_in(source: str, area: str, file: str, functions: str = "*") -> Iterator[Mutant]:
    numbers = {node: number for number, node in enumerate(ast.walk(ast.parse(source)))}
    chosen = (node for node in numbers if isinstance(node, ast.FunctionDef) and fnmatch(node.name, functions))
    owners = {node: function.name for function in chosen for node in ast.walk(function)}
    repeats = Counter[str]()
    for node, function in owners.items():
        for condition, new in _replacements(node):
            old = ast.unparse(condition)
            identity = f"{Path(file).name} {function} {old} {new}"
            repeats[identity] += 1
            yield Mutant(
                _digest(identity, repeats[identity]), area, file, condition.lineno, numbers[condition], old, new
            )


def drawn(mutants: Iterable[Mutant], seed: int) -> list[Mutant]:
    """Return one mutant of each condition, in a random order in which the areas take turns."""
    by_area: dict[str, dict[tuple[str, int], Mutant]] = {area: {} for area in AREAS}
    for mutant in sorted(mutants, key=lambda mutant: _digest(mutant.name, seed)):
        by_area[mutant.area].setdefault((mutant.file, mutant.node), mutant)
    rounds = zip_longest(*(conditions.values() for conditions in by_area.values()))
    return [*filter(None, chain(*rounds))]


def broken(source: str, mutant: Mutant) -> str:
    return _rewritten(source, {mutant.node: lambda _: mutant.new})


def with_probes(source: str, mutants: Iterable[Mutant]) -> str:
    """Return source that behaves the same, and records which mutants might not."""
    by_node: dict[int, list[Mutant]] = {}
    for mutant in mutants:
        by_node.setdefault(mutant.node, []).append(mutant)
    return _rewritten(source, {node: partial(_probed, own) for node, own in by_node.items()})


def _probed(mutants: list[Mutant], condition: str) -> str:
    for mutant in mutants:
        is_constant = mutant.new.rpartition(".")[2] in ("True", "False", "true", "false")
        constant = mutant.new if is_constant else None
        condition = f"__import__('mutation_probe').probe({mutant.name!r}, ({condition}), {constant})"
    return condition


def _rewritten(source: str, edits: Mapping[int, Callable[[str], str]]) -> str:
    tree = ast.parse(source)
    by_node = {node: edits[number] for number, node in enumerate(ast.walk(tree)) if number in edits}

    class Rewriter(ast.NodeTransformer):
        def visit(self, node: ast.AST) -> ast.AST:
            self.generic_visit(node)
            return ast.parse(by_node[node](ast.unparse(node)), mode="eval").body if node in by_node else node

    return ast.unparse(Rewriter().visit(tree))


def _replacements(node: ast.AST) -> Iterator[tuple[ast.expr, str]]:
    """Yield the conditions of one node, each with a text to put in its place."""
    match node:
        case ast.If(test) | ast.IfExp(test) | ast.match_case(guard=ast.expr() as test) | ast.comprehension(ifs=[test]):
            yield from _constants([test], "True", "False")
        case ast.BoolOp(operator, operands):
            yield from _constants(operands, str(isinstance(operator, ast.And)))
        case ast.Compare(left, [order], right) if type(order) in _OTHER_ORDER:
            yield node, ast.unparse(ast.Compare(left, [_OTHER_ORDER[type(order)]()], right))
        case ast.Call(ast.Attribute(terms, "and_" | "or_" as name), operands):
            yield from _constants(operands, ast.unparse(terms) + (".true" if name == "and_" else ".false"))
        case ast.Call(ast.Attribute(terms, "ite" | "implies"), [test, *_]):
            yield from _constants([test], f"{ast.unparse(terms)}.true", f"{ast.unparse(terms)}.false")
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name)) if name in _OTHER_FUNCTION:
            other = deepcopy(node)
            setattr(other.func, "id" if isinstance(other.func, ast.Name) else "attr", _OTHER_FUNCTION[name])
            yield node, ast.unparse(other)


def _constants(conditions: list[ast.expr], *constants: str) -> Iterator[tuple[ast.expr, str]]:
    for condition in conditions:
        binds_a_name = any(isinstance(part, ast.NamedExpr) for part in ast.walk(condition))
        if not binds_a_name and not isinstance(condition, ast.Starred):
            yield from ((condition, constant) for constant in constants)


def _digest(text: str, number: int) -> str:
    return sha256(f"{text} {number}".encode()).hexdigest()[:8]
