"""The variables of a model and what they start with, for every number of nodes."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import z3

from conclave.base.errors import ModelMistake, UsageError
from conclave.every_n.translation.changes import mentions
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.kinds import bound, declared_value
from conclave.every_n.translation.places import REMEDY, ForEach, Listed
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import BOOL, COPIES, NOBODY, Kind, Leaf, as_term, is_term
from conclave.every_n.translation.vocabulary import Variable, Vocabulary
from conclave.language import domains
from conclave.language.domains import Domain, Initial
from conclave.language.model import Model
from conclave.language.network import Network
from conclave.language.party_crashes import party_variables
from conclave.language.sizes import parts_of

UNTOLD = object()
"""What a variable starts with that may start with several values, or of which nothing is said for every n."""


def vocabulary_of(model: Model, counts_messages: bool = False) -> Vocabulary:
    """The variables of a model. Raises ``UsageError`` where nothing can be said of every number of nodes."""
    name = type(model).__name__
    if "n" not in model.declared_parameters or not hasattr(type(model), "Node"):
        raise UsageError(f"{name} has no parameter n: --engine every-n does not apply to it")
    found = Vocabulary(type(model), model.parameters, counts_messages=counts_messages)
    found.forgetting_nothing = {f"self.{name}" for name, one in model.networks.items() if one.forgets_nothing}
    nodes: Any = type(model).Node  # type: ignore[attr-defined]
    if type(nodes) is not domains.Range:
        raise UsageError(f"the nodes of {name} are no Range: --engine every-n needs Node = Range(n)")
    Execution(found).kind(nodes)
    for variable, declared in {**model.declared_variables, **_of_parties(found, model)}.items():
        try:
            found.variables[variable] = variable_of(Execution(found), variable, declared)
        except ModelMistake as mistake:
            if any(timer.variable == variable for timer in model._timers):  # time would pass otherwise without it
                raise
            found.variables[variable] = mistake
    return found


def depends_on_n(execution: Execution, argument: Any) -> bool:
    """Whether an argument of a declaration may be another for another n."""
    found = declared_value(execution, argument)
    return isinstance(found, Initial) or (is_term(found) and not z3.is_int_value(z3.simplify(found)))


def _of_parties(vocabulary: Vocabulary, model: Model) -> dict[str, Domain[Any]]:
    """Give parties that are no nodes their numbers, after those of the nodes; the variables that tell who is up."""
    if not model.declared_parties:
        return {}
    execution = Execution(vocabulary)
    first = end = execution.kind(vocabulary.cls.Node).high
    for party in model.declared_parties.values():
        if depends_on_n(execution, party.crashes) or depends_on_n(execution, party.restarts):
            problem = (
                f"how often {party.title} may crash or restart depends on n, which cannot be translated for every n"
            )
            raise ModelMistake(problem, REMEDY, party.position)
        low, end = end, z3.simplify(end + bound(execution, party.count, party))
        vocabulary.declared[id(party)] = Kind(party.title, z3.IntSort(), low, end, is_party=True)
    everybody = domains.Range(first, end)
    vocabulary.parties = Kind("party", z3.IntSort(), first, end, is_party=True)
    vocabulary.declare(everybody, vocabulary.parties)
    of = {name: (kind, start) for name, kind, start in party_variables(model)}
    if not of:
        return {}
    kinds = domains.Range(len(model.declared_parties))
    left = {name: start for name, (_, start) in of.items() if name != "party_is_up"}
    return {
        "party_is_up": domains.Map(everybody, domains.Bool, True),
        **{name: domains.Map(kinds, domains.Range(max(start) + 1), start) for name, start in left.items()},
    }


def _ends_of(execution: Execution, declared: Network[Any, Any]) -> tuple[Kind, tuple[Kind, ...]]:
    """The type of all that a network connects; and the types that its links are between, if these are several."""
    vocabulary, ends = execution.vocabulary, tuple(map(execution.kind, declared.ends))
    if len(ends) == 1:
        return ends[0], ()
    parties = [vocabulary.declared[id(one)] for one in vocabulary.cls.declared_parties.values()]
    order = [one for one in (vocabulary.kind_of_nodes, *parties) if one in ends]
    if len(order) < len(ends):
        raise ModelMistake("a Network of others than nodes and parties cannot be translated", REMEDY, declared.position)
    found = Kind("party", z3.IntSort(), order[0].low, order[-1].high, is_party=True)
    vocabulary.declared[id(declared)] = found
    return found, ends


def variable_of(execution: Execution, name: str, declared: Domain[Any]) -> Variable:
    """A declared variable as functions of its keys."""
    name = f"self.{name}"
    whole = declared
    if isinstance(declared, Network):
        for fault in (declared.order, declared.losses, declared.duplicates):
            if depends_on_n(execution, fault):
                problem = f"what the links of {name.removeprefix('self.')} may do wrong depends on n, which"
                raise ModelMistake(f"{problem} cannot be translated for every n", REMEDY, declared.position)
        (node, ends), kind = _ends_of(execution, declared), execution.kind(declared.carries)
        is_counted = execution.vocabulary.counts_messages and name not in execution.vocabulary.forgetting_nothing
        value = COPIES if is_counted else BOOL
        leaf = Leaf(name, (*node.parts, *node.parts, *kind.parts), value, is_network=True)
        with suppress(ModelMistake):
            execution.vocabulary.capacities[name] = bound(execution, declared.capacity, declared)
        return Variable((leaf,), kind, whole, ends)
    keys: list[Kind] = []
    while isinstance(declared, domains.Map | domains.Variable):
        if isinstance(declared, domains.Map):
            keys += execution.kind(declared.domain).parts
        declared = declared.of
    if isinstance(declared, domains.Set):
        kind = execution.kind(declared.of)
        return Variable((Leaf(name, (*keys, *kind.parts), BOOL, is_set=True),), kind, whole)
    if isinstance(declared, domains.Fifo):
        return _queue(execution, name, keys, declared, whole)
    kind = execution.kind(declared)
    return Variable(_leaves(name, keys, kind), kind, whole)


def _leaves(name: str, keys: Sequence[Kind], kind: AnyKind) -> tuple[Leaf, ...]:
    """The functions for the parts of the values that are under some keys."""
    names = [name] if isinstance(kind, Kind) else [f"{name}.{part}" for part in kind.names]
    return tuple(Leaf(title, tuple(keys), part) for title, part in zip(names, kind.parts, strict=True))


def _queue(execution: Execution, name: str, keys: Sequence[Kind], declared: Any, whole: Domain[Any]) -> Variable:
    """A queue as a function for its length, and others for what is at each place."""
    kind, end = execution.kind(declared.of), z3.simplify(bound(execution, declared.capacity, declared) + 1)
    place = execution.vocabulary.declared[id(declared)] = Kind("place", z3.IntSort(), z3.IntVal(0), end)
    length = Leaf(f"{name}.len()", tuple(keys), place, is_length=True)
    return Variable((length, *_leaves(name, [*keys, place], kind)), kind, whole)


def start_of(vocabulary: Vocabulary, leaf: Leaf) -> Any:
    """The one value that a variable starts with everywhere, a ``ForEach``, or ``UNTOLD``."""
    declared = vocabulary.declaration(leaf)
    whole = declared
    while declared.initial is None and isinstance(getattr(declared, "of", None), domains.Map | domains.Variable):
        declared = declared.of  # what is said for the parts alone
    inner = (part for _, part in parts_of(declared) if part is not declared)
    if declared.initial is None and any(getattr(part, "initial", None) is not None for part in inner):
        return UNTOLD
    try:
        value = declared_value(Execution(vocabulary), declared.initial)
    except ModelMistake:
        return UNTOLD
    if declared is not whole and isinstance(value, ForEach):
        return UNTOLD
    if value is None:
        return leaf.value.first
    if type(value) in (tuple, list, Listed):
        return _one_by_one(vocabulary, leaf, value)
    told = value.value if isinstance(value, ForEach) else value
    is_for_nodes = not isinstance(value, ForEach) or (leaf.keys and leaf.keys[0] is vocabulary.kind_of_nodes)
    if "." in leaf.title or leaf.is_network or leaf.is_set or not is_for_nodes or not _fits(told, leaf.value):
        return UNTOLD
    return value if is_term(told) or isinstance(value, ForEach) else told


def _one_by_one(vocabulary: Vocabulary, leaf: Leaf, values: Sequence[Any]) -> Any:
    """What a variable starts with that has a listed value for each of a few keys."""
    is_map = len(leaf.keys) == 1 and leaf.keys[0].low is not None and not leaf.is_set and "." not in leaf.title
    keys = (leaf.keys[0].few if is_map else None) or []
    if not keys or len(keys) != len(values) or not all(_fits(one, leaf.value) for one in values):
        return UNTOLD
    key, found = vocabulary.variable(f"key!{next(vocabulary.numbers)}", leaf.keys[0]), as_term(values[-1])
    for one, value in zip(keys[:-1], values[:-1], strict=True):
        found = z3.If(key == one, as_term(value), found)
    return ForEach(key, found, keys[0])


def _fits(value: Any, kind: Kind) -> bool:
    """Whether a value is one of a type, as far as its sort tells."""
    if value is None:
        return kind.optional is not None
    try:
        term = as_term(value)
    except TypeError:
        return False
    return bool(term.sort() == kind.sort) and (kind.optional is not None or not mentions(term, NOBODY))
