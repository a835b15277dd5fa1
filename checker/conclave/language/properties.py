"""State, step and temporal properties, their decorators, and their discovery in models and modules.

A state property is a Boolean function of the model. A decorator selects the reachable states in which it is checked:
``in_every_state``, ``when_quiescent`` or ``when_stuck``. A temporal property (``temporal``) is a function of the bound
model that returns a formula. ``always`` is an operator in ``conclave.language.formulas.formula``, not a decorator.
"""

import inspect
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, redirect_stdout
from dataclasses import dataclass
from enum import Enum
from typing import Any, overload

from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.base.stack import raise_recursion_limit
from conclave.language.classes.marks import (
    REACHABLE,
    REFINES,
    STEP_PROPERTY,
    TEMPORAL,
    mark_value,
    marked_names,
    put_mark,
)
from conclave.language.diagnostics.arity import check_takes_model
from conclave.language.diagnostics.source_positions import mistake_here
from conclave.language.formulas.formula import Formula, MethodAtom, as_formula, is_ctl
from conclave.language.model import Model, Rule, position_of
from conclave.language.rules import RuleKind

MAX_DEPTH = 1000

SUPERSEDED = " (0.8)"
"""Ends the name of a property of ``specs/superseded.py``."""

NEGATION = "__conclave_negation__"
"""Attribute in which a generated goal stores its negation, since compiled code cannot call the checker's functions."""


class Scope(Enum):
    """The reachable states in which a property is checked."""

    ALWAYS = "always"
    QUIESCENT = "quiescent"
    STUCK = "stuck"


SCOPE = "__conclave_scope__"


def is_checked_if_enabled(rule: Rule, scope: Scope) -> bool:
    """Return whether a property of this scope is checked in states in which ``rule`` is enabled.

    Optional deliveries on monotonic networks do not count as enabled steps.
    """
    is_fault = rule.kind is RuleKind.FAULT
    return scope is Scope.ALWAYS or rule.is_delivery_optional or (scope is Scope.QUIESCENT and is_fault)


def in_every_state[F: Callable[..., bool]](function: F) -> F:
    """The property must hold in every reachable state."""
    return _marking(SCOPE, Scope.ALWAYS)(function)


def when_quiescent[F: Callable[..., bool]](function: F) -> F:
    """The property must hold in every quiescent state: a reachable one in which only faults are enabled."""
    return _marking(SCOPE, Scope.QUIESCENT)(function)


def when_stuck[F: Callable[..., bool]](function: F) -> F:
    """The property must hold in every terminal state: a reachable one in which no step is enabled."""
    return _marking(SCOPE, Scope.STUCK)(function)


def _marking[F: Callable[..., bool]](attribute: str, value: object) -> Callable[[F], F]:
    def mark(function: F) -> F:
        setattr(function, attribute, value)
        return function

    return mark


DESCRIBER = "__conclave_told_by__"
VACUITY = "__conclave_lacking__"


def told_by[F: Callable[..., bool]](teller: Callable[[Any], str]) -> Callable[[F], F]:
    """Give a state property a function of the model that describes a violating state."""
    check_takes_model(teller)
    return _marking(DESCRIBER, teller)


@dataclass(frozen=True)
class Vacuity:
    """Explains why a property cannot be violated in some models.

    missing: describes the feature that such a model lacks.
    is_left_out: whether the property is then not checked, rather than reported as vacuous.
    """

    missing: str
    is_left_out: bool = False


def empty_where[F: Callable[..., bool]](what: str, is_left_out: bool = False) -> Callable[[F], F]:
    """Declare what a model lacks if no state could violate this state property; see ``Vacuity``."""
    return _marking(VACUITY, Vacuity(what, is_left_out))


