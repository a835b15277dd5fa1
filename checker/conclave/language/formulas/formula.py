"""Temporal formulas as Python objects.

LTL operators (``eventually``, ``always``, ``until``, ...) quantify over all fair runs. CTL operators (``EF``, ``AG``,
``recoverable``, ...) quantify over the possible continuations of a state. Formulas combine with ``&``, ``|`` and ``~``.
A predicate or its name is accepted wherever a formula is expected.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from types import FunctionType
from typing import Any, NoReturn

from conclave.base.errors import UsageError
from conclave.language.formulas.loop_variables import are_alike, bind_loop_variables

OR = " or "
"""Separates alternative step names in a ``StepAtom``."""

type Predicate = Callable[..., Any]
type FormulaLike = Combined | str | bool | Predicate


class Combined:
    """Base of everything that ``&``, ``|`` and ``~`` turn into a formula."""

    __slots__ = ()

    def __and__(self, other: FormulaLike) -> Formula:
        return And(as_formula(self), as_formula(other))

    def __rand__(self, other: FormulaLike) -> Formula:
        return And(as_formula(other), as_formula(self))

    def __or__(self, other: FormulaLike) -> Formula:
        return Or(as_formula(self), as_formula(other))

    def __ror__(self, other: FormulaLike) -> Formula:
        return Or(as_formula(other), as_formula(self))

    def __invert__(self) -> Formula:
        return self.operand if isinstance(self, Not) else Not(as_formula(self))

    def __bool__(self) -> NoReturn:
        raise UsageError(
            f"the formula {as_formula(self)} has no truth value by itself: write & for 'and', | for 'or', ~ for 'not', "
            "implies(p, q) for 'if p then q', reduce(and_, ...) for 'all'"
        )


class MethodAtom(Combined):
    """A callable proxy for a model's method while formulas are built, so that ``~self.is_lit`` is a formula."""

    def __init__(self, model: object, function: FunctionType) -> None:
        self.__func__ = function
        self.__name__ = function.__name__
        self._model = model

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        return self.__func__(self._model, *arguments, **keywords)

    def __eq__(self, other: object) -> NoReturn:
        raise UsageError(f"{self.__name__} is compared, and not what it returns: write a method that compares")


class Formula(Combined):
    """The type of all formulas, such as ``always(p)``. They are immutable and hashable, and print as source code.

    ``p & q``, ``p | q`` and ``~p`` combine formulas; ``and``, ``or`` and ``not`` do not.

    Example, in a model::

        @temporal
        def elects_once(self) -> Formula:
            return eventually(self.has_leader) & ~always_eventually(step("take"))
    """

    __slots__ = ()

    @property
    def parts(self) -> tuple[Formula, ...]:
        return ()

    def rebuild(self, *parts: Formula) -> Formula:
        """Return a formula with the same operator and the given subformulas."""
        return type(self)(*parts) if parts else self

    def __str__(self) -> str:
        return f"{_CONSTRUCTORS[type(self)].__name__}({', '.join(map(str, self.parts))})"

    def walk(self) -> Iterator[Formula]:
        """Yield all subformulas in preorder, starting with this one."""
        yield self
        for part in self.parts:
            yield from part.walk()


@dataclass(frozen=True)
class Constant(Formula):
    """True or false."""

    value: bool

    def __str__(self) -> str:
        return "true" if self.value else "false"


@dataclass(frozen=True)
class Atom(Formula):
    """An atomic proposition: a named state predicate.

    predicate: the Python function, if one was given.
    arguments: passed to the function after the model.
    otherwise: text that reports show for states in which the predicate is false.
    if_never: what reports say if a property is vacuous because this premise is never true.
    if_initially: likewise, if this goal is true in every initial state.
    """

    name: str
    predicate: Predicate | None = field(default=None, repr=False, hash=False)
    arguments: tuple[Any, ...] = field(default=(), repr=False)
    otherwise: str = field(default="", repr=False, compare=False)
    if_never: str = field(default="", repr=False, compare=False)
    if_initially: str = field(default="", repr=False, compare=False)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Atom) or self.name != other.name:
            return False
        # The == of a dataclass may ignore a field that the predicate reads.
        are_equal = self.arguments == other.arguments and repr(self.arguments) == repr(other.arguments)
        return are_equal and are_alike(self.predicate, other.predicate)

    def __str__(self) -> str:
        return self.name


@dataclass(frozen=True)
class StepAtom(Formula):
    """True at a position of a run if the next step has this name."""

    name: str

    def __str__(self) -> str:
        return f"step({self.name})"


