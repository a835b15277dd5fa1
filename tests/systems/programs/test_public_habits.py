"""What programs that were never written for Conclave do: a script for each node, menus, polling, finalizers."""

import gc
import random
import subprocess
import sys
import time
from collections import Counter
from itertools import product
from textwrap import dedent, indent
from types import SimpleNamespace

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.semantics.results.verdict import Outcome
from conclave.systems.programs.live.behavior import LiveWorld
from conclave.systems.programs.loading.pydantic import PYDANTIC
from conclave.systems.programs.machine import spinning
from conclave.systems.programs.machine.scheduler import _report_unraisable
from conclave.systems.programs.world import World
from tests.random_cases import middle
from tests.systems.programs.one_process import Cases, functions

IMPORTS = "import io, os, random, socket, sys, threading, time\n"


def outcomes(directory, bodies):
    cases = Cases(directory, IMPORTS + functions(bodies))
    return [cases.outcomes(number) for number in range(1, len(bodies) + 1)]


def write_class(directory, body):
    file = directory / "check_it.py"
    file.write_text("from conclave import Program\nclass Node(Program):\n" + indent(dedent(body), "    "))
    return str(file)


def test_each_node_may_have_its_own_script(tmp_path):
    for node in range(2):
        (tmp_path / f"node{node}.py").write_text(f"import time\nchief = {node}\ntime.sleep(1)\n")
    body = """
        script = property(lambda self: f"node{self.me}.py")
        leader = property(lambda self: self.globals.get("chief"))
    """
    assert "uniqueness" in check(write_class(tmp_path, body), n=2, properties="uniqueness", engine="simulate").violated


@pytest.mark.parametrize(
    ("script", "problem"),
    [
        ("['a.py']", "script is a list, not a path"),
        ("lambda self: 'a.py'", "script is a function, not a path"),
        ("property(lambda self: None)", "script is a NoneType, not a path"),
        ("property(lambda self: f'a{self.me}.py')", "there is no script .*a0.py"),
    ],
)
def test_a_script_that_is_no_file_is_named(tmp_path, script, problem):
    with pytest.raises(ModelMistake, match=problem):
        check(write_class(tmp_path, f"script = {script}"), n=2, engine="simulate", options={"runs": 1})


def test_a_menu_waits_while_other_threads_work(tmp_path):
    readers = ["input()", "input('> ')", "sys.stdin.readline()", "sys.stdin.read()", "list(sys.stdin)"]
    body = """
        typed = []
        threading.Thread(target=lambda: typed.append({}), daemon=True).start()
        time.sleep(1)
        return typed
    """
    assert outcomes(tmp_path, [body.format(reader) for reader in readers]) == [{"[]"}] * len(readers)


def test_answers_come_from_stdin_and_a_question_without_one_is_refused(tmp_path):
    answers = "sys.stdin = io.StringIO('3\\n\\nlast')\n"
    bodies = [answers + "return [input('id? ') for _ in 'abc']", answers + "[input() for _ in 'abcd']", "input()"]
    cases = Cases(tmp_path, IMPORTS + functions(bodies))
    assert cases.outcomes(1) == {"['3', '', 'last']"}
    for number in (2, 3):
        with pytest.raises(ModelMistake, match="reads from the terminal"):
            cases.outcomes(number)


def test_time_passes_while_a_socket_is_tried_in_vain(tmp_path):
    """A loop that counts never comes back to a state, and one of a library is not watched."""
    attempts = ["socket.socket().connect(('127.0.0.1', 9))", "quiet.recv(1)", "quiet.recvfrom(1)"]
    body = """
        quiet = socket.socket(type=socket.SOCK_DGRAM)
        quiet.bind(('127.0.0.1', 7))
        quiet.setblocking(False)
        over = threading.Event()
        threading.Timer(1, over.set).start()
        for _ in range(2000):
            try:
                {}
            except OSError:
                if over.is_set():
                    return "over"
    """
    assert outcomes(tmp_path, [body.format(attempt) for attempt in attempts]) == [{"'over'"}] * len(attempts)