@dataclass(frozen=True)
class Property:
    """A named state predicate: a Boolean function of the model.

    is_witness: the goal is a state in which the predicate is false, so the verdict is inverted.
    is_about_steps: the predicate states that all outgoing steps are allowed; see
    ``semantics/traces/step_properties.py``.
    """

    name: str
    scope: Scope
    function: Callable[[Any], bool]
    is_witness: bool = False
    is_about_steps: bool = False

    @property
    def is_plain(self) -> bool:
        """Whether this is an ordinary state property. Engines that support no other kind report unknown."""
        return not self.is_witness and not self.is_about_steps

    @property
    def needs_end_state(self) -> bool:
        """Whether it is vacuous unless some quiescent or terminal state is reachable."""
        return self.scope is not Scope.ALWAYS and self.function is not no_deadlock

    @property
    def told_by(self) -> Callable[[Any], str] | None:
        describer: Callable[[Any], str] | None = getattr(self.function, DESCRIBER, None)
        return describer

    @property
    def lacking(self) -> Vacuity | None:
        lacking: Vacuity | None = getattr(self.function, VACUITY, None)
        return lacking

    @property
    def doc(self) -> str:
        return inspect.getdoc(self.function) or ""


def no_model_error(m: Any) -> bool:
    """No step leaves the range of a variable, overfills a link, or fails in another way."""
    return True


NO_MODEL_ERROR = Property("no model error", Scope.ALWAYS, no_model_error)
"""A trivial invariant. Checking it still finds model errors, since every check looks for those."""


@told_by(lambda m: "no step is enabled")
def no_deadlock(m: Any) -> bool:
    """Some step is enabled in every reachable state."""
    return False


NO_DEADLOCK = Property("no deadlock", Scope.STUCK, no_deadlock)
"""Every terminal state violates it. Many models end by design, so it is checked only if it is named or claimed."""


@dataclass(frozen=True)
class LeftOut:
    """Returned by a temporal property instead of a formula if there is nothing to check, with the reason.

    reason: the text that the output shows. ``left_out(reason)`` returns the same.

    Example, in a model::

        @temporal
        def elects(self):
            if self.crashes:
                return LeftOut("all nodes may crash")
            return eventually(self.has_leader)
    """

    reason: str


def forgets_nothing(model: Model) -> bool:
    """Return whether some network loses, duplicates and reorders messages without bound."""
    return any(links.is_monotonic for links in model.networks.values())


def left_out(reason: str) -> LeftOut:
    """The property is not checked with these parameters: ``left_out("no message can be lost")``.

    reason: why there is nothing to check. A ``@temporal`` method returns the result in place of a formula.

    Example, in a model::

        @temporal
        def elects(self):
            if self.crashes:
                return left_out("all nodes may crash")
            return eventually(self.has_leader)
    """
    return LeftOut(reason)


@dataclass(frozen=True)
class ReportHints:
    """The arguments of ``temporal`` that control how a property is reported."""

    otherwise: str | Callable[[Any], str] = ""
    told_by: Callable[[Any], str] | None = None
    witness: Callable[[Any], Any] | None = None
    lacking: str | Callable[[Any], str] = ""

    def problem(self, model: Model) -> str:
        return self.otherwise(model) if callable(self.otherwise) else self.otherwise

    def vacuity(self, model: Model) -> str:
        return self.lacking(model) if callable(self.lacking) else self.lacking


@overload
def temporal[G: Callable[..., Any]](function: G, /) -> G: ...
@overload
def temporal[G: Callable[..., Any]](
    *,
    otherwise: str | Callable[[Any], str] = "",
    told_by: Callable[[Any], str] | None = None,
    witness: Callable[[Any], Any] | None = None,
    lacking: str | Callable[[Any], str] = "",
) -> Callable[[G], G]: ...
def temporal(*bare: Any, **telling: Any) -> Any:
    """A property of runs: a function of the model, or a method, that returns a formula.

    It is called once, on the bound model but in no particular state, so pass predicates without calling them. Return
    ``left_out(reason)`` if there is nothing to check with these parameters.

    otherwise: describes what is wrong with a violating run, such as "no live node leads".
    told_by: a function of the model that describes the relevant part of a state.
    witness: a function of the model that returns a formula over predicates and steps, without temporal operators. If it
        holds at no position of any run, the property is reported as vacuous.
    lacking: the reason that is reported in that case. Like ``otherwise``, it is a text or a function of the model.

    Example, in a model::

        @temporal(otherwise="no node ever leads")
        def elects(self):
            return eventually(self.has_leader)
    """
    if bare and (len(bare) > 1 or telling or not hasattr(bare[0], "__code__")):
        raise ModelMistake("@temporal is put on a function", "write @temporal, or @temporal(otherwise='...')")
    check_takes_model(telling.get("told_by"), "told_by=")

    def decorate[G: Callable[..., Any]](function: G) -> G:
        return put_mark(function, TEMPORAL, ReportHints(**telling))

    return decorate(bare[0]) if bare else decorate