@dataclass(frozen=True)
class Unary(Formula):
    """The base of the operators with one operand."""

    operand: Formula

    @property
    def parts(self) -> tuple[Formula, ...]:
        return (self.operand,)


@dataclass(frozen=True)
class Binary(Formula):
    """The base of the operators with two operands."""

    left: Formula
    right: Formula

    @property
    def parts(self) -> tuple[Formula, ...]:
        return (self.left, self.right)


class Not(Unary):
    def __str__(self) -> str:
        return f"~{_parenthesize(self.operand)}"


class And(Binary):
    def __str__(self) -> str:
        return f"{_parenthesize(self.left, And)} & {_parenthesize(self.right, And)}"


class Or(Binary):
    def __str__(self) -> str:
        return f"{_parenthesize(self.left, Or)} | {_parenthesize(self.right, Or)}"


class Implies(Binary):
    """p -> q"""


class LtlUnary(Unary):
    """A unary LTL operator."""


class LtlBinary(Binary):
    """A binary LTL operator."""


class Next(LtlUnary):
    """X p"""


class Eventually(LtlUnary):
    """F p"""


class Always(LtlUnary):
    """G p"""


class Until(LtlBinary):
    """p U q"""


class WeakUntil(LtlBinary):
    """p W q, that is, (p U q) or G p."""


class Release(LtlBinary):
    """p R q, the dual of until."""


class LeadsTo(LtlBinary):
    """G (p implies F q)"""


@dataclass(frozen=True)
class CtlFormula(Formula):
    """A CTL operator: the quantifier ``path`` is E or A, and ``operator`` is X, F, G or U.

    avoids_faults: whether the quantifier ranges only over the paths without a fault.
    """

    path: str
    operator: str
    operands: tuple[Formula, ...]
    avoids_faults: bool = False

    @property
    def parts(self) -> tuple[Formula, ...]:
        return self.operands

    def rebuild(self, *parts: Formula) -> Formula:
        return CtlFormula(self.path, self.operator, parts, self.avoids_faults)

    def __str__(self) -> str:
        name = reachable_without_faults.__name__ if self.avoids_faults else self.path + self.operator
        return f"{name}({', '.join(map(str, self.parts))})"


TRUE = Constant(True)
FALSE = Constant(False)


def _parenthesize(part: Formula, parent: type[Formula] | None = None) -> str:
    if isinstance(part, (And, Or)) and not (parent is not None and isinstance(part, parent)):
        return f"({part})"
    return str(part)


def as_formula(source: FormulaLike) -> Formula:
    """Convert a Boolean, a predicate or a predicate's name to a formula; return a formula unchanged."""
    if isinstance(source, Formula):
        return source
    if isinstance(source, bool):
        return Constant(source)
    if isinstance(source, str) or callable(source):
        return atom(source)
    raise UsageError(f"{source!r} is no formula: write a formula, the name of a predicate or a function over the model")


def atom(
    predicate: str | Predicate, name: str | None = None, arguments: Sequence[Any] = (), otherwise: str = ""
) -> Atom:
    """A state predicate, given by its name or as a function of the model (with a readable name).

    Loop variables in the function keep their current values.

    predicate: a method of the model, a function that takes the model, or the name of a predicate.
    name: what reports call it; a lambda needs one.
    arguments: a tuple that the function gets after the model.
    otherwise: the text that reports show if the predicate is false, such as "no live node leads".

    Example, in a model::

        @temporal
        def node_0_stays(self):
            return leads_to(atom(self.is_leader, arguments=(0,)), always(atom(lambda m: m.leads[0], "0 leads")))
    """
    if isinstance(predicate, str):
        if arguments:
            raise UsageError(f"'{predicate}' takes no arguments as a name: give the function itself")
        return Atom(predicate, otherwise=otherwise)

    predicate = getattr(predicate, "__func__", predicate)
    title = getattr(predicate, "__name__", "")
    readable = name or title.replace("_", " ")
    if not readable or readable == "<lambda>":
        raise UsageError(
            "a lambda has no name for reports: write a method of the model, as in eventually(self.is_done), or "
            "atom(lambda m: ..., 'what it says'); in a loop, atom(lambda m, i=i: ..., f'what it says of {i}')"
        )

    if not isinstance(arguments, Iterable) or not all(map(_is_hashable, arguments)):
        raise UsageError(
            "the arguments of an atom are a tuple of immutable values: write arguments=(...,), with a tuple in place "
            "of a list, and a frozenset in place of a set"
        )
    if isinstance(predicate, FunctionType):
        _check_arguments(predicate, len(arguments))

    if arguments and not name:
        readable += f"({', '.join(map(str, arguments))})"
    return Atom(readable, bind_loop_variables(predicate), tuple(map(bind_loop_variables, arguments)), otherwise)


