"""Which parts of the state the method of a step touches, and where. ``verdicts/knowledge/`` reads these logs.

Logging builds no expressions, so it does not change the compiled system.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, NamedTuple

from conclave.base.errors import Position
from conclave.language.model import Model, Rule
from conclave.language.steps import Argument
from conclave.semantics.compiler.symbolic_values import Place
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import Cell


class Mention(NamedTuple):
    """The code names a variable. That gives the reads which follow their position."""

    variable: str
    node: Node


class Access(NamedTuple):
    """A read, or else a write, in the states where ``path`` and ``enabled`` hold."""

    place: Place
    path: Expr
    enabled: Expr
    written_at: Position | None = None
    is_send: bool = False


class Call(NamedTuple):
    function: Any
    position: Position | None
    path: Expr
    enabled: Expr
    log: AccessLog


AccessLog = list[Mention | Access | Call]


class StepLog(NamedTuple):
    """The method of a rule instance, or its duration. ``decisive``: its guards, and the parts of its messages."""

    rule: Rule
    actor: Argument | None
    log: AccessLog
    decisive: Sequence[Expr]
    changes: Mapping[int, Expr]


class CompiledSteps(NamedTuple):
    model: Model
    cells: Sequence[Cell]
    steps: Sequence[StepLog]


ON_COMPILED: ContextVar[Callable[[CompiledSteps], None]] = ContextVar("on_compiled", default=lambda _: None)
"""Gets the logs of each compilation, so that no analysis needs one of its own."""


@contextmanager
def recording_steps() -> Iterator[list[CompiledSteps]]:
    """Yield a list of the compilations in the block. An outer listener still hears of them."""
    compiled: list[CompiledSteps] = []
    outer = ON_COMPILED.get()

    def record(steps: CompiledSteps) -> None:
        compiled.append(steps)
        outer(steps)

    token = ON_COMPILED.set(record)
    try:
        yield compiled
    finally:
        ON_COMPILED.reset(token)
