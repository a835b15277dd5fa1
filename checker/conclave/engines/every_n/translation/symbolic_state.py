"""The state of a symbolic execution: writes, guard, path condition and enclosing loops."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any, NamedTuple

import z3

from conclave.base.errors import Position
from conclave.engines.every_n.translation import formulas
from conclave.engines.every_n.translation.evidence import Branch, ChoiceWitness, Meaning, Witness
from conclave.engines.every_n.translation.formulas import HAVOC_PREFIX, conjuncts, has_quantifier, is_unsat, subterms
from conclave.engines.every_n.translation.records import AnyKind
from conclave.engines.every_n.translation.signature import COPIES, FALSE, TRUE, Leaf, ScalarKind, Term, as_bool
from conclave.engines.every_n.translation.symbolic_values import Untranslatable
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.engines.every_n.translation.writes import Access, Keys, LoopVariable, Write, value_after
from conclave.semantics.frontend import core

RLIMIT = 100_000
"""Z3's resource limit for side conditions such as range checks."""


class Bound(NamedTuple):
    """A call of ``within``: its argument, and the condition under which it cuts off the step."""

    source: core.Expression
    is_exceeded: Term


class TranslatorState:
    """An arbitrary pre-state, and the effects of one step on it so far."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self.vocabulary = vocabulary
        self.writes: dict[str, tuple[Write, ...]] = {}
        self.path: Term = TRUE
        self.enabled: Term = TRUE
        self.requirements: list[tuple[Term, Position | None]] = []  # the conjuncts of ``enabled``, with their positions
        self.loop_vars: tuple[LoopVariable, ...] = ()
        self.filters: tuple[Term, ...] = ()  # the conditions of the enclosing comprehensions
        self.accesses: list[Access] = []
        self.branches: list[Branch] = []
        self.bounds: list[Bound] = []
        self.second_files: list[Term] = []  # the conditions under which a client with a file creates another one
        self.arrays: dict[int, tuple[Term, ScalarKind]] = {}  # sets that were read, each with the type of its elements
        self.order_free: set[core.Node] = set()  # the operands of ``len``, ``in`` and others that ignore order
        self.is_read_only = False
        self.is_disabled = False  # the step is never enabled
        self.node: core.Node | None = None  # the syntax node being evaluated

    @property
    def position(self) -> Position | None:
        return None if self.node is None else self.node.position

    # Fresh constants and havoc values.

    def fresh(self, name: str, kind: ScalarKind) -> Term:
        # A local called "any" must not make its constant look like a havoc value.
        prefix = "some" if f"{name}!" == HAVOC_PREFIX else name.lstrip("%")
        return self.vocabulary.variable(f"{prefix}!{next(self.vocabulary.fresh_ids)}", kind)

    def fresh_value(self, name: str, kind: AnyKind) -> tuple[Any, tuple[Term, ...]]:
        """Return an arbitrary value of type ``kind``, and the fresh constants that it consists of."""
        parts = tuple(self.fresh(name, part) for part in kind.parts)
        return kind.value(parts), parts

    def havoc(self, sort: Any, is_determined: bool = False) -> Term:
        """Return an arbitrary value, as a function of the enclosing loop variables.

        ``is_determined``: the guard will leave only one value, or only equivalent ones.
        """
        variables = [loop.variable for loop in self.loop_vars]
        prefix = formulas.DETERMINED_PREFIX if is_determined else HAVOC_PREFIX
        name = f"{prefix}{next(self.vocabulary.fresh_ids)}"
        if not variables:
            return z3.Const(name, sort)
        return z3.Function(name, *(variable.sort() for variable in variables), sort)(*variables)

    def witness(self, value: Term, meaning: Meaning) -> Term:
        """Record the value that a havoc value has in Python."""
        self.vocabulary.witnesses[value.decl().name()] = Witness(value.children(), meaning)
        return value

    # Paths.

    @contextmanager
    def read_only(self) -> Iterator[None]:
        """Forbid writes inside the block, for code that Python may skip or evaluate more than once."""
        before = self.is_read_only
        self.is_read_only = True
        try:
            yield
        finally:
            self.is_read_only = before

    @contextmanager
    def assuming(self, *conditions: Term) -> Iterator[None]:
        """Add ``conditions`` to the path condition inside the block."""
        before = self.path
        self.path = z3.And(self.path, *conditions)
        yield
        self.path = before

    @contextmanager
    def filtered(self, condition: Term) -> Iterator[None]:
        """Assume ``condition`` inside a block that has no side effects."""
        before = self.filters
        self.filters = (*self.filters, condition)
        yield
        self.filters = before

    @contextmanager
    def for_each(self, *loop_vars: LoopVariable) -> Iterator[None]:
        """Give each value of the variables its own havoc values and requirements inside the block."""
        before = self.loop_vars
        self.loop_vars += loop_vars
        yield
        self.loop_vars = before

    def branch(self, node: core.Node, *conditions: Term, is_code: bool = True) -> None:
        """Record the condition under which Python reaches ``node``, so that validation covers it."""
        ranges = (loop.in_range for loop in self.loop_vars)
        reached = z3.And(self.enabled, *ranges, *self.filters, self.path, *conditions)
        self.branches.append(Branch(reached, node.position, node, is_code))

    def on_path(self, *conditions: Term) -> Term:
        """State that ``conditions`` hold on this path, in some iteration of the enclosing loops."""
        return z3.And(*(loop.in_range for loop in self.loop_vars), self.path, *conditions)

    def require(self, condition: Term) -> None:
        """Add to the guard that ``condition`` holds on this path, in every iteration of the enclosing loops."""
        guard = condition if as_bool(self.path) is True else z3.Implies(self.path, condition)
        for loop in reversed(self.loop_vars):
            guard = z3.ForAll([loop.variable], z3.Implies(loop.in_range, guard))

        self.enabled = z3.And(self.enabled, guard)
        self.requirements.append((guard, self.position))

        # This path ends here. If it is the only one, and in no loop that might be empty, so does the step.
        if as_bool(condition) is False:
            self.is_disabled |= as_bool(self.path) is True and not self.loop_vars
            self.path = FALSE

    def require_choice(self, value: Term, kind: ScalarKind, condition: Term) -> None:
        """Constrain a havoc value by a condition that some value of ``kind`` always satisfies."""
        variable = self.fresh("chosen", kind)
        self.witness(value, ChoiceWitness(variable, z3.substitute(condition, (value, variable))))
        self.require(condition)

    # The state.

    def read(self, leaf: Leaf, keys: Keys) -> Any:
        """Read ``leaf`` at ``keys``. A function that never changes yields its Python value."""
        self.record_read(leaf, keys)
        return self.value_after(leaf, keys, self.writes.get(leaf.name, ()))

    def record_read(self, leaf: Leaf, keys: Keys) -> None:
        """Record a read for the independence check of loops."""
        if leaf.name not in self.vocabulary.constants:
            self.accesses.append(Access(leaf, keys, None, self.path))

    def value_after(self, leaf: Leaf, keys: Keys, writes: Sequence[Write]) -> Any:
        constants = self.vocabulary.constants
        value = constants[leaf.name] if leaf.name in constants else value_after(leaf, writes, keys)
        return value > 0 if leaf.value is COPIES else value

    def write(self, leaf: Leaf, write: Write) -> None:
        if self.is_read_only:
            subject = "a change of the state inside of a condition"
            raise Untranslatable(subject=subject, remedy="change it in a statement of its own")

        if leaf.name not in self.vocabulary.constants:
            self.accesses.append(Access(leaf, write.keys, write.value, write.condition))
        write = replace(write, position=self.position, enabled=self.enabled)
        self.writes[leaf.name] = (*self.writes.get(leaf.name, ()), write)

    # Side conditions.

    def is_valid(self, formula: Term, on_path: bool = False) -> bool:
        """Return whether ``formula`` follows from the declared types and, if ``on_path``, the guard and path."""
        context = (self.enabled, self.path, *self.filters) if on_path else ()
        negated = z3.And(z3.Not(formula), *(term for term in conjuncts(z3.And(context)) if not has_quantifier(term)))

        kinds = self.vocabulary.kinds
        constants = (term for term in subterms(negated) if z3.is_const(term) and term.decl().name() in kinds)
        ranges = [kinds[constant.decl().name()].contains(constant) for constant in constants]
        return is_unsat(RLIMIT, negated, *self.vocabulary.typing(negated), *ranges)

    def is_in_range(self, number: Term, low: Term, high: Term) -> bool:
        """Return whether ``low <= number < high`` follows from the declared types."""
        return self.is_valid(z3.And(low <= number, number < high))
