"""Finds the lines of the author's own rules that no reachable step executed.

Code that the parameters switch off is omitted, and so is code that depends on it, such as the handler of a message that
only switched-off code sends. This is a heuristic based on the names in conditions. It affects only a note, never a
verdict.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.language.classes.bytecode import functions_of, is_environment_class
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.model import Model
from conclave.semantics.frontend import core
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.native.branches import BranchFinder
from conclave.semantics.results.coverage import DeadCode, Line, UnreachedCode, UnreachedLines, lines_of
from conclave.semantics.transitions.system import TransitionSystem

_SIZE_NAMES = frozenset({"n", "Node"})
"""The number of nodes and their domain. Nearly every condition depends on them, so they count as no switch."""

_HOOKS = ("forget", "wake", "forget_party", "wake_party")


class _DeadBlock(NamedTuple):
    """Statements that no step executed, and the conditions that guard them."""

    function: core.Function
    statements: core.Block
    conditions: Sequence[core.Node]


def find_unreached(system: TransitionSystem, reached: Collection[core.Node | None]) -> UnreachedCode:
    """``reached`` holds the syntax nodes that some transition or predicate reached."""
    cls = type(system.model)
    own_functions = _own_functions(system.model)
    dead = [block for function in own_functions for block in _dead_blocks(function, function.body, (), reached)]
    reached_lines = {(node.at.file, node.position.line) for node in reached if isinstance(node, core.Statement)}

    def ranges(blocks: Iterable[_DeadBlock]) -> list[UnreachedLines]:
        return [lines for block in blocks for lines in _range_to_name(block, reached_lines)]

    notable = (block for block in dead if block.conditions or block.function.name in (*cls.rule_names, *_HOOKS))
    dead_code = DeadCode(lines_of(ranges(dead)), lines_of(ranges(notable)))
    if not any(block.conditions for block in dead):
        return UnreachedCode((), dead_code)
    noted = ranges(block for block in _Coverage(system, reached).unexplained() if block.function in own_functions)
    return UnreachedCode(tuple(sorted({*noted})), dead_code)


def _own_functions(model: Model) -> list[core.Function]:
    """Those of the model's class, or of the class of each version. Of a rule without a node, only one copy runs."""
    merge = getattr(type(model), "__merge__", None)
    if merge is None:
        return _lowered([type(model)])
    rules = {version.function(name) for version in merge.versions for name in version.rules}
    used = {version.function(name) for version, name in merge.steps.values()}
    used |= {version.function(name) for name, having in merge.shared_rules.items() for version in having}
    return _lowered((version.model for version in merge.versions), rules - used)


def _range_to_name(block: _DeadBlock, reached_lines: Collection[Line]) -> Iterator[UnreachedLines]:
    """Yield the range from the first to the last statement of a block that is worth naming, if any is."""
    statements = [
        statement
        for statement in core.walk(*block.statements)
        if _is_worth_naming(statement) and (statement.at.file, statement.position.line) not in reached_lines
    ]
    if statements:
        last = max(getattr(statement.at.syntax, "end_lineno", 0) for statement in statements)
        yield UnreachedLines(statements[0].at.file, statements[0].position.line, last)


