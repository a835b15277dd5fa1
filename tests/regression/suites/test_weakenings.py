"""Recording asks for a reason for each weakening, and for no harmless edit."""

from __future__ import annotations

import errno
import tomllib
from pathlib import Path

import pytest

from conclave.regression.suites import record
from tests.editing import edited, with_reasons
from tests.regression.suites.commands import conclave

MODEL = Path("standby.py")
SUITE = Path("standby.toml")

TIMED = """from conclave import *

class Standby(Election):
    claims = ("uniqueness", "recovery")
    patience = Param(4)
    latency = Param(2)
    slow_links = Param(0)
    crashes = Param(1)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: m.patience + 3 * i)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        self.net.send(i, 1 - i, None)

    @timeout(i=Election.Node, after=1)
    def beat(self, i):
        when(self.leads[i])
        self.net.send(i, 1 - i, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leads[i]
"""

UNTIMED = """from conclave import *

class Standby(Election):
    claims = ("uniqueness",)
    rounds = Param(2)
    slips = Param(1)
    round = Var(Range(4))
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    net = Network(Election.Node, carries=None)

    @rule
    def hand_over(self):
        when(self.leads[0])
        self.leads[0] = False
        self.net.send(0, 1, None)

    @receive(net)
    def on_token(self, i, sender, message):
        self.leads[i] = True

    @rule
    def count(self):
        when(self.round < self.rounds)
        self.round += 1

    @fault
    def slip(self):
        when(self.round == 1)
        self.round = 0

    @invariant
    def few_rounds(self):
        return self.round >= 0

    def is_leader(self, i):
        return self.leads[i]
"""
DOOR = """from conclave import *

class Door(Election):
    claims = ("termination",)
    is_open = Var(bool)
    leads = Map(Election.Node, bool)

    @rule
    def swing(self):
        self.is_open = not self.is_open

    @rule(fair="strong")
    def enter(self):
        when(self.is_open and not self.leads[0])
        self.leads[0] = True

    def is_leader(self, i):
        return self.leads[i]
"""
BOUNDED = edited(UNTIMED, "when(self.round < self.rounds)", "within(self.round < self.rounds)")


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def check(status: int, *words: str) -> str:
    found, output = conclave("check", str(SUITE), *words)
    assert found == status, output
    return output


def write(source: str) -> None:
    MODEL.write_text(source)
    parameters = "n = 2, losses = 1" if source != TIMED else "n = 2"
    SUITE.write_text(f'model = "standby.py"\n[[configuration]]\nbounded = true\nparameters = {{ {parameters} }}\n')


def edit(file: Path, old: str, new: str) -> None:
    file.write_text(edited(file.read_text(), old, new))


def reasons() -> dict[str, str]:
    because: dict[str, str] = tomllib.loads(SUITE.read_text())["configuration"][0].get("because", {})
    return because


@pytest.mark.parametrize(
    ("source", "old", "new", "key"),
    [
        (TIMED, "latency = Param(2)", "latency = Param(1)", "latency_below_2"),
        (TIMED, '"uniqueness", "recovery"', '"uniqueness",', "dropped_recovery"),
        (TIMED, "patience = Param(4)", "patience = Param(5)", "failover_above_9"),  # a beat in transit, and 4 + 3
        (TIMED, "    crashes = Param(1)\n", "", "crashes_below_1"),
        (UNTIMED, "    @invariant\n", "", "dropped_few_rounds"),
        (UNTIMED, "return self.leads[i]", "return False", "uniqueness"),
        (UNTIMED, "carries=None", "carries=None, losses=0", "idle_losses"),
        (UNTIMED, "when(self.round == 1)", "when(self.round == 3)", "idle_slip"),
        (UNTIMED, "slips = Param(1)", "slips = Param(0)", "slips_below_1"),
        (BOUNDED, "rounds = Param(2)", "rounds = Param(1)", "rounds_below_2"),
    ],
    ids=lambda value: value if value.isidentifier() else "",
)
def test_a_weakening_fails_until_it_has_a_reason(source: str, old: str, new: str, key: str) -> None:
    write(source)
    check(0, "--record")
    edit(MODEL, old, new)
    check(1)
    assert key in check(1, "--record").splitlines()[-1]
    check(1, "--record")
    assert f'{key} = ""' in " ".join(check(1).split())

    SUITE.write_text(with_reasons(SUITE.read_text()))
    check(0)
    assert "nothing: all is as recorded" in check(0, "--record")

    MODEL.write_text(source)
    conclave("check", str(SUITE), "--record")
    assert key not in reasons()


