"""Translates expressions other than calls and reductions.

There is a function for each kind of expression in the core language, which ``translator.py`` calls through its table
``NODES``. The result is a Python value if that is known, and otherwise a Z3 term or one of ``symbolic_values.py``. A
state variable evaluates to a ``Place``, which is not read until its value is needed.

This module keeps Python's order of evaluation: an operand of ``and``, ``or`` or a conditional is translated under the
condition that Python reaches it. What operators do with values is in ``operators.py``.
"""

from dataclasses import replace
from enum import Enum
from functools import partial, reduce
from types import FunctionType, ModuleType
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation import objects, operators, symbolic_values, variables
from conclave.engines.every_n.translation.dicts import DICT_METHODS, QUERIES, listed_dict
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.formulas import subterms
from conclave.engines.every_n.translation.frames import merge_names
from conclave.engines.every_n.translation.kinds import declared_value
from conclave.engines.every_n.translation.least import element_at
from conclave.engines.every_n.translation.objects import from_python
from conclave.engines.every_n.translation.operators import (
    choose,
    is_boolean,
    is_sequence,
    number,
    truth,
)
from conclave.engines.every_n.translation.records import RecordKind, RecordValue, SetLiteral, as_tuple, is_object
from conclave.engines.every_n.translation.sequences import WHAT_WORKS, is_open_sequence
from conclave.engines.every_n.translation.sets import record_element_kind
from conclave.engines.every_n.translation.signature import Term, as_bool, is_term, members_of
from conclave.engines.every_n.translation.symbolic_values import (
    SELF,
    Closure,
    DictValue,
    Image,
    Method,
    Place,
    Repeated,
    Untranslatable,
)
from conclave.engines.every_n.translation.vocabulary import StateVariable
from conclave.language.data.domains import Anything, Domain, Record
from conclave.language.data.expressions import Expression
from conclave.language.params import PerNodeParameter
from conclave.language.party import OneParty
from conclave.semantics.frontend import core
from conclave.semantics.frontend.classes import is_type_form

MAX_SMALL_CONSTANT = 2
"""The smallest instances already reach both outcomes of a comparison with a constant up to this value."""


def local(ctx: Evaluator, node: core.Local) -> Any:
    if node.name not in ctx.frame.names:
        raise Untranslatable("which may have no value here", "give it one before")
    value = ctx.frame.names[node.name]
    if isinstance(value, ModelMistake):
        raise value
    return objects.narrow(ctx, value)


def outer(ctx: Evaluator, node: core.Outer) -> Any:
    try:
        return from_python(ctx.frame.function.outer(node.name))
    except KeyError:
        raise Untranslatable("which is not defined") from None


def attribute(ctx: Evaluator, node: core.Attribute) -> Any:
    name = node.name
    if isinstance(node.base, core.Super):
        return _super_attribute(ctx, node.base, name)

    base = ctx.evaluate(node.base)
    if base is SELF:
        return _self_attribute(ctx, name)
    record = base.kind if isinstance(base, Place) and base.is_value else None
    if isinstance(record, RecordKind) and name in record.fields and not record.variants:
        return variables.field(base, record, name)
    if isinstance(record, RecordKind) and name == "copy" and record.cls is None:
        return Method(place=base, name=name)
    if isinstance(base, Place) and not base.is_value:
        if name in QUERIES and base.snapshot is None:  # the method keeps the value that it was bound to
            base = replace(base, snapshot=variables.snapshot(ctx, base))
        return Method(place=base, name=name)

    return _value_attribute(ctx, ctx.load(base), name)


def _super_attribute(ctx: Evaluator, base: core.Super, name: str) -> Any:
    mro = ctx.vocabulary.cls.__mro__
    bases = mro[mro.index(base.after) + 1 :] if base.after in mro else ()
    member = next((vars(cls)[name] for cls in bases if name in vars(cls)), None)
    if ctx.evaluate(base.of) is not SELF or not isinstance(member, FunctionType | property | staticmethod):
        raise Untranslatable("which is no method")
    return _bind_member(ctx, member)


