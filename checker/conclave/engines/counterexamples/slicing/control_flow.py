"""Says which code of a function depends on which of its conditions."""

import ast
from collections.abc import Sequence
from functools import lru_cache

Code = tuple[ast.AST, ...]
Skips = tuple[Code, Code]
"""The code that a condition leaves out if it is false, and if it is true."""


@lru_cache(maxsize=4096)
def jumps_out_of(node: ast.AST) -> frozenset[type]:
    """Return the kinds of statement by which execution can leave ``node`` before its end."""
    if isinstance(node, ast.Return | ast.Break | ast.Continue):
        return frozenset([type(node)])
    if isinstance(node, ast.FunctionDef | ast.expr):
        return frozenset()
    jumps = frozenset[type]().union(*map(jumps_out_of, ast.iter_child_nodes(node)))
    return jumps & {ast.Return} if isinstance(node, ast.For | ast.While) else jumps


def skipped_code(function: ast.AST) -> dict[ast.AST, Skips]:
    """Map each test and each pattern of a function to the code that it can leave out."""
    skips: dict[ast.AST, Skips] = {}
    for node in ast.walk(function):
        if isinstance(node, ast.FunctionDef):
            _add_block(skips, node.body, (), ())
        elif isinstance(node, ast.IfExp):
            skips[node.test] = (node.body,), (node.orelse,)
    return skips


def _add_block(skips: dict[ast.AST, Skips], block: Sequence[ast.stmt], in_loop: Code, after_loop: Code) -> None:
    """Add the tests of a block. ``in_loop`` follows the block within the innermost loop, or the function."""
    for k, statement in enumerate(block):
        rest = (*block[k + 1 :], *in_loop)
        match statement:
            case ast.If(test=test, body=body, orelse=orelse):
                if_false = (*body, *_jumped_over(orelse, rest, after_loop))
                skips[test] = if_false, (*orelse, *_jumped_over(body, rest, after_loop))
                _add_block(skips, body, rest, after_loop)
                _add_block(skips, orelse, rest, after_loop)
            case ast.For() | ast.While():
                if isinstance(statement, ast.While):
                    skips[statement.test] = tuple(statement.body), ()
                _add_block(skips, statement.body, (), (*rest, *after_loop))
                _add_block(skips, statement.orelse, rest, after_loop)
            case ast.Match(cases=cases):
                for number, case in enumerate(cases):
                    later = (part for other in cases[number + 1 :] for part in other.body)
                    if_true = (*later, *_jumped_over(case.body, rest, after_loop))
                    skips[case.pattern] = tuple(case.body), ()
                    skips[case.guard or case.pattern] = tuple(case.body), if_true
                    _add_block(skips, case.body, rest, after_loop)


def _jumped_over(block: Sequence[ast.stmt], in_loop: Code, after_loop: Code) -> Code:
    match block:
        case [*_, ast.Return()]:
            return (*in_loop, *after_loop)
        case [*_, ast.Break() | ast.Continue()]:
            return in_loop
        case [*_, ast.If(body=body, orelse=orelse)]:
            return min(_jumped_over(body, in_loop, after_loop), _jumped_over(orelse, in_loop, after_loop), key=len)
    return ()
