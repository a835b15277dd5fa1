"""The finished picture, measured: every word is read, and stands beside what it is about."""

from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import UNLIMITED, Clocks, Network, receive, rule
from conclave.command.reports.evidence import trace_player
from conclave.command.reports.flow import message_flow
from conclave.command.reports.sequence.svg import draw_sequence, sequence_svg
from tests.command.reports.examples import Hasty, busy_run, random_run, run, two_leaders
from tests.command.reports.measure import drawn, troubles


class Ticking(Clocks):
    """Messages are on their way while time passes, so that their arrows run through the lines of its steps."""

    net = Network(Clocks.Node, carries=Clocks.Node, capacity=3)

    @rule(i=Clocks.Node, j=Clocks.Node)
    def greet(self, i: int, j: int) -> None:
        self.net.send(i, j, i)

    @receive(net)
    def on_greeting(self, i: int, sender: int, message: int) -> None:
        pass


@given(st.integers(2, 7), st.integers(0, 10**6), st.integers(1, 30), st.booleans())
@settings(max_examples=15, deadline=None)
def test_labels_never_overlap_anything(n: int, seed: int, steps: int, folded: bool) -> None:
    for picture in drawn(busy_run(n, seed, steps), folded):
        assert troubles(picture) == []


@given(st.integers(2, 4), st.integers(0, 10**6))
@settings(max_examples=10, deadline=None)
def test_time_passes_behind_messages(n: int, seed: int) -> None:
    for picture in drawn(random_run(Ticking(n=n), 15, seed)):
        assert troubles(picture) == []


@pytest.mark.parametrize(
    ("drawing", "trouble"),
    [
        ("", ""),
        ('<text class="message" x="10" y="22">more</text>', "overlaps"),
        ('<text class="message" x="80" y="80">words</text>', "leaves the picture"),
        ('<g class="box"><rect x="10" y="50" width="20" height="20"/><text x="20" y="64">long</text></g>', "its box"),
        ('<path class="shaft" d="M0,0 L50,40"/>', "an arrow is behind"),
        ('<path class="shaft" d="M0,30 L50,40"/>', ""),
        ('<rect class="band" x="20" y="0" width="9" height="99"/>', "a band"),
        ('<g class="across"><line x1="0" x2="99" y1="18" y2="18"/></g>', "across is behind"),
    ],
)
def test_overlap_checker_detects_overlaps(drawing: str, trouble: str) -> None:
    words = '<text class="message" x="10" y="20">word</text>'
    found = troubles(f'<svg width="100" height="100">{words}{drawing}</svg>')
    assert (trouble in " ".join(found)) if trouble else found == []


def test_vanished_broadcast_has_one_label() -> None:
    trace = run(Hasty(n=5, crashes=3), "crash(i=1)", "crash(i=2)", "crash(i=4)", "ask(i=0)")
    assert sequence_svg(trace).count(">ASK, who=0</text>") == 1


@pytest.mark.parametrize("n", [3, 5])
def test_duplication_is_marked_on_the_arrow(n: int) -> None:
    trace = run(Hasty(n=n, duplicates=UNLIMITED), f"ask(i={n - 2})", "duplicate", f"on_message(i={n - 1}")
    assert sequence_svg(trace).count(">doubled</text>") == 1


def test_zero_width_still_gives_a_diagram() -> None:
    for trace in (run(Hasty(n=3)), two_leaders()):
        assert troubles(draw_sequence(message_flow(trace), "✗ violated", max_width=0).body) == []


@pytest.mark.parametrize(
    ("caption", "is_red"),
    [("✗ uniqueness violated here", True), ("✓ goal: reached here", False), ("end of the loop", False), ("", False)],
)
def test_a_picture_colors_its_caption_as_the_report_does(caption: str, is_red: bool) -> None:
    for view in (sequence_svg(two_leaders(), caption), trace_player(two_leaders(), "run", caption)):
        assert ('class="end bad"' in view) == is_red
