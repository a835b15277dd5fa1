"""A proof says that all nodes start together if timers run from the start, and not if a node may start late."""

import pytest

from conclave import check
from conclave.command.main import main
from tests.language.snippets import load_class

TOGETHER = "all nodes start in the same instant"
HEAD = """
from conclave import *

class Polling(Election):
    is_on = Map(Election.Node, bool)

    def is_leader(self, i):
        return i == 0
"""
TIMEOUT = """
    @rule(i=Election.Node, prompt={prompt})
    def power_on(self, i):
        when(not self.is_on[i])
        self.is_on[i] = True

    @timeout(i=Election.Node, after={after})
    def poll(self, i):
        when({guard})
"""
TIMER = """
    left = Timer(Election.Node, most=2, initial={initial})

    @rule(i=Election.Node, prompt={prompt})
    def poll(self, i):
        when(self.left[i] == 0)
        self.left[i] = 2
"""
ACTOR = """
from conclave import Actor

class Node(Actor):
    def on_start(self):
        self.set_timer("poll", ticks={ticks})

    def on_timeout(self, name):
        self.leader = 0
"""
RUNNING = TIMEOUT.format(prompt=False, after=10, guard="True")
CASES = {
    "a running timeout": (RUNNING, True),
    "one node's timeout": (TIMEOUT.format(prompt=False, after=10, guard="i == 1"), True),
    "a timeout after an urgent step": (TIMEOUT.format(prompt=True, after=10, guard="self.is_on[i]"), True),
    "a timeout after a plain step": (TIMEOUT.format(prompt=False, after=10, guard="self.is_on[i]"), False),
    "no duration": (TIMEOUT.format(prompt=False, after=None, guard="True"), False),
    "a running Timer": (TIMER.format(initial=2, prompt=False), True),
    "a Timer after an urgent step": (TIMER.format(initial=0, prompt=True), True),
    "a Timer after a plain step": (TIMER.format(initial=0, prompt=False), False),
}


def starts_together(model, n=2):
    verdict = check(model, n=n, properties="uniqueness", engine="explorer").verdict("uniqueness")
    assert verdict.is_proof
    hint = "" if isinstance(model, str) else " (see start_within=)"  # actors lack the parameter
    return TOGETHER + hint in [one.text for one in verdict.assumptions]


@pytest.mark.parametrize(("body", "expected"), CASES.values(), ids=CASES)
def test_models(body, expected):
    assert starts_together(load_class(HEAD + body)) == expected


def test_a_single_node_assumes_nothing():
    assert not starts_together(load_class(HEAD + RUNNING), n=1)


@pytest.mark.parametrize("ticks", [2, None])
def test_actors(tmp_path, ticks):
    file = tmp_path / "polling.py"
    file.write_text(ACTOR.format(ticks=ticks))
    assert starts_together(str(file)) == (ticks is not None)


def test_it_shares_the_line_on_time(tmp_path, capsys):
    file = tmp_path / "polling.py"
    file.write_text(HEAD + RUNNING)
    main(["run", str(file), "n=2", "--property", "uniqueness"])
    assert "assumed  timeouts expire on time; nodes start together" in capsys.readouterr().out
