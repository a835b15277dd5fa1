"""What the compiled steps of the algorithm, as opposed to faults and the environment, read and count."""

from collections import defaultdict
from collections.abc import Hashable, Iterator
from contextlib import suppress

from conclave.base.errors import ModelMistake
from conclave.language.data.sizes import INT_SIZE, resized
from conclave.language.data.types import IntType, MapType, Plain, Type
from conclave.language.diagnostics.warnings import with_own_warnings
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.dead_counters import all_predicates
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.transitions.expr import Expr, Op, cell_of, cells_in, postorder
from conclave.semantics.transitions.system import Instance, TransitionSystem

_WIDE_INT = 1 << 20


def own_steps(system: TransitionSystem) -> Iterator[Instance]:
    for step in system.instances:
        rule = system.rules[step.rule]
        if rule.kind is not RuleKind.FAULT and not belongs_to_environment(rule):
            yield step


def process_of(system: TransitionSystem, step: Instance) -> Plain:
    actor = system.rules[step.rule].actor
    return None if actor is None else step.arguments[actor].value


def read_in_silence(system: TransitionSystem) -> dict[Plain, set[int]]:
    """Return for each process the cells on which its steps without a message depend. Steps of none count for all."""
    read = defaultdict[Plain, set[int]](set)
    for step in own_steps(system):
        if system.rules[step.rule].network is None:
            own = step.untimed or step
            read[process_of(system, step)] |= cells_in([own.guard, *own.own_updates.values()])
    return {process: cells.union(read.get(None, ())) for process, cells in read.items()}


def may_have_backlog(system: TransitionSystem) -> bool:
    """Return whether a process may let a message wait. A long stall may then keep it busy for long."""
    steps = [*own_steps(system)]
    read = cells_in([one for step in steps if system.rules[step.rule].network is not None for one in step.conditions])
    gates = {system.cells[cell].variable for step in steps for cell in step.own_updates if cell in read}
    return bool(gates - system.model.networks.keys() - timing_of(system.model).variables.keys())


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


def request_numbers(system: TransitionSystem) -> set[str]:
    """Return the numbers that are only raised, sent, echoed, and tested for equality with the echo.

    No step can tell how far such a number has come, so it counts nothing.
    """
    candidates = _echoed_numbers(system)
    # The compiler folds away a comparison with a number beyond the present size.
    with suppress(ModelMistake):
        if candidates:
            wide = with_own_warnings(resized(system.model, {INT_SIZE: _WIDE_INT}))
            compiled = compile_model(wide, [])
            for predicate in all_predicates(wide):
                with suppress(ModelMistake):  # reported if that property is checked
                    compiled.compile_predicate(*predicate)
            return candidates & _echoed_numbers(compiled)
    return set()


def _echoed_numbers(system: TransitionSystem) -> set[str]:
    steps = [*own_steps(system)]
    updates = [pair for step in steps for pair in step.own_updates.items()]
    observed = [one.value for one in (*system.predicates, *system.later_predicates)] + [step.guard for step in steps]
    exprs = [*postorder([*observed, *(new for _, new in updates)])]

    found = set()
    for variable, (_, cells) in system.places.items():
        if not isinstance(typ := entry_type(system.model, variable), IntType) or not typ.is_open:
            continue
        own = {expr for expr in exprs if expr.op is Op.CELL and cell_of(expr) in cells}
        tests = {expr for expr in exprs if expr.op is Op.EQ and own.intersection(expr.args)}
        fields = {_field_of_message(side) for test in tests for side in test.args if side not in own}
        if len(fields) != 1 or None in fields:
            continue

        echoes = {expr for expr in exprs if _field_of_message(expr) in fields}
        written = {value for cell, new in updates if cell in cells for value in _cases(new)}
        raised = {value for value in written if value.op is Op.ADD and {*value.args} - own == {system.terms.int(1)}}
        numbers = own | echoes | raised
        uses = set[Expr]()
        for expr in (expr for expr in exprs if expr not in numbers and numbers.intersection(expr.args)):
            (numbers if expr.op in (Op.ITE, Op.NARROW) else uses).add(expr)
        is_sent = any(use.op in (Op.CONCAT, Op.PUSH) and {*use.args} & (numbers - echoes) for use in uses)
        is_kept_elsewhere = any(new in numbers for cell, new in updates if cell not in cells)
        is_only_sent = all(_fields_filled(use, numbers) == fields for use in uses - tests)
        if written <= numbers - echoes and is_sent and is_only_sent and not is_kept_elsewhere:
            found.add(variable)
    return found


def _fields_filled(use: Expr, values: set[Expr]) -> set[Hashable]:
    if use.op is not Op.CONCAT:
        return {()} if use.op is Op.PUSH else set()
    return {((), (sum(use.data[:k]), use.data[k])) for k, part in enumerate(use.args) if part in values}


def _field_of_message(expr: Expr) -> Hashable:
    """Return the place of a value in a packed message, on whichever link; None if it is no such value."""
    if expr.op is Op.NARROW:
        return _field_of_message(expr.args[0])
    if expr.op is Op.EXTRACT and (whole := _field_of_message(expr.args[0])) is not None:
        return whole, expr.data
    return () if expr.op is Op.ITEM else None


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
