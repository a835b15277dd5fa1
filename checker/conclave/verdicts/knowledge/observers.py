"""Compiles what a node believes as if it were the guard of a step of that node, which may read no more than others."""

from collections.abc import Container, Iterable, Iterator
from contextlib import suppress
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.warnings import with_own_warnings
from conclave.language.election import Election
from conclave.language.model import Model, Rule
from conclave.language.rules import Fairness, RuleKind
from conclave.language.steps import Argument
from conclave.language.timeouts.waits import control_copy
from conclave.language.timers import has_instants
from conclave.semantics.compiler.access_log import StepLog
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.execute import execute_function
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.compiler.symbolic_values import SelfReference, Value
from conclave.semantics.compiler.typed_values import constant
from conclave.semantics.frontend.lowering import lower


def observer_logs(model: Model, names: Iterable[str], changing: Container[str]) -> Iterator[StepLog]:
    """Yield a log for each observer and node. ``changing``: the variables that are no constants."""
    if not isinstance(model, Election):
        return
    compiler = Compiler(control_copy(model) if has_instants(model) else with_own_warnings(model))
    for cell in compiler.cells.cells:
        if cell.variable in changing:
            compiler.constants.pop(cell.number, None)

    nodes: Any = model.Node
    for name in names:
        function = getattr(type(model), name)
        rule = Rule(name, kind=RuleKind.RULE, fairness=Fairness.NONE, parameters=(), doc="", function=function, actor=0)
        if function is getattr(Election, name):
            continue
        for node in nodes:
            context = Context(compiler.cells, writable=False)
            evaluator = SymbolicExecution(compiler.model, context)
            arguments = [SelfReference(), constant(compiler.terms, nodes, node)]
            with suppress(ModelMistake):  # then no property that was checked reads it
                result = evaluator.rvalue(execute_function(evaluator, function, arguments, {}, None), lower(function))
                parts = result.leaves if isinstance(result, Value) else [*context.usage.reads.values()]
                yield StepLog(rule, Argument("i", nodes, node), context.usage.accesses, parts, {})
