"""Symbolic execution of a model's Python: calls. Functions of the model are inlined."""

from __future__ import annotations

import ast
import inspect
from types import FunctionType
from typing import TYPE_CHECKING, Any

from conclave.base.errors import ModelMistake
from conclave.compiler import networks, operations, reductions, subscripts
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import (
    Method,
    NetworkReference,
    SelfReference,
    Static,
    Value,
    scalar_index,
    truth,
)
from conclave.frontend.source import is_foreign, source_of
from conclave.language import types
from conclave.language.domains import Record
from conclave.language.model import Model

if TYPE_CHECKING:
    from conclave.compiler.evaluate import Evaluator, Frame

_IN_TRACE = "remove it: the trace shows every step, and what it changes"

_REMEDIES = {
    "print": _IN_TRACE,
    "sorted": "use min or max over a generator, or loop over a domain in its order",
    "list": "use a tuple for constants, a Set, Bag or Fifo for collections",
    "tuple": "write the elements: (a, b)",
    "dict": "use a Record or a Map",
    "enumerate": "loop over the domain, and index with what it visits",
    "zip": "loop over the domain, and index both with what it visits",
    "reversed": "loop over range(high, low, -1)",
    "map": "use any, all, sum, min or max over a generator",
    "filter": "use any, all, sum, min or max over a generator with if",
    "ever": "ever(...) is about earlier states, which a state does not store: use --engine every-n",
    "pow": "multiply",
    "divmod": "use // and %",
    "round": "use whole numbers only",
    "float": "use whole numbers only",
    "str": "rules do not compute text: remove it",
    "isinstance": "types are known: compare with None, or with a member of an enum",
    "getattr": "write the attribute: self.name",
    "setattr": "write the assignment: self.name = ...",
    "hasattr": "every variable that is declared exists",
    "type": "types are known: compare with None, or with a member of an enum",
    "next": "use min or max over a generator, or any",
    "id": "compare values with ==",
    "hash": "compare values with ==",
}


def call(run: Evaluator, node: ast.Call, frame: Frame) -> Any:
    """The value of a call."""
    if isinstance(node.func, ast.Name) and node.func.id == "super":
        return _parent(run, node, frame)
    function = run.evaluate(node.func, frame)
    if isinstance(function, Static):
        found = _of_static(run, function, node, frame)
        if found is not None:
            return found
    elif isinstance(function, Method):
        if isinstance(function.receiver, NetworkReference):
            return networks.operation(run, function, node, frame)
        if isinstance(function.receiver, Static):
            reductions.count_arguments(run, node, frame, 1, 2)
            key, *otherwise = [run.value(arg, frame) for arg in node.args]
            return subscripts.look_up(
                run, function.receiver.value, key, otherwise[0] if otherwise else Static(None), node, frame
            )
        if function.function is None:
            return operations.operation(run, function, node, frame)
        if function.function is Model.disconnect:
            return networks.disconnect(run, node, frame)
        if function.function is Model.is_up:
            reductions.count_arguments(run, node, frame, 1)
            which = run.value(node.args[0], frame)
            if run.model.party_type is not None:
                which = run.present(which, "None is not a node that could be up", node, frame)
            if not isinstance(which, Value):
                raise run.refuse("is_up of nobody", "name a node or a party: self.is_up(self.store)", node, frame)
            return truth(is_up(run, which, node, frame))
        plain, named = run.arguments_of(node, frame)
        return inline(run, function, plain, named, node, frame)
    raise _refuse(run, function, node, frame)


def _parent(run: Evaluator, node: ast.Call, frame: Frame) -> SelfReference:
    """``super()``: the model as the classes see it after the one in whose body the method was written."""
    source = frame.source
    if node.args:
        raise run.refuse("super with arguments", "write super(), or call a method of another name", node, frame)
    if source.written_in is None or not isinstance(frame.names.get(source.parameters[0]), SelfReference):
        raise run.refuse("super() outside of a method of the model", "call the method by its name", node, frame)
    if source.written_in not in type(run.model).__mro__:
        name = source.written_in.__name__
        raise run.refuse(
            f"super() in a method of {name}, which is no base of {type(run.model).__name__}",
            f"inherit from {name}, or write the method anew",
            node,
            frame,
        )
    return SelfReference(source.written_in)


