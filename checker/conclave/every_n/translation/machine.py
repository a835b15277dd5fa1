"""Where an execution stands: what it has written and demanded, on which path, and in which loops."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.every_n.translation.changes import Access, Keys, Round, Write, value_after
from conclave.every_n.translation.evidence import Branch, Chosen, Meaning, Witness
from conclave.every_n.translation.places import Untranslatable
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import (
    ANY,
    COPIES,
    FALSE,
    TOLD,
    TRUE,
    Kind,
    Leaf,
    Term,
    conjuncts,
    has_quantifier,
    known,
    within,
)
from conclave.every_n.translation.vocabulary import Vocabulary
from conclave.frontend import core
from conclave.smt.solvers import check

EFFORT = 100_000
"""What Z3 may do to see that a number is within bounds."""

_WORDS = {"any": "some"}
"""Names of the author that formulas use for something else."""


class Machine:
    """A state of which nothing is known, and what one step does to it."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self.vocabulary = vocabulary
        self.writes: dict[str, tuple[Write, ...]] = {}
        self.path: Term = TRUE
        self.enabled: Term = TRUE
        self.demands: list[tuple[Term, Position | None]] = []  # all that ``enabled`` consists of, each with its place
        self.rounds: tuple[Round, ...] = ()
        self.filters: tuple[Term, ...] = ()  # the conditions of the comprehensions under way
        self.accesses: list[Access] = []
        self.branches: list[Branch] = []
        self.arrays: dict[int, tuple[Term, Kind]] = {}  # sets that were read, each with the type of its elements
        self.looks_only = False
        self.is_over = False  # the step is never possible
        self.node: core.Node | None = None  # what is being evaluated

    @property
    def position(self) -> Position | None:
        """Where the execution is in the model's source."""
        return None if self.node is None else self.node.position

    # Names of their own, and what formulas leave open.

    def fresh(self, name: str, kind: Kind) -> Term:
        """A constant of a type that stands for a value which is not known."""
        return self.vocabulary.variable(f"{_WORDS.get(name, name).lstrip('%')}!{next(self.vocabulary.numbers)}", kind)

    def some(self, name: str, kind: AnyKind) -> tuple[Any, tuple[Term, ...]]:
        """A value of a type that is not known, and the constants that it consists of."""
        parts = tuple(self.fresh(name, part) for part in kind.parts)
        return kind.value(parts), parts

    def anything(self, sort: Any, is_told: bool = False) -> Term:
        """Some value, another one in each round of the loops that are under way.

        is_told: what is demanded of it leaves only one, or others that come to the same.
        """
        variables = [one.variable for one in self.rounds]
        name = f"{TOLD if is_told else ANY}{next(self.vocabulary.numbers)}"
        if not variables:
            return z3.Const(name, sort)
        return z3.Function(name, *(variable.sort() for variable in variables), sort)(*variables)

    def witness(self, value: Term, meaning: Meaning) -> Term:
        """Note what an open value is in Python."""
        self.vocabulary.witnesses[value.decl().name()] = Witness(value.children(), meaning)
        return value

    # Paths.

    @contextmanager
    def looking(self) -> Iterator[None]:
        """While something is evaluated that Python may not evaluate, or more than once: it must not change anything."""
        before, self.looks_only = self.looks_only, True
        try:
            yield
        finally:
            self.looks_only = before

    @contextmanager
    def where(self, *conditions: Term) -> Iterator[None]:
        """While something is evaluated that Python evaluates only if some conditions are true."""
        before, self.path = self.path, z3.And(self.path, *conditions)
        yield
        self.path = before

    @contextmanager
    def filtered(self, condition: Term) -> Iterator[None]:
        """The same for something that changes nothing."""
        before, self.filters = self.filters, (*self.filters, condition)
        yield
        self.filters = before

    def branch(self, node: core.Node, *conditions: Term, is_code: bool = True) -> None:
        """Note that Python gets to a node, so that validation goes there, too."""
        inside = (one.inside for one in self.rounds)
        where = z3.And(self.enabled, *inside, *self.filters, self.path, *conditions)
        self.branches.append(Branch(where, node.position, node, is_code))

    def demand(self, condition: Term) -> None:
        """The step is possible only if a condition is true here, in every round of the loops that are under way."""
        found = condition if known(self.path) is True else z3.Implies(self.path, condition)
        for one in reversed(self.rounds):
            found = z3.ForAll([one.variable], z3.Implies(one.inside, found))
        self.enabled = z3.And(self.enabled, found)
        self.demands.append((found, self.position))
        if known(condition) is False:
            self.is_over |= known(self.path) is True and not self.rounds
            self.path = FALSE

    def demand_choice(self, value: Term, kind: Kind, condition: Term) -> None:
        """Demand of an open value a condition that some value of a type always meets."""
        variable = self.fresh("chosen", kind)
        self.witness(value, Chosen(variable, z3.substitute(condition, (value, variable))))
        self.demand(condition)

    # The state.

    def read(self, leaf: Leaf, keys: Keys) -> Any:
        """What a variable holds here; a Python value where that never changes."""
        self.touch(leaf, keys)
        return self.held(leaf, keys, self.writes.get(leaf.name, ()))

    def touch(self, leaf: Leaf, keys: Keys) -> None:
        """Note that a place is read: loops have to know."""
        if leaf.name not in self.vocabulary.constants:
            self.accesses.append(Access(leaf, keys, None, self.path))

    def held(self, leaf: Leaf, keys: Keys, made: Sequence[Write]) -> Any:
        """What a variable holds after some writes."""
        constants = self.vocabulary.constants
        found = constants[leaf.name] if leaf.name in constants else value_after(leaf, made, keys)
        return found > 0 if leaf.value is COPIES else found

    def write(self, leaf: Leaf, write: Write) -> None:
        """Change a variable."""
        if self.looks_only:
            raise Untranslatable(
                what="a change of the state inside of a condition", remedy="change it in a statement of its own"
            )
        if leaf.name not in self.vocabulary.constants:
            self.accesses.append(Access(leaf, write.keys, write.value, write.condition))
        write = replace(write, position=self.position, enabled=self.enabled)
        self.writes[leaf.name] = (*self.writes.get(leaf.name, ()), write)

    # What Z3 sees at once.

    def is_certain(self, formula: Term, is_here: bool = False) -> bool:
        """Whether a formula follows from the types of what it speaks of. is_here: or from how Python has got here."""
        where = (self.enabled, self.path, *self.filters) if is_here else ()
        wrong = z3.And(z3.Not(formula), *(one for one in conjuncts(z3.And(where)) if not has_quantifier(one)))
        solver = z3.SimpleSolver()
        solver.set("rlimit", EFFORT)
        solver.add(wrong, *self.vocabulary.typing(wrong))
        kinds = ((one, self.vocabulary.kinds.get(one.decl().name())) for one in within(wrong) if z3.is_const(one))
        solver.add(*(kind.holds(one) for one, kind in kinds if kind is not None))
        return bool(check(solver) == z3.unsat)

    def is_within(self, number: Term, low: Term, high: Term) -> bool:
        """Whether a number is between two others whatever it is made of, by the types of that."""
        return self.is_certain(z3.And(low <= number, number < high))
