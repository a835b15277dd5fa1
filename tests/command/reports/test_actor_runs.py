"""Counterexamples of actors: rows for attributes, and the steps of a long run that are shown."""

from dataclasses import dataclass

import pytest

from conclave import Actor, Param, Party, check
from conclave.command.reports.evidence import trace_player
from conclave.command.reports.flow import message_flow
from conclave.command.reports.folding import routine_steps
from conclave.command.reports.short_list import ShortList
from conclave.command.reports.trace_data import trace_data
from conclave.command.show import violations_text
from conclave.systems.programs.formatting import format_packet
from conclave.systems.programs.machine.packets import Datagram

pytestmark = pytest.mark.usefixtures("short_audit")


@dataclass
class Peer:
    status: str = "alive"


class Log(Actor):
    def on_start(self):
        self.last = None

    def on_message(self, sender, message):
        self.last = message


class Beating(Actor):
    """Node 0 leads. Node 1 counts its beats, suspects it halfway, and takes over."""

    rounds = Param(8)
    log = Party("log", actor=Log)

    def on_start(self):
        self.leader, self.beats, self.peers = 0, 0, {0: Peer()}
        vars(self).update({f"constant{k}": k for k in range(9)})
        if self.me == 0:
            self.set_timer("beat", 1)

    def on_timeout(self, timer):
        self.send(1, "beat")
        self.set_timer("beat", 1)

    def on_message(self, sender, message):
        self.beats = min(self.beats + 1, self.rounds)
        if self.beats == self.rounds // 2:
            self.peers[0].status = "suspect"
            self.send(self.log, "doubt")
        if self.beats == self.rounds:
            self.leader = 1


@pytest.fixture(scope="module")
def verdict():
    return check(Beating, n=2, rounds=16, properties="uniqueness").violated["uniqueness"]


def test_the_table_has_a_row_for_each_attribute_that_changes(verdict):
    table = trace_data(message_flow(verdict.trace))["table"]
    cells = {place: text for changed in table["states"] for place, text in changed}
    texts = iter(text for _, text in sorted(cells.items()))
    last = {row["name"]: [next(texts) for _ in row["first"]] for row in table["rows"]}
    assert last["beats"] == ["0", "16"] and last["leader"] == ["0", "1"] and last["log: last"] == ["'doubt'"]
    assert last["peers[0].status"] == ["'alive'", "'suspect'"]
    assert not [name for name in last if name.startswith(("constant", "actor"))]


def test_a_long_run_shows_its_rare_changes_and_counts_the_other_steps(verdict):
    short, whole = violations_text([verdict]), violations_text([verdict], everything=True)
    flow = message_flow(verdict.trace)
    listed = ShortList(flow, 100, 16).text
    counted = len(routine_steps(flow))
    assert len(listed.splitlines()) <= 16 and counted == len(verdict.trace) - 4
    assert "actor[1].peers[0].status: 'alive' → 'suspect'" in listed and "actor[1].leader: 0 → 1" in listed
    assert "★" in short and "⋮" not in whole
    assert f"fold the {counted} routine steps" in str(trace_player(verdict.trace, "run", ""))


def test_a_short_run_is_shown_in_full():
    short = check(Beating, n=2, rounds=4, properties="uniqueness").violated["uniqueness"]
    assert "⋮" not in violations_text([short])


@pytest.mark.parametrize(
    ("data", "text"),
    [
        (b'{"term": 1}\n', '{"term": 1}'),
        (b'\0\0\0\x08{"a": 1}', '{"a": 1}'),
        ("VOTE é\r\nDONE\r\n".encode(), "VOTE é ⏎ DONE"),
        (b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "GET k"),
        (b"+OK\r\n$-1\r\n:-1\r\n", "OK nil -1"),
        (b"\x81\xa1a\x01", r"b'\x81\xa1a\x01'"),
        (b"\x1b[2J", r"b'\x1b[2J'"),
        (b"", "b''"),
    ],
)
def test_bytes_are_decoded_if_they_are_text(data, text):
    assert format_packet(Datagram(data, 1, ("", 2))) == text


def test_a_rare_change_is_shown_however_little_room_there_is(verdict):
    assert "status: 'alive' → 'suspect'" in ShortList(message_flow(verdict.trace), 100, 3).text