def _value_attribute(ctx: Evaluator, base: Any, name: str) -> Any:
    """Return an attribute of a value, as opposed to one of the model or of a state variable."""
    if is_open_sequence(base):
        raise Untranslatable(remedy=WHAT_WORKS)
    if is_object(base):
        return objects.attribute(ctx, base, name)
    if isinstance(base, RecordValue) and name in base.kind.fields:
        return record_element_kind(ctx, base.field(name), base.kind.fields[name])

    if isinstance(base, Enum) and name in ("value", "name"):
        return from_python(getattr(base, name))
    if isinstance(base, z3.DatatypeRef) and name in ("value", "name") and isinstance(members_of(base.sort())[-1], Enum):
        return operators.map_member(base, lambda member: from_python(getattr(member, name, None)), skips_none=True)

    if isinstance(base, ModuleType | type) and hasattr(base, name) and not isinstance(getattr(base, name), Domain):
        return from_python(getattr(base, name))
    if name == "count" and isinstance(getattr(base, "contains", None), symbolic_values.OnLink):
        return Method(name=name, receiver=base)
    if isinstance(base, DictValue) and name in DICT_METHODS:
        return Method(name=name, receiver=base)
    if isinstance(base, tuple | symbolic_values.SymbolicCollection | Image | DictValue):
        raise Untranslatable(remedy="build the collection with a comprehension, and combine sets with |, & and -")
    raise Untranslatable


def _self_attribute(ctx: Evaluator, name: str) -> Any:
    vocabulary = ctx.vocabulary
    member = vocabulary.attribute(name)
    parameter = vocabulary.cls.declared_parameters.get(name)

    if isinstance(member, StateVariable):
        if ctx.is_declaration:
            raise Untranslatable("a variable in a declaration")
        return Place(member.leaves, member.kind)

    if isinstance(parameter, PerNodeParameter):
        size = z3.simplify(ctx.kind(parameter.domain).high)
        if not z3.is_int_value(size):
            if len(set(member)) > 1:
                raise Untranslatable("which has a value for each of so many nodes", "give one value for all nodes")
            return Repeated(member[0], size)

    if member is None and not hasattr(vocabulary.cls, name):
        raise Untranslatable("which the class does not declare")
    if isinstance(member, Domain) and not isinstance(member, Record):
        if isinstance(member, OneParty):
            return ctx.kind(member).low
        return symbolic_values.all_of(ctx.kind(member))
    return _bind_member(ctx, member)


def _bind_member(ctx: Evaluator, member: Any) -> Any:
    """Apply the descriptor protocol to a member of the model's class."""
    if isinstance(member, FunctionType):
        return Method(member)
    if isinstance(member, property) and isinstance(member.fget, FunctionType):
        return ctx.call(member.fget, [SELF])
    if isinstance(member, staticmethod):
        return member.__func__
    if isinstance(member, Expression) and (value := declared_value(ctx, member)) is not Anything:
        return value if is_term(value) else from_python(value)
    if hasattr(type(member), "__get__") and not isinstance(member, Record):
        raise Untranslatable
    return from_python(member)


def index(ctx: Evaluator, node: core.Index) -> Any:
    base = ctx.evaluate(node.base)
    with ctx.forbid_changes(base):
        key = ctx.value(node.index)
    if isinstance(base, Place) and not base.is_value:
        return variables.subscript(ctx, base, key)

    base = as_tuple(ctx.load(base))
    if isinstance(base, Repeated):  # any other index is a model error
        number(key)  # refuses a key that is no number
        return base.value
    if is_sequence(base) and base:
        key = number(key)
        if not is_term(key) and not -len(base) <= key < len(base):
            raise Untranslatable("which is not there")
        if not is_term(key):
            return base[key]
        # A negative index counts from the end.
        return operators.select(ctx, [(z3.Or(key == k, key == k - len(base)), item) for k, item in enumerate(base)])

    if is_open_sequence(base):
        if type(key) is not int or key != 0:
            raise Untranslatable("which is not the first element", WHAT_WORKS)
        return base.field("first")
    if isinstance(base, symbolic_values.SymbolicCollection | Image):
        return element_at(ctx, base, key)
    if type(base) is dict:
        base = listed_dict(ctx, [(listed, from_python(item)) for listed, item in base.items()])
    if isinstance(base, DictValue):
        return base.lookup(key)
    if isinstance(base, type):
        return _class_item(base, key)
    raise Untranslatable


