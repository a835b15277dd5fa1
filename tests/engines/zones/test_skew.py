"""Wall clocks that differ and jump. The borders are computed by hand."""

import json
import tomllib
from inspect import getfile

import pytest

from conclave import UNLIMITED, Election, Instant, Param, Party, Var, invariant, reachable, timeout
from conclave.command.main import main
from conclave.errors import ModelMistake, UsageError
from conclave.hints.faults.faults import faults_of, in_units_of
from conclave.semantics.results.scope_text import describe_faults
from tests.engines.zones.clock_models import Abstaining, Row, signs


class ExpiryAtStore(Row):
    store = Party("store")

    def may_acquire(self, i):
        return self.now(self.store) >= self.expires_at


class Stopwatch(Election):
    """Measures 1000 by the wall clock. Only some properties read the result."""

    n = Param(2)
    claims = ("uniqueness",)

    began = Var(Instant)
    has_begun = Var(bool)
    is_short = Var(bool)
    is_long = Var(bool)

    @timeout(after=1000)
    def measure(self):
        self.is_short = self.has_begun and self.now(0) - self.began <= 500
        self.is_long = self.has_begun and self.now(0) - self.began >= 1500
        self.began = self.now(0)
        self.has_begun = True

    def is_leader(self, i):
        return i == 0

    @invariant
    def never_short(self):
        return not self.is_short

    @invariant
    def never_long(self):
        return not self.is_long

    @invariant
    def never_halfway(self):
        return self.now(0) - self.now(1) != 250

    @reachable
    def halfway(self):
        return not self.never_halfway()


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("cls", [Row, ExpiryAtStore])
def test_the_margin_must_cover_the_skew(cls) -> None:
    assert signs(cls(skew=500), "uniqueness") == "◐"
    assert signs(cls(skew=501), "uniqueness") == "✗"


@pytest.mark.soundness
@pytest.mark.parametrize(("skew", "steps", "expected"), [(500, 0, "◐◐"), (500, 1, "✗✗"), (499, UNLIMITED, "◐◐")])
def test_a_clock_jumps_both_ways_within_the_skew(skew, steps, expected) -> None:
    assert signs(Stopwatch(skew=skew, clock_steps=steps), "never short", "never long") == expected


@pytest.mark.soundness
def test_only_a_result_that_depends_on_the_offsets_has_their_limit() -> None:
    names = ("uniqueness", "never halfway", "halfway")
    assert signs(Stopwatch(skew=500, clock_steps=1), *names) == "✓◐?"
    assert signs(Stopwatch(skew=500), *names, wider=2) == "✓✗✓"


def test_all_offsets_give_a_proof() -> None:
    assert signs(Row(skew=1), "uniqueness") == "✓"
    assert signs(Row(skew=3), "uniqueness", wider=3) == "✓"


def test_widening_tries_the_threshold_of_the_model() -> None:
    assert signs(Abstaining(skew=500, margin=399), "uniqueness", widening_seconds=2.5) == "✗"


def test_a_run_with_more_offsets_is_saved_with_their_times(tmp_path, capsys) -> None:
    saved = tmp_path / "run.json"
    main(["run", f"{getfile(Abstaining)}:Abstaining", "skew=500", "margin=300", "--wider", "4", "--save", str(saved)])
    first, second = map(int, json.loads(saved.read_text())["initial"]["_node_offsets"])
    assert 300 < abs(first - second) <= 400
    for skew, is_violated in (500, True), (777, True), (300, False), (0, False):
        capsys.readouterr()
        main(["replay", str(saved), f"skew={skew}"])
        assert ("still violated" in capsys.readouterr().out) == is_violated


def test_a_result_and_a_suite_name_the_limit(tmp_path, capsys) -> None:
    suite = tmp_path / "row.toml"
    main(["run", f"{getfile(Row)}:Row", "skew=500", "clock_steps=1"])
    output = " ".join(capsys.readouterr().out.split())
    assert "holds for the clock offsets 0 and 500" in output
    assert "clocks up to 500 apart and at most 1 clock step" in output
    assert "no effect" not in output

    suite.write_text(f"model = '{getfile(Row)}:Row'\n[[configuration]]\nname = 'skew'\nparameters = {{ skew = 500 }}\n")
    main(["check", str(suite), "--record"])
    assert "clock offsets" in str(tomllib.loads(suite.read_text())["configuration"][0]["limits"])
    assert main(["check", str(suite)]) == 0


def test_the_rows_of_faults() -> None:
    rows = {fault.name: in_units_of(Row(), fault).values for fault in faults_of(Row)}
    assert rows["clock skew"] == {"skew": 1500}  # a tenth of the lease
    assert rows["clock step"] == {"skew": 1500, "clock_steps": 1}
    assert "clock drift" not in rows


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ({"skew": -1}, "whole number from 0"),
        ({"skew": 0.5}, "whole number"),
        ({"skew": 2**30}, "whole number from 0 to"),
        ({"skew": 5, "clock_steps": -2}, "at least 0"),
        ({"clock_steps": 1}, "clock_steps needs a skew"),
        ({"drift": 1}, "drift_rate"),
    ],
)
def test_bad_values(parameters, message) -> None:
    with pytest.raises(UsageError, match=message):
        Row(**parameters)


def test_a_model_sets_the_default_and_reads_it() -> None:
    class Patient(Row):
        skew = Param(800)

        def may_acquire(self, i):
            return self.now(i) >= self.expires_at + self.skew

    assert describe_faults(Patient()) == "clocks up to 800 apart"
    assert signs(Patient(margin=0), "uniqueness") == "◐"


def test_a_model_keeps_its_own_names() -> None:
    class WithoutInstants(Election):
        skew = Param(3)
        clock_steps = Param(1)

        def is_leader(self, i):
            return i == self.skew - self.clock_steps

    class WithVariable(Row):
        skew = Var(bool)

    class WithCount(Row):
        clock_steps = Param(2)

        def may_acquire(self, i):
            return i < self.clock_steps

    for cls in WithoutInstants, WithVariable:
        assert describe_faults(cls()) == "no faults"
    with pytest.raises(UsageError, match="clock_steps needs a skew"):
        WithCount()


def test_an_initial_value_cannot_read_a_skewed_clock() -> None:
    class Leading(Row):
        expires_at = Var(Instant, initial=lambda m: m.now(0) + 15000)

    with pytest.raises(ModelMistake, match="START"):
        Leading(skew=500)
