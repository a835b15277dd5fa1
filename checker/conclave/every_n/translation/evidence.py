"""What the translation leaves for its validation: the branches that it took, and what its open values stand for.

No proof uses any of this. A wrong witness makes validation fail, and never succeed.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.every_n.translation.signature import Term

ROOM = z3.Int("room")
"""The capacity of links for which the model gives none."""


@dataclass(frozen=True, eq=False)
class Branch:
    """Code that Python executes if ``condition`` is true, for some values of the constants in it.

    site: what the copies of this code have in common, one for each call of its function.
    is_code: it is not only one outcome of a comparison.
    """

    condition: Term
    position: Position | None
    site: object
    is_code: bool = True


@dataclass(frozen=True, eq=False)
class Exactly:
    """An open value is a term."""

    value: Term


@dataclass(frozen=True, eq=False)
class Summed:
    """An open value is the sum of ``weight`` over all values of some variables that meet a condition.

    most: an upper bound, if it is a number of elements and one is known.
    """

    variables: Sequence[Term]
    condition: Term
    weight: Term
    most: Term = None


@dataclass(frozen=True, eq=False)
class Chosen:
    """An open value is a value of a variable that meets a condition."""

    variable: Term
    condition: Term


@dataclass(frozen=True, eq=False)
class Recurrence:
    """An open value is a term that may speak of the same value in earlier rounds of a loop."""

    value: Term


Meaning = Exactly | Summed | Chosen | Recurrence


@dataclass(frozen=True, eq=False)
class Witness:
    """What an open value is in Python. parameters: the variables of the loops that it depends on."""

    parameters: Sequence[Term]
    meaning: Meaning


@dataclass(frozen=True, eq=False)
class Claim:
    """A formula that is true only in states in which a predicate of the model returns ``value``."""

    formula: Term
    function: Callable[..., Any]
    arguments: Sequence[Any] = ()
    value: bool = True
    branches: Sequence[Branch] = ()
