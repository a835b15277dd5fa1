"""Finds the conditions of the trusted files, and breaks them.

A condition is one of Python, or one that the code builds for the compiled model, as with ``terms.and_``.
"""

import ast
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from copy import deepcopy
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from tests.trusted_core import is_trusted

_OTHER_ORDER = {ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt}
_OTHER_FUNCTION = {"any": "all", "all": "any", "lt": "le", "le": "lt"}

_PROBE = "@pytest_ar"
"""Conclave refuses to compile a function whose bytecode differs from its source, unless it has this name of pytest."""


class Mutant(NamedTuple):
    """A broken condition. ``name`` outlasts changes of other lines, and ``node`` counts as ``ast.walk`` does."""

    name: str
    file: str
    line: int
    node: int
    old: str
    new: str

    def __str__(self) -> str:
        return f"{self.name} {self.file}:{self.line}: {self.old}  ->  {self.new}"


def trusted_files(package: Path) -> list[str]:
    paths = package.rglob("*.py", recurse_symlinks=True)
    return sorted(filter(is_trusted, (path.relative_to(package).as_posix() for path in paths)))


def mutants_in(source: str, file: str) -> Iterator[Mutant]:
    numbers = {node: number for number, node in enumerate(ast.walk(ast.parse(source)))}
    functions = (node for node in numbers if isinstance(node, ast.FunctionDef))
    owners = {node: function.name for function in functions for node in ast.walk(function)}
    repeats = Counter[str]()
    for node, function in owners.items():
        for condition, new in _replacements(node):
            old = ast.unparse(condition)
            identity = f"{file} {function} {old} {new}"
            repeats[identity] += 1
            yield Mutant(_digest(identity, repeats[identity]), file, condition.lineno, numbers[condition], old, new)


def drawn(mutants: Iterable[Mutant], seed: int) -> list[Mutant]:
    """Return one mutant of each condition, in a random order."""
    by_condition: dict[tuple[str, int], Mutant] = {}
    for mutant in sorted(mutants, key=lambda mutant: _digest(mutant.name, seed)):
        by_condition.setdefault((mutant.file, mutant.node), mutant)
    return [*by_condition.values()]


def broken(source: str, mutant: Mutant) -> str:
    """Replace one condition. All else keeps its text and its line, since messages quote them."""
    node = [*ast.walk(ast.parse(source))][mutant.node]
    assert isinstance(node, ast.expr) and node.end_lineno and node.end_col_offset
    lines = source.encode().splitlines(keepends=True)  # columns count bytes
    before = b"".join(lines[: node.lineno - 1]) + lines[node.lineno - 1][: node.col_offset]
    after = lines[node.end_lineno - 1][node.end_col_offset :] + b"".join(lines[node.end_lineno :])
    line_breaks = "\n" * (node.end_lineno - node.lineno)
    return f"{before.decode()}({mutant.new}{line_breaks}){after.decode()}"


def with_probes(source: str, mutants: Mapping[int, Mutant]) -> ast.Module:
    """Return a module that behaves the same, with the same lines, and flags by number the mutants that might not."""
    module = ast.parse(source)
    nodes = [*ast.walk(module)]
    by_node: dict[ast.AST, list[int]] = {}
    for number, mutant in mutants.items():
        by_node.setdefault(nodes[mutant.node], []).append(number)

    class Prober(ast.NodeTransformer):
        def visit(self, node: ast.AST) -> ast.AST:
            self.generic_visit(node)
            for number in by_node.get(node, ()):
                node = _probed(node, mutants[number], number)
            return node

    Prober().visit(module)
    # A docstring and the imports from __future__ must stay first.
    first = next(at for at, one in enumerate(module.body) if not isinstance(one, ast.Expr | ast.ImportFrom))
    module.body.insert(first, ast.Import([ast.alias("mutation_probe", _PROBE)]))
    return ast.fix_missing_locations(module)


def _probed(condition: ast.expr, mutant: Mutant, number: int) -> ast.expr:
    def call(function: str, *arguments: ast.expr) -> ast.expr:
        callee = ast.Attribute(ast.Name(_PROBE), function)
        return ast.copy_location(ast.Call(callee, [ast.Constant(number), *arguments]), condition)

    if mutant.new.rpartition(".")[2] in ("True", "False", "true", "false"):
        return call("unless_constant", condition, ast.parse(mutant.new, mode="eval").body)
    if isinstance(condition, ast.Compare) and len(condition.ops) == 1:
        # The probe cannot see both operands unless it compares them itself.
        order = ast.Constant(type(condition.ops[0]).__name__)
        return call("if_equal", condition.left, order, *condition.comparators)
    return call("always", condition)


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
