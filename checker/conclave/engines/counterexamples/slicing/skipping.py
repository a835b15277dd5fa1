"""Finds the branch by which a step leaves out a line. In a loop, each key of the line has its own."""

import ast

from conclave.engines.counterexamples.slicing.addressing import Addressing
from conclave.engines.counterexamples.slicing.aims import Aim
from conclave.engines.counterexamples.slicing.control_flow import jumps_out_of
from conclave.engines.counterexamples.slicing.events import Branch, BranchKind, Recording
from conclave.engines.counterexamples.slicing.possible_effects import PossibleEffect, innermost
from conclave.engines.counterexamples.slicing.wording import reads_state


def skipping_branch(addressing: Addressing, aim: Aim, line: PossibleEffect, recording: Recording) -> Branch | None:
    """Return the condition or the loop that keeps a line from serving an aim, if any."""
    effects = line.effects_in(recording)
    if any(map(aim.is_target_of, effects)):
        return None
    skipping = list(filter(line.is_skipped_by, recording.branches))
    own = [branch for branch in skipping if addressing.fits_iteration(line, aim.keys, branch)]
    if not effects and (own or not skipping):
        return innermost(own) or recording.false_guard

    loops = [branch for branch in recording.branches if branch.kind is BranchKind.LOOP and line.is_in(branch)]
    choices = list(filter(reads_state, own)) if loops else []
    # If the keys depend on the state, several iterations fit, and it is unknown which one has the wanted keys.
    if len(choices) == 1:
        return choices[0]
    if not own and skipping and _may_end_loop(skipping[-1], loops):
        return skipping[-1]
    return next(filter(reads_state, loops), None)


def _may_end_loop(branch: Branch, loops: list[Branch]) -> bool:
    """Return whether a branch decides on a ``break`` or a ``return`` in the last iteration."""
    if not loops or loops[-1] not in branch.loops or branch.callers != loops[-1].callers:
        return False
    choices = (node for node in ast.walk(loops[-1].site.node) if isinstance(node, ast.If))
    return any(choice.test is branch.site.node and jumps_out_of(choice) - {ast.Continue} for choice in choices)
