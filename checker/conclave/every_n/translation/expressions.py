"""Expressions other than calls and reductions."""

from __future__ import annotations

from enum import Enum
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation import operators, variables
from conclave.every_n.translation.frames import merged
from conclave.every_n.translation.operators import (
    choose,
    is_plain,
    is_sequence,
    is_truth,
    number,
    of_member,
    term,
    truth,
)
from conclave.every_n.translation.places import SELF, Closure, Listed, Method, Place, Repeated, Untranslatable, all_of
from conclave.every_n.translation.records import Fields, OneOf, RecordKind
from conclave.every_n.translation.sets import typed
from conclave.every_n.translation.signature import Term, is_term, known, within
from conclave.every_n.translation.vocabulary import Variable
from conclave.frontend import core
from conclave.language.domains import Domain, Record
from conclave.language.params import Setting
from conclave.language.party import OneParty

if TYPE_CHECKING:
    from conclave.every_n.translation.execution import Execution

SMALL = 2
"""The smallest instances are on both sides of constants up to this one."""


def from_python(value: Any) -> Any:
    """What an object of the model's module or class stands for."""
    if type(value) in (tuple, list, range, set, frozenset) and len(value) <= 4096:
        if isinstance(value, set | frozenset):
            return OneOf(map(from_python, sorted(value, key=repr)))
        return (tuple if isinstance(value, tuple) else Listed)(map(from_python, value))
    return _Foreign(value) if isinstance(value, tuple) else value


class _Foreign:
    """An object that would be taken for something else."""

    def __init__(self, value: object) -> None:
        self.value = value


def local(run: Execution, node: core.Local) -> Any:
    """The value of a local name."""
    if node.name not in run.frame.names:
        raise Untranslatable("which may have no value here", "give it one before")
    found = run.frame.names[node.name]
    if isinstance(found, ModelMistake):
        raise found
    return found


def outer(run: Execution, node: core.Outer) -> Any:
    """The value of a name of the module."""
    try:
        return from_python(run.frame.function.outer(node.name))
    except KeyError:
        raise Untranslatable("which is not defined") from None


def attribute(run: Execution, node: core.Attribute) -> Any:
    """``base.name``."""
    name = node.name
    if isinstance(node.base, core.Super):
        order = run.vocabulary.cls.__mro__
        after = order[order.index(node.base.after) + 1 :] if node.base.after in order else ()
        found = next((vars(one)[name] for one in after if name in vars(one)), None)
        if run.evaluate(node.base.of) is not SELF or not isinstance(found, FunctionType | property | staticmethod):
            raise Untranslatable("which is no method")
        return _member(run, found)
    base = run.evaluate(node.base)
    if base is SELF:
        return _of_model(run, name)
    if isinstance(base, Place) and base.is_value and isinstance(base.kind, RecordKind):
        return variables.field(base, name)
    if isinstance(base, Place) and not base.is_value:
        return Method(place=base, name=name)
    base = run.loaded(base)
    if isinstance(base, Fields) and name in base.kind.fields:
        return typed(run, base.field(name), base.kind.fields[name])
    if isinstance(base, Enum) and name in ("value", "name"):
        return from_python(getattr(base, name))
    if isinstance(base, z3.DatatypeRef) and name == "value":
        return of_member(base, lambda member: member.value)
    if isinstance(base, ModuleType | type) and hasattr(base, name) and not isinstance(getattr(base, name), Domain):
        return from_python(getattr(base, name))
    raise Untranslatable


def _of_model(run: Execution, name: str) -> Any:
    """``self.name``."""
    vocabulary = run.vocabulary
    found, parameter = vocabulary.attribute(name), vocabulary.cls.declared_parameters.get(name)
    if isinstance(found, Variable):
        if run.is_declaration:
            raise Untranslatable("a variable in a declaration")
        return Place(found.leaves, found.kind)
    if isinstance(parameter, Setting):
        size = z3.simplify(run.kind(parameter.domain).high)
        if not z3.is_int_value(size):
            if len(set(found)) > 1:
                raise Untranslatable("which has a value for each of so many nodes", "give one value for all nodes")
            return Repeated(found[0], size)
    if found is None and not hasattr(vocabulary.cls, name):
        raise Untranslatable("which the class does not declare")
    if isinstance(found, Domain) and not isinstance(found, Record):
        return run.kind(found).low if isinstance(found, OneParty) else all_of(run.kind(found))
    return _member(run, found)


def _member(run: Execution, found: Any) -> Any:
    """What the model makes of something in the body of its class."""
    if isinstance(found, FunctionType):
        return Method(found)
    if isinstance(found, property) and isinstance(found.fget, FunctionType):
        return run.call(found.fget, [SELF])
    if isinstance(found, staticmethod):
        return found.__func__
    if hasattr(type(found), "__get__") and not isinstance(found, Record):
        raise Untranslatable
    return from_python(found)


def index(run: Execution, node: core.Index) -> Any:
    """``base[index]``."""
    base = run.evaluate(node.base)
    with run.unchanged(base):
        key = run.value(node.index)
    if isinstance(base, Place):
        return variables.under(run, base, key)
    if isinstance(base, Repeated):  # any other index is a model error
        number(key)
        return base.value
    if is_sequence(base) and base:
        key = number(key)
        if not is_term(key) and not -len(base) <= key < len(base):
            raise Untranslatable("which is not there")
        if not is_term(key):
            return base[key]
        return _looked_up(run, [(z3.Or(key == k, key == k - len(base)), one) for k, one in enumerate(base)])
    if type(base) is dict and base and all(map(is_plain, base)):
        return _looked_up(run, [(term(operators.equal(run, key, k)), from_python(one)) for k, one in base.items()])
    raise Untranslatable


