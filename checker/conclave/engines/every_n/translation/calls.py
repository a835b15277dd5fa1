"""Translates calls of the model's functions, of methods of state variables, of timers, and of builtins.

Start with ``apply_callee``. A function of the model is inlined. A method of a network, set, map or queue is looked up
in a table, and becomes a symbolic read or write. A few functions of the language, such as those that go through all
timers, have a translation of their own (``_INTRINSICS``), and builtins have ``BUILTINS``. Any other call raises
``Untranslatable``.

``ever`` and ``counted`` are for lemmas. They return the contents of ghost variables (``history.py``, ``tallies.py``).
"""

from collections import namedtuple
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from types import FunctionType
from typing import Any

import z3

from conclave.base.annotations import signature_of
from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation import objects, symbolic_values, variables
from conclave.engines.every_n.translation.dicts import DICT_METHODS, QUERIES
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.evidence import TermWitness
from conclave.engines.every_n.translation.formulas import HAVOC_PREFIX
from conclave.engines.every_n.translation.history import history_of, link_history
from conclave.engines.every_n.translation.lists import reverse
from conclave.engines.every_n.translation.operators import (
    as_element,
    equal,
    is_boolean,
    is_sequence,
    number,
    select,
    term,
)
from conclave.engines.every_n.translation.records import RecordKind, SetLiteral, as_tuple, parts_of
from conclave.engines.every_n.translation.reductions import length
from conclave.engines.every_n.translation.sets import as_collection
from conclave.engines.every_n.translation.signature import (
    COPIES,
    FALSE,
    NIL,
    TRUE,
    Leaf,
    ScalarKind,
    Term,
    as_bool,
    as_term,
    is_term,
)
from conclave.engines.every_n.translation.symbolic_state import Bound, TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    Closure,
    Method,
    Place,
    SymbolicCollection,
    Untranslatable,
)
from conclave.engines.every_n.translation.tallies import CountedBy
from conclave.engines.every_n.translation.vocabulary import StateVariable
from conclave.engines.every_n.translation.writes import LoopVariable, Write, value_after
from conclave.language.data import domains
from conclave.language.data.data_types import is_record_class
from conclave.language.lemmas import counted, ever
from conclave.language.model import Model
from conclave.language.partitions import side_of
from conclave.language.timeouts.restart import restart_timer
from conclave.language.timers import count_down, runs
from conclave.semantics.frontend import core
from conclave.semantics.frontend.classes import without_type_arguments
from conclave.semantics.frontend.library import is_tabulated

MAX_UNROLLED_RANGE = 256
"""A constant range up to this length becomes a list. A longer one is quantified over."""
_WITNESSED_MASK_BITS = 32
"""Bits of a partition's mask that the witness for validation spells out."""
_NAMED_TUPLE_REPLACE = vars(namedtuple("Empty", ""))["_replace"].__code__


def any_timer_runs(translator: TranslatorState, *clock: Any) -> Term:
    """State that some timer runs. ``clock`` restricts this to one node's clock, or to true time if it is None."""
    cases = []
    for leaf, keys, free_keys in _timers(translator, *clock):
        guards = [kind.contains(key) for key, kind in zip(keys, leaf.keys, strict=True)]
        is_running = z3.And(as_term(translator.read(leaf, keys) > 0), *guards)
        cases.append(z3.Exists(free_keys, is_running) if free_keys else is_running)
    return z3.Or(cases)


def decrement_timers(translator: TranslatorState, *clock: Any) -> None:
    """Decrement all running timers, or only those that follow ``clock``."""
    for leaf, keys, free_keys in _timers(translator, *clock):
        remaining = as_term(translator.read(leaf, keys))
        loop_vars = tuple(LoopVariable(key, TRUE) for key in free_keys)
        translator.write(leaf, Write(translator.path, keys, z3.If(remaining > 0, remaining - 1, remaining), loop_vars))


def _timers(translator: TranslatorState, *clock: Any) -> Iterator[tuple[Leaf, tuple[Term, ...], list[Term]]]:
    """Yield each timer with its keys, and the subset of the keys that range freely."""
    vocabulary = translator.vocabulary
    for leaf in vocabulary.leaves.values():
        if leaf.value not in vocabulary.timers:
            continue
        # A timer of a node follows the clock of that node; all others follow true time.
        is_per_node = leaf.keys[:1] == (vocabulary.node_kind,)
        if not clock or is_per_node == (clock[0] is not None):
            fixed_keys = clock if is_per_node else ()
            free_keys = [translator.fresh("key", kind) for kind in leaf.keys[len(fixed_keys) :]]
            yield leaf, (*fixed_keys, *free_keys), free_keys


