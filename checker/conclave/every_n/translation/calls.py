"""Calls: of the model's functions, of the methods of its variables, and of what Python and the language offer."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from types import FunctionType
from typing import TYPE_CHECKING, Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation import queues, variables
from conclave.every_n.translation.changes import Round, Write
from conclave.every_n.translation.copies import once_more
from conclave.every_n.translation.history import history_of
from conclave.every_n.translation.operators import equal, is_sequence, is_truth, number, term
from conclave.every_n.translation.places import (
    SELF,
    Closure,
    Elements,
    Listed,
    Method,
    Place,
    Repeated,
    Untranslatable,
    all_of,
)
from conclave.every_n.translation.records import OneOf, RecordKind, parts_of
from conclave.every_n.translation.reductions import length
from conclave.every_n.translation.sets import array_elements, is_array
from conclave.every_n.translation.signature import FALSE, NOBODY, TRUE, Kind, Term, as_term, is_term
from conclave.every_n.translation.timing import run_down, timers_run
from conclave.every_n.translation.vocabulary import Variable
from conclave.frontend import core
from conclave.frontend.library import is_computed
from conclave.language import domains
from conclave.language.lemmas import ever
from conclave.language.model import Model
from conclave.language.timers import count_down, runs

if TYPE_CHECKING:
    from conclave.every_n.translation.execution import Execution

LONGEST = 256
"""A range of more numbers is not written out."""


def call(run: Execution, node: core.Call) -> Any:
    """The value of a call."""
    callee = run.evaluate(node.callee)
    if callee is ever and not node.keywords:
        return _ever(run, [run.evaluate(one) for one in node.arguments])
    is_own = isinstance(callee, FunctionType | Closure) or (isinstance(callee, Method) and callee.place is None)
    with run.unchanged(callee.place if isinstance(callee, Method) else None):
        given = run.operands([*node.arguments, *(value for _, value in node.keywords)], may_be_unknown=is_own)
    count = len(node.arguments)
    return applied(
        run, callee, given[:count], {name: one for (name, _), one in zip(node.keywords, given[count:], strict=True)}
    )


def applied(run: Execution, callee: Any, arguments: Sequence[Any], named: Mapping[str, Any]) -> Any:
    """What something returns if it is called."""
    if isinstance(callee, Method) and callee.place is not None:
        return _of_variable(run, callee.place, callee.name, arguments, named)
    if isinstance(callee, Method):
        return applied(run, callee.function, [SELF, *arguments], named)
    if isinstance(callee, FunctionType) and callee in _OF_THE_LANGUAGE:
        for one in (*arguments, *named.values()):
            if isinstance(one, ModelMistake):
                raise one
        return _with(_OF_THE_LANGUAGE[callee], run, *arguments[1:], **named)
    if isinstance(callee, FunctionType | Closure):
        return run.call(callee, arguments, named)
    if isinstance(callee, domains.Record) and not arguments:
        return _record(run.kind(callee), named)
    if is_computed(callee) and not named and all(type(one) is int for one in arguments):
        return _computed(callee, arguments)
    raise Untranslatable


def _with(function: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
    """Call a translation with the author's arguments: one that it does not take is refused."""
    try:
        inspect.signature(function).bind(*arguments, **named)
    except TypeError:
        raise Untranslatable("with these arguments") from None
    return function(*arguments, **named)


def _computed(function: Callable[..., Any], arguments: Sequence[int]) -> int:
    try:
        found = function(*arguments)
    except (ArithmeticError, TypeError, ValueError):
        raise Untranslatable("which fails") from None
    if type(found) is not int:
        raise Untranslatable("which is no whole number")
    return found


def _record(kind: RecordKind, fields: Mapping[str, Any]) -> Any:
    if not fields.keys() <= kind.fields.keys():
        raise Untranslatable("with a field that the record does not have")
    found: list[Term] = []
    for name, of in kind.fields.items():
        found += parts_of(of, fields[name]) if name in fields else [as_term(one.first) for one in of.parts]
    return kind.value(found)


