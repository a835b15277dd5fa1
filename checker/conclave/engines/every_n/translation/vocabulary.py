"""The vocabulary of a model: its state variables and types, with n symbolic."""

import inspect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import count, permutations
from typing import Any

import z3

from conclave.base.errors import ModelMistake, Position
from conclave.engines.every_n.translation.evidence import Witness
from conclave.engines.every_n.translation.majorities import Electorate
from conclave.engines.every_n.translation.records import AnyKind
from conclave.engines.every_n.translation.signature import INT_LIMIT, NIL, Leaf, N, ScalarKind, Term, is_term
from conclave.engines.every_n.translation.term_views import subviews
from conclave.language.data.domains import Domain, Fifo


@dataclass(frozen=True, eq=False)
class StateVariable:
    """A state variable, with one function per scalar part of its values.

    ``kind``: the type of its values, of a set's elements, or of a network's messages.
    ``ends``: the endpoint types of a network that links several types.
    """

    leaves: tuple[Leaf, ...]
    kind: AnyKind
    declared: Domain[Any]
    ends: tuple[ScalarKind, ...] = ()

    def has_link(self, source: Term, target: Term) -> Term:
        return z3.Or([z3.And(a.contains(source), b.contains(target)) for a, b in permutations(self.ends, 2)])


@dataclass(frozen=True, eq=False)
class Detail:
    """What the detailed translation knows in advance: the functions that no step writes, and ``intervals_in``."""

    fixed: frozenset[str]
    intervals: Sequence[Any]


@dataclass(eq=False)
class Vocabulary:
    """The variables and parameters of a model, and the facts collected while its rules are translated.

    ``nodes``: the declaration of the nodes' type.
    ``variables``: by name. An untranslatable one is a mistake, which is raised only on use.
    ``constants``: the values of the functions that no step changes.
    ``kinds``: the types of the named constants in formulas.
    ``declared``: the integer types, by the ``id`` of their declaration.
    ``ordered``: the types whose values the rules compare by size.
    ``unbounded``: ``int`` and the types of counters. Their bounds are symbolic, like n.
    ``counts``, ``totals``: see ``Cardinality`` and ``MessageTotal``.
    ``detail``: None, except in the detailed translation. Only that has ``tallies``, ``electorates`` and
        ``voter_tests``.
    ``persistent_networks``: the networks that keep a message after delivering it.
    ``counts_messages``: whether the formulas track the number of copies of each message.
    ``has_ring``: whether a rule computes modulo n.
    ``min_int_limit``: the least ``INT_LIMIT`` of an instance, which the initial values need.
    ``obstacles``: if it is a list, untranslatable statements are added to it and skipped.
    ``unexamined``: the statements that are skipped because they read the result of an obstacle.
    ``parties``: the type of all external processes, which ``all_parties`` declares.
    """

    cls: type[Any]
    parameters: dict[str, Any]
    nodes: Domain[Any]
    variables: dict[str, StateVariable | ModelMistake] = field(default_factory=dict)
    constants: dict[str, Any] = field(default_factory=dict)
    kinds: dict[str, ScalarKind] = field(default_factory=dict)
    declared: dict[int, ScalarKind] = field(default_factory=dict)
    ordered: set[ScalarKind] = field(default_factory=set)
    unbounded: list[ScalarKind] = field(default_factory=list)
    timers: list[ScalarKind] = field(default_factory=list)
    counts: dict[str, Any] = field(default_factory=dict)
    totals: dict[str, Any] = field(default_factory=dict)
    histories: dict[str, Any] = field(default_factory=dict)
    tallies: dict[str, Any] = field(default_factory=dict)
    electorates: list[Electorate] = field(default_factory=list)
    voter_tests: list[Any] = field(default_factory=list)
    detail: Detail | None = None
    witnesses: dict[str, Witness] = field(default_factory=dict)
    capacities: dict[str, Term] = field(default_factory=dict)
    persistent_networks: set[str] = field(default_factory=set)
    counts_messages: bool = False
    has_ring: bool = False
    has_majorities: bool = False
    min_nodes: int = 1
    min_int_limit: int = 0
    obstacles: list[ModelMistake] | None = None
    unexamined: list[Position] = field(default_factory=list)
    parties: ScalarKind | None = None
    all_parties: Domain[Any] | None = None
    fresh_ids: Iterator[int] = field(default_factory=count)
    _keep_alive: list[object] = field(default_factory=list)

    @property
    def leaves(self) -> dict[str, Leaf]:
        """The functions of all translatable variables, by name."""
        translated = [variable for variable in self.variables.values() if isinstance(variable, StateVariable)]
        return {leaf.name: leaf for variable in translated for leaf in variable.leaves}

    def attribute(self, name: str) -> Any:
        """Resolve ``self.name``."""
        if name in self.variables:
            variable = self.variables[name]
            if isinstance(variable, ModelMistake):
                declared = self.cls.declared_variables[name]
                if isinstance(declared, Fifo) and declared.initial is None:
                    return ()  # it stays empty, since no append to it can be translated
                raise variable
            return variable

        if name in self.parameters:
            return N if name == "n" else self.parameters[name]
        return inspect.getattr_static(self.cls, name, None)

    @property
    def node_kind(self) -> ScalarKind:
        return self.declared[id(self.nodes)]

    def sizes(self, nodes: int, numbers: int) -> dict[Term, int]:
        """Return the values of n and of the bounds of ``unbounded`` in an instance."""
        ends = {kind.high: numbers for kind in self.unbounded}
        return {N: nodes, **ends, INT_LIMIT: max(numbers, self.min_int_limit)}

    def declare(self, declaration: object, kind: ScalarKind) -> None:
        self.declared[id(declaration)] = kind
        self._keep_alive.append(declaration)  # Python may reuse the id of a freed object

    def variable_of(self, leaf: Leaf) -> StateVariable:
        """Return the variable that ``leaf`` belongs to, which must not be a ghost variable."""
        variable = self.variables[leaf.variable]
        assert isinstance(variable, StateVariable)
        return variable

    def declaration(self, leaf: Leaf) -> Any:
        """Return the declaration of the variable that ``leaf`` belongs to, or None for a ghost variable."""
        if leaf.variable not in self.variables:
            return None
        return self.variable_of(leaf).declared

    def variable(self, name: str, kind: ScalarKind) -> Term:
        """Return a typed constant that quantifiers may bind."""
        self.kinds[name] = kind
        return z3.Const(name, kind.sort)

    def kind_of(self, value: Term) -> ScalarKind | None:
        """Return the declared type of a constant or function application, if it has one."""
        if not is_term(value) or not z3.is_app(value):
            return None
        name = value.decl().name()
        leaf = self.leaves.get(name)
        return leaf.value.bare if leaf is not None else self.kinds.get(name)

    def typing(self, formula: Term) -> list[Term]:
        """Return the type invariants for all reads in ``formula`` outside of quantifiers."""
        facts = [self.min_nodes <= N, *(kind.low > NIL for kind in self.declared.values())]
        leaves = self.leaves
        for view in subviews(formula, is_deep=False):
            leaf = leaves.get(view.name)
            if leaf is not None and leaf.value.low is not None:
                facts.append(leaf.value.contains(view.term))
        return facts
