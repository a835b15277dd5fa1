"""Symbolic execution of network operations: sending, inspecting and dropping messages in transit.

Start with ``operation``. A ``broadcast`` is a send to each end, under the condition that it is a target.
"""

from collections.abc import Iterable, Sequence
from functools import partial
from itertools import permutations
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import BagType
from conclave.language.network import Links, Order, monotonic_query_error
from conclave.semantics.compiler.access_log import Access
from conclave.semantics.compiler.comparison import compare
from conclave.semantics.compiler.environment import in_range, is_up, may_crash, reaches
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.packing import bag_add, pack, unpack
from conclave.semantics.compiler.parts import element
from conclave.semantics.compiler.queues import push, put, size_of
from conclave.semantics.compiler.symbolic_values import NONE, Method, Place, Value
from conclave.semantics.compiler.typed_values import first_value, from_plain, integer, scalar_index
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import SentMessage

_ARITIES = {"send": 3, "between": 2, "count": 2, "drop": 2}


def check_arity(name: str, values: Sequence[Any], minimum: int, maximum: int, node: Node, remedy: str = "") -> None:
    if not minimum <= len(values) <= maximum:
        expected = str(minimum) if minimum == maximum else f"{minimum} to {maximum}"
        noun = "argument" if expected == "1" else "arguments"
        problem = f"{name} takes {expected} {noun} here, not {len(values)}"
        raise node.refuse(problem, remedy or "see conclave help language")


def operation(evaluator: Evaluator, method: Method, values: Sequence[Any], node: Node) -> Any:
    name = method.receiver.name
    if method.name not in _ARITIES:
        remedy = f"its operations: {', '.join(_ARITIES)}, broadcast"
        raise node.refuse(f"a network has no operation {method.name}", remedy)
    arity = _ARITIES[method.name]
    remedy = _send_remedy(name) if method.name == "send" else f"write self.{name}.{method.name}(source, target)"
    check_arity(f"self.{name}.{method.name}", values, arity, arity, node, remedy)

    if method.name == "send":
        return _send(evaluator, name, values, node)
    if method.name == "drop":
        return _drop(evaluator, name, values[0], values[1], node)

    if evaluator.model.networks[name].is_monotonic:
        raise node.refuse(*monotonic_query_error(name, method.name))
    evaluator.context.cells.inspected_networks.add(name)
    queue = evaluator.context.load(link(evaluator, name, values[0], values[1], node))
    if method.name == "count":
        return integer(size_of(evaluator, queue))
    links = evaluator.model.networks[name]
    if links.timestamps is not None:
        problem = f"self.{name}.between cannot list messages that carry an Instant"
        raise node.refuse(problem, f"use self.{name}.count, or note in a variable what was sent")
    return _as_bag(evaluator.terms, links, queue.leaf) if links.overtakes else queue


def _as_bag(terms: Terms, links: Links, queue: Expr) -> Value:
    """Return the messages of a queue as the model sees an unordered link."""
    bag = first_value(terms, BagType(links.carries, links.capacity, links.bound))
    for place in map(terms.int, range(terms.max_length(queue))):
        larger, _ = bag_add(terms, bag, unpack(terms, links.carries, terms.item(queue, place)))
        if_present = partial(terms.ite, terms.lt(place, terms.length(queue)))
        bag = Value(bag.type, tuple(map(if_present, larger.leaves, bag.leaves)))
    return bag


def link(evaluator: Evaluator, name: str, source: Any, target: Any, node: Node) -> Place:
    return place_at(evaluator, name, (source, target), node)


def place_at(evaluator: Evaluator, variable: str, keys: Sequence[Any], node: Node) -> Place:
    """Return an entry of a variable that consists of nested maps."""
    place: Any = evaluator.context.cells.places[variable]
    for key in keys:
        domain = place.type.domain
        converted = evaluator.convert(key, domain, node)
        place = element(evaluator, place, scalar_index(evaluator.terms, domain, converted.leaf))
    assert isinstance(place, Place)
    return place


def _send_remedy(name: str) -> str:
    return f"write self.{name}.send(source, target, message): first the node that sends, then the one that receives"