def call(ctx: Evaluator, node: core.Call) -> Any:
    callee = ctx.evaluate(node.callee)
    if callee is ever and not node.keywords:
        return _ever(ctx, [ctx.evaluate(arg) for arg in node.arguments])
    if callee is counted and not node.keywords:
        return _counted(ctx, [ctx.evaluate(arg) for arg in node.arguments])

    is_inlined = isinstance(callee, FunctionType | Closure) or (isinstance(callee, Method) and callee.place is None)
    with ctx.forbid_changes(callee.place if isinstance(callee, Method) else None):
        given = ctx.operands([*node.arguments, *(value for _, value in node.keywords)], may_be_unknown=is_inlined)

    count = len(node.arguments)
    named = {name: value for (name, _), value in zip(node.keywords, given[count:], strict=True)}
    return apply_callee(ctx, callee, given[:count], named)


def apply_callee(ctx: Evaluator, callee: Any, arguments: Sequence[Any], named: Mapping[str, Any]) -> Any:
    if isinstance(callee, Method) and callee.place is not None:
        return _call_variable_method(ctx, callee.place, callee.name, arguments, named)
    if isinstance(callee, Method) and callee.function is None:
        method = _copies_of if callee.name == "count" else DICT_METHODS[callee.name]
        return _call_checked(method, ctx, callee.receiver, *arguments, **named)
    if isinstance(callee, Method):
        return apply_callee(ctx, callee.function, [callee.receiver, *arguments], named)

    callee = without_type_arguments(callee)
    if is_record_class(callee):
        return objects.construct(callee, arguments, named)
    if getattr(callee, "__code__", None) is _NAMED_TUPLE_REPLACE and len(arguments) == 1:
        return objects.with_fields(arguments[0], named)

    if isinstance(callee, FunctionType) and callee in _INTRINSICS:
        for arg in (*arguments, *named.values()):
            if isinstance(arg, ModelMistake):
                raise arg
        # An intrinsic takes the translator in place of the model.
        return _call_checked(_INTRINSICS[callee], ctx, *arguments[1:], **named)
    if isinstance(callee, FunctionType | Closure):
        return ctx.call(callee, arguments, named)

    if isinstance(callee, domains.Record) and not arguments:
        return _record(ctx.kind(callee), named)
    if is_tabulated(callee) and not named and all(type(arg) is int for arg in arguments):
        return _call_on_constants(callee, arguments)
    raise Untranslatable


