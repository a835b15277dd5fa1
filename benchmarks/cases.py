"""The benchmarks of the comparison: one model for all checkers, with the counts that each must report."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from benchmarks import chang_roberts as cr
from benchmarks.bully import Bully
from benchmarks.kraft import KRaft
from benchmarks.paxos import Paxos
from benchmarks.ring import Ring
from benchmarks.timed_raft import TimedRaft
from benchmarks.viewstamped import Viewstamped


@dataclass(frozen=True)
class Benchmark:
    """A model in each language that it is written in, with its expected counts.

    promela: generates the model as one process or, given True, as one process per node.
    extra: the states and transitions that the first step adds to the single-process Promela.
    reduced: the approximate number of transitions under SPIN's partial-order reduction, if fewer. Only tunes SPIN.
    needs_reduction: whether there are too many states to list. The counts are then estimates for the reduced SPIN.
    is_violated: whether the property that Conclave checks is violated. The peers then check less, and all search on.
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
    needs_reduction: bool = False
    is_violated: bool = False


def chang_roberts(name: str, orders: cr.Orders, states: int, transitions: int, reduced: int | None = None) -> Benchmark:
    """Return a benchmark that checks uniqueness of Chang and Roberts' election."""
    texts = partial(cr.promela, orders), partial(cr.murphi, orders), partial(cr.tla, orders)
    return Benchmark(name, states, transitions, cr.conclave(orders), *texts, cr.promela_extra(orders), reduced)


def termination(name: str, orders: cr.Orders, states: int, transitions: int, reduced: int | None = None) -> Benchmark:
    """Return a benchmark that checks termination of Chang and Roberts' election. SPIN is the only peer."""
    return replace(
        chang_roberts(name, orders, states, transitions, reduced),
        conclave=cr.conclave(orders, "termination"),
        promela=lambda per_node: cr.promela(orders, per_node) + cr.TERMINATION,
        murphi=None,
        tla=None,
        is_temporal=True,
    )


def benchmark_of(
    name: str, model: Bully | Ring | Paxos | KRaft | Viewstamped | TimedRaft, states: int, transitions: int
) -> Benchmark:
    generators = (model.murphi, model.tla) if isinstance(model, Bully | Ring) else ()
    benchmark = Benchmark(name, states, transitions, model.conclave(), model.promela, *generators)
    return replace(benchmark, is_violated=isinstance(model, Ring) and model.restarts > 0)


RECORDED_LEADS = {
    "Chang-Roberts n=10": 0.56,  # start-up
    "Chang-Roberts n=14, termination": 0.63,  # the early turn of ``por``
    "Ring n=3, one crash": 1.2,
    "KRaft n=3, one crash": 1.9,  # the look beyond a ``within``
}
"""The benchmarks of ``--guard``, each with the time of the reduced SPIN as a multiple of the default engine's."""

BENCHMARKS = [
    chang_roberts("Chang-Roberts n=10", cr.one_order(10), 32_935, 215_015, 5_000),
    chang_roberts("Chang-Roberts n=14", cr.one_order(14), 1_479_101, 14_061_803, 94_000),
    termination("Chang-Roberts n=14, termination", cr.one_order(14), 1_479_101, 14_061_803, 94_000),
    replace(chang_roberts("Chang-Roberts n=20", cr.one_order(20), 3_700_000, 0, 5_800_000), needs_reduction=True),
    chang_roberts("Chang-Roberts n=6, all orders", cr.all_orders(6), 541_992, 2_057_160, 288_000),
    benchmark_of("Bully n=4, leader crashes, one restart", Bully(4, 1, 1, True, 10), 1_079_528, 5_536_948),
    benchmark_of("Bully n=3, four crashes, four restarts", Bully(3, 4, 4, False, 18), 9_820_617, 41_852_917),
    benchmark_of("Ring n=3, one crash", Ring(3, 1, 0, False, 8), 166_472, 409_310),
    benchmark_of("Ring n=3, one crash, one restart", Ring(3, 1, 1, False, 12), 6_575_682, 18_279_479),
    benchmark_of("Paxos n=3, three proposers", Paxos(3, 3), 688_883, 2_326_331),
    benchmark_of("KRaft n=3, one crash", KRaft(3, 1), 369_668, 2_106_819),
    benchmark_of("VR n=4, one crash, one wrong suspicion", Viewstamped(4, 1, 1), 939_018, 6_053_800),
    benchmark_of("Timed Raft n=4, one crash, three terms", TimedRaft(4, 1, 3), 175_739, 1_089_382),
    benchmark_of("Timed Raft n=5, one crash, one term", TimedRaft(5, 1, 1), 5_345_868, 56_622_051),
]
