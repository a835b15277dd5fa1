"""The core language: what the Python of a model is lowered to, and all that back ends read.

The parts of a node are evaluated in the order of its fields, unless its docstring says otherwise. A *condition* is an
expression whose value is ``True`` or ``False``: lowering puts ``Truth`` wherever Python tests a value.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal

from conclave.base.errors import ModelMistake, Position
from conclave.frontend.source import FunctionSource, Origin

Operator = Literal["+", "-", "*", "/", "//", "%", "**", "&", "|", "^", "<<", ">>"]
Relation = Literal["==", "<", "<=", ">", ">=", "in", "is"]
Collection = Literal["tuple", "list", "set", "dict"]
Reduction = Literal["any", "all", "sum", "min", "max", "next", "sorted", "tuple", "list", "set", "frozenset", "dict"]


@dataclass(eq=False, repr=False)
class Node:
    """A piece of a function. ``at``: what the user wrote for it, and where."""

    at: Origin

    @property
    def position(self) -> Position:
        """Its place in the user's file."""
        return self.at.position

    @property
    def text(self) -> str:
        """The user's Python, for messages."""
        return self.at.text

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.text})"


class Expression(Node):
    """A node that has a value."""


class Statement(Node):
    """A node that is executed."""


Block = tuple[Statement, ...]


# Expressions.


@dataclass(eq=False, repr=False)
class Constant(Expression):
    """None, a truth value, a number or a string."""

    value: Any


@dataclass(eq=False, repr=False)
class Local(Expression):
    """A name that this function binds, or a function or generator around it. Those that lowering makes begin with %."""

    name: str


@dataclass(eq=False, repr=False)
class Outer(Expression):
    """A name of the module, of a closure or of Python itself: see ``Function.outer``."""

    name: str


@dataclass(eq=False, repr=False)
class Super(Expression):
    """The model ``of``, as the classes after ``after`` in its method resolution order see it."""

    of: Local
    after: type


@dataclass(eq=False, repr=False)
class Attribute(Expression):
    """``base.name``."""

    base: Expression
    name: str


@dataclass(eq=False, repr=False)
class Index(Expression):
    """``base[index]``."""

    base: Expression
    index: Expression


@dataclass(eq=False, repr=False)
class Slice(Expression):
    """``base[lower:upper:step]``."""

    base: Expression
    lower: Expression | None
    upper: Expression | None
    step: Expression | None


@dataclass(eq=False, repr=False)
class Spread(Expression):
    """``*value``: its elements, among the items of a ``Display`` or the arguments of a ``Call``."""

    value: Expression


@dataclass(eq=False, repr=False)
class Display(Expression):
    """A collection written out. The items of a dict are pairs of key and value."""

    kind: Collection
    items: tuple[Expression, ...]


@dataclass(eq=False, repr=False)
class Unary(Expression):
    """An operator on one number."""

    operator: Literal["-", "+", "~"]
    operand: Expression


@dataclass(eq=False, repr=False)
class Binary(Expression):
    """An operator on two values."""

    operator: Operator
    left: Expression
    right: Expression


@dataclass(eq=False, repr=False)
class Compare(Expression):
    """A condition on two values; ``!=``, ``not in`` and ``is not`` are ``Not`` of one."""

    relation: Relation
    left: Expression
    right: Expression
    is_negated: bool = False
    """Whether this is the ``==`` under the ``Not`` that ``!=`` becomes. A class may define ``!=`` differently."""


@dataclass(eq=False, repr=False)
class Truth(Expression):
    """The condition ``bool(value)``."""

    value: Expression


@dataclass(eq=False, repr=False)
class Not(Expression):
    """The opposite of a condition."""

    condition: Expression


@dataclass(eq=False, repr=False)
class Junction(Expression):
    """``and`` or ``or``: the first operand that decides, or else the last; those after it are not evaluated.

    is_condition: all operands are conditions. Otherwise they are any values, and the result is one of them.
    """

    is_and: bool
    operands: tuple[Expression, ...]
    is_condition: bool


@dataclass(eq=False, repr=False)
class Conditional(Expression):
    """One of two values; the other is not evaluated."""

    condition: Expression
    then: Expression
    otherwise: Expression


@dataclass(eq=False, repr=False)
class Let(Expression):
    """Assign ``value`` to a local name of the function, then evaluate ``result``."""

    name: str
    value: Expression
    result: Expression


@dataclass(eq=False, repr=False)
class Lambda(Expression):
    """An inner function. Its defaults are evaluated here; it reads the names around it when it is called."""

    function: Function
    defaults: tuple[tuple[str, Expression], ...]


@dataclass(eq=False, repr=False)
class Call(Expression):
    """A call of something that only the model can tell, such as a method: see ``binding.bind``."""

    callee: Expression
    arguments: tuple[Expression, ...]
    keywords: tuple[tuple[str, Expression], ...]


@dataclass(eq=False, repr=False)
class Builtin(Expression):
    """A function of Python or of the language, with an argument for each parameter: see ``library.BUILTINS``."""

    name: str
    arguments: tuple[Expression, ...]


@dataclass(eq=False, repr=False)
class Clause(Node):
    """``for target in over if conditions``."""

    target: Target
    over: Expression
    conditions: tuple[Expression, ...]


@dataclass(eq=False, repr=False)
class Generator(Expression):
    """Elements that are computed as they are asked for. The targets of its clauses are names of its own.

    What the first clause is over is evaluated at once, outside of these names.
    """

    clauses: tuple[Clause, ...]
    element: Expression