class _Coverage:
    """Separates the blocks that the parameters switch off from those that are dead for other reasons."""

    def __init__(self, system: TransitionSystem, reached: Collection[core.Node | None]) -> None:
        self._system = system
        self._model = system.model
        self._reached = reached

        classes = type(self._model).__mro__[:-1]
        self._functions = _lowered(base for base in classes if not is_environment_class(base))
        self._environment = {name for base in classes if is_environment_class(base) for name in vars(base)}
        self._environment -= {name for base in classes if not is_environment_class(base) for name in vars(base)}
        self._variables = self._model.variables.keys() - self._environment

    def unexplained(self) -> list[_DeadBlock]:
        """Return the dead blocks that no parameter explains. Rules that are never enabled have a separate note."""
        dead = [
            block for function in self._functions for block in _dead_blocks(function, function.body, (), self._reached)
        ]
        off = [block for block in dead if not block.conditions or self._is_switched_off(block)]
        dead = [block for block in dead if block not in off]

        live = _produced(node for node in self._reached if isinstance(node, core.Statement))
        # What only switched-off code writes or sends is missing, which switches off the code that tests for it.
        while off:
            missing = _produced(core.walk(*(statement for block in off for statement in block.statements))) - live
            off = [block for block in dead if not missing.isdisjoint(self._names(block, block.conditions))]
            dead = [block for block in dead if block not in off]
        return dead

    @cached_property
    def _compiled(self) -> set[core.Node | None]:
        """The syntax nodes that the compiler visited. Constant conditions hide the others from it."""
        branches = BranchFinder()
        logs = [*(execution.log for execution in self._system.executions), *(p.log for p in self._system.predicates)]
        return {node for log in logs for on_path in branches.paths_in(log).values() for node, _ in on_path}

    def _is_switched_off(self, block: _DeadBlock) -> bool:
        """Return whether a block is guarded by a constant condition on a parameter or a fault."""
        if block.statements[0] in self._compiled:
            return False

        parameters = self._model.parameters.keys()
        for operand in _operands(block.conditions):
            names = self._names(block, [operand])
            is_call = any(isinstance(node, core.Call) for node in core.walk(operand))
            switches = names & (self._environment | parameters) - _SIZE_NAMES
            if switches and (is_call or names.isdisjoint(self._variables)):
                return True
        return self._names(block, block.conditions) <= _SIZE_NAMES  # such as: if i > 2

    def _names(self, block: _DeadBlock, expressions: Iterable[core.Node]) -> set[str]:
        """Return the attributes that expressions depend on, directly or through locals and methods."""
        nodes = list(core.walk(*expressions))
        followed = set[str]()
        for node in nodes:  # a worklist, which grows during the loop
            if isinstance(node, core.Local) and node.name not in followed:
                followed.add(node.name)
                assignments = (assignment for assignment in block.function.nodes if isinstance(assignment, core.Assign))
                nodes += core.walk(
                    *(assignment.value for assignment in assignments if node.name in core.assigned(assignment))
                )
        return reachable_names(type(self._model), [node.name for node in nodes if isinstance(node, core.Attribute)])


def _lowered(classes: Iterable[type], left_out: Collection[object] = ()) -> list[core.Function]:
    functions = []
    for function in dict.fromkeys(functions_of(classes)):
        if function not in left_out and not is_conclave_file(function.__code__.co_filename):
            with suppress(ModelMistake):  # it has no source, so no rule calls it
                functions.append(lower(function))
    return functions


def _dead_blocks(
    function: core.Function, block: core.Block, conditions: Sequence[core.Node], reached: Collection[core.Node | None]
) -> Iterator[_DeadBlock]:
    """Yield the maximal dead parts of a block that is guarded by ``conditions``."""
    earlier: list[core.Node] = []  # the conditions of early exits, which guard the rest of the block
    for index, statement in enumerate(block):
        if statement not in reached:
            yield _DeadBlock(function, block[index:], earlier if index else conditions)
            return

        if isinstance(statement, core.If | core.For | core.While):
            condition = statement.over if isinstance(statement, core.For) else statement.condition
            body = statement.then if isinstance(statement, core.If) else statement.body
            yield from _dead_blocks(function, body, [condition], reached)
            yield from _dead_blocks(function, statement.otherwise, [condition], reached)
            if any(isinstance(node, core.Return | core.Break | core.Continue) for node in core.walk(statement)):
                earlier.append(condition)


def _operands(conditions: Iterable[core.Node]) -> Iterator[core.Node]:
    """Yield the atoms that ``and``, ``or`` and ``not`` combine."""
    for condition in conditions:
        if isinstance(condition, core.Junction):
            yield from _operands(condition.operands)
        elif isinstance(condition, core.Not):
            yield from _operands([condition.condition])
        else:
            yield condition


def _produced(statements: Iterable[core.Node]) -> set[str]:
    """Return the attributes that statements write or send, such as variables and enum members."""
    effects = (node for node in statements if isinstance(node, core.Assign | core.Update | core.Evaluate))
    nodes = core.walk(*(effect for effect in effects if not _is_guard(effect)))
    return {node.name for node in nodes if isinstance(node, core.Attribute)}


def _is_guard(statement: core.Node) -> bool:
    call = statement.value if isinstance(statement, core.Evaluate) else None
    return isinstance(call, core.Builtin) and call.name in ("when", "within")


def _is_worth_naming(node: core.Node) -> bool:
    """Exclude compound statements and those that are meant to be unreachable, such as ``assert False``."""
    is_simple = isinstance(node, core.Statement) and not isinstance(node, core.If | core.For | core.While | core.Fail)
    return is_simple and not _is_guard(node)