@pytest.mark.parametrize(
    ("source", "old", "new"),
    [
        (TIMED, "patience = Param(4)", "patience = Param(3)"),
        (TIMED, "take_over", "step_in"),
        (TIMED, "    crashes = Param(1)\n", "    crashes = Param(2)\n"),
        (BOUNDED, "rounds = Param(2)", "rounds = Param(3)"),
        (UNTIMED, "slip", "stumble"),
    ],
    ids=["faster", "renamed", "more crashes", "wider", "renamed fault"],
)
def test_a_harmless_edit_needs_no_reason(source: str, old: str, new: str) -> None:
    write(source)
    check(0, "--record")
    edit(MODEL, old, new)
    check(0, "--record")
    assert not reasons()


def test_a_reason_does_not_excuse_a_further_weakening() -> None:
    write(TIMED)
    check(0, "--record")
    for patience in (4, 5):
        SUITE.write_text(with_reasons(SUITE.read_text()))
        edit(MODEL, f"patience = Param({patience})", f"patience = Param({patience + 1})")
        check(1, "--record")
    assert reasons() == {"failover_above_9": "a known bug", "failover_above_10": ""}


def test_the_reason_for_a_violation_does_not_excuse_vacuity() -> None:
    write(UNTIMED)
    edit(MODEL, "return self.leads[i]", "return True")
    check(1, "--record")
    SUITE.write_text(with_reasons(SUITE.read_text()))
    edit(MODEL, "return True", "return False")
    check(1, "--record")
    assert reasons() == {"uniqueness": ""}


def test_a_first_recording_without_a_leader_needs_a_reason() -> None:
    write(UNTIMED)
    edit(MODEL, "return self.leads[i]", "return False")
    check(1, "--record")
    check(1)


def test_an_idle_fault_that_is_added_to_a_recorded_configuration_fails() -> None:
    write(UNTIMED)
    edit(MODEL, "carries=None", "carries=None, losses=0")
    edit(SUITE, ", losses = 1", "")
    check(0, "--record")
    edit(SUITE, "n = 2", "n = 2, losses = 1")
    assert "losses: expected a fault that can happen" in check(1)
    check(1, "--record")


def test_what_an_earlier_version_has_recorded_needs_no_reason() -> None:
    write(UNTIMED)
    check(0, "--record")
    edit(MODEL, "carries=None", "carries=None, losses=0")
    edit(MODEL, "return self.leads[i]", "return False")
    check(1, "--record")
    lines = [line for line in SUITE.read_text().splitlines() if not line.startswith(("because", "recorded_with"))]
    SUITE.write_text("\n".join([*lines, 'recorded_with = "0.14.0"', ""]))
    check(0)
    check(0, "--record")
    check(0)


def test_nothing_is_called_recorded_on_a_full_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(path: Path, text: str) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    write(UNTIMED)
    monkeypatch.setattr(record, "replace_file", fail)
    output = check(2, "--record")
    assert "cannot be recorded in standby.toml" in output
    assert "recorded for the first time" not in output and "as recorded" not in output


def test_fewer_nodes_by_default_need_a_reason() -> None:
    MODEL.write_text(edited(UNTIMED, "    rounds = ", "    n = Param(3)\n    rounds = "))
    SUITE.write_text('model = "standby.py"\n[[configuration]]\n')
    check(0, "--record")
    edit(MODEL, "n = Param(3)", "n = Param(2)")
    check(1, "--record")
    assert reasons() == {"n_below_3": ""}


def test_strong_fairness_needs_a_reason_once_a_proof_rests_on_it() -> None:
    MODEL.write_text(edited(DOOR, "self.is_open and ", ""))
    SUITE.write_text('model = "standby.py"\n[[configuration]]\nparameters = { n = 2 }\n')
    check(0, "--record")
    MODEL.write_text(DOOR)
    check(1, "--record")
    assert reasons() == {"assumes_strong_fairness_enter": ""}

    SUITE.write_text(with_reasons(SUITE.read_text()))
    edit(MODEL, "def enter", "def come_in")
    check(0)
