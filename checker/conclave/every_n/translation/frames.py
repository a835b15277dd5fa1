"""Calls under way: their local names, and the paths on which they have left a loop or returned."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.operators import choose
from conclave.every_n.translation.places import REMEDY, Untranslatable
from conclave.every_n.translation.signature import Term, known
from conclave.frontend import core

Names = dict[str, Any]
"""The values of local names. One that formulas do not know has a ``ModelMistake``, which is raised if it is read."""

Exit = tuple[Term, Names]
"""A path on which a block is left, and the names there."""


@dataclass(eq=False)
class Turn:
    """One turn of a loop under way."""

    continues: list[Exit] = field(default_factory=list)
    breaks: list[Exit] = field(default_factory=list)


@dataclass(eq=False)
class Frame:
    """A call under way. returns: each path on which it has returned, with the value. turns: the innermost last."""

    function: core.Function
    names: Names
    returns: list[tuple[Term, Any]] = field(default_factory=list)
    turns: list[Turn] = field(default_factory=list)


def refusal(problem: Untranslatable, node: core.Node) -> ModelMistake:
    """What the author is told of something that formulas cannot say."""
    what = problem.what or (f"{node.text}, {problem.why}," if problem.why else node.text)
    return ModelMistake(f"{what} cannot be translated for every n", problem.remedy, node.position)


def unknown(names: Iterable[str], why: str, node: core.Node) -> Names:
    """Names that must not be read."""
    return {
        name: ModelMistake(f"{name}, {why}, cannot be translated for every n", REMEDY, node.position) for name in names
    }


def merged(run: Machine, condition: Term, one: Names, other: Names, node: core.Node) -> Names:
    """The names of one path if a condition is true, otherwise those of another.

    A name that only one path has keeps its value: to read it on the other is a model error.
    """
    found = other | one
    for name in (name for name in one if name in other and one[name] is not other[name]):
        mistake = next((value for value in (one[name], other[name]) if isinstance(value, ModelMistake)), None)
        try:
            found[name] = mistake or choose(run, condition, one[name], other[name])
        except Untranslatable as problem:
            found[name] = refusal(problem, node)
    return found


def gathered(run: Machine, exits: Iterable[Exit], node: core.Node) -> Names | None:
    """The names where several paths meet; None if none of them is ever taken."""
    found = None
    for path, names in reversed(list(exits)):
        if known(path) is not False:
            found = names if found is None else merged(run, path, names, found, node)
    return found


def unless(path: Term, exits: Iterable[tuple[Term, Any]]) -> Term:
    """The path that goes on beside some exits."""
    taken = [condition for condition, _ in exits]
    return z3.simplify(z3.And(path, z3.Not(z3.Or(taken)))) if taken else path