def _refuse(run: Evaluator, function: Any, node: ast.Call, frame: Frame) -> ModelMistake:
    """A call of something that is no function of the model."""
    name = ast.unparse(node.func)
    remedy = _REMEDIES.get(
        name, "call methods of the model, functions of its module, or any, all, sum, min, max, len, abs"
    )
    module = getattr(function.value, "__module__", None) if isinstance(function, Static) else None
    if module == "random" or name.startswith("random.") or ".random." in name:
        remedy = "draw a parameter of the rule: @rule(i=Node, x=Uniform(Range(6)))"
    elif module == "time" or name.startswith("datetime."):
        remedy = "time passes by itself: declare a Timer, and ask whether it has run out"
    elif module == "logging" or name.startswith("logging."):
        remedy = _IN_TRACE
    elif name.split(".")[0] in ("np", "numpy", "math"):
        remedy = "models compute with the language alone: write out what you need as a method"
    return run.refuse(f"a call of {name}, which is no function of the model", remedy, node, frame)


def _of_static(run: Evaluator, function: Static, node: ast.Call, frame: Frame) -> Any:
    """A call of something that is known while compiling; None if that cannot be called."""
    inside = function.value
    if isinstance(inside, types.RecordType):
        return operations.make_record(run, inside, node, frame)
    if isinstance(inside, Record):
        raise run.refuse("a record made outside of the model", "write self.Message(...)", node, frame)
    if run.enum_of(function) is not None:
        return operations.member_of_value(run, inside, node, frame)
    special = reductions.SPECIAL.get(inside) if inspect.isroutine(inside) or isinstance(inside, type) else None
    if special is not None:
        return special(run, node, frame)
    if not isinstance(inside, FunctionType):
        return None
    if is_foreign(inside, type(run.model)):
        return None
    plain, named = run.arguments_of(node, frame)
    return inline(run, Method(inside.__name__, None, inside), plain, named, node, frame)


def inline(run: Evaluator, method: Method, plain: list[Any], named: dict[str, Any], node: ast.AST, frame: Frame) -> Any:
    """The value of a call of a function of the model or its module."""
    assert method.function is not None
    if isinstance(method.receiver, SelfReference):
        plain = [SelfReference(), *plain]
    return run.call(method.function, plain, named, run.position(node, frame))


def is_up(run: Evaluator, which: Value, node: ast.AST | None, frame: Frame | None) -> Expr:
    """Whether a node or another party takes steps and gets messages; see ``Model.is_up``."""
    of, terms = run.model.party_type, run.terms
    if of is None or not isinstance(which.type, types.IntType):
        return _asked(run, "is_alive", [which], node, frame)
    is_party = networks.is_within(run, of, which)
    as_party = terms.narrow(which.leaf, of.least, of.most)
    party_up = run.under(is_party, lambda: _party_is_up(run, of, as_party))
    node_up = run.under(terms.not_(is_party), lambda: _asked(run, "is_alive", [which], node, frame))
    return terms.or_(terms.and_(is_party, party_up), terms.and_(terms.not_(is_party), node_up))


def _party_is_up(run: Evaluator, of: types.IntType, party: Expr) -> Expr:
    """Whether a party that is no node is up."""
    place = run.context.cells.places.get("party_is_up")
    if place is None:
        return run.terms.true
    up: Value = run.rvalue(subscripts.element(run, place, scalar_index(run.terms, of, party)))
    return up.leaf


def never_returns(run: Evaluator, which: Value) -> Expr:
    """Whether a node is down for good, in a model that can tell."""
    return _asked(run, "never_returns", [which], None, None)


def stands_still(run: Evaluator, which: Value, may_hang: bool) -> Expr:
    """Whether a node takes no step though it is up: what ``is_paused`` says where the model has it.

    may_hang: of steps that may hang by themselves, ``is_hung`` says so, too.
    """
    names = [name for name in ("is_paused", *(["is_hung"] if may_hang else [])) if hasattr(type(run.model), name)]
    return run.terms.or_(*(_asked(run, name, [which], None, None) for name in names))


def gets_through(run: Evaluator, source: Value, target: Value, node: ast.AST, frame: Frame) -> Expr:
    """Whether a message gets on its way: the target is up, and ``reaches`` says so where the model has it."""
    up = is_up(run, target, node, frame)
    return run.terms.and_(up, _asked(run, "reaches", [source, target], node, frame))


def _asked(run: Evaluator, name: str, of: list[Value], node: ast.AST | None, frame: Frame | None) -> Expr:
    """What a method of the model says that the environment asks; true where it has none such."""
    function = getattr(type(run.model), name, None)
    if function is None:
        return run.terms.true
    position = run.position(node, frame) if node is not None and frame is not None else None
    effects = run.context.effects
    result = run.call(function, [SelfReference(), *of], {}, position)
    source = source_of(function)
    place = source.position(source.tree)
    if run.context.effects != effects:
        raise ModelMistake(
            f"{name} may change the state or disable the step",
            "the environment calls it: compute without assigning",
            place,
        )
    if not isinstance(result, Value) or not isinstance(result.type, types.BoolType):
        raise ModelMistake(
            f"{name} does not always return a truth value", "return a comparison, any(...) or all(...)", place
        )
    return result.leaf
