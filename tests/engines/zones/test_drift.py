"""Clocks that drift: borders that are computed by hand, and zones against ticks on generated models."""

import json
from collections import Counter
from fractions import Fraction
from inspect import getfile

import pytest

from conclave import (
    Election,
    Map,
    Param,
    Party,
    Timer,
    Var,
    check,
    invariant,
    reachable,
    receive,
    timeout,
    when,
)
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.errors import UsageError
from conclave.language.data.variant import ClockSetting, Variant, copy_model
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model
from conclave.questions.time_method import Drift, time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.zones.against_ticks import compare, generated_election, require_answers
from tests.engines.zones.clock_models import Handover
from tests.generation.examples import batches


class StoreHandover(Handover):
    store = Party("store")

    @timeout(s=store, after=Handover.ttl)
    def take_over(self, s):
        when(self.has_granted and not self.leads[1])
        self.leads[1] = True


class ComputedHandover(Handover):
    @timeout(i=Election.Node, after=lambda m, i: m.hold if m.has_granted else 500)
    def step_down(self, i):
        when(i == 0 and self.leads[0])
        self.leads[0] = False


class TimerHandover(Handover):
    lease = Timer(Election.Node, most=Handover.hold)

    @receive(Handover.net)
    def on_grant(self, i, sender, message):
        self.lease[i] = self.hold

    def is_leader(self, i):
        return self.leads[i] or self.lease[i] > 0


class ComparedTimers(TimerHandover):
    row = Timer(most=20000, initial=20000)

    @invariant
    def compares_clocks(self):
        return self.lease[0] <= self.row


class OwnRace(Election):
    """Both timers run on one clock, so the shorter one wins at any rate."""

    n = Param(1)
    claims = ("recovery",)
    has_renewed = Var(bool)
    has_lapsed = Var(bool)

    @timeout(i=Election.Node, after=9900)
    def renew(self, i):
        when(not self.has_renewed)
        self.has_renewed = True

    @timeout(i=Election.Node, after=10000)
    def lapse(self, i):
        when(not self.has_renewed)
        self.has_lapsed = True

    def is_leader(self, i):
        return self.has_renewed

    @invariant
    def stays(self):
        return not self.has_lapsed

    @reachable
    def lapses(self):
        return self.has_lapsed


class LoneCandidate(Election):
    n = Param(1)
    claims = ("recovery",)
    leads = Var(bool)

    @timeout(i=Election.Node, after=301)
    def stand(self, i):
        when(not self.leads)
        self.leads = True

    def is_leader(self, i):
        return self.leads


class SpacedBids(Election):
    """A round elects a leader if its three bids are 45 apart. Without ties, they need a range above 100."""

    n = Param(3)
    latency = Param(50)
    latest = Param(1100)
    claims = ("recovery",)
    has_bid = Map(Election.Node, bool)
    is_busy = Var(bool)
    has_clash = Var(bool)
    leads = Var(bool)

    @timeout(i=Election.Node, after=(1000, latest), random=True)
    def bid(self, i):
        when(not self.has_bid[i])
        self.has_bid[i] = True
        self.has_clash = self.has_clash or self.is_busy
        self.is_busy = True

    @timeout(after=45)
    def calm_down(self):
        when(self.is_busy)
        self.is_busy = False

    @timeout(after=2000)
    def end_round(self):
        when(not self.leads)
        self.leads = not self.has_clash
        self.has_clash = False
        for i in self.Node:
            self.has_bid[i] = self.leads

    def is_leader(self, i):
        return self.leads and i == 0


def verdict_on(name, model, engine="explorer"):
    return run_engine(Request(model, properties=[name], threads=1), engine).verdict(name)


