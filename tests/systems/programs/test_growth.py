"""What keeps growing in a program is named as its class can read it."""

import pytest

from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.systems.actors import checked_code
from conclave.systems.actors.growth import describe_growth, growth_in, probe_rare_growth
from tests.random_cases import middle
from tests.systems.programs.program_files import behavior_of, results_of, write_program

CHECK = """
from conclave import KubernetesServer, Party, Program

class Node(Program):
    script = "script.py"
    store = Party("kubernetes", actor=KubernetesServer)
"""
SCRIPT = """
import datetime, socket, time, types
node = types.SimpleNamespace(term=0, log=[])
rounds = 0

def run():
    global rounds
    tries = 0
    while True:
        began = {clock}
        {change}
        time.sleep(1)
        assert began and tries >= 0

run()
"""
CLOCKS = ["time.monotonic()", "datetime.datetime.now()", "time.time_ns()"]
CHANGES = {
    "rounds += 1": "self.globals.get('rounds', 0)",
    "tries = tries + 1": "self.locals.get('tries', 0)",
    "node.term += 1": "self.globals['node'].term",
    "node.log.append(0)": "len(self.globals['node'].log)",
}


def growth(folder, clock, change):
    """Return what grows in the first steps of a node, as the search represents them."""
    (folder / "script.py").write_text(SCRIPT.format(clock=clock, change=change))
    (folder / "node.py").write_text(CHECK)
    model = Rebinder.of(find_model(str(folder / "node.py"))(n=1, last_tick=40)).for_search()
    behavior = model._tables.behavior
    local = max((one for one in behavior.states.values() if one.me == 0), key=lambda one: one.depth)
    return describe_growth(behavior, local, is_certain=False)


@pytest.mark.parametrize("clock", CLOCKS)
def test_a_reading_of_a_clock_is_not_blamed(tmp_path, clock):
    assert growth(tmp_path, clock, "pass") == ""


@pytest.mark.parametrize("change", CHANGES)
def test_a_variable_is_named(tmp_path, change):
    assert growth(tmp_path, CLOCKS[0], change).startswith(f"{CHANGES[change]} keeps growing")


def test_the_version_that_a_store_counts_is_not_named_by_its_field(tmp_path):
    (tmp_path / "script.py").write_text(
        "import socket, time\n"
        "link = socket.create_connection(('kubernetes', 8001))\n"
        "path = b'/api/v1/namespaces/default/configmaps'\n"
        'body = b\'{"metadata": {"name": "a"}}\'\n'
        "while True:\n"
        "    for head in (b'POST ' + path, b'DELETE ' + path + b'/a'):\n"
        "        link.sendall(head + b' HTTP/1.1\\r\\nContent-Length: %d\\r\\n\\r\\n' % len(body) + body)\n"
        "        link.recv(999)\n"
        "    time.sleep(1)\n"
    )
    (tmp_path / "node.py").write_text(CHECK)
    behavior = Rebinder.of(find_model(str(tmp_path / "node.py"))(n=1)).for_search()._tables.behavior
    local = max((one for one in behavior.states.values() if one.me == 1), key=lambda one: one.depth)
    assert describe_growth(behavior, local, is_certain=False).startswith("a counter of KubernetesServer")


TIES = """
sock = socket.socket(type=socket.SOCK_DGRAM)
sock.bind(("", 7000))
self.ties = 0
while True:
    time.sleep(1)
    mine = b"%d" % {draw}
    sock.sendto(mine, (f"node{{1 - self.me}}", 7000))
    if sock.recv(9) != mine:
        break
    self.ties = min(self.ties + 1, {most})
"""


@pytest.mark.parametrize("most", [10**6, middle(3)])
@pytest.mark.parametrize("draw", ["random.randrange(4)", middle("random.uniform(1, 9)")])
def test_a_number_that_grows_only_with_ties_is_named(tmp_path, draw, most):
    path = write_program(tmp_path, TIES.format(draw=draw, most=most), "import random, socket")
    advice = probe_rare_growth(behavior_of(path, n=2))
    assert ("self.ties" in advice and "is_within" in advice) == (most > 3)


LIBRARY = """
import time
polls = 0
history = []

class Retry:
    total = 0

    def __init__(self):
        self.attempts = 0

    def wait(self):
        global polls
        tries = 0
        while tries >= 0 and self:
            {change}
            time.sleep(1)

usual = Retry()
"""
IN_LIBRARY = {
    "tries += 1": "self.locals.get('locks.Retry.wait.tries', 0)",
    "self.attempts += 1": "self.locals['locks.Retry.wait.self'].attempts",
    "polls += 1": "sys.modules['locks'].polls",
    "Retry.total += 1": "sys.modules['locks'].Retry.total",
    "usual.attempts += 1": "sys.modules['locks'].usual.attempts",
    "history.append(0)": "len(sys.modules['locks'].history)",
}


@pytest.mark.parametrize("change", IN_LIBRARY)
def test_a_counter_of_a_library_is_named_and_the_advice_bounds_it(tmp_path, monkeypatch, change):
    home = tmp_path / "site-packages"
    home.mkdir()
    (home / "locks.py").write_text(LIBRARY.format(change=change))
    monkeypatch.syspath_prepend(home)
    monkeypatch.setattr(checked_code, "LIBRARY_DIRS", (*checked_code.LIBRARY_DIRS, str(home)))
    main = "time.sleep(1); __import__('locks').Retry().wait()"

    advice = growth_in(behavior_of(write_program(tmp_path, main), n=1))
    assert advice.startswith(f"{IN_LIBRARY[change]} keeps growing")

    (tmp_path / "bounded").mkdir()
    bounded = behavior_of(write_program(tmp_path / "bounded", main, "import sys", advice.partition("as in: ")[2]), n=1)
    results_of(bounded)
    assert 3 < max(local.depth for local in bounded.states.values()) < 10