def _class_item(cls: Any, key: Any) -> Any:
    """Translate the subscript of a class, such as ``Role["LEADER"]`` or ``Box[int]``."""
    parts = key if type(key) is tuple else (key,)
    if not all(isinstance(part, str) or is_type_form(part) for part in parts):
        raise Untranslatable("whose index is neither a constant name nor a type")
    try:
        return from_python(cls[key])
    except LookupError, TypeError:
        raise Untranslatable("which fails") from None


def display(ctx: Evaluator, node: core.CollectionLiteral) -> Any:
    if node.kind == "dict":
        return listed_dict(ctx, ctx.operands(node.items))
    if node.kind != "set" and any(isinstance(item, core.Spread) for item in node.items):
        return _with_spreads(ctx, node)
    return {"tuple": tuple, "list": symbolic_values.ListValue, "set": SetLiteral}[node.kind](ctx.operands(node.items))


def _with_spreads(ctx: Evaluator, node: core.CollectionLiteral) -> Any:
    """Translate a display such as ``(*ids, i)`` as a concatenation."""
    values = ctx.operands([item.value if isinstance(item, core.Spread) else item for item in node.items])
    pieces = []
    for item, value in zip(node.items, values, strict=True):
        pieces.append(as_tuple(value) if isinstance(item, core.Spread) else symbolic_values.ListValue([value]))

    result = reduce(partial(operators.concatenate, ctx), pieces)
    if is_sequence(result):
        return tuple(result) if node.kind == "tuple" else symbolic_values.ListValue(result)
    if isinstance(result, symbolic_values.SymbolicCollection) and not result.is_set:
        return replace(result, is_list=node.kind == "list")
    if not is_open_sequence(result):
        raise Untranslatable
    return result


def unary(ctx: Evaluator, node: core.Unary) -> Any:
    value = number(ctx.value(node.operand))
    return {"+": value, "-": -value, "~": -value - 1}[node.operator]


def binary(ctx: Evaluator, node: core.Binary) -> Any:
    left, right = ctx.operands([node.left, node.right])
    return operators.binary(ctx, node.operator, left, right)


def compare(ctx: Evaluator, node: core.Compare) -> Any:
    left = ctx.evaluate(node.left)
    a = ctx.load(left)
    if node.relation == "in":
        ctx.order_free.add(node.right)
    with ctx.forbid_changes(left):
        right = ctx.evaluate(node.right)

    if node.relation == "in" and isinstance(right, Place) and right.is_set:
        return variables.contains(ctx, right, a)
    b = ctx.load(right)
    if node.relation in _RELATIONS:
        result = _RELATIONS[node.relation](ctx, a, b)
    else:
        result = operators.compare_order(ctx, node.relation, a, b)

    # Small instances may never reach one outcome, so validation has to cover each of them as a branch.
    if is_term(result) and any(map(_has_large_constant, (a, b))):
        ctx.branch(node, result, is_code=False)
        ctx.branch(node, z3.Not(result), is_code=False)
    return result


_RELATIONS = {"==": operators.equal, "is": operators.identical, "in": operators.is_in}


def _has_large_constant(value: Any) -> bool:
    if isinstance(value, tuple):
        return any(map(_has_large_constant, value))
    if is_term(value):
        return any(z3.is_int_value(part) and abs(part.as_long()) > MAX_SMALL_CONSTANT for part in subterms(value))
    return type(value) is int and abs(value) > MAX_SMALL_CONSTANT