# The lease is safe while latency + hold / (1 - r) < ttl / (1 + r).
@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    ("cls", "parameters", "last_safe"),
    [
        (Handover, {"drift_rate": "5%"}, 9047),  # 9047.6
        (Handover, {"drift_rate": 0.01, "latency": 50}, 9752),  # 9752.5
        (Handover, {"drift_rate": "500ppm", "ttl": 10500}, 10489),  # 10489.5
        (StoreHandover, {"drift_rate": "5%"}, 9047),
        (ComputedHandover, {"drift_rate": "5%"}, 9047),
    ],
)
def test_the_border_of_a_rate(cls, parameters, last_safe) -> None:
    assert verdict_on("uniqueness", cls(hold=last_safe, **parameters)).sign == "✓"

    model = cls(hold=last_safe + 1, **parameters)
    violation = verdict_on("uniqueness", model)
    assert violation.outcome is Outcome.VIOLATED
    rates = fixed_rates(violation.trace.model)
    assert all(abs(rate - 1) <= model.parameters["drift_rate"] for rate in rates.values())
    assert model.latency + model.hold / rates["node 0"] >= model.ttl / rates.get("store", rates["node 1"])


# The lease is safe while hold + drift < ttl.
@pytest.mark.parametrize("cls", [Handover, StoreHandover, ComputedHandover])
def test_the_border_of_a_budget(cls) -> None:
    proof = verdict_on("uniqueness", cls(hold=9849, drift=150))
    assert (proof.sign, proof.extent.unit) == ("✓", "zone")
    assert "at most 150 units of drift" in proof.scope

    violation = verdict_on("uniqueness", cls(hold=9851, drift=150))
    assert (violation.sign, violation.extent.unit) == ("✗", "zone")
    assert sum(step.rule.name in ("gain_tick", "miss_tick") for step in violation.trace) == 149


# With 1%, a leader's time on a slow clock must be below 99/101 of the rival's on a fast one. Each phase costs a tick.
@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    ("model", "parameters", "name", "safe", "unsafe"),
    [
        (
            "kubernetes",
            {"party_cuts": 1, "renew_deadline": 10000, "retry_period": 2000},
            "lease_duration",
            12247,
            12240,
        ),
        ("lease", {"duration": 15000}, "margin", 302, 295),  # 297.03
        ("lock", {"party_cuts": 1, "session_timeout": 10000}, "margin", 201, 196),  # 198.02
        ("redlock", {"duration": 10000}, "margin", 201, 196),
        (TimerHandover, {"latency": 50}, "hold", 9750, 9755),  # 9752.5
    ],
)
def test_the_border_with_timers(model, parameters, name, safe, unsafe) -> None:
    cls = find_model(model) if isinstance(model, str) else model
    for value, outcome in ((safe, Outcome.HOLDS), (unsafe, Outcome.VIOLATED)):
        verdict = verdict_on("uniqueness", cls(n=2, drift_rate="1%", **parameters, **{name: value}))
        assert verdict.outcome is outcome, (value, verdict.reason)


def test_a_leader_with_a_drifting_timer_renews_forever() -> None:
    times = {"lease_duration": 15000, "renew_deadline": 10000, "retry_period": 2000}
    assert verdict_on("recovery", find_model("kubernetes")(n=2, party_cuts=1, drift_rate="1%", **times)).sign == "✓"


def test_nothing_ignores_the_rate_of_a_timer() -> None:
    assert "drift apart" in verdict_on("compares clocks", ComparedTimers(drift_rate="1%")).reason
    with pytest.raises(UsageError, match="needs timers of many ticks"):
        check("lease", drift_rate="1%")
    for engine in ("every-n", "bdd"):
        with pytest.raises(UsageError, match="needs zones"):
            check("lease", duration=100, drift_rate="1%", engine=engine)
    lease = find_model("lease")(n=2, duration=100, drift_rate="1%")
    assert verdict_on("uniqueness", lease, "induction").sign == verdict_on("uniqueness", lease).sign


def test_no_timeout_is_widened_to_an_instant() -> None:
    assert time_method(Request(Handover(drift=999))).drift is Drift.BUDGET
    assert time_method(Request(Handover(drift=1000), prefers_zones=True)).drift is Drift.STEPS


def test_the_border_with_reordering() -> None:
    settings = {"drift_rate": "1%", "latency": 50, "order": "any", "properties": "uniqueness"}
    assert check(Handover, hold=9752, **settings).holds
    assert check(Handover, hold=9753, **settings).violated


