"""The sequence diagram in letters: what stands in which lane, and that it keeps within its width."""

from __future__ import annotations

from dataclasses import replace
from enum import Enum

import pytest
from rich.cells import cell_len

from conclave import (
    UNLIMITED,
    Bool,
    Clocks,
    Election,
    Map,
    Model,
    Network,
    Range,
    Record,
    Timer,
    receive,
    rule,
    when,
)  # fmt: skip
from conclave.command.reports.flow import message_flow
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.command.reports.sequence.text import diagram_text
from conclave.command.reports.text import trace_text
from conclave.semantics.traces.trace_text import format_content
from tests.command.reports.examples import Hasty, Served, busy_run, run, two_leaders


def test_the_whole_diagram_of_a_run() -> None:
    trace = run(
        Hasty(n=3, crashes=1, losses=1),
        "ask(i=0)",
        "on_message(i=2",
        "ask(i=1)",
        "crash(i=2)",
        "win(i=0)",
        "lose(target=1",
        "on_message(i=0",
    )
    assert diagram_text(trace, 65).splitlines() == [
        "            node 0              node 1              node 2",
        "  1           ask                  │                   │",
        "  2            ├── ASK, who=0 ─────┼────────────▶ on_message",
        "  3            │                  ask                  │",
        "  4            │                   │                ✗ crash",
        "               │                   ├╌╌ ASK, who=1 ╌╌✗  ┊",
        "  5          ★ win ╌╌╌╌╌╌╌╌╌╌╌ WON, who=0 ╌╌╌╌╌╌╌╌╌╌✗  ┊",
        "  6            ├╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌✗ (1) ASK, who=0 is lost",
        "  7       on_message ◀─────────────┼── (2) NO, who=2 ──┤",
        "             leads                                   down",
        "still in transit:",
        "  0 → 1: WON, who=0 (sent in step 5)",
    ]


def test_long_message_label_replaces_the_step_label() -> None:
    trace = run(
        Hasty(n=2), "ask(i=0)", "on_message(i=1", "ask(i=1)", "win(i=1)", "on_message(i=0, sender=1, message=(kind=NO"
    )
    assert diagram_text(trace, 48).splitlines()[1:6] == [
        "  1           ask                   │",
        "  2            ├── ASK, who=0 ────▶ ●",
        "  3            │                   ask",
        "  4            │                  ★ win",
        "  5            ● ◀─ (2) NO, who=1 ──┤",
    ]


def test_a_server_has_a_lane_of_its_own() -> None:
    names = ("ask(i=0)", "answer", "crash(i=1)", "on_answer(i=0")
    assert diagram_text(run(Served(n=2, crashes=1), *names), 65).splitlines() == [
        "            node 0              node 1              server",
        "  1           ask                  │                   │",
        "  2            ├── 0 ──────────────┼──────────────▶ answer",
        "  3            │                ✗ crash                │",
        "  4       ★ on_answer ◀────────────┼────────── (2) 0 ──┤",
        "             leads               down",
    ]


class Crowd(Model):
    """A hundred parties, of which two speak."""

    net = Network(Range(100), carries=Bool)

    @rule
    def speak(self) -> None:
        self.net.send(7, 98, True)

    @receive(net)
    def hear(self, i: int, sender: int, message: bool) -> None:
        pass


def test_idle_parties_of_a_large_model_have_no_lane() -> None:
    names = diagram_text(run(Crowd(), "speak", "hear"), 70).splitlines()[0].split()
    assert names == ["node", "7", "node", "98"]


class Named(Model):
    """Rules that say whose step it is: of a node that comes second, of somebody beyond the nodes, of nobody."""

    Node = Range(2)
    x = Map(Range(5), Bool)

    @rule(slot=Range(5), i=Node)
    def put(self, slot: int, i: int) -> None:
        self.x[slot] = True

    @rule(k=Range(5), by="k")
    def come(self, k: int) -> None:
        self.x[k] = True

    @rule(k=Range(5), by=None)
    def rest(self, k: int) -> None:
        self.x[k] = False


def test_steps_are_drawn_on_the_lane_of_their_subject() -> None:
    assert diagram_text(run(Named(), "put(slot=3, i=1)", "rest(k=3)", "come(k=4)"), 65).splitlines()[:5] == [
        "            node 0              node 1              node 4",
        "  1            │                 put 3                 │",
        "  2  ┄┄┄┄┄┄┄┄┄┄│┄┄┄┄┄ rest 3 ┄┄┄┄┄┄│┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄│┄┄┄┄┄┄┄┄",
        "  3            │                   │                 come",
    ]


def test_two_leaders_at_a_glance() -> None:
    assert "   leads    leads" in diagram_text(two_leaders(), 34)


