"""The core language: the intermediate representation that a model's Python is lowered to.

The children of a node are evaluated in the order of its fields, unless its docstring says otherwise. A *condition* is
an expression whose value is ``True`` or ``False``. Lowering inserts ``Truth`` wherever Python tests a value.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Literal, dataclass_transform

from conclave.base.errors import ModelMistake, Position
from conclave.semantics.frontend.source import FunctionSource, Origin

Operator = Literal["+", "-", "*", "/", "//", "%", "**", "&", "|", "^", "<<", ">>"]
Relation = Literal["==", "<", "<=", ">", ">=", "in", "is"]
Collection = Literal["tuple", "list", "set", "dict"]
Reduction = Literal["any", "all", "sum", "min", "max", "next", "sorted", "tuple", "list", "set", "frozenset", "dict"]


class WouldRaise(ModelMistake):
    """Python would raise an exception here. If it does so for only some cases of a value, those are model errors."""


@dataclass_transform(eq_default=False)
@dataclass(eq=False, repr=False)
class Node:
    """A node of the core language; each subclass is a dataclass. ``at`` is the syntax that it was lowered from."""

    at: Origin

    def __init_subclass__(cls) -> None:
        dataclass(eq=False, repr=False)(cls)

    @property
    def position(self) -> Position:
        return self.at.position

    @property
    def text(self) -> str:
        """The source text, for messages."""
        return self.at.text

    def refuse(self, problem: str, remedy: str) -> ModelMistake:
        return ModelMistake(problem, remedy, self.position)

    def would_raise(self, problem: str, remedy: str) -> ModelMistake:
        return WouldRaise(problem, remedy, self.position)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.text})"


class Expression(Node):
    """A node that has a value."""


class Statement(Node):
    """A node that is executed."""


Block = tuple[Statement, ...]


# Expressions.


class Constant(Expression):
    """None, a Boolean, a number or a string."""

    value: Any


class Local(Expression):
    """A variable of this function or of an enclosing scope. The names of temporaries begin with ``%``."""

    name: str


class Outer(Expression):
    """A global, a built-in, or a variable of a Python closure. See ``Function.outer``."""

    name: str


class Super(Expression):
    """``super()``: the model, with attribute lookup starting after the class ``after`` in its MRO."""

    of: Local
    after: type


class Attribute(Expression):
    """``base.name``."""

    base: Expression
    name: str


class Index(Expression):
    """``base[index]``."""

    base: Expression
    index: Expression


class Slice(Expression):
    """``base[lower:upper:step]``."""

    base: Expression
    lower: Expression | None
    upper: Expression | None
    step: Expression | None


class Spread(Expression):
    """``*value`` in a ``CollectionLiteral`` or in the arguments of a ``Call``."""

    value: Expression


class CollectionLiteral(Expression):
    """A tuple, list, set or dict literal. The items of a dict are (key, value) pairs."""

    kind: Collection
    items: tuple[Expression, ...]


class Unary(Expression):
    """A sign or a bitwise complement."""

    operator: Literal["-", "+", "~"]
    operand: Expression


class Binary(Expression):
    """An operator other than a comparison, ``and`` and ``or``."""

    operator: Operator
    left: Expression
    right: Expression


class Compare(Expression):
    """A comparison. ``!=``, ``not in`` and ``is not`` are lowered to ``Not`` of a comparison."""

    relation: Relation
    left: Expression
    right: Expression
    is_negated: bool = False
    """Whether this ``==`` was lowered from ``!=``, which a class may define separately."""


class Truth(Expression):
    """The condition ``bool(value)``."""

    value: Expression


class Not(Expression):
    """The negation of a condition."""

    condition: Expression


class Junction(Expression):
    """Short-circuiting ``and`` or ``or``. Its value is the first operand that decides, or else the last.

    ``is_condition``: all operands are conditions, and so is the result.
    """

    is_and: bool
    operands: tuple[Expression, ...]
    is_condition: bool


class Conditional(Expression):
    """``then if condition else otherwise``. Only the selected side is evaluated."""

    condition: Expression
    then: Expression
    otherwise: Expression


class Let(Expression):
    """Assigns ``value`` to a local variable of the function, then evaluates ``result``."""

    name: str
    value: Expression
    result: Expression


class Lambda(Expression):
    """An inner function. Defaults are evaluated at its definition, and free variables when it is called."""

    function: Function
    defaults: tuple[tuple[str, Expression], ...]


class Call(Expression):
    """A call whose callee is resolved only with the model at hand, such as a method. See ``binding.bind``."""

    callee: Expression
    arguments: tuple[Expression, ...]
    keywords: tuple[tuple[str, Expression], ...]


class Builtin(Expression):
    """A call of a built-in function, with one argument per parameter. See ``library.BUILTINS``."""

    name: str
    arguments: tuple[Expression, ...]


class Clause(Node):
    """``for target in over if conditions``."""

    target: Target
    over: Expression
    conditions: tuple[Expression, ...]


class Generator(Expression):
    """A lazy generator expression. The targets of its clauses have their own scope.

    The iterable of the first clause is evaluated immediately, outside that scope.
    """

    clauses: tuple[Clause, ...]
    element: Expression


class Reduce(Expression):
    """Reduces an iterable with the Python function named ``kind``. ``max(a, b)`` reduces a tuple.

    ``key``: the key function of min, max or sorted.
    ``default``: the result of min, max or next for an empty iterable, or the start of a sum.
    ``reverse``: a condition, for sorted.
    """

    kind: Reduction
    over: Expression
    key: Expression | None = None
    default: Expression | None = None
    reverse: Expression | None = None


class Refused(Expression):
    """Unsupported Python. A back end that reaches this node raises ``mistake``."""

    mistake: ModelMistake


class Unpack(Node):
    """The targets of an unpacking assignment. The target at index ``star`` gets a list of the remaining elements."""

    targets: tuple[Target, ...]
    star: int | None


Target = Local | Attribute | Index | Slice | Unpack | Refused


# Statements.


class Assign(Statement):
    """``target = value``. A name that is not local to the function belongs to an enclosing function."""

    value: Expression
    target: Target


class Update(Statement):
    """An augmented assignment. The target's operands are evaluated once, and lists and sets change in place."""

    target: Target
    operator: Operator
    value: Expression


