"""The normal form of unbounded counters, as one operator that the actions end with.

The compiler unrolls it into every step, for each place of each queue. TLC would evaluate all those places, even the
empty ones, so the module follows ``normal_form`` of ``language/data/counters.py`` instead, and walks through the
values that there are.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import reduce

from conclave.engines.tla.expressions import Translator
from conclave.engines.tla.syntax import (
    NONE,
    Inexpressible,
    Names,
    Term,
    arithmetic,
    assignment,
    atom,
    binding,
    call,
    choice,
    conjunction,
    definition,
    listed,
    literal,
    prefixed,
    relation,
    selected,
    singleton,
)
from conclave.engines.tla.values import constant, joined, parts_of
from conclave.language.data.counters import counter_types, counters_in
from conclave.language.data.types import BagType, CounterType, FifoType, MapType, OptionalType, Type
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import TransitionSystem

_REMARK = "Stores the values that a step has computed, with each counter as its distance from the lowest of its kind."
_DEAD = "\nThe last argument has the nodes that are permanently down, whose counters become 0."
_NO_COUNTERS = atom("{}")


class NormalForm:
    """variables: the names of those that hold counters. ``Normalize`` assigns all of them."""

    def __init__(self, system: TransitionSystem, translator: Translator, names: Names) -> None:
        assert system.normalizer is not None
        self._system = system
        self._translator = translator
        self._fresh = map(atom, names.temporaries())
        self._dead = system.normalizer().dead
        self.variables = [variable.name for variable in system.model.counting]

    def after(self, updates: Mapping[int, Expr]) -> Term:
        """Return the next value of every variable, given the updates of a step before normalization."""
        translator = self._translator
        values = translator.next_values(updates)
        arguments = [values.pop(name, atom(translator.variables[name])) for name in self.variables]
        if self._dead:
            name, conditions = next(iter(self._dead.items()))  # all these variables have the nodes as their keys
            typ, _ = self._system.places[name]
            assert isinstance(typ, MapType)
            nodes = (constant(typ.domain, key) for key in typ.keys)
            is_dead = (translator.truth(substitute(self._system.terms, one, updates, {})) for one in conditions)
            arguments.append(call("Chosen", listed("<<", nodes, ">>"), listed("<<", is_dead, ">>")))
        return conjunction(translator.assignments(values, but=self.variables), call("Normalize", *arguments))

    def definition(self) -> str:
        parameters = [next(self._fresh) for _ in range(len(self.variables) + bool(self._dead))]
        # TLC may evaluate an argument at each use, but a bound name only once.
        bound = [next(self._fresh) for _ in parameters]
        values = dict(zip(self.variables, bound, strict=False))
        dead = bound[-1]
        lowest = {kind: next(self._fresh) for kind in counter_types(self._system.model)}

        minima = (
            singleton(name, call("Lowest", _union(self._live_counters(kind, *pair, dead) for pair in values.items())))
            for kind, name in lowest.items()
        )
        assignments = (
            assignment(atom(f"{self._translator.variables[name]}'"), self._normal(name, value, dead, lowest))
            for name, value in values.items()
        )
        layers = (map(singleton, bound, parameters), minima)
        head = f"Normalize({', '.join(str(one.parts[0]) for one in parameters)})"
        return definition(head, binding(layers, conjunction(*assignments)), _REMARK + _DEAD * bool(self._dead))

    def _live_counters(self, kind: CounterType, name: str, value: Term, dead: Term) -> Term:
        typ, _ = self._system.places[name]
        return self._counters(kind, typ, value, dead if name in self._dead else None)

    def _counters(self, kind: CounterType, typ: Type, value: Term, skipped: Term | None = None) -> Term:
        """Return the set of the counters of one kind in a value. skipped: keys of a map whose entries do not count."""
        if kind not in counters_in(typ):
            return _NO_COUNTERS
        match typ:
            case CounterType():
                return listed("{", [value], "}")
            case OptionalType():
                return choice(relation(value, "=", NONE), _NO_COUNTERS, self._counters(kind, typ.element_type, value))
            case MapType() | BagType() | FifoType():
                key = next(self._fresh)
                keys = prefixed("DOMAIN ", value)
                keys = keys if skipped is None else arithmetic(keys, "\\", skipped)
                inner = self._counters(kind, typ.element_type, selected(value, "[", key, "]"))
                return prefixed("UNION ", atom("{", inner, " :\n ", key, r" \in ", keys, "}"))
        return _union(self._counters(kind, *part) for part in parts_of(typ, value))

    def _normal(self, name: str, value: Term, dead: Term, lowest: Mapping[CounterType, Term]) -> Term:
        typ, _ = self._system.places[name]

        def shift(kind: CounterType, number: Term) -> Term:
            return arithmetic(number, "-", lowest[kind])

        if name not in self._dead:
            return self._mapped(typ, value, shift)
        assert isinstance(typ, MapType)
        if _may_lose_order(typ) and any(one is not self._system.terms.false for one in self._dead[name]):
            raise Inexpressible(f"a crash changes the order of a bag in {name}, since its counters become 0")
        node = next(self._fresh)
        entry = selected(value, "[", node, "]")
        zeroed = self._mapped(typ.element_type, entry, lambda *_: literal(0))
        shifted = self._mapped(typ.element_type, entry, shift)
        return _function(node, value, choice(relation(node, r"\in", dead), zeroed, shifted))

    def _mapped(self, typ: Type, value: Term, change: Callable[[CounterType, Term], Term]) -> Term:
        """Return a value with each of its counters changed. A bag stays sorted if all change alike."""
        if not counters_in(typ):
            return value
        match typ:
            case CounterType():
                return change(typ, value)
            case OptionalType():
                return choice(relation(value, "=", NONE), NONE, self._mapped(typ.element_type, value, change))
            case MapType() | BagType() | FifoType():
                key = next(self._fresh)
                return _function(key, value, self._mapped(typ.element_type, selected(value, "[", key, "]"), change))
        return joined(typ, [self._mapped(*part, change) for part in parts_of(typ, value)])


def _may_lose_order(typ: Type) -> bool:
    """Return whether a value has a bag whose order depends both on counters and on something else."""
    if not counters_in(typ) or isinstance(typ, CounterType):
        return False
    if isinstance(typ, OptionalType | MapType | BagType | FifoType):
        is_mixed = isinstance(typ, BagType) and not isinstance(typ.element_type, CounterType)
        return is_mixed or _may_lose_order(typ.element_type)
    return any(_may_lose_order(part) for part, _ in parts_of(typ, NONE))


def _function(key: Term, old: Term, entry: Term) -> Term:
    return atom("[", key, r" \in ", prefixed("DOMAIN ", old), " |->\n  ", entry, "]")


def _union(sets: Iterator[Term]) -> Term:
    return reduce(lambda a, b: arithmetic(a, "\\union", b), (one for one in sets if one is not _NO_COUNTERS))
