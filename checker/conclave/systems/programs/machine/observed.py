"""Adds calls of the machine to the code of a program, where Python itself would not ask it.

All code tells it of ``type(x)`` and of exceptions that a ``with`` may swallow, in which a time could be taken for no
number. The program's own code also tells it of the rounds of ``while`` loops.
Annotations stay as they are, since libraries read their text.
"""

import ast
from typing import Any

from conclave.base.syntax import walk_code
from conclave.systems.actors.observed_sets import Orders
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.set_reads import hidden_call, spare_blind_reads
from conclave.systems.programs.machine.arithmetic import observe_operator, operand
from conclave.systems.programs.machine.clock import as_number
from conclave.systems.programs.machine.scheduler import notice_exception
from conclave.systems.programs.machine.set_order import in_order
from conclave.systems.programs.machine.spinning import next_round

OBSERVERS: dict[str, Any] = {HIDDEN + one.__name__: one for one in (as_number, next_round, notice_exception, operand)}
"""Built-in names of the observed code."""
Orders.arrange = in_order


def observe(tree: ast.Module, is_own: bool) -> ast.Module:
    """Change a module in place. Some new nodes lack a location until ``rewrite`` gives them one."""
    for node in walk_code([tree]):
        _observe_times(node)
        spare_blind_reads(node, is_own)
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