def _looked_up(run: Execution, entries: list[tuple[Term, Any]]) -> Any:
    """The value whose condition is true; if none is, that is a model error."""
    found = entries[-1][1]
    for condition, value in entries[:-1]:
        found = choose(run, condition, value, found)
    return found


def display(run: Execution, node: core.Display) -> Any:
    """A tuple, a list or a set that is written out."""
    if node.kind == "dict":
        raise Untranslatable("a dict")
    return {"tuple": tuple, "list": Listed, "set": OneOf}[node.kind](run.operands(node.items))


def unary(run: Execution, node: core.Unary) -> Any:
    """An operator on one number."""
    value = number(run.value(node.operand))
    return {"+": value, "-": -value, "~": -value - 1}[node.operator]


def binary(run: Execution, node: core.Binary) -> Any:
    """An operator on two values."""
    left, right = run.operands([node.left, node.right])
    return operators.binary(run, node.operator, left, right)


def compare(run: Execution, node: core.Compare) -> Any:
    """A condition on two values."""
    left = run.evaluate(node.left)
    a = run.loaded(left)
    with run.unchanged(left):
        right = run.evaluate(node.right)
    if node.relation == "in" and isinstance(right, Place) and right.is_set:
        return variables.contains(run, right, a)
    b = run.loaded(right)
    if node.relation in _RELATIONS:
        found = _RELATIONS[node.relation](run, a, b)
    else:
        found = operators.in_order(run, node.relation, a, b)
    if is_term(found) and any(map(_has_large_constant, (a, b))):
        run.branch(node, found, is_code=False)
        run.branch(node, z3.Not(found), is_code=False)
    return found


_RELATIONS = {"==": operators.equal, "is": operators.identical, "in": operators.is_in}


def _has_large_constant(value: Any) -> bool:
    if isinstance(value, tuple):
        return any(map(_has_large_constant, value))
    if is_term(value):
        return any(z3.is_int_value(one) and abs(one.as_long()) > SMALL for one in within(value))
    return type(value) is int and abs(value) > SMALL


def junction(run: Execution, node: core.Junction) -> Any:
    """``and`` or ``or``: each operand is evaluated on the path on which none before it decides."""
    values: list[Any] = []
    goes_on: list[Term] = []
    skipped: list[tuple[Term, dict[str, Any]]] = []
    for k, operand in enumerate(node.operands):
        if goes_on:
            skipped.append((goes_on[-1], dict(run.frame.names)))
        with run.where(*goes_on):
            if goes_on:
                run.branch(operand)
            value = run.value(operand)
        if k == len(node.operands) - 1 and not is_truth(value):
            values.append(value)
            break
        is_true = truth(run, value)
        if known(is_true) is None:
            values.append(value)
            goes_on.append(is_true if node.is_and else z3.Not(is_true))
        elif known(is_true) is not node.is_and or k == len(node.operands) - 1:
            values.append(known(is_true) if is_truth(value) else value)
            break
    for condition, names in reversed(skipped):
        run.frame.names = merged(run, condition, run.frame.names, names, node)
    return _first_decisive(run, node.is_and, values, goes_on)


def _first_decisive(run: Execution, is_and: bool, values: list[Any], goes_on: list[Term]) -> Any:
    """goes_on: for each value but a last one that is known to decide, when the next is asked."""
    if all(map(is_truth, values)):
        if values[-1] is (not is_and) or len(values) == 1:
            return values[-1]
        return (z3.And if is_and else z3.Or)([one for one in values if is_term(one)])
    found = values[-1]
    for condition, value in reversed(list(zip(goes_on, values[:-1], strict=False))):
        found = choose(run, condition, found, value)
    return found


def conditional(run: Execution, node: core.Conditional) -> Any:
    """``then if condition else otherwise``."""
    condition, frame = run.condition(node.condition), run.frame
    if (is_true := known(condition)) is not None:
        return run.value(node.then if is_true else node.otherwise)
    names, ends = frame.names, []
    for taken, arm in ((condition, node.then), (z3.Not(condition), node.otherwise)):
        frame.names = dict(names)
        with run.where(taken):
            run.branch(arm)
            ends.append((run.value(arm), frame.names))
    (one, first), (other, second) = ends
    frame.names = merged(run, condition, first, second, node)
    return choose(run, condition, one, other)


def let(run: Execution, node: core.Let) -> Any:
    """``name := value``."""
    value = run.value(node.value)
    run.frame.names[node.name] = value
    return run.value(node.result)


def closure(run: Execution, node: core.Lambda) -> Closure:
    """An inner function. It may read only those names around it that keep the value which they have here."""
    inner, around = node.function, run.frame.function
    defaults = dict(
        zip((name for name, _ in node.defaults), run.operands([one for _, one in node.defaults]), strict=True)
    )
    read = {one.name for one in inner.nodes if isinstance(one, core.Local)} - inner.local_names
    assigned = [name for one in around.nodes if _assigns(one) for name in _assigned_by(one)]
    if any(assigned.count(name) + (name in around.parameters) > 1 for name in read):
        raise Untranslatable("which reads a name that is assigned more than once", "pass it as an argument")
    return Closure(inner, defaults, {name: value for name, value in run.frame.names.items() if name in read})


def _assigns(node: core.Node) -> bool:
    return isinstance(node, core.Assign | core.Update | core.For | core.Let)


def _assigned_by(node: Any) -> list[str]:
    """The names that a node assigns itself."""
    if isinstance(node, core.Let):
        return [node.name]
    return list(core.assigned(core.Assign(node.at, core.Constant(node.at, None), node.target)))
