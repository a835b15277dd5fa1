"""What is to be proved: the properties of a model as claims about a compiled system, for one kind of encoding."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from conclave.bdd.claims import Claim, about_runs, about_states
from conclave.bdd.encoding import Encoding, links_of, spine
from conclave.bdd.queues import COUNTS, UNBOUNDED
from conclave.bdd.variables import Role, Unsupported
from conclave.compiler.compile import compile_model
from conclave.compiler.expr import Expr, Op, Terms, cell_of
from conclave.compiler.system import TransitionSystem
from conclave.language.counters import kinds_of
from conclave.language.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.language.sizes import open_sizes, resized
from conclave.runs.real_numbers import that_counts_on

LEAST_ROOM = 15
"""Counters that are plain numbers may grow so far at least."""
SLOTS = 8
"""A link without a capacity is compiled with so many slots, by which a loop over it shows."""


@dataclass(frozen=True)
class Subject:
    """A system, and by name the claims that can be made of it; ``refused``: why not of others.

    has_sets: whether its links are taken for sets. room: if its counters are plain numbers, the largest; it is the
    model only as long as none grows beyond that. open_links: those that the author has given no capacity.
    """

    system: TransitionSystem
    claims: Mapping[str, Claim]
    refused: Mapping[str, str]
    has_sets: bool
    room: int | None
    open_links: frozenset[int]

    @property
    def may_overflow(self) -> bool:
        """Whether the encoding passes over a model error: a full link."""
        return self.has_sets and not self.open_links.issuperset(links_of(self.system))

    def demand_any_capacity(self, encoding: Encoding) -> None:
        """Raise ``Unsupported`` if what was translated depends on the slots that an open link was compiled with."""
        roots = [*encoding.conditions.values()]
        for step in (*encoding.steps, *encoding.horizon):
            sent = (part for entries in step.sends.values() for entry in entries for part in entry)
            roots += [step.guard, step.fault, *step.updates.values(), *sent]
        for one in encoding.variables.read_by(roots) if self.open_links else ():
            is_loop = one.role is Role.AT_LEAST and one.index == SLOTS - 1
            if one.cell in self.open_links and (is_loop or one.role in (Role.PEEK, Role.LENGTH)):
                raise Unsupported(COUNTS)


def room_for(model: Model) -> int:
    """How far the counters of a model may grow if they are plain numbers."""
    return max(LEAST_ROOM, *(2 * kind.spread + 1 for kind in kinds_of(model)))


def subject_of(
    model: Model, states: Sequence[Property], runs: Mapping[str, Formula], has_sets: bool, room: int | None
) -> Subject:
    """Compile a model and its properties, whose predicates are resolved. Raises ``Unsupported``."""
    networks = [size.name for size in open_sizes(model) if has_sets and size.name in model.networks]
    if room is not None:
        model = that_counts_on(model, room)
    if networks:
        model = resized(model, dict.fromkeys(networks, SLOTS))
    terms = _OpenLinkTerms(_cells_of(model, networks))
    states = [prop for prop in states if prop.is_plain or not has_sets]  # others are not proved, and may read slots
    system = compile_model(model, states, terms)
    claims = {one.name: about_states(of, one.scope) for one, of in zip(states, system.predicates, strict=True)}
    refused = {}
    for name, claim in runs.items():
        try:
            claims[name] = about_runs(system, name, claim)
        except Unsupported as problem:
            refused[name] = str(problem)
    links = frozenset(link for link in links_of(system) if system.cells[link].variable in networks)
    if terms.is_indexed:
        raise Unsupported(COUNTS)
    filled = (check.room_in for step in system.instances for check in step.checks if check.room_in is not None)
    if links and any(terms.is_open(queue) and _refills(queue) for queue in filled):
        raise Unsupported(f"a step empties a link without a capacity, and sends more than {SLOTS} messages on it")
    return Subject(system, claims, refused, has_sets, room, links)


class _OpenLinkTerms(Terms):
    """Builds expressions in which the links of some networks have no capacity.

    Their lengths have no bound that could decide a comparison. They still have ``SLOTS`` slots, which stand for all
    messages only in a quantifier; ``is_indexed`` records whether anything else has read a slot behind the head.
    """

    def __init__(self, cells: set[int | None]) -> None:
        super().__init__()
        self._cells, self._is_quantifying, self.is_indexed = cells, False, False
        self._is_open_by_queue: dict[Expr, bool] = {}

    def is_open(self, queue: Expr) -> bool:
        """Whether a queue is made from a link without a capacity."""
        if not self._cells:
            return False
        if queue not in self._is_open_by_queue:
            self._is_open_by_queue[queue] = any(cell_of(part) in self._cells for part in spine(queue))
        return self._is_open_by_queue[queue]

    def longest(self, queue: Expr) -> int:
        return UNBOUNDED if self.is_open(queue) else super().longest(queue)

    @contextmanager
    def quantifying(self) -> Iterator[None]:
        before, self._is_quantifying = self._is_quantifying, True
        try:
            yield
        finally:
            self._is_quantifying = before

    def item(self, queue: Expr, index: Expr) -> Expr:
        self.is_indexed |= not self._is_quantifying and index is not self.int(0) and self.is_open(queue)
        return super().item(queue, index)


def _cells_of(model: Model, names: Container[str]) -> set[int | None]:
    """The cells of some variables: the compiler numbers the leaves of all variables in their order."""
    owners = (name for name, declared in model.variables.items() for _ in declared.leaves)
    return {cell for cell, name in enumerate(owners) if name in names}


def _refills(queue: Expr) -> bool:
    """Whether a step may have emptied a link and then filled all its slots: sets would miss a further message."""
    lengths: dict[Expr, int] = {}
    for part in sorted(spine(queue), key=lambda part: part.number):  # arguments come first
        known = [lengths[arg] for arg in part.args if arg in lengths]
        if known or part.op is Op.FIFO_EMPTY:
            lengths[part] = max(known, default=0) + (part.op in (Op.PUSH, Op.PREPEND))
    return lengths.get(queue, 0) >= SLOTS