def _send(evaluator: Evaluator, name: str, values: Sequence[Any], node: Node) -> Any:
    terms = evaluator.terms
    context = evaluator.context
    links = evaluator.model.networks[name]

    try:
        message = evaluator.convert(values[2], links.message, node)
    except ModelMistake:
        # If an end is no node either, the arguments are in another order.
        try:
            link(evaluator, name, values[0], values[1], node)
        except ModelMistake as mistake:
            raise node.refuse(mistake.problem, _send_remedy(name)) from None
        raise
    place = link(evaluator, name, values[0], values[1], node)
    source, target = (evaluator.convert(end, links.node, node) for end in values[:2])
    evaluator.check(_has_link(evaluator, links, source, target), links.missing_link_message(name), node)

    context.usage.accesses.append(Access(place, context.path, context.result.enabled, node.position, is_send=True))
    logged = len(context.usage.accesses)

    # A message counts as sent even if it cannot arrive.
    is_target_up = is_up(evaluator, target, node)
    arrives = terms.and_(is_target_up, reaches(evaluator, source, target, node))
    if links.timestamps is not None:
        from conclave.semantics.compiler.timestamps import append_timestamps, strip

        append_timestamps(context, links, place, message, arrives)
        message = strip(terms, links.timestamps, message)
    context.put(context.SENT, terms.add(context.current(context.SENT), terms.int(1)))
    from_, to = (scalar_index(terms, links.node, end.leaf) for end in (source, target))
    context.result.sent.append(SentMessage(context.path, name, from_, to, pack(terms, message), arrives, is_target_up))
    context.branch(arrives, lambda: _enqueue(evaluator, place, message, name, node), lambda: None)
    if links.last_sent:
        copy = link(evaluator, links.last_sent, source, target, node)
        is_noted = terms.and_(arrives, may_crash(evaluator, source))
        context.branch(is_noted, lambda: _enqueue(evaluator, copy, message, name, node), lambda: None)
    del context.usage.accesses[logged:]  # delivery is the environment's work
    return NONE


def broadcast(evaluator: Evaluator, name: str, values: Sequence[Any], node: Node) -> Any:
    remedy = f"write self.{name}.broadcast(source, message), perhaps with to=nodes"
    check_arity(f"self.{name}.broadcast", values, 2, 3, node, remedy)
    terms = evaluator.terms
    links = evaluator.model.networks[name]
    source, message, to = (*values, NONE)[:3]
    is_to_others = compare(evaluator, "is", to, NONE, node)

    def is_one_of(end: Any, ends: Iterable[Any]) -> Expr:
        index = scalar_index(terms, links.node, evaluator.convert(end, links.node, node).leaf)
        return terms.or_(*(terms.eq(index, terms.int(links.node.index(one))) for one in ends))

    hits = dict.fromkeys(links.node, terms.false)

    def add_others() -> None:
        for target, left_out in links.audience.items():
            hits[target] = terms.or_(hits[target], terms.and_(is_to_others, terms.not_(is_one_of(source, left_out))))

    def add_named() -> None:
        for end, is_named in to_list(evaluator, to, node).entries(terms):
            for target in hits:
                is_hit = evaluator.test_under(is_named, partial(is_one_of, end, [target]))
                hits[target] = terms.or_(hits[target], terms.and_(terms.not_(is_to_others), is_named, is_hit))

    evaluator.context.branch(is_to_others, add_others, add_named)
    for target, is_hit in hits.items():
        send = partial(_send, evaluator, name, (source, from_plain(terms, target), message), node)
        evaluator.context.branch(is_hit, send, lambda: None)
    return NONE


def _enqueue(evaluator: Evaluator, place: Place, message: Value, name: str, node: Node) -> None:
    links = evaluator.model.networks[name]
    if isinstance(place.type, SentSetType):
        # Such a link has a flag for each possible message. Setting flags commutes, so a loop over a set may send.
        packed = pack(evaluator.terms, message)
        for k, candidate in enumerate(place.type.keys):
            is_sent = evaluator.terms.eq(packed, evaluator.terms.int(links.carries.pack(candidate)))
            with evaluator.context.recorder.commuting("|"):
                evaluator.context.update(place, k, partial(evaluator.terms.or_, is_sent), node.position)
        return

    problem = f"the link is full: {name} has capacity {links.capacity}"
    if links.order is Order.FIFO:
        push(evaluator, place, pack(evaluator.terms, message), problem, node)
    else:
        put(evaluator, place, message, problem, node)


def _drop(evaluator: Evaluator, name: str, source: Any, target: Any, node: Node) -> Any:
    for variable in (name, *evaluator.model.networks[name].companions):
        place = link(evaluator, variable, source, target, node)
        evaluator.context.store(place, first_value(evaluator.terms, place.type), node.position)
    return NONE


def disconnect(evaluator: Evaluator, values: Sequence[Any], node: Node) -> Any:
    """Drop the messages in transit to a node on every network, optionally only those from one source."""
    check_arity("self.disconnect", values, 1, 2, node)
    target, *source = values
    for name, links in evaluator.model.networks.items():
        for sender in source or [from_plain(evaluator.terms, plain) for plain in links.node.values()]:
            ends = evaluator.terms.and_(*(in_range(evaluator, links.node, end) for end in (sender, target)))
            evaluator.context.branch(ends, partial(_drop, evaluator, name, sender, target, node), lambda: None)
    return NONE


def _has_link(evaluator: Evaluator, links: Links, source: Value, target: Value) -> Expr:
    if not links.groups:
        return evaluator.terms.true
    pairs = permutations(links.groups, 2)
    hits = (evaluator.terms.and_(in_range(evaluator, a, source), in_range(evaluator, b, target)) for a, b in pairs)
    return evaluator.terms.or_(*hits)
