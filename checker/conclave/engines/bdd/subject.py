"""The subject of a proof: a compiled system and its negated properties, for one kind of encoding.

If links are encoded as sets of messages, a proof covers links of any length. The model is then compiled with
``OpenLinkTerms``, so that no step can rely on a capacity.
"""

from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from conclave.engines.bdd.encoding import Encoding, links_of, spine
from conclave.engines.bdd.properties import NegatedProperty, negate_state_property, negate_temporal_property
from conclave.engines.bdd.queues import COUNTING_UNSUPPORTED, INDEXING_UNSUPPORTED, UNBOUNDED, is_length
from conclave.engines.bdd.variables import EncodedVariable, Role, Unsupported
from conclave.language.data.counters import counter_types
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.semantics.transitions.expr import Expr, Op, Terms, cell_of
from conclave.semantics.transitions.system import TransitionSystem

MIN_COUNTER_LIMIT = 15
"""Minimum limit for counters that are encoded as plain integers."""
SLOTS = 8
"""Number of slots with which a link without a capacity is compiled, so that loops over it can be detected."""


@dataclass(frozen=True)
class ProofSubject:
    """A compiled system and its supported properties by name. ``refused`` has the reasons for the others.

    ``has_sets``: whether links are abstracted to sets.
    ``counter_limit``: the largest value of plain counters, if used. The system is faithful only while none exceeds it.
    ``open_links``: the links without a declared capacity.
    ``lifts_link_bounds``: whether the bounds on the lengths of these links are left out.
    """

    system: TransitionSystem
    properties: Mapping[str, NegatedProperty]
    refused: Mapping[str, str]
    has_sets: bool
    counter_limit: int | None
    open_links: frozenset[int]
    lifts_link_bounds: bool = False

    @property
    def may_overflow(self) -> bool:
        """Whether the encoding ignores a possible model error: a full link."""
        return self.has_sets and not self.open_links.issuperset(links_of(self.system))

    def require_capacity_independence(self, encoding: Encoding) -> None:
        """Raise ``Unsupported`` if the translation depends on the number of slots of an open link."""
        roots = [*encoding.conditions.values()]
        for step in (*encoding.steps, *encoding.horizon):
            sent = (part for entries in step.sends.values() for entry in entries for part in entry)
            roots += [step.guard, step.error, *step.updates.values(), *sent]

        if not self.open_links:
            return
        for variable in encoding.variables.read_by(roots):
            # A test for the last slot comes from a loop over the link, which a longer link would continue.
            is_loop = variable.role is Role.AT_LEAST and variable.index == SLOTS - 1
            if variable.cell in self.open_links and (
                is_loop or variable.role is Role.LENGTH or _is_behind_head(variable)
            ):
                raise Unsupported(COUNTING_UNSUPPORTED)


def _is_behind_head(variable: EncodedVariable) -> bool:
    if variable.role is not Role.PEEK or variable.source is None:
        return False
    index = variable.source.args[1]
    return not index.is_const or index.data != 0


def counter_limit_for(model: Model) -> int:
    return max(MIN_COUNTER_LIMIT, *(2 * kind.spread + 1 for kind in counter_types(model)))


def proof_subject(
    model: Model,
    states: Sequence[Property],
    runs: Mapping[str, Formula],
    has_sets: bool,
    counter_limit: int | None,
    lifts_link_bounds: bool = False,
) -> ProofSubject:
    """Compile a model and its properties, whose predicates must be resolved. Raises ``Unsupported``.

    ``lifts_link_bounds``: leave out the bounds on the lengths of open links, so that the system has more runs.
    """
    networks = [size.name for size in open_sizes(model) if has_sets and size.name in model.networks]
    if networks and timing_of(model).latency:
        raise Unsupported("with a latency, links need a capacity, since the ages of their messages are counted")
    if networks and last_sent_variables(model):
        raise Unsupported("with partial_sends, links need a capacity, since their last messages are taken back")
    if counter_limit is not None:
        model = absolute_model(model, counter_limit)
    if networks:
        model = resized(model, dict.fromkeys(networks, SLOTS))

    terms = OpenLinkTerms(_cells_of(model, networks), lifts_link_bounds)
    states = [prop for prop in states if prop.is_plain or not has_sets]  # others are not proved, and may read slots
    system = compile_model(model, states, terms)

    compiled = zip(states, system.predicates, strict=True)
    properties = {prop.name: negate_state_property(predicate, prop.scope) for prop, predicate in compiled}
    refused = {}
    for name, formula in runs.items():
        try:
            properties[name] = negate_temporal_property(system, name, formula)
        except Unsupported as error:
            refused[name] = str(error)

    links = frozenset(link for link in links_of(system) if system.cells[link].variable in networks)
    if terms.is_indexed:
        raise Unsupported(INDEXING_UNSUPPORTED)
    filled = (check.capacity_of for step in system.instances for check in step.checks if check.capacity_of is not None)
    if links and any(terms.is_open(queue) and _refills(queue) for queue in filled):
        raise Unsupported(f"a step empties a link without a capacity, and sends more than {SLOTS} messages on it")
    return ProofSubject(
        system=system,
        properties=properties,
        refused=refused,
        has_sets=has_sets,
        counter_limit=counter_limit,
        open_links=links,
        lifts_link_bounds=lifts_link_bounds,
    )


