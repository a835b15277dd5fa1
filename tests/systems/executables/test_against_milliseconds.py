"""The search of executable nodes finds exactly those orders of events that a search in steps of 1 ms finds.

A node has the timers "a" and "b", whose lengths are ranges, and may send itself a message "m". Each order of its first
events has an invariant that forbids it. The reference is plain Python, and knows no ticks.
"""

import json
import sys
from collections import Counter
from itertools import product
from pathlib import Path

import pytest
from hypothesis import strategies as st

from conclave import Executable, check, invariant
from tests.generation.examples import batches, map_examples

pytestmark = pytest.mark.soundness

RECORDER = Path(__file__).parent / "nodes" / "recorder.py"
SEND = [{"to": 0, "message": "m"}]
DECOY = 96
"""Longer than all other timers, and restarted by each event. Only the search without time lets it expire."""


@st.composite
def scripts(draw):
    """Replies for ``recorder.py``. The greatest lengths are rounder than the least, and some show only late."""
    unit = draw(st.sampled_from([1, 2]))
    lengths = st.sampled_from([[unit * least, unit * most] for most in (4, 8, 12) for least in range(1, most + 1)])
    decoy = {"decoy": DECOY} if draw(st.booleans()) else {}
    send = draw(st.sampled_from([SEND, []]))
    script = [{"start": {"timers": {"a": draw(lengths), "b": draw(lengths), **decoy}, "send": send}}]
    for _ in range(2 if send else 3):
        replies = {name: {"timers": {name: draw(lengths), **decoy}} for name in "ab"}
        script.append({**replies, "m": {"timers": {draw(st.sampled_from("ab")): draw(lengths), **decoy}}})
    return script


def orders_by_milliseconds(script, latency):
    """Return the complete histories. A state has the least and the greatest time until each pending event."""

    def after(history, pending, reply):
        started = {name: tuple(length) for name, length in reply["timers"].items() if name != "decoy"}
        sent = {"m": (0, latency)} if reply.get("send") else {}
        return history, frozenset((pending | started | sent).items())

    orders, seen, todo = set(), set(), [after("", {}, script[0]["start"])]
    while todo:
        if (state := todo.pop()) in seen:
            continue
        seen.add(state)
        history, pending = state[0], dict(state[1])
        if all(most > 0 for _, most in pending.values()):
            later = ((name, (max(least - 1, 0), most - 1)) for name, (least, most) in pending.items())
            todo.append((history, frozenset(later)))
        for name in (name for name, (least, _) in pending.items() if least == 0):
            if len(history) + 1 == len(script):
                orders.add(history + name)
            else:
                others = {other: times for other, times in pending.items() if other != name}
                todo.append(after(history + name, others, script[len(history) + 1][name]))
    return orders


def forbidding(order):
    def is_avoided(self):
        return self.values["history"] not in (order, "*")

    is_avoided.__name__ = order
    return invariant(is_avoided)


def compare(script, latency):
    """Assert the mark of each order, and return how many there are of each."""
    sent = sum(any(reply.get("send") for reply in replies.values()) for replies in script)
    orders = ["".join(order) for order in product("abm", repeat=len(script)) if order.count("m") <= sent]
    command = (sys.executable, "-S", str(RECORDER), json.dumps(script))
    members = {"command": command, "claims": (), **{order: forbidding(order) for order in orders}}
    node = type("Recorder", (Executable,), members)

    run = check(node, n=1, latency=latency, slow_links=0, properties=orders, engine="explorer")
    found = {order: run.verdict(order).sign for order in orders}
    possible = orders_by_milliseconds(script, latency)
    assert found == {order: "✗" if order in possible else "✓" for order in orders}
    return Counter(found.values())


@batches(2, middle=12, full=300, first=1)
def test_generated_nodes_have_the_orders_of_single_milliseconds(seeds):
    marks = sum(map_examples(compare, scripts(), st.sampled_from([0, 3, 4, 8]), seeds=seeds), Counter())
    assert min(marks["✗"], marks["✓"]) >= len(seeds)


def hops(first, later, deadline):
    """The timer "a" expires twice before "b" if its least lengths add up to the deadline at most."""
    again = {name: {"timers": {"a": later, "decoy": DECOY}} for name in "ab"}
    again["b"] = {"timers": {"b": [deadline, deadline], "decoy": DECOY}}
    start = {"timers": {"a": first, "b": [deadline, deadline], "decoy": DECOY}, "send": []}
    return [{"start": start}, again, again]


@pytest.mark.parametrize(
    "script",
    [hops([2, 8], [3, 8], 8), hops([8, 8], [4, 8], 16), hops([4, 4], [4, 7], 16)],
    ids=["least lengths", "a late range", "a late greatest length"],
)
def test_each_end_of_a_range_refines_the_tick(script):
    assert compare(script, latency=0)["✗"]


def test_the_latency_refines_the_tick():
    """Two messages of 2 ms, one after the other, may take as long as the timer "b"."""
    start = {"timers": {"a": [8, 8], "b": [4, 4]}, "send": SEND}
    script = [{"start": start}, {"m": {"timers": {}, "send": SEND}, "a": {"timers": {}}, "b": {"timers": {}}}]
    assert compare(script, latency=2) == {"✗": 2, "✓": 7}