@dataclass(frozen=True)
class TemporalProperty:
    """A property of runs, whose ``function`` returns the formula for a bound model."""

    name: str
    function: Callable[[Any], Any]
    hints: ReportHints = ReportHints()
    is_almost_sure: bool = False
    """Whether the formula is claimed with probability 1 under every fair scheduler, rather than of every fair run."""

    @property
    def doc(self) -> str:
        return inspect.getdoc(self.function) or ""

    def formula(self, model: Model) -> Formula | LeftOut:
        """Return the formula for a bound model, or why it is not checked; raise ``ModelMistake`` if it is invalid."""
        result = self._build(self.function, model)
        if isinstance(result, Formula) and is_ctl(result) and forgets_nothing(model):
            return left_out("what is reachable depends on which messages are permanently lost, which is unknown")
        if isinstance(result, Formula) and not self.function.__module__.startswith("conclave.specs."):
            from conclave.language.timeouts.settling import once_timing_settles

            return once_timing_settles(model.rules, result)  # the standard properties assume that of all faults
        return result

    def witness(self, model: Model) -> Formula | None:
        """Return the formula that must hold somewhere for the property not to be vacuous, if there is one."""
        if self.hints.witness is None:
            return None
        result = self._build(self.hints.witness, model)
        return None if isinstance(result, LeftOut) else result

    def _build(self, function: Callable[[Any], Any], model: Model) -> Formula | LeftOut:
        check_takes_model(function)
        position = position_of(function)
        try:
            with redirect_stdout(sys.stderr), model.in_no_state(), _methods_in_formulas(model):
                result = function(model)
            if isinstance(result, LeftOut):
                return result
            formula = check_depth(as_formula(result))
            if hasattr(model, "__views__") and not function.__module__.startswith("conclave.specs."):
                from conclave.language.faults.upgrade_steps import in_all_versions

                return in_all_versions(model, formula)
            return formula
        except ModelMistake:
            raise
        except ConclaveError as error:
            raise ModelMistake(f"the property {self.name}: {error}", "", position) from None
        except Exception as error:
            problem = f"the property {self.name} raised {type(error).__name__}: {error}"
            remedy = "return a formula, such as eventually(self.somebody_leads), with predicates that are not called"
            raise ModelMistake(problem, remedy, position) from None


@contextmanager
def _methods_in_formulas(model: Model) -> Iterator[None]:
    """Within the block, make the model's methods formula operands, so that ``and`` cannot treat one as true."""
    names = [name for name in dir(type(model)) if not hasattr(Model, name)]
    functions = {name: function for name in names if inspect.isfunction(function := getattr(type(model), name))}
    hidden = {name: vars(model)[name] for name in functions if name in vars(model)}
    model.__dict__.update({name: MethodAtom(model, function) for name, function in functions.items()})
    try:
        yield
    finally:
        for name in functions:
            del model.__dict__[name]
        model.__dict__.update(hidden)


def invariants_of(model: Model) -> list[Property]:
    return _as_invariants(model, model.invariant_names)


def lemmas_of(model: Model) -> list[Property]:
    return _as_invariants(model, model.lemma_names)


def _as_invariants(model: Model, names: Sequence[str]) -> list[Property]:
    return [Property(name.replace("_", " "), Scope.ALWAYS, getattr(type(model), name)) for name in names]


def properties_in(module: Any) -> list[Property]:
    """Return the state properties that a module defines, in order."""
    return [
        Property(name.replace("_", " "), getattr(value, SCOPE), value)
        for name, value in vars(module).items()
        if callable(value) and hasattr(value, SCOPE) and value.__module__ == module.__name__
    ]


def temporal_in(module: Any) -> list[TemporalProperty]:
    """Return the temporal properties that a module defines, in order."""
    return [
        TemporalProperty(name.replace("_", " "), value, getattr(value, TEMPORAL))
        for name, value in vars(module).items()
        if callable(value) and hasattr(value, TEMPORAL) and value.__module__ == module.__name__
    ]


