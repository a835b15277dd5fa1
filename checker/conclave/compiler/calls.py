"""Calls of anything. Functions of the model are inlined."""

from __future__ import annotations

from collections.abc import Sequence
from types import FunctionType
from typing import Any

from conclave.compiler import consumers, networks, records
from conclave.compiler.environment import is_up
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.iteration import listed
from conclave.compiler.methods import call_method
from conclave.compiler.symbolic_values import (
    Cases,
    Closure,
    Frame,
    Method,
    NetworkReference,
    Static,
    Stream,
    Text,
    Value,
    describe,
    integer,
    is_iterator,
    truth,
)
from conclave.compiler.tables import looked_up
from conclave.compiler.tabulation import is_listable, tabulated
from conclave.compiler.time_passing import count_down, timers_run
from conclave.frontend import core
from conclave.frontend.core import Node
from conclave.frontend.foreign_calls import foreign_call
from conclave.frontend.library import is_computed, lowered_call
from conclave.frontend.source import is_foreign
from conclave.language import timers, types
from conclave.language.data_types import is_record_class
from conclave.language.domains import Record
from conclave.language.model import Model
from conclave.language.tables import look_up

_OF_NETWORKS = {"send": ("source", "target", "message"), "disconnect": ("node", "source"), "is_up": ("party",)}


def apply(run: Evaluator, callee: Any, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Any:
    """See ``Evaluator.apply``."""
    if any(map(is_iterator, arguments)) and not named and (name := consumers.consuming_method(run, callee)):
        return consumers.call_consuming(run, callee, name, arguments, node)
    if Stream in map(type, arguments) and consumers.consuming_method(run, callee):
        arguments = [listed(run, one, node) if isinstance(one, Stream) else one for one in arguments]
    if isinstance(callee, Method):
        return _of_method(run, callee, arguments, named, node)
    if isinstance(callee, Static):
        return _of_static(run, callee.value, arguments, named, node)
    if isinstance(callee, Closure):
        return run.call(callee, arguments, named, node.position)
    if isinstance(callee, Cases):
        return run.each(callee, lambda one: run.apply(one, arguments, named, node), node)
    raise run.fails(f"a call of {describe(callee)}, which is no function", "leave the parentheses out", node)


def _of_method(run: Evaluator, method: Method, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Any:
    if isinstance(method.receiver, NetworkReference):
        return networks.operation(run, method, _in_order(run, method.name, arguments, named, node), node)
    if method.function is None:
        return call_method(run, method, arguments, named, node)
    if method.function is Model.disconnect:
        return networks.disconnect(run, _in_order(run, method.name, arguments, named, node), node)
    if method.function is Model.is_up:
        values = _in_order(run, method.name, arguments, named, node)
        networks.count_arguments(run, "self.is_up", values, 1, 1, node)
        which = values[0]
        if run.model.party_type is not None and isinstance(which, Value):
            which = run.present(which, "None is not a node that could be up", node)
        if not isinstance(which, Value):
            raise run.refuse("is_up of nobody", "name a node or a party: self.is_up(self.store)", node)
        return truth(is_up(run, which, node))
    return run.call(method.function, [method.receiver, *arguments], named, node.position)


def _in_order(run: Evaluator, name: str, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Sequence[Any]:
    """The arguments of an operation of the language, with those that have names in their places."""
    rest = _OF_NETWORKS.get(name, ("source", "target"))[len(arguments) :][: len(named)]
    if named and named.keys() != set(rest):
        raise run.refuse(f"{name} with arguments named {', '.join(named)}", "give them without names", node)
    return [*arguments, *(named[one] for one in rest)]


def _of_static(run: Evaluator, function: Any, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Any:
    if isinstance(function, FunctionType) and not is_foreign(function, type(run.model)):
        return run.call(function, arguments, named, node.position)
    if isinstance(function, types.RecordType):
        return records.make_record(run, function, arguments, named, node)
    if isinstance(function, Record):
        raise run.refuse("a record made outside of the model", "write self.Message(...)", node)
    if is_record_class(function):
        return records.make_instance(run, function, arguments, named, node)
    if run.enum_of(Static(function)) is not None:
        return records.member_of_value(run, function, arguments, named, node)
    if function is timers.runs or function is timers.count_down:
        return timers_run(run, arguments) if function is timers.runs else count_down(run, arguments)
    if function is look_up:
        key, place = (run.number(one, node) for one in arguments[1:])
        return integer(looked_up(run.context, arguments[0].value, key, place.data, node.position))
    if is_computed(function):
        if function in (str, repr) and not all(is_listable(run.frozen(one, node)) for one in arguments):
            return Text()
        count = len(arguments)
        return tabulated(
            run,
            lambda *row: function(*row[:count], **dict(zip(named, row[count:], strict=True))),
            [*arguments, *named.values()],
            node,
        )
    return _of_library(run, function, arguments, named, node)


def _of_library(run: Evaluator, function: Any, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Any:
    """A function of the library that was passed around as a value, such as ``key=len``."""
    at, scope = node.at, run.running[-1].function
    plain = tuple(core.Local(at, f"%argument{k}") for k in range(len(arguments)))
    keywords = tuple((name, core.Local(at, f"%named{name}")) for name in named)
    callee = node.callee if isinstance(node, core.Call) else core.Constant(at, None)
    lowered = lowered_call(function, core.Call(at, callee, plain, keywords), scope)
    if lowered is None:
        raise foreign_call(function, callee.text if isinstance(node, core.Call) else describe(Static(function)), node)
    names = [one.name for one in (*plain, *(one for _, one in keywords))]
    return run.evaluate(
        lowered, Frame(scope, dict(zip(names, [*arguments, *named.values()], strict=True)), run.context.path)
    )