def _is_hashable(value: object) -> bool:
    try:
        hash(value)
    except TypeError:
        return False
    return True


def _check_arguments(predicate: FunctionType, given: int) -> None:
    code = predicate.__code__
    title = predicate.__name__
    parameters = code.co_varnames[: code.co_argcount]
    required = len(parameters) - len(predicate.__defaults__ or ())
    passed = 1 + given  # The model comes first.
    if required <= passed <= len(parameters):
        return
    if not parameters:
        raise UsageError(f"{title} has no parameter, but a predicate takes the model: write lambda m: ...")

    arguments = ""
    if len(parameters) > 1:
        arguments = f", arguments={(0,) * (len(parameters) - 1)}"
    raise UsageError(
        f"{title}({', '.join(parameters)}) needs a value for each parameter but the first: write atom(...{arguments})"
    )


def step(*names: str) -> Formula:
    """The next step has one of these names; false in a terminal state.

    names: each is a rule (``crash``), optionally with some of its arguments (``crash(i=0)``).

    Example, in a model::

        @temporal
        def takes_only_a_vacant_seat(self):
            return always(implies(step("take"), self.is_vacant))
    """
    if not names:
        raise UsageError("say which step: step('crash'), or step('lose', 'duplicate') for one of several")
    return StepAtom(OR.join(names))


def eventually(p: FormulaLike) -> Formula:
    """Every fair run reaches p.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def elects(self):
            return eventually(self.has_leader)
    """
    return Eventually(as_formula(p))


def always(p: FormulaLike) -> Formula:
    """p holds in every state of every fair run.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def keeps_a_majority(self):
            return always(self.majority_is_up)
    """
    return Always(as_formula(p))


def always_eventually(p: FormulaLike) -> Formula:
    """p is true infinitely often on every fair run.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def keeps_electing(self):
            return always_eventually(self.has_leader)
    """
    return Always(Eventually(as_formula(p)))


def eventually_always(p: FormulaLike) -> Formula:
    """p is eventually true forever on every fair run.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def settles(self):
            return eventually_always(self.has_leader)
    """
    return Eventually(Always(as_formula(p)))


def leads_to(p: FormulaLike, q: FormulaLike) -> Formula:
    """Whenever p holds, q holds then or later.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def fills_each_vacancy(self):
            return leads_to(self.is_vacant, self.has_leader)
    """
    return LeadsTo(as_formula(p), as_formula(q))


def until(p: FormulaLike, q: FormulaLike) -> Formula:
    """q eventually holds, and p holds in every state before that.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def waits_for_a_leader(self):
            return until(self.is_vacant, self.has_leader)
    """
    return Until(as_formula(p), as_formula(q))


def weak_until(p: FormulaLike, q: FormulaLike) -> Formula:
    """p holds in every state before q first holds; q need never hold.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def vacant_unless_taken(self):
            return weak_until(self.is_vacant, step("take"))
    """
    return WeakUntil(as_formula(p), as_formula(q))


def release(p: FormulaLike, q: FormulaLike) -> Formula:
    """q holds up to and including the first state in which p holds; p need never hold.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def vacant_until_taken(self):
            return release(step("take"), self.is_vacant)
    """
    return Release(as_formula(p), as_formula(q))


def next_(p: FormulaLike) -> Formula:
    """p holds in the next state; a terminal state is its own next state.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def taking_works(self):
            return always(implies(step("take"), next_(self.has_leader)))
    """
    return Next(as_formula(p))


def implies(p: FormulaLike, q: FormulaLike) -> Formula:
    """If p, then q.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def keeps_its_leader(self):
            return always(implies(self.has_leader, always(self.has_leader)))
    """
    return Implies(as_formula(p), as_formula(q))


_CONSTRUCTORS: dict[type[Formula], Callable[..., Formula]] = {
    Implies: implies,
    Next: next_,
    Eventually: eventually,
    Always: always,
    Until: until,
    WeakUntil: weak_until,
    Release: release,
    LeadsTo: leads_to,
}
"""The function as whose call each operator is printed."""