def test_the_state_of_a_seeded_generator_is_read(tmp_path):
    body = "dice = random.Random({})\nrolls = []\nfor _ in 'ab':\n time.sleep(1)\n rolls.append(dice.{})\nreturn rolls"
    cases = list(product((0, 7), ("random()", "randrange(100)")))
    expected = []
    for seed, draw in cases:
        names = {"dice": random.Random(seed)}
        expected.append({repr([eval(f"dice.{draw}", names) for _ in "ab"])})
    assert outcomes(tmp_path, [body.format(*case) for case in cases]) == expected


@pytest.mark.middle
def test_a_finalizer_under_another_name_ends_silently_with_its_process(tmp_path, monkeypatch):
    def hook(details):  # in place of pytest's
        raised.append(details.exc_type)
        _report_unraisable(details, reported.append)

    raised = []
    reported = []
    monkeypatch.setattr(sys, "unraisablehook", hook)
    body = """
        class Store:
            def close(self):
                os.listdir()
            __del__ = close
        store = Store()
        store.itself = store
        time.sleep(1)
        return 1
    """
    assert outcomes(tmp_path, [body]) == [{"1"}]
    gc.collect()
    assert raised
    assert not reported


def test_a_finalizer_that_an_exception_has_delayed_may_wait_and_read_the_clock(tmp_path):
    deeds = ["time.monotonic()", "time.sleep(1)", "threading.Event().wait(1)"]
    body = """
        done = []
        class Lock:
            def __del__(self):
                {}
                done.append(1)
        def fail(lock):
            error = OSError()  # the frame and the exception hold each other
            raise error
        try:
            fail(Lock())
        except OSError:
            pass
        time.sleep(2)
        return done
    """
    assert outcomes(tmp_path, [body.format(deed) for deed in deeds]) == [{"[1]"}] * len(deeds)


def test_a_script_that_runpy_runs_may_wait(tmp_path):
    (tmp_path / "one").mkdir()
    (tmp_path / "one" / "job.py").write_text("import time\ntotal = sum(time.sleep(1) or k for k in range(3))\n")
    starts = ["path = 'one/job.py'", "os.chdir('one'); path = 'job.py'", "path = os.path.abspath('one/job.py')"]
    bodies = [f"import runpy\n{start}\nreturn runpy.run_path(path)['total']" for start in starts]
    assert outcomes(tmp_path, bodies) == [{"3"}] * len(starts)


def test_a_syntax_error_in_a_module_is_named(tmp_path):
    (tmp_path / "old.py").write_text("x = 1\nprint 'leader'\n")
    [[problem]] = outcomes(tmp_path, ["import old"])
    assert problem.startswith("SyntaxError: Missing parentheses")


def test_flask_serves_without_its_reloader(tmp_path):
    pytest.importorskip("flask")
    body = """
        import flask
        threading.Thread(target=lambda: flask.Flask("app").run(port=5000, debug=True), daemon=True).start()
        time.sleep(1)
        raise ValueError(socket.socket().connect_ex(("127.0.0.1", 5000)))  # the server never ends
    """
    assert outcomes(tmp_path, [body]) == [{"ValueError: 0"}]


def test_tzset_changes_the_local_time_of_its_process_only(tmp_path):
    body = """
        from datetime import datetime
        os.environ["TZ"] = {!r}
        time.tzset()
        time.sleep(1)
        july = datetime.fromtimestamp(16_000_000)
        assert july.timestamp() == time.mktime(july.timetuple()) == 16_000_000
        return time.ctime(0)[11:13], time.gmtime(0).tm_hour, july.astimezone().tzname(), time.timezone
    """
    bodies = [*map(body.format, ("JST-9", "EST5EDT,M3.2.0,M11.1.0")), "return time.localtime(0).tm_hour, time.timezone"]
    before = time.localtime(0)
    assert outcomes(tmp_path, bodies) == [{"('09', 0, 'JST', -32400)"}, {"('19', 0, 'EDT', 18000)"}, {"(0, 0)"}]
    assert time.localtime(0) == before


