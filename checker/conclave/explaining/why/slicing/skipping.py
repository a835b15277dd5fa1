"""Finds the branch by which a step leaves out a line. In a loop, each key of the line has its own."""

import ast

from conclave.explaining.why.slicing.addressing import ANY, Addressing, may_match
from conclave.explaining.why.slicing.aims import Aim
from conclave.explaining.why.slicing.possible_effects import PossibleEffect, innermost
from conclave.explaining.why.slicing.wording import reads_state
from conclave.hints.recording.events import Branch, BranchKind, Recording


def skipping_branch(addressing: Addressing, aim: Aim, line: PossibleEffect, recording: Recording) -> Branch | None:
    """Return the condition or the loop that keeps a line from serving an aim, if any."""
    effects = line.effects_in(recording)
    if any(map(aim.is_target_of, effects)):
        return None
    skipping = {one: addressing.skipped_keys(line, one) for one in recording.branches if line.is_skipped_by(one)}
    if not effects and not skipping:
        return recording.false_guard

    fitting = [branch for branch, keys in skipping.items() if may_match(keys, aim.keys)]
    nearest = innermost(fitting)
    if nearest is not None:
        is_repeated = sum(branch.site == nearest.site for branch in fitting) > 1
        has_open_key = any(
            value is ANY and key is not ANY for value, key in zip(skipping[nearest], aim.keys, strict=False)
        )
        # With an open key, it is unknown which of several iterations is the wanted one.
        if not (is_repeated and has_open_key):
            return nearest

    loops = [branch for branch in recording.branches if branch.kind is BranchKind.LOOP and line.is_in(branch)]
    exits = [branch for branch in recording.branches if _ends_loop(branch, loops)]
    return exits[-1] if exits and nearest is None else next(filter(reads_state, loops), None)


def _ends_loop(branch: Branch, loops: list[Branch]) -> bool:
    """Return whether a branch leads straight to a ``break`` or a ``return`` in one of these iterations."""
    loop = next(reversed(branch.loops), None)
    if loop is None or loop not in loops or loop.callers != branch.callers:
        return False
    for node in ast.walk(loop.site.node):
        if isinstance(node, ast.If) and node.test is branch.site.node:
            block = node.body if branch.result else node.orelse
            return any(isinstance(statement, ast.Break | ast.Return) for statement in block)
    return False
