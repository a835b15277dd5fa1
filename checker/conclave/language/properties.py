"""Properties: what must hold, in which states it is asked, and what must hold of runs.

A property of states is a function of the model that returns a truth value; a decorator says in which reachable
states it is asked (``in_every_state``, ``when_quiescent``, ``when_stuck``). A temporal property is a function of the
model, with its parameters known, that returns a formula about runs (``temporal``). Note that ``always`` is an
operator of formulas (``conclave.language.formula``), not a decorator.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, redirect_stdout
from dataclasses import dataclass
from enum import Enum
from typing import Any, TypeVar, overload

from conclave.base.errors import ConclaveError, ModelMistake
from conclave.language.formula import Formula, Method, formula, is_branching
from conclave.language.formula_depth import not_too_deep
from conclave.language.marks import TEMPORAL, mark_of, put_mark
from conclave.language.model import Model, Rule, position_of
from conclave.language.rules import RuleKind

F = TypeVar("F", bound=Callable[..., bool])
G = TypeVar("G", bound=Callable[..., Any])


class Scope(Enum):
    """In which reachable states a property is asked."""

    ALWAYS = "always"
    QUIESCENT = "quiescent"
    STUCK = "stuck"


SCOPE = "__conclave_scope__"


def is_asked_beside(rule: Rule, scope: Scope) -> bool:
    """Whether a property of this scope is asked where the rule has a step.

    A message that may never come keeps nobody waiting: the state is as if the step were not there.
    """
    return scope is Scope.ALWAYS or rule.may_never_come or (scope is Scope.QUIESCENT and rule.kind is RuleKind.FAULT)


def in_every_state(function: F) -> F:
    """The property must hold in every reachable state."""
    setattr(function, SCOPE, Scope.ALWAYS)
    return function


def when_quiescent(function: F) -> F:
    """The property must hold in every quiescent state: a reachable one in which only faults are enabled."""
    setattr(function, SCOPE, Scope.QUIESCENT)
    return function


def when_stuck(function: F) -> F:
    """The property must hold in every terminal state: a reachable one in which no step is enabled."""
    setattr(function, SCOPE, Scope.STUCK)
    return function


TOLD_BY = "__conclave_told_by__"
LACKING = "__conclave_lacking__"


def told_by(teller: Callable[[Any], str]) -> Callable[[F], F]:
    """Say of a property of states how to tell a state that violates it: a function of the model that returns words."""

    def mark(function: F) -> F:
        setattr(function, TOLD_BY, teller)
        return function

    return mark


@dataclass(frozen=True)
class Lacking:
    """What a model lacks in which no state could violate a property: ``what``, in words.

    is_left_out: whether the property is not asked there; otherwise it holds, and is reported as vacuous.
    """

    what: str
    is_left_out: bool = False


def empty_where(what: str, is_left_out: bool = False) -> Callable[[F], F]:
    """Say of a property of states what is lacking where no state could violate it: see ``Lacking``."""

    def mark(function: F) -> F:
        setattr(function, LACKING, Lacking(what, is_left_out))
        return function

    return mark


@dataclass(frozen=True)
class Property:
    """A named predicate over the states of a model: a function of the model that returns a truth value.

    is_witness: the author asks for a state in which it is false, so that the verdict is the opposite one.
    is_about_steps: it says that all steps out of the state are allowed; see ``runs/step_properties.py``.
    """

    name: str
    scope: Scope
    function: Callable[[Any], bool]
    is_witness: bool = False
    is_about_steps: bool = False

    @property
    def is_plain(self) -> bool:
        """Whether it is just what its function says of each state; an engine that knows no other kind says unknown."""
        return not self.is_witness and not self.is_about_steps

    @property
    def told_by(self) -> Callable[[Any], str] | None:
        """What tells a state that violates the property in words, if anything does."""
        teller: Callable[[Any], str] | None = getattr(self.function, TOLD_BY, None)
        return teller

    @property
    def lacking(self) -> Lacking | None:
        """What is lacking where no state could violate the property, if it says so."""
        lacking: Lacking | None = getattr(self.function, LACKING, None)
        return lacking

    @property
    def doc(self) -> str:
        """What the property means, from its docstring."""
        return inspect.getdoc(self.function) or ""


def no_model_error(m: Any) -> bool:
    """No step leaves the range of a variable, overfills a link, or fails in another way."""
    return True


NO_MODEL_ERROR = Property("no model error", Scope.ALWAYS, no_model_error)
"""True of every state: what is left of it is that no step is a fault, which is checked along with every property."""


@dataclass(frozen=True)
class LeftOut:
    """What a temporal property returns instead of a formula if there is nothing to check, and why."""

    reason: str


def forgets_nothing(model: Model) -> bool:
    """Whether a network of the model loses, duplicates and reorders messages without bound."""
    return any(links.forgets_nothing for links in model.networks.values())


def left_out(reason: str) -> LeftOut:
    """The property is not checked with these parameters: ``left_out("no node can crash")``."""
    return LeftOut(reason)


@dataclass(frozen=True)
class Telling:
    """How a temporal property is reported; see ``temporal``."""

    otherwise: str = ""
    told_by: Callable[[Any], str] | None = None
    witness: Callable[[Any], Any] | None = None
    lacking: str = ""


@overload
def temporal(function: G, /) -> G: ...
@overload
def temporal(
    *,
    otherwise: str = "",
    told_by: Callable[[Any], str] | None = None,
    witness: Callable[[Any], Any] | None = None,
    lacking: str = "",
) -> Callable[[G], G]: ...
def temporal(*bare: Any, **telling: Any) -> Any:
    """A property of runs: a function of the model, or a method, that returns a formula::

        @temporal
        def ends(self) -> Formula:
            '''Every fair run elects a leader.'''
            return eventually(self.somebody_leads)

    It is called once, with the parameters of the model known, but for no state in particular: predicates go into the
    formula as functions and are not called. ``left_out(reason)`` in place of a formula says that there is nothing to
    ask with these parameters.

    otherwise: what is wrong with a run that violates it, such as "no live node leads". told_by: a function of the
    model that tells a reader in words what to look at in a state. witness: a function of the model that returns a
    formula about one moment (predicates and steps, no operators of time); if no moment of any run is such, the
    property says nothing, and is reported as vacuous, with ``lacking`` as the reason.
    """
    if bare and (len(bare) > 1 or telling or not hasattr(bare[0], "__code__")):
        raise ModelMistake("@temporal is put on a function", "write @temporal, or @temporal(otherwise='...')")

    def decorate(function: G) -> G:
        return put_mark(function, TEMPORAL, Telling(**telling))

    return decorate(bare[0]) if bare else decorate


@dataclass(frozen=True)
class TemporalProperty:
    """A named property of the runs of a model: a function of the model that returns a formula."""

    name: str
    function: Callable[[Any], Any]
    telling: Telling = Telling()

    @property
    def doc(self) -> str:
        """What the property means, from its docstring."""
        return inspect.getdoc(self.function) or ""

    def formula(self, model: Model) -> Formula | LeftOut:
        """The formula for a bound model, or why it is not asked; ``ModelMistake`` where there is none to be had."""
        made = self._made(self.function, model)
        if isinstance(made, Formula) and is_branching(made) and forgets_nothing(model):
            return left_out("what is reachable depends on which messages are permanently lost, which is unknown")
        return made

    def witness(self, model: Model) -> Formula | None:
        """What must be true at some moment of some run lest the property be empty; None for nothing."""
        if self.telling.witness is None:
            return None
        made = self._made(self.telling.witness, model)
        return None if isinstance(made, LeftOut) else made

    def _made(self, function: Callable[[Any], Any], model: Model) -> Formula | LeftOut:
        place = position_of(function)
        try:
            with redirect_stdout(sys.stderr), model.in_no_state(), _methods_in_formulas(model):
                made = function(model)
            return made if isinstance(made, LeftOut) else not_too_deep(formula(made))
        except ModelMistake:
            raise
        except ConclaveError as problem:
            raise ModelMistake(f"the property {self.name}: {problem}", "", place) from None
        except Exception as problem:
            raise ModelMistake(
                f"the property {self.name} raised {type(problem).__name__}: {problem}",
                "return a formula, such as eventually(self.somebody_leads), with predicates that are not called",
                place,
            ) from None


@contextmanager
def _methods_in_formulas(model: Model) -> Iterator[None]:
    """While the block runs, methods of the model combine to formulas; Python's ``and`` would take one for true."""
    names = [name for name in dir(type(model)) if not hasattr(Model, name)]
    functions = {name: function for name in names if inspect.isfunction(function := getattr(type(model), name))}
    model.__dict__.update({name: Method(model, function) for name, function in functions.items()})
    try:
        yield
    finally:
        for name in functions:
            del model.__dict__[name]


