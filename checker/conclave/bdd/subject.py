"""What is to be proved: the properties of a model as claims about a compiled system, for one kind of encoding."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from conclave.bdd.claims import Claim, about_runs, about_states
from conclave.bdd.encoding import Encoding, links_of
from conclave.bdd.variables import Role, Unsupported
from conclave.compiler.compile import compile_model
from conclave.compiler.expr import Expr, Kind, Op, Terms, all_below, cell_of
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
                raise Unsupported(_COUNTS)


_COUNTS = "the model counts the messages on a link without a capacity, or looks at their order"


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
    terms = _Watchful()
    system = compile_model(resized(model, dict.fromkeys(networks, SLOTS)) if networks else model, list(states), terms)
    claims = {one.name: about_states(of, one.scope) for one, of in zip(states, system.predicates, strict=True)}
    refused = {}
    for name, claim in runs.items():
        try:
            claims[name] = about_runs(system, name, claim)
        except Unsupported as problem:
            refused[name] = str(problem)
    links = frozenset(link for link in links_of(system) if system.cells[link].variable in networks)
    if links and not links.isdisjoint(terms.counted()):
        raise Unsupported(_COUNTS)
    return Subject(system, claims, refused, has_sets, room, links)


class _Watchful(Terms):
    """Notes the numbers whose bounds have decided a comparison: that of a count may be the capacity of a link."""

    def __init__(self) -> None:
        self._bounded: dict[Expr, None] = {}
        super().__init__()

    def eq(self, a: Expr, b: Expr) -> Expr:
        return self._noted(super().eq(a, b), a, b)

    def lt(self, a: Expr, b: Expr) -> Expr:
        return self._noted(super().lt(a, b), a, b)

    def le(self, a: Expr, b: Expr) -> Expr:
        return self._noted(super().le(a, b), a, b)

    def _noted(self, found: Expr, a: Expr, b: Expr) -> Expr:
        if found.is_const and a is not b:
            self._bounded |= dict.fromkeys(one for one in (a, b) if one.args)
        return found

    def counted(self) -> set[int | None]:
        """The queues on whose capacity these bounds may depend: by a length, or by a sum over their slots."""
        numbers, summed = list(self._bounded), list[Expr]()
        seen = set(numbers)
        for expr in numbers:  # which grows meanwhile
            summed += [expr] if expr.op is Op.LENGTH else expr.args if expr.op is Op.ADD else []
            new = [arg for arg in expr.args if arg.kind is Kind.INT and arg not in seen and expr.op is not Op.ITEM]
            seen.update(new)
            numbers += new
        lengths = [expr for expr in all_below(summed) if expr.op is Op.LENGTH]
        return {cell_of(expr) for expr in all_below(lengths) if expr.op is Op.FIFO_CELL}
