"""Call frames of the symbolic execution: local names, and the paths that have returned or left a loop."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation.operators import choose
from conclave.engines.every_n.translation.signature import Term, as_bool
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import Untranslatable
from conclave.semantics.frontend import core

Names = dict[str, Any]
"""Values of local names. An untranslatable one holds a ``ModelMistake``, which is raised when it is read."""

Exit = tuple[Term, Names]
"""The path condition under which a block is left, and the local names at that point."""


@dataclass(eq=False)
class Iteration:
    """The paths that have left one iteration of a loop."""

    continues: list[Exit] = field(default_factory=list)
    breaks: list[Exit] = field(default_factory=list)


@dataclass(eq=False)
class Frame:
    """An active call, with its (path condition, value) ``returns`` and its ``iterations``, innermost last."""

    function: core.Function
    names: Names
    returns: list[tuple[Term, Any]] = field(default_factory=list)
    iterations: list[Iteration] = field(default_factory=list)
    obstacle: ModelMistake | None = None  # set if a ``return`` was skipped, so that the result is unknown


def refusal(error: Untranslatable, node: core.Node) -> ModelMistake:
    if error.subject:
        subject = error.subject
    elif error.reason:
        subject = f"{node.text}, {error.reason},"
    else:
        subject = node.text
    return ModelMistake(f"{subject} cannot be translated for every n", error.remedy, node.position)


def poisoned(names: Iterable[str], why: str, node: core.Node) -> Names:
    """Bind ``names`` to errors that are raised when they are read."""
    problem = f"{why}, cannot be translated for every n"
    remedy = "compute it with sum, any, min, max or next"
    return {name: ModelMistake(f"{name}, {problem}", remedy, node.position) for name in names}


def merge_names(ctx: TranslatorState, condition: Term, then: Names, otherwise: Names, node: core.Node) -> Names:
    """Join the local names of two paths, of which ``then`` is taken if ``condition`` holds.

    A name that only one path defines keeps its value, because reading it on the other path is a model error.
    """
    names = otherwise | then
    for name in then:
        if name not in otherwise or then[name] is otherwise[name]:
            continue
        mistake = next((value for value in (then[name], otherwise[name]) if isinstance(value, ModelMistake)), None)
        try:
            names[name] = mistake or choose(ctx, condition, then[name], otherwise[name])
        except Untranslatable as error:
            names[name] = refusal(error, node)
    return names


def merge_exits(ctx: TranslatorState, exits: Iterable[Exit], node: core.Node) -> Names | None:
    """Join the local names of several paths. Return None if all paths are infeasible."""
    joined = None
    for path, names in reversed(list(exits)):
        if as_bool(path) is not False:
            joined = names if joined is None else merge_names(ctx, path, names, joined, node)
    return joined


def path_without(path: Term, exits: Iterable[tuple[Term, Any]]) -> Term:
    """Return the path condition for taking none of ``exits``."""
    taken = [condition for condition, _ in exits]
    if not taken:
        return path
    return z3.simplify(z3.And(path, z3.Not(z3.Or(taken))))
