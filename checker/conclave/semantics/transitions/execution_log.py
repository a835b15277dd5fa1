"""The log of a symbolic execution: each statement and condition reached, with its path condition.

The audit (``engines/audit/``) derives branch coverage from these logs. Logging builds no expressions, so it does not
change the compiled system and costs little time.
"""

from collections.abc import Sequence
from typing import NamedTuple

from conclave.language.steps import Argument
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr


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
    """A call of a pure function that was executed once for all callers; the paths in ``log`` start at the call.

    result: the leaves of the returned value, if it has a type.
    """

    log: ExecutionLog
    path: Expr
    enabled: Expr
    result: Sequence[Expr] = ()


ExecutionLog = Sequence[Reached | ReachedCall]


class RuleExecution(NamedTuple):
    """The symbolic execution of one rule instance. It is kept even if its ``guard`` is false in every state."""

    rule: int
    arguments: tuple[Argument, ...]
    guard: Expr
    log: ExecutionLog
