"""A proof about actors names each artificial limit that may have cut off a step."""

import json
from textwrap import indent

import pytest

from conclave import check
from conclave.command.main import main
from conclave.loading.find_model import find_model
from conclave.semantics.requests.checker import Checker
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict
from tests.editing import edited

pytestmark = [pytest.mark.soundness, pytest.mark.usefixtures("short_audit")]

COUNTER = """
from conclave import Actor, Param
LAST = 2
class Node(Actor):
    claims = ()
    MOST = 4
    given = Param(3)
    count = 0
    def on_start(self):
        self.set_timer("step", ticks=1)
    def on_timeout(self, name):
        self.term += 1
        self.count = {count}
        self.set_timer("step", ticks=1)
    def is_within(self):
{bound}
"""
CLIENT = """
from conclave import Actor
class Node(Actor):
    claims = ()
    def on_request(self, sender, request):
        return "pong"
    async def run(self):
        for _ in range({requests} * self.me):
            try:
                await self.request(0, "ping", timeout=1)
            except TimeoutError:
                pass
"""


def written(directory, source):
    path = directory / "node.py"
    path.write_text(source)
    return path


def counter(directory, bound, count="self.term"):
    return written(directory, COUNTER.format(bound=indent(bound, " " * 8), count=count))


def limits_without_search(path, *kinds, **parameters):
    """The warm-up of a model takes the steps from which the limits follow."""
    extent = Extent(Method.EXHAUSTIVE, limits=tuple(Limit(kind, "") for kind in kinds))
    proof = Verdict("no model error", Outcome.HOLDS, "", "explorer", extent=extent)
    return [cutoff.text for cutoff in Checker.of(find_model(str(path))(**parameters)).cutoffs(proof)]


@pytest.mark.parametrize(
    ("bound", "text"),
    [
        ("return self.term <= self.given", "while term <= 3"),
        ('"""Few."""\nreturn self.count < self.MOST and self.term <= LAST', "while count < 4 and term <= 2"),
        ("last = 5\nreturn self.term <= last", "while is_within() is true (highest term: 5)"),
        (f"return {' and '.join(['self.term <= 2'] * 9)}", "while is_within() is true (highest term: 2)"),
    ],
)
def test_is_within_is_shown_with_its_numbers(tmp_path, bound, text):
    assert limits_without_search(counter(tmp_path, bound), LimitKind.WITHIN, n=1) == [text]


def test_the_bound_of_a_party_names_its_class(tmp_path):
    source = edited(COUNTER.format(bound="        return self.count < 2", count="self.term"), "Node", "Store")
    source += "from conclave import Party\nclass Node(Actor):\n    claims = ()\n    store = Party('s', actor=Store)\n"
    assert limits_without_search(written(tmp_path, source), LimitKind.WITHIN, n=1) == ["while count < 2 in Store"]


def test_a_bound_that_is_always_true_is_no_limit_beside_the_last_tick(tmp_path):
    path = counter(tmp_path, "return self.count >= 0", count="self.now()")
    assert limits_without_search(path, LimitKind.WITHIN, LimitKind.LAST_TICK, n=1) == ["up to tick 8"]


def test_limits_that_cut_off_no_step_leave_a_proof(tmp_path):
    run = check(written(tmp_path, CLIENT.format(requests=9)), n=2, room=3)
    assert run.holds and not run.bounded


@pytest.mark.parametrize(("requests", "limits"), [(3, []), (5, ["if no reply is 4 requests late"])])
def test_request_numbers_are_a_limit_once_they_repeat(tmp_path, requests, limits):
    assert limits_without_search(written(tmp_path, CLIENT.format(requests=requests)), n=2, duplicates=1) == limits


def test_a_wider_last_tick_is_the_scope(tmp_path):
    path = counter(tmp_path, "return True", count="self.now()")
    assert check(path, n=1, bounded=True, wider=4).verdict("no model error").qualifier == " up to tick 32"


def test_a_model_error_beyond_is_within_is_saved_and_replayed(tmp_path, capsys):
    path = counter(tmp_path, "return self.term <= 2", count="1 // (9 - self.term)")
    file = tmp_path / "run.json"
    assert main(["run", str(path), "n=1", "--wider", "4", "--save", str(file)]) == 1
    capsys.readouterr()
    assert main(["replay", str(file)]) == 1
    assert "ZeroDivisionError" in capsys.readouterr().out

    file.write_text(json.dumps(json.loads(file.read_text()) | {"setup": {"widened": {"room": "much"}}}))
    assert main(["replay", str(file)]) == 2
    assert "save the run again" in capsys.readouterr().err