@pytest.mark.parametrize("parameters", [{"drift_rate": "5%"}, {"drift": 501}])
def test_a_witness_needs_real_clocks(parameters) -> None:
    assert verdict_on("both lead", Handover(hold=9500, **parameters)).has_witness
    assert verdict_on("both lead", Handover(hold=8000, **parameters)).lacks_witness


@pytest.mark.parametrize("engine", ["explorer", "auto", "simulate", "bmc"])
@pytest.mark.parametrize("name", ["stays", "lapses"])
def test_no_run_of_widened_durations_is_shown(name, engine) -> None:
    announced = []
    request = Request(OwnRace(drift_rate="5%"), properties=[name], on_verdict=announced.append, is_single=True)
    verdict = run_engine(request, engine).verdict(name)
    assert (verdict.outcome, verdict.trace, announced) == (Outcome.UNKNOWN, None, [])
    assert "lies at the border" in verdict.reason


def test_the_failover_time_includes_the_drift() -> None:
    assert verdict_on("recovery", OwnRace(drift_rate="10%")).failover.time == 11000


@pytest.mark.soundness
@pytest.mark.parametrize(
    "parameters",
    [
        {"drift_rate": "2%"},
        pytest.param({"drift": 15}, marks=pytest.mark.middle),
        pytest.param({"drift_rate": "2%", "resolution": 5}, marks=pytest.mark.middle),
    ],
)
def test_drift_does_not_help_chance_to_avoid_ties(parameters) -> None:
    max_states = None if "resolution" in parameters else 20_000
    request = Request(SpacedBids(latest=1080, **parameters), max_states=max_states, threads=1)
    assert not run_engine(request).verdict("recovery").is_proof


@pytest.mark.middle
def test_a_wide_range_avoids_ties_on_the_fastest_clock() -> None:
    assert verdict_on("recovery", SpacedBids(latest=1105, drift_rate="2%")).is_proof


@pytest.mark.middle
@pytest.mark.parametrize("time", ["301", "at most 302"])
def test_a_suite_keeps_its_failover_time_with_a_budget(time, tmp_path) -> None:
    suite = tmp_path / "race.toml"
    lines = ['name = "drift"', "parameters = { drift = 1 }", 'only = ["recovery"]', f'without_leader = "{time}"']
    suite.write_text("\n".join([f"model = '{__file__}:LoneCandidate'", "[[configuration]]", *lines]))
    assert main(["check", str(suite)]) == 0


def test_a_rate_takes_zones_even_if_ticks_are_preferred() -> None:
    request = Request(TimerHandover(drift_rate="1%"), properties=["uniqueness"], prefers_zones=False)
    assert run_engine(request).verdict("uniqueness").is_proof


@pytest.mark.middle
def test_a_run_with_steps_of_drift_is_not_called_exact(capsys) -> None:
    main(
        ["run", f"{getfile(Handover)}:Handover", "hold=9500", "drift=500", "drift_rate=1%", "--property", "uniqueness"]
    )
    output = capsys.readouterr().out
    assert "gain_tick" in output
    assert "needs no drift" not in output


def test_reports_and_saved_runs_state_the_rates(tmp_path, capsys) -> None:
    command = ["run", f"{getfile(Handover)}:Handover", "hold=9500", "drift_rate=5%", "--property", "uniqueness"]
    saved = str(tmp_path / "run.json")
    page = tmp_path / "page.html"
    sentence = "node 0 runs 5% slow; node 1 runs 5% fast"
    main([*command, "--json", "--save", saved, "--report", str(page)])
    verdict = json.loads(capsys.readouterr().out)["properties"]["uniqueness"]
    assert verdict["clock_rates"] == pytest.approx({"node 0": 0.95, "node 1": 1.05}, abs=1e-4)
    assert sentence in page.read_text()

    main(["replay", saved])
    output = " ".join(capsys.readouterr().out.split())
    assert sentence in output
    assert "still violated" in output
    main(["replay", saved, "drift_rate=1%"])
    assert "still violated" not in capsys.readouterr().out


def test_a_grid_of_rates(capsys) -> None:
    main(["run", f"{getfile(Handover)}:Handover", "drift_rate=5%..6%", "--property", "uniqueness"])
    rows = [line.split()[:2] for line in capsys.readouterr().out.splitlines()]
    assert ["drift_rate=0.05", "✓"] in rows
    assert ["drift_rate=0.06", "✗"] in rows