class OpenLinkTerms(Terms):
    """Builds expressions in which the links of some networks have no capacity.

    Their lengths have no upper bound that could decide a comparison. They still have ``SLOTS`` slots, which represent
    all messages only inside a quantifier. ``is_indexed`` records whether other code has read a slot behind the head.

    The normalization of counters is exempt, though it sees only these slots. No proof reads its result: ``bdd`` encodes
    absolute counters, and ``engines/confluence/abstract_steps.py`` normalizes message by message.
    """

    def __init__(self, cells: set[int | None], lifts_bounds: bool = False) -> None:
        super().__init__()
        self._lifts_bounds = lifts_bounds
        self._cells = cells
        self._is_quantifying = False
        self.is_indexed = False
        self._is_open_by_queue: dict[Expr, bool] = {}

    def is_open(self, queue: Expr) -> bool:
        """Return whether ``queue`` is built from a link without a capacity."""
        if not self._cells:
            return False
        if queue not in self._is_open_by_queue:
            self._is_open_by_queue[queue] = any(cell_of(part) in self._cells for part in spine(queue))
        return self._is_open_by_queue[queue]

    def max_length(self, queue: Expr) -> int:
        return UNBOUNDED if self.is_open(queue) else super().max_length(queue)

    def ignores_bound(self, condition: Expr) -> bool:
        """Return whether a bound on open links is left out. A set counts no messages, and would pass it anyway."""
        parts = condition.args if condition.op is Op.AND else (condition,)
        return self._lifts_bounds and all(map(_limits_open_length, parts))

    @contextmanager
    def quantifying(self) -> Iterator[None]:
        before = self._is_quantifying
        self._is_quantifying = True
        try:
            yield
        finally:
            self._is_quantifying = before

    def item(self, queue: Expr, index: Expr) -> Expr:
        if not self._is_quantifying and index is not self.int(0) and self.is_open(queue):
            self.is_indexed = True
        return super().item(queue, index)


def _limits_open_length(condition: Expr) -> bool:
    """Return whether a condition is an upper limit on the length of open links, and is true of a single message."""
    if condition.op not in (Op.LT, Op.LE):
        return False
    length, limit = condition.args
    least = 2 if condition.op is Op.LT else 1
    return length.high >= UNBOUNDED and is_length(length) and limit.low >= least


def _cells_of(model: Model, names: Container[str]) -> set[int | None]:
    """Return the cells of the named variables. The compiler numbers the leaves of all variables in order."""
    owners = (name for name, declared in model.variables.items() for _ in declared.leaves)
    return {cell for cell, name in enumerate(owners) if name in names}


def _refills(queue: Expr) -> bool:
    """Return whether a step may empty a link and refill all its slots, so that sets would miss a further message."""
    lengths: dict[Expr, int] = {}
    for part in sorted(spine(queue), key=lambda part: part.number):  # arguments come first
        inner = [lengths[arg] for arg in part.args if arg in lengths]
        if inner or part.op is Op.FIFO_EMPTY:
            added = 1 if part.op in (Op.PUSH, Op.PREPEND) else 0
            lengths[part] = max(inner, default=0) + added
    return lengths.get(queue, 0) >= SLOTS
