"""Tells whether a run of a lifted model passes a bound (``within``), and which one."""

import ast
import re
from collections.abc import Iterable

from conclave.base.errors import Beyond, Disabled, ModelFault, Position
from conclave.base.syntax import module_in
from conclave.language.diagnostics.source_positions import exception_position
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter


def first_passed_bound(lifted: Model, steps: Iterable[tuple[State, Step]]) -> str | None:
    """Return the condition of the first ``within`` that is false in a run, or None."""
    beyond = _first_beyond(lifted, steps)
    return None if beyond is None else _condition_at(lifted, exception_position(beyond))


def passes_bound(lifted: Model, steps: Iterable[tuple[State, Step]]) -> bool:
    return _first_beyond(lifted, steps) is not None


def _first_beyond(lifted: Model, steps: Iterable[tuple[State, Step]]) -> Beyond | None:
    interpreter = Interpreter(lifted)
    for state, step in steps:
        try:
            interpreter.execute_strictly(state, step)
        except Beyond as beyond:
            return beyond
        except Disabled, ModelFault:  # a step from another copy may be disabled
            continue
        except (ArithmeticError, AssertionError, AttributeError, LookupError, TypeError, ValueError) as error:
            if exception_position(error) is None:  # else the model's own code has failed
                raise
    return None


def _condition_at(model: Model, position: Position | None) -> str:
    """Return the condition of the ``within`` at a position, with the values of parameters; "" without the source."""
    if position is None:
        return ""

    def without_self(match: re.Match[str]) -> str:
        return str(model.parameters.get(match[1], match[1]))

    for node in ast.walk(module_in(position.file)):
        match node:
            case ast.Call(callee, [condition], lineno=position.line) if ast.unparse(callee).endswith("within"):
                return re.sub(r"\bself\.(\w+)", without_self, ast.unparse(condition))
    return ""
