"""What the compiled steps of the algorithm, as opposed to faults and the environment, read and count."""

from collections import defaultdict
from collections.abc import Iterator

from conclave.language.data.types import MapType, Plain, Type
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.transitions.expr import Expr, Op, cells_in
from conclave.semantics.transitions.system import Instance, TransitionSystem


def own_steps(system: TransitionSystem) -> Iterator[Instance]:
    for step in system.instances:
        rule = system.rules[step.rule]
        if rule.kind is not RuleKind.FAULT and not belongs_to_environment(rule):
            yield step


def read_in_silence(system: TransitionSystem) -> dict[Plain, set[int]]:
    """Return for each process the cells on which its steps without a message depend. Steps of none count for all."""
    read = defaultdict[Plain, set[int]](set)
    for step in own_steps(system):
        rule = system.rules[step.rule]
        if rule.network is None:
            process = None if rule.actor is None else step.arguments[rule.actor].value
            own = step.untimed or step
            read[process] |= cells_in([own.guard, *own.own_updates.values()])
    return {process: cells.union(read.get(None, ())) for process, cells in read.items()}


def counts_of(system: TransitionSystem) -> set[str]:
    """Return the numbers that steps both compute from their old value and reset."""
    stepped = set()
    reset = set()
    for step in own_steps(system):
        for cell, new in step.own_updates.items():
            variable = system.cells[cell].variable
            for value in _cases(new):
                if value.is_const:
                    reset.add(variable)
                elif value.op in (Op.ADD, Op.SUB, Op.MUL, Op.MOD) and cell in cells_in([value]):
                    stepped.add(variable)
    return (stepped & reset) - system.model.networks.keys()


def entry_type(model: Model, variable: str) -> Type:
    typ = model.variables[variable]
    while isinstance(typ, MapType):
        typ = typ.element_type
    return typ


def _cases(value: Expr) -> set[Expr]:
    """Return what a conditional expression chooses from."""
    pending = [value]
    for part in pending:  # the list grows during the loop
        if part.op in (Op.ITE, Op.NARROW):
            branches = part.args[1:] if part.op is Op.ITE else part.args
            pending += [branch for branch in branches if branch not in pending]
    return {*pending}
