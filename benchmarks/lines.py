"""The rows of the comparison: the same model for every checker, with the counts that all must find."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from benchmarks import chang_roberts as cr
from benchmarks.bully import Bully
from benchmarks.paxos import Paxos
from benchmarks.ring import Ring


@dataclass(frozen=True)
class Line:
    """A model, in each language that it is written in. promela: in one process, or with True in one for each node.

    extra: states and transitions that the Promela in one process has beyond the others, by its first step.
    reduced: about how many transitions SPIN's partial-order reduction leaves, if fewer; only for tuning SPIN.
    """

    name: str
    states: int
    transitions: int
    conclave: Sequence[str]
    promela: Callable[[bool], str]
    murphi: Callable[[], str] | None = None
    tla: Callable[[], str] | None = None
    extra: tuple[int, int] = (0, 0)
    reduced: int | None = None
    is_temporal: bool = False


def chang_roberts(name: str, orders: cr.Orders, states: int, transitions: int, reduced: int | None = None) -> Line:
    """Uniqueness of Chang and Roberts' election."""
    texts = partial(cr.promela, orders), partial(cr.murphi, orders), partial(cr.tla, orders)
    return Line(name, states, transitions, cr.conclave(orders), *texts, cr.promela_extra(orders), reduced)


def termination(name: str, orders: cr.Orders, states: int, transitions: int, reduced: int | None = None) -> Line:
    """Termination of the same, for SPIN alone."""
    return replace(
        chang_roberts(name, orders, states, transitions, reduced),
        conclave=cr.conclave(orders, "termination"),
        promela=lambda per_node: cr.promela(orders, per_node) + cr.TERMINATION,
        murphi=None,
        tla=None,
        is_temporal=True,
    )


def line_of(name: str, model: Bully | Ring | Paxos, states: int, transitions: int) -> Line:
    """A configuration of another algorithm."""
    others = () if isinstance(model, Paxos) else (model.murphi, model.tla)
    return Line(name, states, transitions, model.conclave(), model.promela, *others)


RECORDED = {"Chang-Roberts n=10": 1.0, "Ring n=3, one crash": 1.0}
"""For two lines with few states, how many times the processor time of Conclave SPIN takes."""

LINES = [
    chang_roberts("Chang-Roberts n=10", cr.one_order(10), 32_935, 215_015, 5_000),
    chang_roberts("Chang-Roberts n=14", cr.one_order(14), 1_479_101, 14_061_803, 94_000),
    termination("Chang-Roberts n=14, termination", cr.one_order(14), 1_479_101, 14_061_803, 94_000),
    chang_roberts("Chang-Roberts n=6, all orders", cr.all_orders(6), 541_992, 2_057_160, 288_000),
    line_of("Bully n=4, leader crashes, one restart", Bully(4, 1, 1, True, 10), 1_079_528, 5_536_948),
    line_of("Bully n=3, four crashes, four restarts", Bully(3, 4, 4, False, 18), 9_820_617, 41_852_917),
    line_of("Ring n=3, one crash", Ring(3, 1, 0, False, 8), 166_472, 409_310),
    line_of("Ring n=3, one crash, one restart", Ring(3, 1, 1, False, 12), 6_575_682, 18_279_479),
    line_of("Paxos n=3, three proposers", Paxos(3, 3), 688_883, 2_326_331),
]
