"""Hints for translation validation: the branches that were translated, and witnesses for havoc values.

Proofs do not use them. A wrong witness can make validation fail, but never succeed.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.engines.every_n.translation.signature import Term

DEFAULT_CAPACITY = z3.Int("room")
"""The capacity of links for which the model declares none."""


@dataclass(frozen=True, eq=False)
class Branch:
    """Code that Python executes if ``condition`` is satisfied by some values of its constants.

    ``site``: identifies the code across its inlined copies.
    ``is_code``: False if the branch is only one outcome of a comparison.
    """

    condition: Term
    position: Position | None
    site: object
    is_code: bool = True


@dataclass(frozen=True, eq=False)
class TermWitness:
    """The havoc value equals a term. If ``is_recurrent``, that may refer to its value in earlier iterations."""

    value: Term
    is_recurrent: bool = False


@dataclass(frozen=True, eq=False)
class SumWitness:
    """The havoc value is the sum of ``weight`` over all values of ``variables`` that satisfy ``condition``.

    ``upper_bound``: a bound on the sum, if it is a cardinality and a bound is known.
    """

    variables: Sequence[Term]
    condition: Term
    weight: Term
    upper_bound: Term = None


@dataclass(frozen=True, eq=False)
class ChoiceWitness:
    """The havoc value is some value of ``variable`` that satisfies ``condition``."""

    variable: Term
    condition: Term


Meaning = TermWitness | SumWitness | ChoiceWitness


@dataclass(frozen=True, eq=False)
class Witness:
    """The value that a havoc value has in Python, as a function of the loop variables ``parameters``."""

    parameters: Sequence[Term]
    meaning: Meaning


@dataclass(frozen=True, eq=False)
class PredicateFormula:
    """A formula that holds only in states in which the model's predicate ``function`` returns ``value``."""

    formula: Term
    function: Callable[..., Any]
    arguments: Sequence[Any] = ()
    value: bool = True
    branches: Sequence[Branch] = ()