@dataclass(eq=False, repr=False)
class Reduce(Expression):
    """One value from the elements of ``over``, as by Python's function of that name; ``max(a, b)`` is over a tuple.

    key: a function of one element (min, max, sorted). default: the value for no elements (min, max, next), or where the
    sum starts. reverse: a condition (sorted).
    """

    kind: Reduction
    over: Expression
    key: Expression | None = None
    default: Expression | None = None
    reverse: Expression | None = None


@dataclass(eq=False, repr=False)
class Refused(Expression):
    """Python that the language does not have. A back end that gets here raises the mistake."""

    mistake: ModelMistake


@dataclass(eq=False, repr=False)
class Unpack(Node):
    """Targets for the elements of a value. The one at ``star`` gets a list of those that are left over."""

    targets: tuple[Target, ...]
    star: int | None


Target = Local | Attribute | Index | Slice | Unpack | Refused


# Statements.


@dataclass(eq=False, repr=False)
class Assign(Statement):
    """``target = value``. A name that is not among the function's own is one of a function around it."""

    value: Expression
    target: Target


@dataclass(eq=False, repr=False)
class Update(Statement):
    """``target += value`` and the like. The parts of the target are evaluated once; lists and sets change in place."""

    target: Target
    operator: Operator
    value: Expression


@dataclass(eq=False, repr=False)
class Delete(Statement):
    """``del target``."""

    target: Index | Slice


@dataclass(eq=False, repr=False)
class Evaluate(Statement):
    """An expression whose value is dropped."""

    value: Expression


@dataclass(eq=False, repr=False)
class If(Statement):
    """One of two blocks."""

    condition: Expression
    then: Block
    otherwise: Block


@dataclass(eq=False, repr=False)
class For(Statement):
    """``body`` for each element; then ``otherwise``, unless a ``Break`` has ended the loop."""

    over: Expression
    target: Target
    body: Block
    otherwise: Block


@dataclass(eq=False, repr=False)
class While(Statement):
    """As ``For``, while a condition holds. To begin a turn after ``MOST_WHILE_TURNS`` is a model error."""

    condition: Expression
    body: Block
    otherwise: Block


MOST_WHILE_TURNS = 64
TOO_MANY_TURNS = f"a while loop takes more than {MOST_WHILE_TURNS} turns"


@dataclass(eq=False, repr=False)
class Break(Statement):
    """End the innermost loop."""


@dataclass(eq=False, repr=False)
class Continue(Statement):
    """End the turn of the innermost loop."""


@dataclass(eq=False, repr=False)
class Return(Statement):
    """End the function. One that gets to the end of its body returns None."""

    value: Expression


@dataclass(eq=False, repr=False)
class Assert(Statement):
    """A model error where the condition is false, unless a guard disables the step, be it a later one."""

    condition: Expression


@dataclass(eq=False, repr=False)
class Fail(Statement):
    """A model error that ends the step: ``raise``, or ``assert False``."""

    problem: str


# Functions.


@dataclass(eq=False, repr=False)
class Function(Node):
    """A function in the core language.

    parameters: the first ``positional`` may be given by position, and all but the first ``unnamed`` by name.
    rest: the name of ``*rest``. optional: the parameters that have defaults. source: of the outermost function.
    """

    name: str
    parameters: tuple[str, ...]
    positional: int
    unnamed: int
    rest: str | None
    optional: frozenset[str]
    local_names: frozenset[str]
    body: Block
    source: FunctionSource

    def outer(self, name: str) -> Any:
        """What an ``Outer`` name stands for; raises ``KeyError`` where it stands for nothing."""
        return self.source.outer(name)

    @cached_property
    def nodes(self) -> tuple[Node, ...]:
        """All nodes of the body, those of inner functions included."""
        return tuple(walk(*self.body))

    @cached_property
    def refusals(self) -> tuple[ModelMistake, ...]:
        """All that the language does not have in this function."""
        return tuple(node.mistake for node in self.nodes if isinstance(node, Refused))


def walk(*roots: Node) -> Iterator[Node]:
    """The nodes and all below them, each before its parts."""
    waiting: list[Any] = list(reversed(roots))
    while waiting:
        node = waiting.pop()
        if type(node) is tuple:
            waiting.extend(reversed(node))
        elif isinstance(node, Node):
            yield node
            waiting.extend([node.body] if isinstance(node, Function) else reversed(vars(node).values()))


def assigned(*roots: Node) -> set[str]:
    """The local names that some nodes may give a value."""
    targets = [node.target for node in walk(*roots) if isinstance(node, Assign | Update | For)]
    found = {node.name for node in walk(*roots) if isinstance(node, Let)}
    while targets:
        target = targets.pop()
        if isinstance(target, Unpack):
            targets.extend(target.targets)
        elif isinstance(target, Local):
            found.add(target.name)
    return found


def is_condition(node: Expression) -> bool:
    """Whether the form of an expression shows that it is a condition."""
    if isinstance(node, Junction):
        return node.is_condition
    if isinstance(node, Let):
        return is_condition(node.result)
    if isinstance(node, Reduce):
        return node.kind in ("any", "all")
    return isinstance(node, Compare | Truth | Not) or (isinstance(node, Constant) and isinstance(node.value, bool))


def tested(node: Expression) -> Expression:
    """The condition that Python takes an expression for."""
    if is_condition(node):
        return node
    if isinstance(node, Junction):
        return Junction(node.at, node.is_and, tuple(map(tested, node.operands)), True)
    return Truth(node.at, node)
