"""Collects the confluent steps, dead cells and stubborn sets of a system, as plain data."""

from collections import defaultdict
from collections.abc import Collection, Container, Iterator, Sequence
from contextlib import suppress
from itertools import groupby

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.confluence.commutation import AbstractSystem
from conclave.engines.confluence.conditions import confluent_condition
from conclave.engines.confluence.stubborn_sets import StubbornSet
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import SHARED, Reduction, TransitionSystem

COSTLY_NODES = 400_000
"""If one part of a proof adds this many BDD nodes, the rest may take as long as a search of a million states."""
_ACTOR_FACTOR = 16
"""The proof for actors is repeated whenever their tables grow, and is several times as large each time."""


def find_reduction(
    system: TransitionSystem,
    visible: Sequence[Expr],
    observed: Sequence[Expr],
    open_links: Collection[int],
    memory: int,
    never_confluent: Container[str] = (),
) -> Iterator[Reduction | None]:
    """Yield a reduction of which any part may be used. The arguments are those of ``AbstractSystem``.

    never_confluent: the rules whose steps have to be transitions of the reduced graph.

    None comes first if the proof turns out to be costly, so that the caller may do without it.
    Raises ``Unsupported``, and ``MemoryError`` if the BDDs grow too large.
    """
    instances = [instance for instance in system.instances if system.rules[instance.rule] not in HORIZONS]
    abstract = AbstractSystem(system, instances, visible, observed, open_links, memory)

    weight = 1 if Traits.of(system.model).has_compiled_steps else _ACTOR_FACTOR
    is_costly = False
    nodes = 0

    def pause_once_if_costly() -> Iterator[None]:
        nonlocal is_costly, nodes
        earlier = nodes
        nodes = abstract.variables.manager.approx_num_inner_nodes()
        if not is_costly and weight * (nodes - earlier) >= COSTLY_NODES:
            is_costly = True
            yield

    def may_be_confluent(k: int) -> bool:
        instance = instances[k]
        is_unordered = instance.message_code is not None  # the slots of such a link keep changing places
        if is_unordered or system.rules[instance.rule].name in never_confluent:
            return False
        return abstract.is_driving(k) and k in abstract.prevents_halt

    candidates = filter(may_be_confluent, abstract.steps)
    confluent: dict[int, Bdd] = {}
    for _, steps in groupby(candidates, lambda k: instances[k].rule):
        with suppress(MemoryError):  # a rule is reduced for all nodes or for none, which keeps the symmetry
            conditions = {}
            for k in steps:
                yield from pause_once_if_costly()
                conditions[k] = confluent_condition(abstract, k)
            confluent |= {k: condition for k, condition in conditions.items() if condition.satisfiable()}

    stubborn: dict[int, Bdd] = {}
    processes = [] if timing_of(system.model).waits_for_halts else sorted(abstract.local_cells.keys() - {SHARED})
    with suppress(MemoryError):
        for process in processes:
            yield from pause_once_if_costly()
            stubborn[process] = StubbornSet(abstract, process).condition()

    # Cells that are dead in the same states are reset together.
    resets = defaultdict[Bdd, dict[int, int]](dict)
    for cell, (states, value) in abstract.dead.items():
        resets[states][cell] = value

    def may_hold_initially(k: int) -> bool:
        step = abstract.steps[k]
        return (abstract.initial.about(step.reads) & step.succeeds & confluent[k]).satisfiable()

    decisions = abstract.variables.decisions
    yield Reduction(
        {k: decisions(condition) for k, condition in confluent.items()},
        [(decisions(states), values) for states, values in resets.items()],
        frozenset(filter(may_hold_initially, confluent)),
        {process: decisions(condition) for process, condition in stubborn.items() if condition.satisfiable()},
    )