def _call_checked(function: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
    """Call a translation function with the model's arguments, and refuse arguments that it does not accept."""
    try:
        signature_of(function).bind(*arguments, **named)
    except TypeError:
        raise Untranslatable("with these arguments") from None
    return function(*arguments, **named)


def _call_on_constants(function: Callable[..., Any], arguments: Sequence[int]) -> int:
    try:
        value = function(*arguments)
    except ArithmeticError, TypeError, ValueError:
        raise Untranslatable("which fails") from None
    if type(value) is not int:
        raise Untranslatable("which is no whole number")
    return value


def _record(kind: RecordKind, fields: Mapping[str, Any]) -> Any:
    if not fields.keys() <= kind.fields.keys():
        raise Untranslatable("with a field that the record does not have")
    parts: list[Term] = []
    for name, field_kind in kind.fields.items():
        parts += parts_of(field_kind, fields[name]) if name in fields else field_kind.default_parts
    return kind.value(parts)


def _ever(ctx: Evaluator, args: Sequence[Any]) -> SymbolicCollection:
    """Translate ``ever(...)``: the values that one or several variables of a node have held at the same time."""
    if ctx.is_rule:
        raise Untranslatable("in a rule", "use ever(...) in a lemma only")
    vocabulary = ctx.vocabulary
    test = getattr(args[0], "contains", None) if len(args) == 1 else None
    if ctx.is_read_only and isinstance(test, symbolic_values.OnLink):
        return _ever_in_transit(ctx, test.link)

    is_one_node = all(_is_node_variable(ctx, arg) and arg.keys[0].eq(args[0].keys[0]) for arg in args)
    if not ctx.is_read_only or not args or not is_one_node:
        remedy = "in a lemma, write ever(self.term[i], self.vote[i]): whole variables of one node"
        raise Untranslatable(remedy=f"{remedy}; or ever(self.net.between(i, j))")
    if len({arg.leaf.variable for arg in args}) < len(args):
        raise Untranslatable("which names a variable twice")

    history = history_of([arg.leaves for arg in args])
    vocabulary.histories[history.leaf.name] = history
    fields = {arg.leaf.variable: arg.kind.bare for arg in args}
    kind = args[0].kind.bare if len(args) == 1 else RecordKind("ever", fields)
    (node,) = args[0].keys
    return SymbolicCollection(
        kind, lambda value: z3.And(kind.contains(value), history.leaf(node, *parts_of(kind, value))), is_set=True
    )


def _ever_in_transit(ctx: Evaluator, link: Place) -> SymbolicCollection:
    history = link_history(link.leaf)
    sent = ctx.vocabulary.histories.setdefault(history.leaf.name, history).leaf
    kind = link.kind
    return SymbolicCollection(
        kind, lambda value: z3.And(kind.contains(value), sent(*link.keys, *parts_of(kind, value))), is_set=True
    )


def _counted(ctx: Evaluator, args: Sequence[Any]) -> SymbolicCollection:
    """Translate ``counted(self.count[i])``: the ghost set of a tally."""
    tallies = ctx.vocabulary.tallies
    if len(args) != 1 or not isinstance(args[0], Place) or not args[0].is_scalar or args[0].leaf.name not in tallies:
        remedy = "in a lemma for an invariant, write counted(self.count[i]), of a number that each vote raises by 1"
        raise Untranslatable(remedy=remedy)
    members = CountedBy(tallies[args[0].leaf.name], *args[0].keys)
    return SymbolicCollection(ctx.vocabulary.node_kind, members, is_set=True)


def _copies_of(ctx: Evaluator, link: SymbolicCollection, message: Any, /) -> Term:
    """Translate ``between(i, j).count(message)``, which is exact if the translation counts copies."""
    assert link.weight is not None
    fits, parts = as_element(ctx, link.kind, message)
    value = link.kind.value(parts)
    if link.copies is None:
        copies = ctx.witness(ctx.havoc(z3.IntSort()), TermWitness(link.weight(value)))
    else:
        copies = link.copies(value)
    return z3.If(z3.And(fits, link.kind.contains(value)), copies, 0)


def _is_node_variable(ctx: Evaluator, place: Any) -> bool:
    if not isinstance(place, Place) or not place.is_value or place.leaf.keys != (ctx.vocabulary.node_kind,):
        return False
    return bool(place.leaves == ctx.vocabulary.attribute(place.leaf.variable).leaves)


# The methods of variables.


def _call_variable_method(
    ctx: Evaluator, place: Place, name: str, arguments: Sequence[Any], named: Mapping[str, Any]
) -> Any:
    if place.leaf.is_network:
        methods = _NETWORK_METHODS
        remedy = "use send, broadcast, between, count or drop"
    elif place.is_set:
        methods = _SET_METHODS
        remedy = "use add, discard, remove, clear, or the operators |, & and -"
    elif place.is_queue:
        methods = _QUEUE_METHODS
        remedy = "use append, indices and del"
    elif place.is_value:
        methods = {"copy": _SET_METHODS["copy"]}
        remedy = "use the fields of the record"
    else:
        methods = DICT_METHODS
        remedy = f"use an index: self.{place.leaf.variable}[j] for j in self.Node"

    if name not in methods:
        raise Untranslatable(remedy=remedy)
    receiver = place if name in QUERIES else variables.writable(place)
    return _call_checked(methods[name], ctx, receiver, *arguments, **named)


def _link(network: Place, source: Any, target: Any) -> Place:
    return replace(network, keys=(variables.next_key(network, source), variables.next_key(network, target)))


def _send(ctx: Evaluator, network: Place, /, source: Any, target: Any, message: Any) -> None:
    leaf = network.leaf
    ends = _link(network, source, target).keys
    keys = (*ends, *parts_of(network.kind, message))
    variable = ctx.vocabulary.attribute(leaf.variable)
    if variable.ends:
        ctx.require(variable.has_link(*ends))

    arrives = z3.And(is_up(ctx, ends[1]), call_hook(ctx, "reaches", *ends))
    new_value = TRUE
    if leaf.value is COPIES:
        new_value = value_after(leaf, ctx.writes.get(leaf.name, ()), keys) + 1
        ctx.record_read(leaf, keys)
    ctx.write(leaf, Write(z3.And(ctx.path, arrives), keys, new_value))


def _broadcast(ctx: Evaluator, network: Place, /, source: Any, message: Any, to: Any = None) -> None:
    groups = ctx.vocabulary.attribute(network.leaf.variable).ends
    if groups and ctx.vocabulary.node_kind not in groups:
        raise Untranslatable("on a network without nodes", "call send in a loop")
    ends = network.leaf.keys[0]
    nodes = ctx.vocabulary.node_kind if groups else ends
    ctx.call(_send_to_each, [network, *map(symbolic_values.all_of, (nodes, ends)), source, message, to])


def _send_to_each(net: Any, nodes: Any, ends: Any, source: Any, message: Any, to: Any) -> None:
    if to is None:
        for target in nodes:
            if target != source:
                net.send(source, target, message)
    else:
        for target in ends:
            if any(target == named for named in to):
                net.send(source, target, message)


def _between(ctx: Evaluator, network: Place, /, source: Any, target: Any) -> SymbolicCollection:
    return variables.contents(ctx, _link(network, source, target))


def _remove(ctx: Evaluator, place: Place, element: Any, /) -> None:
    ctx.require(term(variables.contains(ctx, place, element)))  # otherwise it is a model error
    variables.set_membership(ctx, place, element, FALSE)


_NETWORK_METHODS: dict[str, Callable[..., Any]] = {
    "send": _send,
    "broadcast": _broadcast,
    "between": _between,
    "count": lambda ctx, network, /, source, target: length(ctx, _between(ctx, network, source, target)),
    "drop": lambda ctx, network, /, source, target: variables.clear(ctx, _link(network, source, target)),
}
_SET_METHODS: dict[str, Callable[..., Any]] = {
    "add": lambda ctx, place, element, /: variables.set_membership(ctx, place, element, TRUE),
    "discard": lambda ctx, place, element, /: variables.set_membership(ctx, place, element, FALSE),
    "remove": _remove,
    "clear": lambda ctx, place, /: variables.clear(ctx, place),
    "copy": lambda ctx, place, /: variables.load(ctx, place),
}
_QUEUE_METHODS: dict[str, Callable[..., Any]] = {"append": variables.append_to_queue}


# Methods that all models have.


def call_hook(ctx: Evaluator, name: str, *arguments: Term) -> Term:
    """Translate a call of an optional predicate of the model. It is true if the model does not define it."""
    function = ctx.vocabulary.attribute(name)
    if function is None:
        return TRUE

    value = None
    with ctx.read_only():
        if isinstance(function, FunctionType):
            value = ctx.call(function, [symbolic_values.SELF, *arguments])
    if not is_boolean(value):
        raise Untranslatable(subject=f"{name}, which does not always return a truth value,")
    return as_term(value)


def is_up(ctx: Evaluator, /, party: Any) -> Term:
    """Return the condition that a node or external process is up, so that it takes steps and receives messages."""
    parties = ctx.vocabulary.parties
    party = term(party)
    if parties is None:
        return call_hook(ctx, "is_alive", party)
    up_flags = ctx.vocabulary.attribute("party_is_up")
    is_party_up = TRUE if up_flags is None else as_term(ctx.read(up_flags.leaves[0], (party,)))
    with ctx.filtered(z3.Not(parties.contains(party))):
        return z3.If(parties.contains(party), is_party_up, call_hook(ctx, "is_alive", party))


def _disconnect(ctx: Evaluator, /, node: Any, source: Any = None) -> None:
    """Drop all messages in transit to ``node``, or only those from ``source``."""
    if is_term(source) and z3.is_int(source) and not ctx.is_valid(source != NIL, on_path=True):
        raise Untranslatable("whose source may be None", "test that before, with if")
    for net in ctx.vocabulary.variables.values():
        if isinstance(net, StateVariable) and net.leaves[0].is_network:
            ends = net.leaves[0].keys[0]
            sender = source
            all_senders: tuple[LoopVariable, ...] = ()
            if source is None:
                sender = ctx.fresh("source", ends)
                all_senders = (LoopVariable(sender, ends.contains(sender)),)
            variables.clear(ctx, _link(Place(net.leaves, net.kind), sender, node), all_senders)


def _side_of(ctx: Evaluator, /, apart: Any, node: Any) -> Term:
    """Let a partition put each node on an arbitrary side, since a bit mask of n bits is not linear arithmetic."""
    side = z3.Function(f"{HAVOC_PREFIX}side", *[z3.IntSort()] * 2, z3.BoolSort())
    member = ctx.vocabulary.node_kind
    mask = ctx.fresh("apart", ScalarKind("number", z3.IntSort()))
    x = ctx.fresh("node", member)
    bits = ((x == k, mask / 2**k % 2 == 1) for k in range(_WITNESSED_MASK_BITS))
    ctx.witness(side(mask, x), TermWitness(select(ctx, list(bits))))
    return z3.If(side(term(apart), term(node)), 1, 0)


_INTRINSICS: dict[Any, Callable[..., Any]] = {
    Model.disconnect: _disconnect,
    Model.is_up: is_up,
    runs: any_timer_runs,
    side_of: _side_of,
    count_down: decrement_timers,
    restart_timer: lambda ctx, *keys: None,  # a proof is about any timing
}
"""Functions of the language that have a built-in translation. They do not get their first argument."""


# Builtins.


def builtin(ctx: Evaluator, node: core.Builtin) -> Any:
    if node.name not in BUILTINS:
        raise Untranslatable(remedy=_BUILTIN_REMEDIES.get(node.name, "go through self.Node, and use indices"))
    return BUILTINS[node.name](ctx, *node.arguments)


def _when(ctx: Evaluator, condition: core.Expression) -> None:
    guard = ctx.condition(condition)
    if ctx.is_read_only:
        raise Untranslatable(remedy="write it as a statement of its own", subject="when(...) inside of a condition")
    ctx.require(guard)


def _within(ctx: Evaluator, condition: core.Expression) -> None:
    """Only record the bound, since a proof need not end at the horizon. See ``coverage.py``."""
    is_exceeded = ctx.on_path(z3.Not(as_term(ctx.value(condition))))
    if as_bool(is_exceeded) is not False:
        ctx.bounds.append(Bound(condition, is_exceeded))


def _for_effects(ctx: Evaluator, value: core.Expression) -> None:
    ctx.value(value)


def _len(ctx: Evaluator, collection: core.Expression) -> Any:
    ctx.order_free.add(collection)
    items = ctx.evaluate(collection)
    if isinstance(items, Place) and items.is_queue and items.snapshot is None:
        return variables.queue_length(ctx, items)

    items = as_collection(ctx, as_tuple(ctx.load(items)))
    if isinstance(items, symbolic_values.Image) and not items.is_set:
        ((items, _),) = items.pieces
    if isinstance(items, symbolic_values.Repeated):
        return items.length
    if isinstance(items, SetLiteral):
        duplicates = [z3.Or([term(equal(ctx, a, b)) for b in items[:k]]) for k, a in enumerate(items)]
        return z3.simplify(z3.Sum(z3.IntVal(0), *(z3.If(is_duplicate, 0, 1) for is_duplicate in duplicates)))
    if is_sequence(items):
        return len(items)
    if not isinstance(items, SymbolicCollection):
        raise Untranslatable
    if isinstance(items.contains, CountedBy):
        return items.contains.tally.size(items.contains.owner)
    return length(ctx, items)


def _abs(ctx: Evaluator, value: core.Expression) -> Any:
    operand = number(ctx.value(value))
    return z3.If(operand < 0, -operand, operand) if is_term(operand) else abs(operand)


def _range(ctx: Evaluator, *bounds: core.Expression) -> Any:
    start, stop, step = map(number, ctx.operands(bounds))
    if is_term(step) or step == 0:
        raise Untranslatable("whose step is no constant other than 0")

    is_constant = not is_term(start) and not is_term(stop)
    # The slice keeps ``len`` from overflowing on a huge range.
    if is_constant and len(range(start, stop, step)[: MAX_UNROLLED_RANGE + 1]) <= MAX_UNROLLED_RANGE:
        return symbolic_values.ListValue(range(start, stop, step))
    if step == -1:
        return reverse(symbolic_values.all_of(ScalarKind("number", z3.IntSort(), term(stop + 1), term(start + 1))))
    if step != 1:
        raise Untranslatable("with a step other than 1 and -1")
    return symbolic_values.all_of(ScalarKind("number", z3.IntSort(), term(start), term(stop)))


def _text(ctx: Evaluator, values: core.Expression, formats: core.Expression) -> object:
    """Return an opaque value, since a formatted string can only be printed."""
    ctx.value(values)
    return object()


BUILTINS: dict[str, Callable[..., Any]] = {
    "when": _when,
    "within": _within,
    "len": _len,
    "abs": _abs,
    "int": lambda ctx, value: number(ctx.value(value)),
    "range": _range,
    "isinstance": objects.is_instance,
    "is_sequence": objects.matches_sequence,
    "fits_class": objects.fits_class,
    "match_argument": objects.match_argument,
    "replace": objects.replace_builtin,
    "print": _for_effects,
    "text": _text,
}
"""The translations of ``library.BUILTINS``. Builtins that are not listed are refused."""


_BUILTIN_REMEDIES = {
    "type": "use isinstance",
    "is_mapping": "use if with the keys: if key in table",
    "copy.replace": "use dataclasses.replace or _replace",
    "parse_int": "write the number",
    "fold": "use sum, min, max, any or all",
    **dict.fromkeys(("copy", "deepcopy"), "read the value without copying it"),
    **dict.fromkeys(("counter", "defaultdict"), "count with sum(... for j in self.Node)"),
}