class Delete(Statement):
    """``del`` of an item or a slice."""

    target: Index | Slice


class Evaluate(Statement):
    """An expression statement."""

    value: Expression


class If(Statement):
    """A branch. Without ``else``, the block ``otherwise`` is empty."""

    condition: Expression
    then: Block
    otherwise: Block


class For(Statement):
    """A ``for`` loop. ``otherwise`` is its ``else`` block, which a ``Break`` skips."""

    over: Expression
    target: Target
    body: Block
    otherwise: Block


class While(Statement):
    """A ``while`` loop. ``language/data/loop_sizes.py`` limits its iterations."""

    condition: Expression
    body: Block
    otherwise: Block


class Break(Statement):
    """Exits the innermost loop."""


class Continue(Statement):
    """Skips to the next iteration of the innermost loop."""


class Return(Statement):
    """A ``return`` statement. A function that reaches the end of its body returns None."""

    value: Expression


class Assert(Statement):
    """A model error if the condition is false, unless an earlier or later guard disables the step."""

    condition: Expression


class Fail(Statement):
    """A model error that ends the step: ``raise``, or ``assert False``."""

    problem: str


# Functions.


class Function(Node):
    """A function in the core language.

    ``positional``: the number of leading parameters that can be passed by position.
    ``unnamed``: the number of leading parameters that are positional-only.
    ``rest``: the name of ``*rest``.
    ``optional``: the parameters that have defaults.
    ``source``: the source of the outermost function.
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
        """Return the value of an ``Outer`` name. Raise ``KeyError`` if it is undefined."""
        return self.source.outer(name)

    @cached_property
    def nodes(self) -> tuple[Node, ...]:
        """All nodes of the body, including those of inner functions."""
        return tuple(walk(*self.body))

    @cached_property
    def refusals(self) -> tuple[ModelMistake, ...]:
        """The mistakes for all unsupported constructs in this function."""
        return tuple(node.mistake for node in self.nodes if isinstance(node, Refused))


def walk(*roots: Node) -> Iterator[Node]:
    """Yield the nodes and their descendants in preorder."""
    stack: list[Any] = list(reversed(roots))
    while stack:
        node = stack.pop()
        if type(node) is tuple:
            stack.extend(reversed(node))
        elif isinstance(node, Node):
            yield node
            stack.extend([node.body] if isinstance(node, Function) else reversed(vars(node).values()))


def assigned(*roots: Node) -> set[str]:
    """Return the local variables that the nodes may assign."""
    targets = [node.target for node in walk(*roots) if isinstance(node, Assign | Update | For)]
    names = {node.name for node in walk(*roots) if isinstance(node, Let)}

    while targets:
        target = targets.pop()
        if isinstance(target, Unpack):
            targets.extend(target.targets)
        elif isinstance(target, Local):
            names.add(target.name)
    return names


def is_condition(node: Expression) -> bool:
    """Return whether an expression is syntactically a condition."""
    if isinstance(node, Junction):
        return node.is_condition
    if isinstance(node, Let):
        return is_condition(node.result)
    if isinstance(node, Reduce):
        return node.kind in ("any", "all")
    return isinstance(node, Compare | Truth | Not) or (isinstance(node, Constant) and isinstance(node.value, bool))


def as_condition(node: Expression) -> Expression:
    """Return the condition that tests the truth value of an expression."""
    if is_condition(node):
        return node
    if isinstance(node, Junction):
        return Junction(node.at, node.is_and, tuple(map(as_condition, node.operands)), True)
    return Truth(node.at, node)