def test_a_loop_of_refused_connections_does_not_repeat_hundreds_of_them_in_a_millisecond(tmp_path):
    body = """
        time.sleep(0.001)
        timer = threading.Timer(0.004, int)
        timer.start()
        attempts = 0
        while timer.is_alive():
            with socket.socket() as link:
                attempts += bool(link.connect_ex(("localhost", 9000)))
        return attempts // 100
    """
    assert outcomes(tmp_path, [body]) == [{"3"}]


@pytest.mark.middle
def test_a_script_that_ends_before_its_threads_has_no_hidden_state(tmp_path):
    script = """
        import threading, time
        for seconds in range(4):
            threading.Thread(target=time.sleep, args=[9]).start()
            time.sleep(1)
    """
    (tmp_path / "node.py").write_text(dedent(script))
    result = check(write_class(tmp_path, "script = 'node.py'\nclaims = ()"), n=1, engine="explorer")
    assert result.verdict("no model error").outcome is Outcome.HOLDS


@pytest.mark.middle
@pytest.mark.parametrize("engine", ["explorer", "simulate"])
def test_a_busy_loop_of_refused_connections_reaches_a_peer_that_listens_later(tmp_path, engine):
    body = """
        claims = ("uniqueness",)
        def main(self):
            import socket, time
            if self.me:
                time.sleep(1)
                self.server = socket.create_server(("", 9000))
            while not self.me:
                with socket.socket() as link:
                    if not link.connect_ex(("node1", 9000)):
                        break
            self.leader = self.me
    """
    assert "uniqueness" in check(write_class(tmp_path, body), n=2, properties="uniqueness", engine=engine).violated


@pytest.mark.parametrize(
    ("statement", "tick"),
    [
        ("time.sleep(began + 31 - time.monotonic())", 10),
        ("time.monotonic() > began + 31", 10),
        ("time.sleep(0.099)", 1),
    ],
)
def test_the_lateness_of_a_clock_in_a_long_run_is_no_duration(tmp_path, monkeypatch, statement, tick):
    monkeypatch.setattr(World, "max_overshoots", LiveWorld.max_overshoots)
    body = f"began = time.monotonic()\nint(began)\ntime.sleep(0.01)\ntime.sleep(29.99)\n{statement}"
    cases = Cases(tmp_path, IMPORTS + functions([body]))
    assert cases.outcomes(1, last_tick=40_000) == {"None"}
    assert cases.world.tick == tick


