"""Keeps a compiled step from bringing up a node before its start. Only a model with a window imports this module."""

from typing import Any

from conclave.language.faults.late_starts import checks_after_step
from conclave.language.model import Rule
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.execute import execute_function
from conclave.semantics.compiler.symbolic_values import SelfReference


def check_late_starts(evaluator: Evaluator, rule: Rule, values: list[Any]) -> None:
    """Add the guards and checks of ``start_within`` to a step whose function has run."""
    context = evaluator.context
    if rule.is_start or context.changes.keys().isdisjoint(context.cells.places["alive"].rows[0]):
        return
    for function, arguments in checks_after_step(evaluator.model, rule, values):
        execute_function(evaluator, function, [SelfReference(), *arguments], {}, rule.position)
