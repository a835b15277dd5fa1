"""What the functions for the kinds of nodes share: frames, blocks, operands, and the place of an error.

Each of those functions takes an ``Evaluator`` as ``ctx``, and calls it back for the parts of its node.
``translator.py`` completes the class with the table of these functions.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from enum import Enum
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation import variables
from conclave.engines.every_n.translation.frames import Frame, Iteration, Names, refusal
from conclave.engines.every_n.translation.lists import reverse
from conclave.engines.every_n.translation.operators import term
from conclave.engines.every_n.translation.records import SetLiteral, as_tuple
from conclave.engines.every_n.translation.sets import as_collection
from conclave.engines.every_n.translation.signature import KindMismatch, Term, as_bool
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    DictValue,
    ForEach,
    Image,
    ListValue,
    Place,
    SymbolicCollection,
    Untranslatable,
)
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.language.data.domains import Domain
from conclave.semantics.frontend import core


class Evaluator(TranslatorState, ABC):
    """Executes functions in sequence on one symbolic state. Raises ``ModelMistake`` for untranslatable code."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        super().__init__(vocabulary)
        self.frames: tuple[Frame, ...] = ()
        self.is_rule = False
        self.is_declaration = False  # evaluating an argument of a declaration, which cannot read the state

    @property
    def frame(self) -> Frame:
        return self.frames[-1]

    @abstractmethod
    def kind(self, declared: Domain[Any]) -> Any:
        """Return the kind of the values of a declared type."""

    @abstractmethod
    def call(self, function: Any, arguments: Sequence[Any], named: Mapping[str, Any] | None = None) -> Any:
        """Inline a Python function or a closure, and return its merged result."""

    @abstractmethod
    def apply(self, callee: Any, arguments: Sequence[Any]) -> Any:
        """Call any value that can be called, such as a built-in function or a class."""

    def block(self, body: Sequence[core.Statement]) -> None:
        """Execute statements until the path condition is false."""
        for statement in body:
            check_deadlines()
            if self.is_disabled or as_bool(self.path) is False:
                return
            if self.vocabulary.obstacles is None or self.is_declaration:
                self.evaluate(statement)
            else:
                self._evaluate_or_skip(statement, self.vocabulary.obstacles)

    def _evaluate_or_skip(self, statement: core.Statement, obstacles: list[ModelMistake]) -> None:
        """Record an untranslatable statement and go on, into its blocks too. What depends on it fails the same way."""
        frame = self.frame
        before = dict(vars(self))
        names = dict(frame.names)
        iterations = list(frame.iterations)
        try:
            self.evaluate(statement)
        except ModelMistake as mistake:
            # The uses of a refused variable have to change with its declaration anyway.
            if mistake in obstacles and mistake not in self.vocabulary.variables.values():
                self.vocabulary.unexamined.append(statement.position)
            obstacles.append(mistake)

            if any(isinstance(node, core.Return) for node in core.walk(statement)):
                frame.obstacle = mistake

            after = self._names_after(statement, names, mistake)
            frame.iterations = [*iterations, Iteration()]
            # No statement has a block called "", so the last iteration only restores the state.
            for part in ("then", "body", "otherwise", ""):
                vars(self).update(before)
                frame.names = dict(after)
                self.block(getattr(statement, part, ()))
            frame.iterations = iterations

    def _names_after(self, skipped: core.Statement, names: Names, mistake: ModelMistake) -> Names:
        """Return the local names after a skipped statement, without what it may have changed.

        A set of nodes that it changes is still a set of nodes, which is enough to examine the statements that read it.
        """
        after = dict(names)
        for name in _changed_in_place(skipped) & names.keys():
            value = names[name]
            if _is_set_of_numbers(value, skipped, names):
                nodes = self.vocabulary.node_kind
                after[name] = SymbolicCollection(nodes, lambda _: self.havoc(z3.BoolSort()), is_set=True)
            elif isinstance(value, SymbolicCollection):
                after[name] = SymbolicCollection(value.kind, lambda _: self.havoc(z3.BoolSort()), value.is_set)
            elif isinstance(value, tuple | Image | ForEach | DictValue):
                after[name] = mistake

        return after | dict.fromkeys(core.assigned(skipped), mistake)

    @abstractmethod
    def evaluate(self, node: core.Node) -> Any:
        """Evaluate a node. A part of the state evaluates to a ``Place``, which is not read yet."""

    @contextmanager
    def at(self, node: core.Node) -> Iterator[None]:
        """Attribute translation errors inside the block to the position and text of ``node``."""
        outer = self.node
        self.node = node
        try:
            yield
        except Untranslatable as error:
            raise refusal(error, node) from None
        except KindMismatch, z3.Z3Exception:
            raise refusal(Untranslatable("with a value of another type"), node) from None
        self.node = outer

    def value(self, node: core.Expression) -> Any:
        """Evaluate an expression, and read it if it is a place."""
        result = self.evaluate(node)
        with self.at(node):
            return self.load(result)

    def load(self, value: Any) -> Any:
        return variables.load(self, value) if isinstance(value, Place) else value

    def condition(self, node: core.Expression) -> Term:
        return term(self.value(node))

    def collection(self, node: core.Expression) -> Any:
        """Evaluate an expression that is iterated over."""
        if isinstance(node, core.Builtin) and node.name in ("iter", "reversed"):  # only here, since they are used up
            items = self.collection(node.arguments[0])
            with self.at(node):
                return items if node.name == "iter" else reverse(items)
        value = self.value(node)
        if isinstance(value, type) and issubclass(value, Enum):
            return ListValue(value)
        return as_tuple(as_collection(self, value))

    def operands(self, nodes: Sequence[core.Expression], may_be_unknown: bool = False) -> list[Any]:
        """Evaluate expressions from left to right.

        With ``may_be_unknown``, an untranslatable local (or its length) is passed on, and fails only when it is read.
        """
        if not nodes:
            return []

        first = self._unknown(nodes[0]) if may_be_unknown else None
        first = first or self.evaluate(nodes[0])
        value = self.load(first)
        with self.forbid_changes(first):
            return [value, *self.operands(nodes[1:], may_be_unknown)]

    def _unknown(self, node: core.Expression) -> ModelMistake | None:
        """Return the mistake that a local holds, if ``node`` is that local or its length."""
        if isinstance(node, core.Builtin) and node.name == "len":
            node = node.arguments[0]
        if not isinstance(node, core.Local):
            return None
        value = self.frame.names.get(node.name)
        return value if isinstance(value, ModelMistake) else None

    @contextmanager
    def forbid_changes(self, operand: Any) -> Iterator[None]:
        """Refuse writes to ``operand`` inside the block if it is a view of the state, as Python would see them."""
        is_view = isinstance(operand, Place) and not operand.is_scalar
        before = variables.snapshot(self, operand) if is_view else {}
        yield
        if not variables.is_unchanged_since(self, before):
            raise Untranslatable("in which one operand changes another", "make the call in a statement of its own")


def _changed_in_place(statement: core.Statement) -> set[str]:
    """Return the local names of which the statement calls a method, or assigns or deletes an item."""
    parts: list[core.Node] = []
    for node in core.walk(statement):
        if isinstance(node, core.Call):
            parts.append(node.callee)
        elif isinstance(node, core.Assign | core.Update | core.Delete):
            parts.append(node.target)

    owners = (part.base for part in parts if isinstance(part, core.Attribute | core.Index | core.Slice))
    return {owner.name for owner in owners if isinstance(owner, core.Local)}


def _is_set_of_numbers(value: Any, change: core.Statement, names: Names) -> bool:
    """Return whether a set with known elements has only numbers, such as nodes, also after a change like ``add``."""
    match change:
        case core.Evaluate(value=core.Call(arguments=(core.Local(name=name),))) if isinstance(value, SetLiteral):
            return all(isinstance(element, int) or z3.is_int(element) for element in (*value, names.get(name)))

    return False