@pytest.mark.middle
def test_a_field_of_pydantic_may_have_a_pattern(tmp_path):
    """Its regular expressions ask for the number of processors once in a process, so the test needs a new one."""
    pytest.importorskip("pydantic")
    body = """
        claims = ()
        def main(self):
            import pydantic
            class Address(pydantic.BaseModel):
                host: str = pydantic.Field(pattern="^[a-z]+$")
            Address(host="node")
    """
    command = [sys.executable, "-m", "conclave", "run", write_class(tmp_path, body), "n=1"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert result.returncode == 0, result.stderr


def test_gevent_is_refused_before_it_can_patch_the_checker(tmp_path):
    (tmp_path / "gevent").mkdir()
    (tmp_path / "gevent" / "__init__.py").write_text("from . import _hub_local")
    (tmp_path / "gevent" / "_hub_local.so").touch()
    with pytest.raises(ModelMistake, match="gevent, whose event loop is compiled"):
        outcomes(tmp_path, ["import gevent"])


def test_a_busy_loop_that_only_time_disturbs_takes_one_look_in_a_tick(tmp_path, monkeypatch):
    looks = Counter()
    look = spinning._state
    monkeypatch.setattr(spinning, "_state", lambda machine: looks.update([(machine, machine.now)]) or look(machine))
    body = """
        began = int(time.time())
        time.sleep(1)
        while int(time.time()) < began + 8:
            pass
        return int(time.time()) - began
    """
    assert outcomes(tmp_path, [body]) == [{"8"}]
    assert {count for (_, now), count in looks.items() if now == 7000} == {1}


@pytest.mark.middle
def test_the_address_of_a_pydantic_model_is_no_hidden_state(tmp_path):
    pytest.importorskip("pydantic")
    body = """
        claims = ()
        def main(self):
            import pydantic, time
            first, second = (pydantic.create_model("Vote", term=(kind, ...)) for kind in (int, str))
            self.both = pydantic.create_model("Both", a=(first, ...), b=(second, ...), c=(first, ...))
            for _ in range(3):
                time.sleep(1)
                assert self.both(a={"term": "1"}, b={"term": "x"}, c={"term": "2"}).c.term == 2
    """
    result = check(write_class(tmp_path, body), n=1, engine="explorer")
    assert result.verdict("no model error").outcome is Outcome.HOLDS


def test_classes_that_compare_equal_have_different_schemas():
    class Equal(type):
        def __eq__(cls, other):
            return True

    module = SimpleNamespace()
    PYDANTIC["pydantic._internal._type_refs"](module)
    first, second = Equal("Vote", (), {}), Equal("Vote", (), {})
    assert module.id(first) == module.id(first) != module.id(second)


LEASE = """
        claims = ("uniqueness",)
        until = 0
        @property
        def leader(self):
            import time
            return self.me if time.monotonic() < self.until else None
        def main(self):
            import socket, time
            udp = self.udp = socket.socket(type=socket.SOCK_DGRAM)
            {}
            self.until = time.monotonic() + 1
"""
LISTENS_ON_REQUEST = """
            if self.me:
                udp.bind(("", 9001))
                udp.recv(1)
                self.server = socket.create_server(("", 9000))
            else:
                time.sleep(1)
                udp.sendto(b"x", ("node1", 9001))
            while not self.me:
                with socket.socket() as link:
                    if not link.connect_ex(("node1", 9000)): break
"""
RESTARTS = """
            def is_refused():
                udp.send(b"x")
                return udp.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            if self.me:
                udp.bind(("", 9001))
            else:
                udp.connect(("node1", 9001))
                if not is_refused(): return
                while is_refused(): pass
"""
LEAVES_TIME_WAIT = """
            if self.me:
                time.sleep(1)
                self.link = socket.create_connection(("node0", 9000))
                time.sleep(2)
            else:
                with socket.create_server(("", 9000)) as server:
                    server.accept()[0].close()
                self.server = socket.socket()
            while not self.me:
                try: self.server.bind(("", 9000)); break
                except OSError: pass
"""


@pytest.mark.parametrize(
    ("main", "crashes"),
    [(LISTENS_ON_REQUEST, 0), middle(RESTARTS, 1), middle(LEAVES_TIME_WAIT, 0)],
    ids=["listen", "restart", "TIME_WAIT"],
)
def test_a_busy_loop_notices_a_change_that_no_event_announces(tmp_path, main, crashes):
    file = write_class(tmp_path, LEASE.format(main))
    result = check(file, n=2, crashes=crashes, restarts=crashes, properties="uniqueness", engine="explorer")
    assert result.verdict("uniqueness").outcome is Outcome.VIOLATED


PROBED_BY_A_PARTY = """
from conclave import Party, Program
class Prober(Program):
        def main(self):
            import socket
            while socket.socket().connect_ex(("node0", 9000)): pass
class Node(Program):
        prober = Party("prober", actor=Prober)
"""


@pytest.mark.middle
def test_a_busy_loop_of_a_party_notices_the_start_of_a_node(tmp_path):
    node = LEASE.format('if not self.me: socket.create_server(("", 9000)).accept()')
    file = tmp_path / "probed.py"
    file.write_text(PROBED_BY_A_PARTY + node)
    result = check(file, n=2, properties="uniqueness", engine="explorer")
    assert result.verdict("uniqueness").outcome is Outcome.VIOLATED
