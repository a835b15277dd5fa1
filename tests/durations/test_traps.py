"""No property holds only because time cannot pass, or because ties cannot stop."""

from __future__ import annotations

import pytest

from conclave import Model, check
from conclave.semantics.results.verdict import Outcome
from tests.durations import traps
from tests.random_cases import large, middle

pytestmark = pytest.mark.soundness


@pytest.mark.parametrize(
    "model", [traps.LuckyContest, traps.FairReturn, middle(traps.OptionalExit), middle(traps.BoundedContest)]
)
@pytest.mark.parametrize(("n", "longest"), [(3, 2), middle(3, 3), large(4, 2), large(4, 3), large(4, 4)])
def test_the_end_of_ties_hides_no_livelock(model: type[Model], n: int, longest: int) -> None:
    """The livelock is shown if each timer can have an instant of its own."""
    verdict = check(model, engine="explorer", n=n, longest=longest).verdict("ends")
    assert verdict.outcome is (Outcome.VIOLATED if n <= longest else Outcome.UNKNOWN)


@pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")
@pytest.mark.parametrize(
    "model", [traps.PingPong, *map(large, [traps.ZeroPeriod, traps.BusyPrompt, traps.BoundedBeats])]
)
@pytest.mark.parametrize("engine", ["explorer", *map(middle, ["por", "bdd", "induction", "bmc"])])
@pytest.mark.parametrize("beside", [(), middle(("silent once",)), large(("silent in the end",))], ids=str)
def test_nothing_holds_because_time_stops(model: type[Model], engine: str, beside: tuple[str, ...]) -> None:
    run = check(model, engine=engine, properties=["silent", *beside])
    holding = {verdict.property for verdict in run.verdicts if verdict.outcome is Outcome.HOLDS}
    assert holding.isdisjoint(["silent", "silent in the end"])