def recoverable(p: FormulaLike) -> Formula:
    """From every reachable state, a state with p is reachable (AG EF p).

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def can_always_elect(self):
            return recoverable(self.has_leader)
    """
    return AG(EF(p))


def EX(p: FormulaLike) -> Formula:
    """p holds in some next state.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def node_0_can_lead_at_once(self):
            return EX(atom(self.is_leader, arguments=(0,)))
    """
    return CtlFormula("E", "X", (as_formula(p),))


def EF(p: FormulaLike) -> Formula:
    """A state with p is reachable.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def node_0_can_lead(self):
            return EF(atom(self.is_leader, arguments=(0,)))
    """
    return CtlFormula("E", "F", (as_formula(p),))


def reachable_without_faults(p: FormulaLike) -> Formula:
    """A state with p is reachable by steps that are no faults."""
    return CtlFormula("E", "F", (as_formula(p),), avoids_faults=True)


def EG(p: FormulaLike) -> Formula:
    """p is true forever on some run.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def node_0_may_never_lead(self):
            return EG(~atom(self.is_leader, arguments=(0,)))
    """
    return CtlFormula("E", "G", (as_formula(p),))


def EU(p: FormulaLike, q: FormulaLike) -> Formula:
    """On some run, p holds until q does.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def node_0_can_lead_first(self):
            return EU(self.is_vacant, atom(self.is_leader, arguments=(0,)))
    """
    return CtlFormula("E", "U", (as_formula(p), as_formula(q)))


def AX(p: FormulaLike) -> Formula:
    """p holds in every next state.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def elects_at_once(self):
            return AX(self.has_leader)
    """
    return CtlFormula("A", "X", (as_formula(p),))


def AF(p: FormulaLike) -> Formula:
    """Every run, fair or not, reaches p.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def must_elect(self):
            return AF(self.has_leader)
    """
    return CtlFormula("A", "F", (as_formula(p),))


def AG(p: FormulaLike) -> Formula:
    """p is true in every reachable state.

    p: a predicate or a formula.

    Example, in a model::

        @temporal
        def never_loses_its_leader(self):
            return AG(implies(self.has_leader, AG(self.has_leader)))
    """
    return CtlFormula("A", "G", (as_formula(p),))


def AU(p: FormulaLike, q: FormulaLike) -> Formula:
    """On every run, fair or not, p holds until q does.

    p, q: predicates or formulas.

    Example, in a model::

        @temporal
        def must_fill_the_seat(self):
            return AU(self.is_vacant, self.has_leader)
    """
    return CtlFormula("A", "U", (as_formula(p), as_formula(q)))


def is_ltl(formula: Formula) -> bool:
    """Return whether the formula contains an LTL operator or a step atom."""
    return any(isinstance(part, (LtlUnary, LtlBinary, StepAtom)) for part in formula.walk())


def is_ctl(formula: Formula) -> bool:
    """Return whether the formula contains a CTL operator; raise ``UsageError`` if it mixes LTL and CTL."""
    ctl_parts = [part for part in formula.walk() if isinstance(part, CtlFormula)]
    if ctl_parts and is_ltl(formula):
        raise UsageError(
            f"{formula} mixes linear and branching time, which has no procedure here: state the part about all "
            f"fair runs (eventually, leads_to, step) and the part about what can happen ({ctl_parts[0]}) "
            "as two properties"
        )
    return bool(ctl_parts)


def is_reachability_only(formula: Formula) -> bool:
    """Return whether all CTL operators are EF, AG or EU, which self-loops cannot affect."""
    allowed = {("E", "F"), ("A", "G"), ("E", "U")}
    return all((part.path, part.operator) in allowed for part in formula.walk() if isinstance(part, CtlFormula))


def avoids_faults(formula: Formula) -> bool:
    return any(isinstance(part, CtlFormula) and part.avoids_faults for part in formula.walk())


def is_propositional(formula: Formula) -> bool:
    return not is_ltl(formula) and not is_ctl(formula)


def atoms_of(formula: Formula) -> dict[str, Atom]:
    """Return the formula's atoms by name; raise ``UsageError`` if two different predicates share a name."""
    atoms: dict[str, Atom] = {}
    for part in formula.walk():
        if isinstance(part, Atom) and atoms.setdefault(part.name, part) != part:
            raise UsageError(
                f"two different predicates are called '{part.name}': give one another name with atom(predicate, name)"
            )
    return atoms


def steps_of(formula: Formula) -> tuple[str, ...]:
    return tuple(dict.fromkeys(part.name for part in formula.walk() if isinstance(part, StepAtom)))
