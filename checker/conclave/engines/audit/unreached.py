"""Finds the lines of the author's own rules that no reachable step executed. They affect only a note."""

from collections.abc import Collection, Iterator
from contextlib import suppress

from conclave.base.errors import ModelMistake
from conclave.language.classes.bytecode import functions_of
from conclave.semantics.frontend import core
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.results.coverage import UnreachedLines
from conclave.semantics.transitions.system import TransitionSystem


def unreached_lines(system: TransitionSystem, reached: Collection[core.Node | None]) -> tuple[UnreachedLines, ...]:
    """Return the lines for the note. ``reached`` holds the syntax nodes that some transition or predicate reached."""
    # A rule that is never enabled has a note of its own, and a hook need not be called.
    bodies = (body for body in _own_bodies(type(system.model)) if body and body[0] in reached)
    reached_lines = {(node.at.file, node.position.line) for node in reached if isinstance(node, core.Statement)}
    ranges = set()
    for block in (block for body in bodies for block in _dead_blocks(body, reached)):
        statements = [
            statement
            for statement in core.walk(*block)
            if _is_worth_naming(statement) and (statement.at.file, statement.position.line) not in reached_lines
        ]
        if statements:
            last = max(getattr(statement.at.syntax, "end_lineno", 0) for statement in statements)
            ranges.add(UnreachedLines(statements[0].at.file, statements[0].position.line, last))
    return tuple(sorted(ranges))


def _own_bodies(cls: type) -> Iterator[core.Block]:
    for function in dict.fromkeys(functions_of([cls])):
        with suppress(ModelMistake):  # it has no source, so no rule calls it
            yield lower(function).body


def _dead_blocks(block: core.Block, reached: Collection[core.Node | None]) -> Iterator[core.Block]:
    """Yield the maximal parts of a block that were not reached."""
    for index, statement in enumerate(block):
        if statement not in reached:
            yield block[index:]
            return
        if isinstance(statement, core.If | core.For | core.While):
            yield from _dead_blocks(statement.then if isinstance(statement, core.If) else statement.body, reached)
            yield from _dead_blocks(statement.otherwise, reached)


def _is_worth_naming(node: core.Node) -> bool:
    """Exclude compound statements, guards, and statements that are meant to be unreachable, as ``assert False`` is."""
    call = node.value if isinstance(node, core.Evaluate) else None
    is_guard = isinstance(call, core.Builtin) and call.name in ("when", "within")
    is_compound = isinstance(node, core.If | core.For | core.While)
    return isinstance(node, core.Statement) and not (is_guard or is_compound or isinstance(node, core.Fail))