def _ever(run: Execution, of: Sequence[Any]) -> Elements:
    """What a variable of a node has held so far, or several of one node at the same time."""
    vocabulary = run.vocabulary
    if not run.looks_only or not of or not all(_is_of_node(run, one) and one.keys[0].eq(of[0].keys[0]) for one in of):
        raise Untranslatable(remedy="in a lemma, write ever(self.term[i], self.vote[i]): whole variables of one node")
    if len({one.leaf.variable for one in of}) < len(of):
        raise Untranslatable("which names a variable twice")
    history = history_of([one.leaves for one in of])
    vocabulary.histories[history.leaf.name] = history
    kind = of[0].kind.bare if len(of) == 1 else RecordKind("ever", {one.leaf.variable: one.kind.bare for one in of})
    return Elements(
        kind, lambda one: z3.And(kind.holds(one), history.leaf(*of[0].keys, *parts_of(kind, one))), is_set=True
    )


def _is_of_node(run: Execution, place: Any) -> bool:
    if not isinstance(place, Place) or not place.is_value or place.leaf.keys != (run.vocabulary.kind_of_nodes,):
        return False
    return bool(place.leaves == run.vocabulary.attribute(place.leaf.variable).leaves)


# The methods of variables.


def _of_variable(run: Execution, place: Place, name: str, arguments: Sequence[Any], named: Mapping[str, Any]) -> Any:
    methods = (
        _OF_NETWORKS if place.leaf.is_network else _OF_SETS if place.is_set else _OF_QUEUES if place.is_queue else {}
    )
    if name not in methods:
        raise Untranslatable
    return _with(methods[name], run, place if name == "copy" else variables.changeable(place), *arguments, **named)


def _link(network: Place, source: Any, target: Any) -> Place:
    return replace(network, keys=(variables.next_key(network, source), variables.next_key(network, target)))


def _send(run: Execution, network: Place, /, source: Any, target: Any, message: Any) -> None:
    leaf, ends = network.leaf, _link(network, source, target).keys
    keys, variable = (*ends, *parts_of(network.kind, message)), run.vocabulary.attribute(leaf.variable)
    if variable.ends:
        run.demand(variable.has_link(*ends))
    arrives = z3.And(is_up(run, ends[1]), of_model(run, "reaches", *ends))
    sent = once_more(leaf, run.writes.get(leaf.name, ()), keys)
    if sent is not TRUE:
        run.touch(leaf, keys)
    run.write(leaf, Write(z3.And(run.path, arrives), keys, sent))


def _between(run: Execution, network: Place, /, source: Any, target: Any) -> Elements:
    return variables.contents(run, _link(network, source, target))


def _remove(run: Execution, of: Place, element: Any, /) -> None:
    run.demand(term(variables.contains(run, of, element)))  # otherwise it is a model error
    variables.include(run, of, element, FALSE)


_OF_NETWORKS: dict[str, Callable[..., Any]] = {
    "send": _send,
    "between": _between,
    "count": lambda run, network, /, source, target: length(run, _between(run, network, source, target)),
    "drop": lambda run, network, /, source, target: variables.clear(run, _link(network, source, target)),
}
_OF_SETS: dict[str, Callable[..., Any]] = {
    "add": lambda run, of, element, /: variables.include(run, of, element, TRUE),
    "discard": lambda run, of, element, /: variables.include(run, of, element, FALSE),
    "remove": _remove,
    "clear": lambda run, of, /: variables.clear(run, of),
    "copy": lambda run, of, /: variables.loaded(run, of),
}
_OF_QUEUES: dict[str, Callable[..., Any]] = {"append": lambda run, of, element, /: queues.append(run, of, element)}


# What all models have.


def of_model(run: Execution, name: str, *arguments: Term) -> Term:
    """What a method of the model says that not every model has; true where there is none."""
    function = run.vocabulary.attribute(name)
    if function is None:
        return TRUE
    with run.looking():
        found = run.call(function, [SELF, *arguments]) if isinstance(function, FunctionType) else None
    if not is_truth(found):
        raise Untranslatable(what=f"{name}, which does not always return a truth value,")
    return as_term(found)


