"""Adds calls of the machine to the code of a program, where Python itself would not ask it.

All code tells it of ``type(x)`` and of exceptions that a ``with`` may swallow, in which a time could be taken for no
number. The program's own code also tells it of the rounds of ``while`` loops, and of where it reads sets in order.
Annotations stay as they are, since libraries read their text.
"""

from __future__ import annotations

import ast
from typing import Any

from conclave.base.syntax import walk_code
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.set_reads import hidden_call, observe_sets
from conclave.systems.programs.machine.arithmetic import observe_operator, operand
from conclave.systems.programs.machine.clock import as_number
from conclave.systems.programs.machine.scheduler import notice_exception
from conclave.systems.programs.machine.set_order import ordered, ordered_for, popping
from conclave.systems.programs.machine.spinning import next_round

OBSERVERS: dict[str, Any] = {
    HIDDEN + helper.__name__: helper
    for helper in (as_number, next_round, notice_exception, operand, ordered, ordered_for, popping)
}
"""Built-in names of the observed code."""


def observe(tree: ast.Module, is_own: bool) -> ast.Module:
    """Change a module in place. Some new nodes lack a location until ``rewrite`` gives them one."""
    for node in walk_code([tree]):
        _observe_times(node)
        if is_own:
            observe_sets(node)
        if is_own and isinstance(node, ast.While):
            # At the head of the body, the call is reached by ``continue``, too.
            node.body.insert(0, ast.copy_location(ast.Expr(hidden_call("next_round", node)), node))
    return tree


def observe_arithmetic(tree: ast.Module, file: str, is_own: bool) -> None:
    """Change a module after ``rewrite``, which would take the new calls for waits. A library must import a clock."""
    nodes = walk_code([tree])
    imported = {node.name for node in nodes if isinstance(node, ast.alias)}
    imported |= {node.module or "" for node in nodes if isinstance(node, ast.ImportFrom)}
    if is_own or imported & {"time", "datetime"}:
        for number, node in enumerate(nodes):
            if isinstance(node, ast.BinOp | ast.Compare):
                observe_operator(node, file, number, is_own)


def _observe_times(node: ast.AST) -> None:
    match node:
        case ast.Call(ast.Name("type"), [value], []) if not isinstance(value, ast.Starred):
            if getattr(value, "id", "") != "self":
                node.args[0] = hidden_call("as_number", value, value)
        case ast.FunctionDef("__exit__") | ast.AsyncFunctionDef("__aexit__"):
            start = int(ast.get_docstring(node) is not None)
            node.body.insert(start, ast.copy_location(ast.Expr(hidden_call("notice_exception", node)), node))