@pytest.mark.parametrize("width", [50, 80, 123])
@pytest.mark.parametrize("n", [2, 5])
def test_diagram_fits_its_width(width: int, n: int) -> None:
    for seed in range(5):
        trace = busy_run(n, seed)
        lines = diagram_text(trace, width).splitlines()
        lanes = [line for line in lines if not line.startswith("  ") or "│" in line or "┊" in line]
        assert max(map(cell_len, lanes)) <= width


def test_falls_back_to_a_step_list_if_lanes_do_not_fit() -> None:
    assert diagram_text(two_leaders(), 25) == trace_text(two_leaders(), 25)


def test_a_loop_has_a_bracket() -> None:
    model = Hasty(n=2, crashes=UNLIMITED, restarts=UNLIMITED)
    lines = diagram_text(run(model, "crash(i=1)", "crash(i=0)", "restart(i=0)", loop_start=1), 60).splitlines()
    assert [line[0] for line in lines[1:4]] == [" ", "╭", "╰"]
    assert lines[-1] == "end of the loop: steps 2 to 3 repeat forever"


Names = Enum("Names", {"長い名前の節点": 0, "\x1b[31m": 1})


class Wide(Model):
    """Nodes with names that take two columns a letter, or steer the terminal."""

    Node = Names
    net = Network(Names, carries=Names)

    @rule(i=Names)
    def speak(self, i: Names) -> None:
        self.net.send(i, i, i)

    @receive(net)
    def hear(self, i: Names, sender: Names, message: Names) -> None:
        pass


def test_wide_characters_align_and_control_characters_are_escaped() -> None:
    text = diagram_text(run(Wide(), "speak(i=長", "hear(i=長"), 100)
    assert "\x1b" not in text
    last = [line for line in text.splitlines() if line.endswith("│")]
    assert len(last) == 2
    assert len({cell_len(line) for line in last}) == 1


class Nap(Clocks):
    """Nodes sleep for a while; somebody else may wake them."""

    sleep = Timer(Clocks.Node, most=2)

    @rule(i=Clocks.Node)
    def lie_down(self, i: int) -> None:
        when(self.sleep[i] == 0)
        self.sleep[i] = 2

    @rule(i=Clocks.Node, by=None)
    def be_woken(self, i: int) -> None:
        when(self.sleep[i] > 0)
        self.sleep[i] = 0


def test_ticks_are_a_margin_and_faults_use_the_lane_of_their_target() -> None:
    trace = run(Nap(n=3), "lie_down(i=0)", "tick", "be_woken(i=0)")
    assert diagram_text(trace, 50).splitlines() == [
        "  tick step     node 0      node 1      node 2",
        "     0    1    lie_down        │           │",
        "     1    3    be_woken        │           │",
    ]
    assert sequence_svg(trace).count(">tick</text>") == 1


def test_message_contents_are_complete_in_narrow_lanes() -> None:
    trace = busy_run(4, 2)
    text = diagram_text(trace, 60)
    for arrow in message_flow(trace).arrows:
        assert format_content(trace.model, arrow.message) in text
    assert "…" not in text


def test_irrelevant_steps_are_in_parentheses() -> None:
    text = diagram_text(replace(two_leaders(), aside=frozenset({2})), 60)
    assert [line[:5].strip() for line in text.splitlines()[1:5]] == ["1", "(2)", "3", "4"]


class Chatty(Election):
    """Rules with long names, and what a node says to itself."""

    said = Map(Election.Node, Bool)
    net = Network(Election.Node, carries=Record(about=Range(100), to=Range(100)))

    @rule(i=Election.Node)
    def say_something_to_itself(self, i: int) -> None:
        self.net.send(i, i, Record(about=Range(100), to=Range(100))(about=12, to=34))

    @receive(net)
    def hear(self, i: int, sender: int, message: Record) -> None:
        self.said[i] = True


def test_names_of_rules_reach_into_other_lanes_rather_than_being_cut() -> None:
    trace = run(Chatty(n=7), "say_something_to_itself(i=0", "say_something_to_itself(i=3", "hear(i=3")
    assert diagram_text(trace, 62).splitlines()[:4] == [
        "      node 0  node 1  node 2  node 3  node 4  node 5  node 6",
        "  1  say_something_to_itself     │       │       │       │",
        "  2      │       │    say_something_to_itself    │       │",
        "  3      │       │       │       ● ↺ about=12, to=34     │",
    ]


def test_names_of_narrow_lanes_wrap() -> None:
    names = diagram_text(run(Chatty(n=11), "say_something_to_itself(i=0"), 82).splitlines()[:2]
    assert [line.split() for line in names] == [["node"] * 11, [*"0123456789", "10"]]
