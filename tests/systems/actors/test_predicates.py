"""Predicates of actors that cannot fail are refused, and so is code that is meant to run and does not."""

import textwrap
import warnings

import pytest

from conclave import check
from conclave.errors import ModelMistake
from tests.random_cases import large, share

pytestmark = pytest.mark.usefixtures("short_audit")

ACTOR = """\
from conclave import Actor, invariant, reachable

class Node(Actor):
    claims = ("validity",)

    def on_start(self):
        self.votes = 0
        self.set_timer("vote")
        self.send(0, "hello")

    def is_fine(self):
        return self.votes <= 1

{body}
"""
VOTES = "def on_timeout(self, timer):\n    self.votes, self.leader = 2, self.me\n"
USES = [
    "@invariant\ndef p(self):",
    "@invariant\ndef p(actors):\n    self = actors[0] or actors[1]\n    if self is None: return True",
    "@reachable\ndef p(self, actors):",
    "def is_within(self):",
    "def is_rightful(self):",
    "def is_rightful(self, actors):",
    "def awaits_actor(self, timer, other):",
    "def awaits_message(self, timer, source, target, message):",
]
WRONG = [
    "return (self.votes > k for k in (1, 2))",
    "return map(bool, [self.votes])",
    "return [self.votes > k for k in (1, 2)]",
    "return [[self.votes > k] for k in (1, 2)]",
    "return {k: self.votes > k for k in (1, 2)}.values()",
    "return self.votes > 2, 'too few'",
    "return self.is_fine",
    "return self.votes >= 0 and [self.votes > 2]",
    "yield self.votes > 2",
    "self.votes <= 1",
]


def checked(tmp_path, body, **options):
    file = tmp_path / f"node_{len(list(tmp_path.iterdir()))}.py"
    file.write_text(ACTOR.format(body=textwrap.indent(body, " " * 4)))
    with warnings.catch_warnings(action="ignore"):
        return check(file, n=2, **options)


def line_at(position):
    with open(position.file) as file:
        return file.readlines()[position.line - 1].strip()


@pytest.mark.parametrize("use", USES)
def test_a_result_that_ignores_its_conditions_is_refused(tmp_path, use):
    bodies = WRONG[:-1] if "return True" in use else WRONG
    for k, body in enumerate(share(bodies, USES.index(use))):
        with pytest.raises(ModelMistake, match=r"not a truth value|always returns None|ignores its elements") as caught:
            checked(tmp_path, f"{VOTES}{use}\n    {body}", engine=("explorer", "simulate")[k % 2])
        assert line_at(caught.value.position) in (body, use.partition("\n")[0])


@pytest.mark.parametrize(
    "body",
    [
        "return all(actor.is_fine for actor in actors)",
        "return all(actor.votes == 0 or actor.is_fine for actor in actors)",
        "return not any(not actors[i].is_fine for i in range(2) if actors[i])",
        "return all((a.votes == b.votes for b in actors) for a in actors)",
        "return all([a.votes == b.votes for b in actors] for a in actors)",
        "return bool([actor.votes < 2 for actor in actors])",
    ],
)
def test_a_test_inside_of_a_predicate_that_ignores_its_conditions_is_refused(tmp_path, body):
    with pytest.raises(ModelMistake, match=r"always true|ignores its elements") as caught:
        checked(tmp_path, f"{VOTES}@invariant\ndef p(actors):\n    {body}")
    assert line_at(caught.value.position) == body


def test_a_bound_that_passes_none_on_is_refused(tmp_path):
    with pytest.raises(ModelMistake, match="is_within always returns None"):
        checked(tmp_path, f"{VOTES}def low(self):\n    self.votes < 2\ndef is_within(self):\n    return self.low()")


@pytest.mark.parametrize(
    "body",
    [
        "return [j for j in range(2) if self.votes < 2]",
        large("return {j for j in range(2) if self.votes < 2}"),
        large("return [(j, False) for j in range(2) if self.votes < 2]"),
        large("return 2 - self.votes"),
        "if self.votes < 2: return True",
        large("return True if self.votes < 2 else None"),
    ],
)
def test_emptiness_and_none_on_some_paths_count_as_false(tmp_path, body):
    assert "validity" in checked(tmp_path, f"{VOTES}def is_rightful(self):\n    {body}").violated
    plain = checked(tmp_path, f"{VOTES}def is_within(self):\n    return self.votes < 2")
    assert checked(tmp_path, f"{VOTES}def is_within(self):\n    {body}").figures.states == plain.figures.states


def test_a_bound_that_excludes_the_start_is_named(tmp_path):
    [warning] = checked(tmp_path, f"{VOTES}def is_within(self):\n    return self.votes > 0").warnings
    assert "is_within is false" in warning.remedy


@pytest.mark.parametrize(
    "header",
    ["def on_timeout(self, timer):", large("def on_message(self, sender, message):"), large("async def run(self):")],
)
@pytest.mark.parametrize("call", ["self.win()", "self.sleep(1)", "later = self.win()", "return self.win()"])
def test_a_coroutine_that_is_never_awaited(tmp_path, header, call):
    with pytest.raises(ModelMistake, match="never awaited") as caught:
        checked(tmp_path, f"{VOTES}async def win(self):\n    self.leader = self.me\n{header}\n    {call}")
    assert line_at(caught.value.position) == call


def test_a_coroutine_may_be_awaited_in_a_later_step(tmp_path):
    body = "def on_start(self): pass\nasync def win(self):\n    self.leader = self.me\n"
    body += "async def run(self):\n    later = self.win()\n    await self.sleep(1)\n    await later"
    assert checked(tmp_path, body).holds


def test_an_awaited_coroutine_and_the_timers_of_run_cause_no_warning(tmp_path):
    body = "def on_start(self): pass\nasync def win(self):\n    await self.sleep(1)\n    self.leader = self.me\n"
    assert not checked(tmp_path, f"{body}async def run(self):\n    await self.win()").warnings


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ("", "write def on_timeout"),
        ("def on_timer(self, timer): pass", "write def on_timeout"),
        (f"{VOTES}def on_mesage(self, sender, message): pass", "on_message instead of on_mesage"),
        ("def on_timout(self, timer): pass", "on_timeout instead of on_timout"),
        (f"{VOTES}def onRestart(self): pass  # onRestart", "on_restart instead of onRestart"),
        (f"{VOTES}def is_withn(self): return True", "is_within instead of is_withn"),
    ],
)
def test_a_missing_handler(tmp_path, body, words):
    with pytest.raises(ModelMistake) as caught:
        checked(tmp_path, body)
    assert words in caught.value.remedy


@pytest.mark.parametrize(
    "member",
    [
        "def describe(self): return self.votes",
        "def on_restarted(self, peer): pass",
        "def on_restarted(self): pass\ndef find(self, kind='restarted'): return getattr(self, f'on_{kind}')",
    ],
)
def test_an_unused_method_that_is_no_hook_is_accepted(tmp_path, member):
    assert checked(tmp_path, f"{VOTES}{member}").verdicts
