"""Says which code of a function depends on which of its conditions."""

import ast
from collections.abc import Sequence
from functools import lru_cache

Code = tuple[ast.AST, ...]
Skips = tuple[Code, Code]
"""The code that a condition leaves out if it is false, and if it is true."""
_Passed = dict[type, Code]
"""For each kind of jump, the code that it passes over from the end of a block."""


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
            _add_block(skips, node.body, {ast.Return: ()})
        elif isinstance(node, ast.IfExp):
            skips[node.test] = (node.body,), (node.orelse,)
        elif isinstance(node, ast.BoolOp):
            for k, operand in enumerate(node.values):
                later = tuple(node.values[k + 1 :])
                skips[operand] = (later, ()) if isinstance(node.op, ast.And) else ((), later)
    return skips


def _add_block(skips: dict[ast.AST, Skips], block: Sequence[ast.stmt], passed: _Passed) -> None:
    for k, statement in enumerate(block):
        rest = {jump: (*block[k + 1 :], *code) for jump, code in passed.items()}
        match statement:
            case ast.If(test=test, body=body, orelse=orelse):
                if_false = (*body, *_jumped_over(orelse, rest))
                skips[test] = if_false, (*orelse, *_jumped_over(body, rest))
                _add_block(skips, body, rest)
                _add_block(skips, orelse, rest)
            case ast.For() | ast.While():
                if isinstance(statement, ast.While):
                    skips[statement.test] = tuple(statement.body), ()
                ending = tuple(statement.orelse)
                in_loop: _Passed = {ast.Continue: (), ast.Break: ending, ast.Return: (*ending, *rest[ast.Return])}
                _add_block(skips, statement.body, in_loop)
                _add_block(skips, statement.orelse, rest)
            case ast.Match(cases=cases):
                for number, case in enumerate(cases):
                    later = (part for other in cases[number + 1 :] for part in other.body)
                    if_true = (*later, *_jumped_over(case.body, rest))
                    skips[case.pattern] = tuple(case.body), ()
                    skips[case.guard or case.pattern] = tuple(case.body), if_true
                    _add_block(skips, case.body, rest)


def _jumped_over(block: Sequence[ast.stmt], passed: _Passed) -> Code:
    """Return the code that every way through a block jumps over."""
    for statement in block:
        if type(statement) in passed:
            return passed[type(statement)]
        if isinstance(statement, ast.If):
            both = _jumped_over(statement.body, passed), _jumped_over(statement.orelse, passed)
            if all(both):
                return min(both, key=len)
    return ()
