"""What was asked for and not checked is no success, and a parameter that changes nothing gets a warning."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from conclave import Election, Network, Optional, Param, Party, Var, check, check_faults, fault, rule, when
from conclave.base.errors import ConclaveWarning
from conclave.command.main import main
from conclave.semantics.results.verdict import Outcome

SEAT = """
from conclave import *

class Seat(Election):
    {claims}
    holder = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def take(self, i):
        when(self.holder is None)
        self.holder = i

    def is_leader(self, i):
        return self.holder == i
"""
ACTOR = """
from conclave import Actor

class Node(Actor):
    claims = ("recovery",)

    def on_start(self):
        self.leader = self.me
        if self.me == 1:
            self.send(0, "I lead")

    def on_message(self, sender, message):
        self.leader = sender
"""
PROGRAM = """
import socket, time
from conclave import Program

class Node(Program):
    claims = ("recovery",)

    def main(self):
        link = socket.socket(type=socket.SOCK_DGRAM)
        link.bind(("", 7000))
        self.leader = 0
        while self.me == 0:
            link.sendto(b"beat", ("node1", 7000))
            time.sleep(1)
        link.settimeout(2)
        try:
            while True:
                link.recv(8)
        except TimeoutError:
            self.leader = 1
"""


def written(directory: Path, text: str) -> str:
    path = directory / "election.py"
    path.write_text(text)
    return str(path)


def test_a_property_that_is_named_and_left_out_fails(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    seat = written(tmp_path, SEAT.format(claims=""))
    assert main(["run", seat]) == 0
    assert main(["run", seat, "--property", "uniqueness", "--property", "agreement"]) == 1
    assert "? agreement   not checked: the model has no leader_of" in capsys.readouterr().out

    assert main(["run", "bully", "n=2", "--property", "no dead leader", "--json"]) == 1
    assert [*json.loads(capsys.readouterr().out)["not_checked"]] == ["no dead leader"]
    assert not check(seat, properties="agreement").holds


def test_a_model_whose_claims_are_all_left_out_fails(tmp_path: Path) -> None:
    seat = written(tmp_path, SEAT.format(claims='claims = ("agreement",)'))
    assert main(["run", seat]) == 1
    assert {row.outcome for row in check_faults(seat, n=2).rows} == {Outcome.UNKNOWN}


def test_each_row_names_its_properties(tmp_path: Path) -> None:
    table = check_faults(written(tmp_path, SEAT.format(claims="")), n=2)
    assert table.row("no fault").result_text.endswith("(checked: uniqueness, termination, recovery)")
    assert "no effect on the model: it never asks suspects" in table.row("wrong suspicion").result_text
    idle = sum("no effect" in row.result_text or "never enabled" in row.result_text for row in table.rows)
    holding = sum(row.result_text.startswith("holds") for row in table.rows) - idle
    assert table.summary.startswith(f"{holding} hold") and table.summary.endswith(f"{idle} without effect")
    assert table.row("crash").result_text.startswith("recovery violated")
    assert table.coverage[0] == "properties of every row: uniqueness, validity, termination, recovery"
    assert table.coverage[1].startswith("not checked: no dead leader, agreement")


@pytest.mark.parametrize(
    ("text", "off"),
    [(ACTOR, ()), (PROGRAM, ("late_starts", "delays", "drift"))],
    ids=["actor", "program"],
)
def test_rows_without_a_crash_check_recovery(tmp_path: Path, text: str, off: tuple[str, ...]) -> None:
    off += ("crashes", "pauses", "losses", "duplicates", "broken_links", "cut_links")
    table = check_faults(written(tmp_path, text), n=2, order="fifo", seconds=300, **dict.fromkeys(off, 0))
    assert table.row("no fault").result_text == "holds (checked: recovery)"
    assert [*table.row("partition").violated] == ["recovery"]


class Chair(Election):
    seats = Param(1)
    outages = Param(0)
    reboots = Param(0)

    store = Party("store", crashes=outages, restarts=reboots)
    holder = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def take(self, i: int) -> None:
        when(self.holder is None and self.seats > 0)
        self.holder = i

    def is_leader(self, i: int) -> bool:
        return self.holder == i


class Wired(Chair):
    net = Network(Election.Node, carries=bool)


@pytest.mark.parametrize(
    ("model", "parameters", "reason"),
    [
        ("bully", {"n": 2, "restarts": 1}, "no node goes down"),
        ("chang-roberts", {"n": 2, "wrong_suspicions": 1}, "never asks suspects"),
        (Chair, {"reboots": 1}, "store never crashes"),
        (Wired, {"n": 1, "cut_links": 1}, "only one node"),
        *(("lease", {"n": 2, name: 1}, "end at a server") for name in ("partitions", "broken_links", "cut_links")),
    ],
)
def test_a_parameter_without_effect_gets_a_warning(model: Any, parameters: dict[str, int], reason: str) -> None:
    with pytest.warns(ConclaveWarning, match=f"{[*parameters][-1]}=1 has no effect.*{reason}"):
        check(model, properties="uniqueness", **parameters)


@pytest.mark.parametrize(
    ("claims", "parameter", "reason"),
    [("rounds = Param(2)", "rounds", "nothing reads it"), ("", "partitions", "no network")],
)
def test_a_parameter_that_nothing_reads_gets_a_warning(
    tmp_path: Path, claims: str, parameter: str, reason: str
) -> None:
    with pytest.warns(ConclaveWarning, match=f"{parameter}=1 has no effect.*{reason}"):
        check(written(tmp_path, SEAT.format(claims=claims)), **{parameter: 1})


def test_a_partition_has_an_effect_on_a_network_between_nodes() -> None:
    assert not check("chang-roberts", properties="uniqueness", n=2, partitions=1).warnings


def test_an_actor_gets_the_warnings_too(tmp_path: Path) -> None:
    with pytest.warns(ConclaveWarning):
        result = check(written(tmp_path, ACTOR), n=2, restarts=1, wrong_suspicions=1)
    assert sorted(warning.problem.partition("=")[0] for warning in result.warnings) == ["restarts", "wrong_suspicions"]


class Fuse(Chair):
    blows = Param(1)

    @fault
    def blow(self) -> None:
        self.alive[0] = False


@pytest.mark.parametrize(
    ("model", "parameters"),
    [
        ("bully", {"n": 2, "restarts": 1, "beginning": "failed_leader"}),
        ("bully", {"n": 2, "crashes": 1, "restarts": 1, "wrong_suspicions": 1, "partitions": 1}),
        (Fuse, {"restarts": 1, "blows": 2, "seats": 2}),
        (Chair, {"outages": 1, "reboots": 1}),
    ],
)
def test_a_parameter_with_an_effect_gets_none(model: Any, parameters: dict[str, Any]) -> None:
    assert check(model, properties="uniqueness", **parameters).warnings == ()