def junction(ctx: Evaluator, node: core.Junction) -> Any:
    """Translate ``and`` or ``or`` with short-circuit evaluation."""
    values: list[Any] = []
    continues: list[Term] = []
    skipped: list[tuple[Term, dict[str, Any]]] = []

    for k, operand in enumerate(node.operands):
        if continues:
            skipped.append((continues[-1], dict(ctx.frame.names)))
        with ctx.assuming(*continues):
            if continues:
                ctx.branch(operand)
            value = ctx.value(operand)

        if k == len(node.operands) - 1 and not is_boolean(value):
            values.append(value)
            break
        is_true = truth(ctx, value)
        if as_bool(is_true) is None:
            values.append(value)
            continues.append(is_true if node.is_and else z3.Not(is_true))
        elif as_bool(is_true) is not node.is_and or k == len(node.operands) - 1:
            values.append(as_bool(is_true) if is_boolean(value) else value)
            break

    # An operand may assign a name with ``:=``, which keeps its old value if the operand is skipped.
    for condition, names in reversed(skipped):
        ctx.frame.names = merge_names(ctx, condition, ctx.frame.names, names, node)
    return _first_decisive(ctx, node.is_and, values, continues)


def _first_decisive(ctx: Evaluator, is_and: bool, values: list[Any], continues: list[Term]) -> Any:
    """Return the first operand that decides. ``continues`` has the condition for evaluating each next operand."""
    if all(map(is_boolean, values)):
        if values[-1] is (not is_and) or len(values) == 1:
            return values[-1]
        combine = z3.And if is_and else z3.Or
        return combine([value for value in values if is_term(value)])

    result = values[-1]
    for condition, value in reversed(list(zip(continues, values[:-1], strict=False))):
        result = choose(ctx, condition, result, value)
    return result


def conditional(ctx: Evaluator, node: core.Conditional) -> Any:
    condition = ctx.condition(node.condition)
    frame = ctx.frame
    if (is_true := as_bool(condition)) is not None:
        return ctx.value(node.then if is_true else node.otherwise)

    names = frame.names
    arms = []
    for taken, arm in ((condition, node.then), (z3.Not(condition), node.otherwise)):
        frame.names = dict(names)
        with ctx.assuming(taken):
            ctx.branch(arm)
            arms.append((ctx.value(arm), frame.names))

    (if_true, true_names), (if_false, false_names) = arms
    frame.names = merge_names(ctx, condition, true_names, false_names, node)
    return choose(ctx, condition, if_true, if_false)


def let(ctx: Evaluator, node: core.Let) -> Any:
    value = ctx.value(node.value)
    ctx.frame.names[node.name] = value
    return ctx.value(node.result)


def closure(ctx: Evaluator, node: core.Lambda) -> Closure:
    """Translate an inner function. It may capture only names that are assigned once."""
    inner = node.function
    enclosing = ctx.frame.function
    values = ctx.operands([value for _, value in node.defaults])
    defaults = {name: value for (name, _), value in zip(node.defaults, values, strict=True)}

    read = {child.name for child in inner.nodes if isinstance(child, core.Local)} - inner.local_names
    # The closure captures values, where Python captures variables. The two agree if a name is assigned once.
    assigned = [name for child in enclosing.nodes for name in _assigned_by(child)]
    if any(assigned.count(name) + (name in enclosing.parameters) > 1 for name in read):
        raise Untranslatable("which reads a name that is assigned more than once", "pass it as an argument")
    return Closure(inner, defaults, {name: value for name, value in ctx.frame.names.items() if name in read})


def _assigned_by(node: core.Node) -> list[str]:
    if isinstance(node, core.Assign | core.Update | core.For):
        return list(core.assigned(core.Assign(node.at, core.Constant(node.at, None), node.target)))
    return [node.name] if isinstance(node, core.Let) else []