def temporal_of(model: Model) -> list[TemporalProperty]:
    """Return the model's ``@temporal`` methods as properties, those of base classes first."""
    cls = type(model)
    names = model.temporal_names
    return [TemporalProperty(name.replace("_", " "), getattr(cls, name), mark_value(cls, name)) for name in names]


def _distinct_parts(formulas: list[Formula]) -> list[Formula]:
    """Return the operands of the formulas. A shared one appears once, or else the levels could grow exponentially."""
    return list({id(part): part for formula in formulas for part in formula.parts}.values())


def check_depth(formula: Formula) -> Formula:
    """Return ``formula`` after raising the recursion limit for it; raise ``UsageError`` if it is too deep."""
    level = [formula]
    depth = 0
    while level := _distinct_parts(level):
        depth += 1
        if depth > MAX_DEPTH:
            raise UsageError(
                f"the formula nests more than {MAX_DEPTH} operators; "
                "count steps in a variable, and join conditions on states in a method"
            )

    if depth > MAX_DEPTH // 10:
        raise_recursion_limit()
    return formula


def reachable[G: Callable[..., Any]](function: G) -> G:
    """A property that holds if some run reaches a state in which the method returns True; a shortest one is shown.

    Example, in a model::

        @reachable
        def last_node_leads(self):
            return self.leads[self.n - 1]
    """
    return put_mark(function, REACHABLE, True)


def witnesses_of(model: Model) -> list[Property]:
    """Return, for each ``@reachable`` method, the invariant whose counterexample is a witness."""
    goals = {name.replace("_", " "): getattr(type(model), name) for name in marked_names(type(model), REACHABLE)}
    return [Property(name, Scope.ALWAYS, _negate(goal), is_witness=True) for name, goal in goals.items()]


def _negate(goal: Callable[[Any], bool]) -> Callable[[Any], bool]:
    if NEGATION in vars(goal):
        return vars(goal)[NEGATION]  # type: ignore[no-any-return]

    check_takes_model(goal)

    def is_elsewhere(model: Any) -> bool:
        return not goal(model)

    is_elsewhere.__doc__ = goal.__doc__
    return is_elsewhere


def step_property[G: Callable[..., Any]](function: G) -> G:
    """A property of every step: a method in which ``self`` is the state before it and ``after`` the state after.

    Example, in a model::

        @step_property
        def leaders_stay(self, after):
            return all(after.leads[i] for i in self.Node if self.leads[i])
    """
    marked = put_mark(function, STEP_PROPERTY, True)
    if function.__code__.co_argcount != 2:
        remedy = f"write def {function.__name__}(self, after): return after.x >= self.x"
        raise mistake_here(f"{function.__name__} does not take the state after the step", remedy)
    return marked


@dataclass(frozen=True)
class Abstraction:
    """The abstract model of a refinement, with its explicitly given parameters."""

    model: type[Model]
    parameters: Mapping[str, Any]


def refines[G: Callable[..., Any]](abstract: type[Model], /, **parameters: Any) -> Callable[[G], G]:
    """The property that each step is a step of the model ``abstract``, or stutters in it.

    The method is the refinement mapping: it returns a dict of values for the variables of ``abstract``. Omitted
    variables and parameters take the values of their namesakes. Fairness is not compared.

    abstract: the class of the more abstract model, which may not use ``within``.
    parameters: values for parameters of ``abstract``.

    Example::

        class Lock(Model):
            is_held = Var(bool)

            @rule
            def acquire(self):
                when(not self.is_held)
                self.is_held = True

        class SeatAsLock(Seat):
            @refines(Lock)
            def is_a_lock(self):
                return {"is_held": self.has_leader()}
    """
    if not (isinstance(abstract, type) and issubclass(abstract, Model)):
        raise mistake_here("@refines takes the class of the more abstract model", "write @refines(Lock)")
    for name in parameters.keys() - abstract.declared_parameters.keys():
        listed = ", ".join(abstract.declared_parameters) or "none"
        raise mistake_here(f"{abstract.__name__} has no parameter {name}", f"its parameters: {listed}")
    return lambda function: put_mark(function, REFINES, Abstraction(abstract, parameters))


def abstractions_of(model: type[Model]) -> dict[str, Abstraction]:
    """Return the models that ``model`` refines, by the name of the mapping method."""
    return {name: mark_value(model, name) for name in marked_names(model, REFINES)}