def invariants_of(model: Model) -> list[Property]:
    """The properties that the model itself carries (methods marked ``@invariant``)."""
    return _in_every_state(model, model.invariant_names)


def lemmas_of(model: Model) -> list[Property]:
    """What the model states of itself for proofs (methods marked ``@lemma``)."""
    return _in_every_state(model, model.lemma_names)


def _in_every_state(model: Model, names: Sequence[str]) -> list[Property]:
    return [Property(name.replace("_", " "), Scope.ALWAYS, getattr(type(model), name)) for name in names]


def properties_in(module: Any) -> list[Property]:
    """The properties of states that a module defines, in order."""
    return [
        Property(name.replace("_", " "), getattr(value, SCOPE), value)
        for name, value in vars(module).items()
        if callable(value) and hasattr(value, SCOPE) and value.__module__ == module.__name__
    ]


def temporal_in(module: Any) -> list[TemporalProperty]:
    """The temporal properties that a module defines, in order."""
    return [
        TemporalProperty(name.replace("_", " "), value, getattr(value, TEMPORAL))
        for name, value in vars(module).items()
        if callable(value) and hasattr(value, TEMPORAL) and value.__module__ == module.__name__
    ]


def temporal_of(model: Model) -> list[TemporalProperty]:
    """The temporal properties that the model itself carries (methods marked ``@temporal``), base classes first."""
    found = []
    for name in model.temporal_names:
        mark = mark_of(type(model), name)
        assert mark is not None
        found.append(TemporalProperty(name.replace("_", " "), getattr(type(model), name), mark[1]))
    return found