@pytest.mark.parametrize("rate", ["100%", 1, "-1%", -0.01, "1 percent", "%", "nan", True, "1e-30"])
def test_an_invalid_rate_is_refused(rate) -> None:
    with pytest.raises(UsageError, match="parameter drift_rate"):
        Handover(drift_rate=rate)


@pytest.mark.parametrize("option", ["chances", "count_messages"])
def test_quantities_are_refused(option) -> None:
    with pytest.raises(UsageError, match="does not work with drift_rate"):
        run_engine(Request(Handover(drift_rate="1%"), options={option: True}))


@pytest.mark.parametrize("default", ["6%", 0.06])
def test_a_class_sets_the_default(default) -> None:
    class Drifting(Handover):
        drift_rate = Param(default)

    assert Drifting().parameters["drift_rate"] == Fraction(6, 100)
    assert verdict_on("uniqueness", Drifting()).outcome is Outcome.VIOLATED


def test_a_rate_that_is_read_by_name_lets_the_clocks_drift() -> None:
    class Own(Handover):
        drift_rate = Param(0.5)

        @timeout(i=Election.Node, after=lambda m, i: m.ttl * m.parameters["drift_rate"])
        def step_down(self, i):
            when(i == 0 and self.leads[0])
            self.leads[0] = False

    # A slow clock doubles the half, and a fast one shortens the other wait.
    assert verdict_on("uniqueness", Own()).outcome is Outcome.VIOLATED


def test_a_rate_that_a_duration_reads_lets_the_clocks_drift() -> None:
    class Own(Handover):
        drift_rate = Param(0.5)

        @timeout(i=Election.Node, after=lambda m, i: m.ttl * (1 - m.drift_rate))
        def step_down(self, i):
            when(i == 0 and self.leads[0])
            self.leads[0] = False

    # A slow clock doubles the half, and a fast one shortens the other wait.
    assert verdict_on("uniqueness", Own()).outcome is Outcome.VIOLATED


def compare_rate(seed, folder):
    model, properties = generated_election(seed, folder)
    if not timing_of(model).has_durations or "drift_rate" not in model.declared_parameters:
        return Counter()
    clocks = ClockSetting((("node 0", Fraction(1, 2)),) if seed % 3 == 2 else None)
    tick = Fraction(timing_of(model).resolution) / 2  # a period of one tick would be widened to 0, and flood its link
    parameters = {"drift_rate": "50%" if clocks.rates else "10%", "resolution": tick}
    return compare(copy_model(model, parameters=parameters, variant=Variant(clocks=clocks)), seed, properties)


@pytest.mark.soundness
@batches(2, middle=12, full=200)
def test_stretched_zones_agree_with_ticks(seeds: range, tmp_path) -> None:
    require_answers(sum((compare_rate(seed, tmp_path) for seed in seeds), Counter()))


def compare_budget(seed, folder):
    """Compare the two searches with the steps that gain and miss ticks."""
    model, _ = generated_election(seed, folder)
    if not isinstance(model, Election) or all(timer.node is None for timer in timing_of(model).timers.values()):
        return Counter()
    model = copy_model(model, parameters={"drift": Fraction(timing_of(model).resolution) / 2})
    request = Request(model, properties=["uniqueness"], threads=1, max_states=300_000, widening_seconds=0)
    by_zones = request.with_policy(prefers_zones=True)
    expected = run_engine(request.with_policy(prefers_zones=False)).verdict("uniqueness")
    if not expected.is_final or time_method(by_zones).drift is not Drift.BUDGET:
        return Counter()
    found = run_engine(by_zones).verdict("uniqueness")
    assert found.outcome is expected.outcome, f"seed {seed}"
    return Counter([found.extent.unit])


@pytest.mark.soundness
@batches(2, middle=12, full=200)
def test_a_budget_agrees_with_ticks(seeds: range, tmp_path) -> None:
    assert sum((compare_budget(seed, tmp_path) for seed in seeds), Counter())["zone"]