def is_up(run: Execution, /, party: Any) -> Term:
    """Whether a node or another party takes steps and gets messages."""
    parties, party = run.vocabulary.parties, term(party)
    if parties is None:
        return of_model(run, "is_alive", party)
    told = run.vocabulary.attribute("party_is_up")
    is_party_up = TRUE if told is None else as_term(run.read(told.leaves[0], (party,)))
    with run.filtered(z3.Not(parties.holds(party))):
        return z3.If(parties.holds(party), is_party_up, of_model(run, "is_alive", party))


def _disconnect(run: Execution, /, node: Any, source: Any = None) -> None:
    """Everything is lost that is on its way to a node, or only what comes from one other."""
    if is_term(source) and z3.is_int(source) and not run.is_certain(source != NOBODY, is_here=True):
        raise Untranslatable("whose source may be None", "test that before, with if")
    for net in run.vocabulary.variables.values():
        if isinstance(net, Variable) and net.leaves[0].is_network:
            ends = net.leaves[0].keys[0]
            sender = run.fresh("source", ends) if source is None else source
            everybody = (Round(sender, ends.holds(sender)),) if source is None else ()
            variables.clear(run, _link(Place(net.leaves, net.kind), sender, node), everybody)


_OF_THE_LANGUAGE: dict[Any, Callable[..., Any]] = {
    Model.disconnect: _disconnect,
    Model.is_up: is_up,
    runs: timers_run,
    count_down: run_down,
}
"""Functions whose first argument is the model, and whose Python is not translated."""


# Builtins.


def builtin(run: Execution, node: core.Builtin) -> Any:
    """The value of a function of Python or of the language."""
    if node.name not in BUILTINS:
        raise Untranslatable
    return BUILTINS[node.name](run, *node.arguments)


def _when(run: Execution, condition: core.Expression) -> None:
    found = run.condition(condition)
    if run.looks_only:
        raise Untranslatable(remedy="write it as a statement of its own", what="when(...) inside of a condition")
    run.demand(found)


def _for_effects(run: Execution, value: core.Expression) -> None:
    run.value(value)


def _len(run: Execution, collection: core.Expression) -> Any:
    of = run.evaluate(collection)
    if isinstance(of, Place) and of.is_queue and of.held is None:
        return queues.length(run, of)
    of = run.loaded(of)
    if isinstance(of, Repeated):
        return of.length
    if isinstance(of, OneOf):
        again = [z3.Or([term(equal(run, one, other)) for other in of[:k]]) for k, one in enumerate(of)]
        return z3.simplify(z3.Sum(z3.IntVal(0), *(z3.If(twice, 0, 1) for twice in again)))
    if is_sequence(of):
        return len(of)
    if not isinstance(of, Elements) and not is_array(of):
        raise Untranslatable
    return length(run, array_elements(run, of) if is_array(of) else of)


def _abs(run: Execution, value: core.Expression) -> Any:
    found = number(run.value(value))
    return z3.If(found < 0, -found, found) if is_term(found) else abs(found)


def _range(run: Execution, *bounds: core.Expression) -> Any:
    start, stop, step = map(number, run.operands(bounds))
    if is_term(step) or step == 0:
        raise Untranslatable("whose step is no constant other than 0")
    if not is_term(start) and not is_term(stop) and len(range(start, stop, step)[: LONGEST + 1]) <= LONGEST:
        return Listed(range(start, stop, step))
    if step != 1:
        raise Untranslatable("with a step other than 1")
    return all_of(Kind("number", z3.IntSort(), term(start), term(stop)))


def _text(run: Execution, values: core.Expression, formats: core.Expression) -> object:
    """A string that is only good for printing."""
    run.value(values)
    return object()


BUILTINS: dict[str, Callable[..., Any]] = {
    "when": _when,
    "within": _for_effects,  # a proof need not end at the horizon
    "len": _len,
    "abs": _abs,
    "int": lambda run, value: number(run.value(value)),
    "range": _range,
    "print": _for_effects,
    "text": _text,
}
"""Those of ``library.BUILTINS`` that formulas have. All others are refused."""
