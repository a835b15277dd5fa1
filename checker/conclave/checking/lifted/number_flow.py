"""Guesses which slots of a model hold numbers that are only compared with each other, copied and increased.

Expressions that exchange values are unified, as in Steensgaard's analysis. A collection stands for its elements, and a
field is known by its name alone. The result is only a guess: the compiler refuses a counter that is used otherwise.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import reduce
from types import FunctionType
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.language.classes.bytecode import function_of
from conclave.language.data.data_types import field_names, is_record_class
from conclave.language.data.domains import Integer, Range, Record
from conclave.language.data.lifted_bounds import range_size_name, slot_name
from conclave.language.model import Model
from conclave.semantics.frontend import core
from conclave.semantics.frontend.lowering import lower

_STORING = ("add", "append", "appendleft", "count", "discard", "extend", "insert", "remove", "send", "update")
"""The methods of collections and networks whose last argument is an element."""
_RETURNING = ("between", "copy", "get", "pop", "popleft", "values")
_MESSAGE = 3
"""The place of the message among the parameters of a rule on messages."""


@dataclass(eq=False)
class Flow:
    """Values that are copied to each other, or compared.

    slots: the names of the slots that hold them; for a ``Range``, the name of its size.
    is_plain: whether they meet a constant, or an operator that a counter lacks.
    is_bounded: whether ``within`` reads them.
    is_omitted: whether a record is made without them. The field is then 0, which no counter can express.
    items: if they are tuples, the flow of each place.
    """

    slots: list[str] = field(default_factory=list)
    is_plain: bool = False
    is_increased: bool = False
    is_bounded: bool = False
    is_omitted: bool = False
    items: dict[int, Flow] = field(default_factory=dict)
    merged_into: Flow | None = None

    @property
    def root(self) -> Flow:
        flow = self
        while flow.merged_into is not None:
            flow = flow.merged_into
        return flow

    def unify(self, other: Flow) -> Flow:
        kept = self.root
        dropped = other.root
        if kept is dropped:
            return kept
        dropped.merged_into = kept
        kept.slots += dropped.slots
        kept.is_plain |= dropped.is_plain
        kept.is_increased |= dropped.is_increased
        kept.is_bounded |= dropped.is_bounded
        kept.is_omitted |= dropped.is_omitted
        for place, item in list(dropped.items.items()):
            kept.root.items.setdefault(place, item).unify(item)
        return kept.root


def countable_flows(model: Model, ranges: Iterable[str]) -> list[Flow]:
    """Return the flows that may become counters. ``ranges``: the size names of the ranges that may be replaced."""
    analysis = _Analysis(model, set(ranges))
    flows = dict.fromkeys(flow.root for flow in analysis.slots)
    return [flow for flow in flows if flow.is_increased and not flow.is_plain]


def bounds_only_counters(model: Model, ranges: Iterable[str]) -> bool:
    """Return whether all growing numbers that ``within`` reads may become counters."""
    flows = (flow.root for flow in _Analysis(model, set(ranges)).slots)
    return not any(flow.is_plain for flow in flows if flow.is_bounded and flow.is_increased)


def bounds_only_increased(model: Model) -> bool:
    """Return whether each stored number that ``within`` reads grows by addition, and so is among ``bounded_slots``."""
    flows = (flow.root for flow in _Analysis(model, set()).slots)
    return all(flow.is_increased for flow in flows if flow.is_bounded)


def bounded_slots(model: Model) -> set[str]:
    """Return the variables and fields with the growing numbers that ``within`` reads."""
    flows = {name: flow.root for name, flow in _Analysis(model, set()).flows.items() if isinstance(name, str)}
    return {name for name, flow in flows.items() if flow.is_bounded and flow.is_increased}


def largest_bound(model: Model) -> int | None:
    """Return the largest limit in any ``within``; None unless each is a constant upper limit."""
    limits = _Analysis(model, set()).limits
    return max(limits) if {*map(type, limits)} == {int} else None


class _Scope(NamedTuple):
    function: core.Function
    is_in_bound: bool = False


class _Analysis:
    def __init__(self, model: Model, ranges: set[str]) -> None:
        self._model = model
        self._ranges = ranges
        self.flows = defaultdict[Hashable, Flow](Flow)
        """By the name of a variable or field, by function and local name, or by scope for the result."""
        self._visited: set[_Scope] = set()
        self._subscripts: list[tuple[Flow, int, Flow]] = []
        """Each ``base[k]`` with its result. Whether the base is a tuple is known only at the end."""
        self.slots: list[Flow] = []
        self.limits: list[Any] = []

        for name, declaration in model.declared_variables.items():
            self._declare(declaration, name, self.flows[name])
        for rule in model.rules:
            for function in _lowered([rule.function, *self._methods(rule.name)]):
                self._visit(_Scope(function))
                if rule.network is not None and len(function.parameters) > _MESSAGE:
                    self.flows[function, function.parameters[_MESSAGE]].unify(self.flows[rule.network])
        for base, place, result in self._subscripts:
            base.root.items.get(place, base).unify(result)

    def _declare(self, declaration: Any, slot: str, flow: Flow) -> None:
        if declaration is Integer:
            self.slots.append(flow.unify(Flow([slot])))
        elif isinstance(declaration, Range):
            name = range_size_name(self._model, declaration)
            shared = self.flows[declaration].unify(Flow([name], is_plain=name not in self._ranges))
            self.slots.append(flow.unify(shared))
        elif isinstance(declaration, Record):
            for name, part in declaration.fields.items():
                inner = slot_name(slot, name)
                if name.isdigit():
                    flow.root.items.setdefault(int(name), Flow()).unify(self.flows[inner])
                self._declare(part, inner, self.flows[inner])
        elif hasattr(declaration, "carries"):
            self._declare(declaration.carries, slot, flow)
        elif hasattr(declaration, "of"):
            self._declare(declaration.of, slot, flow)

    def _methods(self, name: str) -> list[Any]:
        return [vars(base).get(name) for base in type(self._model).__mro__]

    def _visit(self, scope: _Scope) -> None:
        if scope not in self._visited:
            self._visited.add(scope)
            self._walk(scope.function.body, scope)

    def _walk(self, parts: Iterable[Any], scope: _Scope) -> None:
        for part in parts:
            if isinstance(part, tuple):
                self._walk(part, scope)
            elif isinstance(part, core.Node):
                self._flow(part, scope)

    def _flow(self, node: core.Node, scope: _Scope) -> Flow:
        flow = self._evaluate(node, scope)
        flow.root.is_bounded |= scope.is_in_bound
        return flow

    def _upper_limits(self, condition: core.Node, scope: _Scope) -> list[object]:
        match condition:
            case core.Truth(value=inner):
                return self._upper_limits(inner, scope)
            case core.Junction(operands=operands):
                return [limit for operand in operands for limit in self._upper_limits(operand, scope)]
            case core.Compare(relation="<" | "<=", left=number, right=limit) if not isinstance(number, core.Binary):
                return [self._constant(limit, scope)]
        return [None]

    def _constant(self, node: core.Node, scope: _Scope) -> object:
        match node:
            case core.Constant(value=value):
                return value
            case core.Outer():
                return _outer(node, scope)
            case core.Attribute(name=name):
                return self._model.parameters.get(name, getattr(type(self._model), name, None))
        return None

    def _evaluate(self, node: core.Node, scope: _Scope) -> Flow:
        match node:
            case core.Constant(value=value):
                return Flow(is_plain=type(value) is int)
            case core.Outer():
                return Flow(is_plain=type(_outer(node, scope)) is int)
            case core.Local(name=name):
                return self.flows[scope.function, name]
            case core.Attribute(base=base) if _is_model(base, scope) and type(self._constant(node, scope)) is int:
                return Flow(is_plain=True)
            case core.Attribute(base=base, name=name):
                self._flow(base, scope)
                return self.flows[name]
            case core.Index(base=base, index=core.Constant(value=int(place))):
                result = Flow()
                self._subscripts.append((self._flow(base, scope), place, result))
                return result
            case core.Index(base=base, index=index):
                self._flow(index, scope._replace(is_in_bound=False)).root.is_plain = True
                return self._flow(base, scope)
            case core.CollectionLiteral(kind="tuple", items=items) | core.Unpack(targets=items):
                return Flow(items={place: self._flow(item, scope) for place, item in enumerate(items)})
            case core.CollectionLiteral(kind="list" | "set", items=items) | core.Junction(operands=items):
                return self._unified(items, scope)
            case core.Slice(base=inner) | core.Spread(value=inner):
                return self._flow(inner, scope)
            case core.Binary() | core.Compare() if scope.is_in_bound:
                self._walk([node.left, node.right], scope)
                return Flow()
            case core.Binary(operator=operator, left=left, right=right):
                return self._operation(operator, self._flow(left, scope), self._flow(right, scope))
            case core.Update(operator=operator, target=target, value=value):
                flow = self._flow(target, scope)
                return flow.unify(self._operation(operator, flow, self._flow(value, scope)))
            case core.Compare(relation="in", left=left, right=right):
                self._flow(left, scope).unify(self._elements(right, scope))
                return Flow()
            case core.Assign(target=core.Local(name=name), value=value) if name in scope.function.locals_of_bounds:
                self._flow(value, scope._replace(is_in_bound=True))
                return Flow()
            case core.Compare(left=left, right=right) | core.Assign(target=left, value=right):
                self._unified([left, right], scope)
                return Flow()
            case core.Conditional(condition=condition, then=then, otherwise=otherwise):
                self._flow(condition, scope)
                return self._unified([then, otherwise], scope)
            case core.Let(name=name, value=value, result=inner):
                self.flows[scope.function, name].unify(self._flow(value, scope))
                return self._flow(inner, scope)
            case core.For(target=target, over=over) | core.Clause(target=target, over=over):
                self._flow(target, scope).unify(self._elements(over, scope))
            case core.Generator(clauses=clauses, element=element):
                self._walk(clauses, scope)
                return self._flow(element, scope)
            case core.Reduce(kind=kind, over=over, default=default):
                elements = self._elements(over, scope)
                if kind in ("any", "all", "sum"):
                    return Flow(is_plain=kind == "sum")
                return elements if default is None else elements.unify(self._flow(default, scope))
            case core.Return(value=value):
                return self.flows[scope].unify(self._flow(value, scope))
            case core.Builtin(name="within", arguments=arguments):
                self._walk(arguments, scope._replace(is_in_bound=True))
                self.limits += [limit for condition in arguments for limit in self._upper_limits(condition, scope)]
                return Flow()
            case core.Builtin(name="len" | "range" | "abs" | "int", arguments=arguments):
                self._walk(arguments, scope)
                return Flow(is_plain=True)
            case core.Call():
                return self._call(node, scope)
            case core.Lambda():
                return Flow()
        self._walk(vars(node).values(), scope)
        return Flow()

    def _unified(self, nodes: Iterable[core.Node], scope: _Scope) -> Flow:
        return reduce(Flow.unify, (self._flow(node, scope) for node in nodes), Flow())

    def _elements(self, collection: core.Expression, scope: _Scope) -> Flow:
        if isinstance(collection, core.CollectionLiteral):
            return self._unified(collection.items, scope)
        return self._flow(collection, scope)

    def _operation(self, operator: str, left: Flow, right: Flow) -> Flow:
        if operator == "+":
            increased = right if left.root.is_plain else left
            increased.root.is_increased = True
            return increased
        if operator == "-":
            left.unify(right)
        else:
            left.root.is_plain = True
            right.root.is_plain = True
        return Flow(is_plain=True)

    def _call(self, call: core.Call, scope: _Scope) -> Flow:
        arguments = [self._flow(argument, scope) for argument in call.arguments]
        keywords = {name: self._flow(value, scope) for name, value in call.keywords}
        match call.callee:
            case core.Outer():
                return self._apply([_outer(call.callee, scope)], arguments, keywords, scope)
            case core.Attribute(base=base, name=name) if _is_model(base, scope):
                return self._apply(self._methods(name), arguments, keywords, scope)
            case core.Attribute(base=base, name=name):
                collection = self._flow(base, scope)
                if name in _STORING and arguments:
                    collection.unify(arguments[-1])
                if name == "items":
                    return Flow(items={1: collection})
                return collection if name in _RETURNING else Flow()
        return Flow()

    def _apply(self, callees: list[Any], arguments: list[Flow], keywords: Mapping[str, Flow], scope: _Scope) -> Flow:
        for callee in callees:
            if isinstance(callee, Record) or is_record_class(callee):
                names = callee.fields if isinstance(callee, Record) else field_names(callee)
                given = {**dict(zip(names, arguments, strict=False)), **keywords}
                for name in names:
                    self.flows[name].unify(given.get(name, Flow(is_omitted=True)))

        result = Flow()
        for function in _lowered(callees):
            inner = scope._replace(function=function)
            self._visit(inner)
            is_method = function.source.function in self._methods(function.name)
            parameters = function.parameters[is_method:]
            for name, flow in (*zip(parameters, arguments, strict=False), *keywords.items()):
                self.flows[function, name].unify(flow)
            result.unify(self.flows[inner])
        return result


def _lowered(members: Iterable[Any]) -> Iterator[core.Function]:
    for function in map(function_of, members):
        if isinstance(function, FunctionType):
            with suppress(ModelMistake):  # it has no source
                yield lower(function)


def _outer(node: core.Outer, scope: _Scope) -> Any:
    with suppress(KeyError):
        return scope.function.outer(node.name)
    return None


def _is_model(node: core.Expression, scope: _Scope) -> bool:
    is_first = isinstance(node, core.Local) and (node.name,) == scope.function.parameters[:1]
    return is_first or isinstance(node, core.Super)
