"""The artificial limits of a search of actors, in the user's terms. ``programs/cutoffs.py`` adds those of programs."""

import ast
import inspect
from collections.abc import Iterator, Mapping
from copy import deepcopy
from typing import Any

from conclave.base.numerals import plural
from conclave.base.syntax import definition_of
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind, cutoff_while
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Verdict
from conclave.systems.actors.actor import Actor, overrides
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.process import REQUEST_NUMBERS

_MAX_CONDITION = 70
"""Characters. A longer condition would bury the other limits on a verdict's line."""


def horizon_cutoffs(model: ActorSystem, proof: Verdict, last_moment: str) -> Iterator[Cutoff]:
    """A search only tells that some bound has cut off a step. The tables also tell whether ``is_within`` has."""
    kinds = {limit.kind for limit in proof.limits if limit.is_horizon}
    behavior = model._tables.behavior
    classes = behavior.config.classes
    # A copy that ignores the bound proves nothing beyond it: its number may also end a range, as in range(LAST + 1).
    bounded = behavior.beyond_bound if kinds or behavior.config.is_widened else set()
    if kinds == {LimitKind.WITHIN} and not bounded and not model.room:  # the search could not tell
        bounded = {cls for cls in classes if overrides(cls, "is_within")}
    for cls in (cls for cls in dict.fromkeys(classes) if cls in bounded):
        yield cutoff_while(CutoffKind.WITHIN, _describe_bound(cls, behavior))

    if LimitKind.LAST_TICK in kinds:
        yield Cutoff(CutoffKind.LAST_TICK, f"up to {last_moment}")
    if kinds and model.room:
        yield Cutoff(CutoffKind.WITHIN, f"with at most {plural(model.room, 'message')} on a link")


def request_cutoffs(behavior: Behavior) -> Iterator[Cutoff]:
    if behavior.reuses_request_numbers:
        yield Cutoff(CutoffKind.ENVIRONMENT, f"if no reply is {REQUEST_NUMBERS} requests late")


def _describe_bound(cls: type[Actor], behavior: Behavior) -> str:
    config = behavior.config
    owner = "" if cls is config.classes[0] else f" in {cls.__name__}"
    condition = _condition_of(cls, config.values)
    if condition is not None and len(condition) <= _MAX_CONDITION:
        return condition + owner

    term = max(local.term for local in behavior.states.values())
    return f"is_within() is true{owner}" + (f" (highest term: {term})" if term else "")


def _condition_of(cls: type[Actor], parameters: Mapping[str, Any]) -> str | None:
    """Return the expression of an ``is_within`` that is a single ``return``."""
    method = inspect.unwrap(cls.is_within)
    match definition_of(method):
        case ast.FunctionDef(body=[ast.Return(ast.expr() as result)]):
            pass
        case ast.FunctionDef(body=[ast.Expr(ast.Constant()), ast.Return(ast.expr() as result)]):
            pass
        case _:
            return None
    return ast.unparse(_Numbers(cls, parameters, method).visit(deepcopy(result)))


class _Numbers(ast.NodeTransformer):
    """Turns ``self.term <= self.max_term`` into ``term <= 3``."""

    def __init__(self, cls: type[Actor], parameters: Mapping[str, Any], method: Any) -> None:
        variables = inspect.getclosurevars(method)
        # A name in lower case may be a variable, of which this would be only the initial value.
        self._names = {name: value for name, value in variables.globals.items() if name.isupper()}
        self._names |= variables.nonlocals
        self._attributes = {name: getattr(cls, name) for name in dir(cls) if name.isupper()}
        self._attributes |= {name: value for name, value in parameters.items() if hasattr(cls, name)}

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return _number_or(self._names.get(node.id), node)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        match node.value:
            case ast.Name("self"):
                return _number_or(self._attributes.get(node.attr), ast.Name(node.attr))
        return self.generic_visit(node)


def _number_or(value: Any, name: ast.Name) -> ast.expr:
    return ast.Constant(value) if type(value) in (int, float) else name
