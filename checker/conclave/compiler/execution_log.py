"""Where a symbolic execution went: each statement and condition, with the states in which it gets there.

The audit (``audit/``) derives branch coverage from these logs. Logging builds no expressions, so it changes neither the
compiled system nor, noticeably, the time to compile it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from conclave.compiler.expr import Expr
from conclave.frontend.core import Node
from conclave.language.steps import Argument


class Reached(NamedTuple):
    """A node that is executed in the states where ``path`` holds.

    enabled: no guard before the node has disabled the step.
    value: the value of the node if it is a condition, else None.
    """

    node: Node
    path: Expr
    enabled: Expr
    value: Expr | None


class ReachedCall(NamedTuple):
    """A call of a pure function that was executed once for all callers; the paths in ``log`` start at the call."""

    log: ExecutionLog
    path: Expr
    enabled: Expr


ExecutionLog = Sequence[Reached | ReachedCall]


class RuleExecution(NamedTuple):
    """The symbolic execution of one instance of a rule. It is kept even if its ``guard`` is false in every state."""

    rule: int
    arguments: tuple[Argument, ...]
    guard: Expr
    log: ExecutionLog
