"""Clocks, threads, asyncio and what differs between processes: the machine has the outcomes of real processes."""

import hashlib
import json
import os
import subprocess
import sys
from itertools import permutations
from random import Random

import pytest

from conclave import check
from conclave.command.as_json import run_as_dict
from conclave.command.main import main
from tests.editing import edited
from tests.random_cases import large
from tests.systems.programs.one_process import Cases, functions
from tests.systems.programs.program_files import write_program

TOP = """
import array, asyncio, contextlib, dataclasses, decimal, enum, fractions, json, marshal, os, pickle, queue, random
import secrets, struct, threading, time
class Color(enum.Enum):
    RED = 1
    BLUE = 2
@dataclasses.dataclass(frozen=True)
class Peer:
    name: str
class Cluster:
    def join(self, members): return type(members).__name__
def later(function, seconds=1): threading.Timer(seconds, function).start()
def age(): start = time.time(); time.sleep(1); return time.time() - start
def attempt(use, value):
    try: use(value)
    except Exception as error: return type(error).__name__
def suppressed(use, value):
    with contextlib.suppress(Exception):
        use(value)
        return None
    return "failed"
def race(lock):
    owners = []
    def claim():
        time.sleep(1)
        with lock: is_free = not owners
        if is_free:
            with lock: owners.append(1)
    return run_all(claim, claim) or len(owners)
def run_all(*targets):
    threads = [threading.Thread(target=target) for target in targets]
    for thread in threads: thread.start()
    for thread in threads: thread.join()
async def note(log, name, seconds):
    await asyncio.sleep(seconds)
    log.append(name)
"""
USES = [
    "json.dumps",
    "decimal.Decimal",
    "fractions.Fraction",
    "marshal.dumps",
    "pickle.dumps",
    "lambda t: struct.pack('d', t)",
    "lambda t: array.array('d', [t])",
    "lambda t: t.is_integer()",
    "lambda t: {float: 1}[type(t)]",
    "lambda t: float.__repr__(t)",
    "lambda t: 1.0**t",
]
TIMES = ["time.time()", "time.monotonic() + 1", "age()"]
ORDERS = {repr(list(order)) for order in permutations("abc")}
BOTH = {"True", "False"}
KINDS = {
    "loop": ("return [name for name in {'a', 'b', 'c'}]", ORDERS),
    "list": ("return list({'a', 'b', 'c'})", ORDERS),
    "unpacking": ("x, y, z = {'a', 'b', 'c'}; return [x, y, z]", ORDERS),
    "pop": ("s = set('abc'); return [s.pop(), s.pop(), s.pop()]", ORDERS),
    "join": ("return [*''.join(frozenset('abc'))]", ORDERS),
    "ties of min": ("return min({'a', 'b'}, key=len) == 'a'", BOTH),
    "enums": ("return next(iter({Color.RED, Color.BLUE})) is Color.RED", BOTH),
    "dataclasses": ("return [*{Peer('a'), Peer('b')}][0].name == 'a'", BOTH),
    "large sets": ("return set('abcdefg').pop() == 'a'", BOTH),
    "an order stays": ("s = set('abc'); first = [*s]; time.sleep(1); return first == [*s]", {"True"}),
    "small numbers": ("return [*{2, 0, 1}]", {"[0, 1, 2]"}),
    "colliding numbers": ("s = set(random.sample([0, 8], 2)); time.sleep(1); return s.pop()", {"0", "8"}),
    "another join": ("return Cluster().join({'a', 'b'})", {"'set'"}),
    "a set that grows": (
        "s = {'a', 'b'}\nfor x in s: s.add(x * 2)",
        {"RuntimeError: Set changed size during iteration"},
    ),
    "hash": ("return hash('a') < hash('b')", BOTH),
    "hash of an object": ("return hash(Peer('a')) % 2 == 0", BOTH),
    "hash stays": ("h = hash(('a', 1)); time.sleep(1); return h == hash(('a', 1.0)), hash(7)", {"(True, 7)"}),
    "hash as a key": ("return {Peer('a'): 1}[Peer('a')], attempt(hash, [])", {"(1, 'TypeError')"}),
    "secrets": ("return secrets.randbelow(3)", {"0", "1", "2"}),
    "system random": ("return random.SystemRandom().getrandbits(1)", {"0", "1"}),
    "short ids tie": ("a = secrets.token_hex(2)\nreturn a == secrets.token_hex(2)", BOTH),
    "wide ranges tie": ("a = random.randint(1, 10**6)\nreturn a == random.randint(1, 10**6)", BOTH),
    "long ids do not": ("a = random.choices(range(99), k=9)\nreturn a == random.choices(range(99), k=9)", {"False"}),
    "nanoseconds": ("return time.time_ns() < time.time_ns()", {"True"}),
    "readings differ": ("t = time.time(); return time.time() > t, 1 / (time.time() - t) > 0", {"(True, True)"}),
    "exact readings differ": ("t = time.time(); str(t); u = time.time(); return t != u, u == u", {"(True, True)"}),
    "a flag": ("flag = []; later(lambda: flag.append(1))\nwhile not flag: pass\nreturn flag", {"[1]"}),
    "a queue": ("q = queue.Queue(); later(lambda: q.put(1))\nwhile q.empty(): time.sleep(0)\nreturn q.get()", {"1"}),
    "the clock": ("t = time.time()\nwhile time.time() < t + 0.3: pass\nreturn time.time() - t < 0.4", {"True"}),
    "counted rounds": ("t = time.time(); k = 0\nwhile time.time() - t < 1: k += 1\nreturn k > 9", {"True"}),
    "a long sum": ("k = 0\nwhile k < 5000: k += 1\nreturn k", {"5000"}),
    "forever": ("while True: pass", {"never returns"}),
    "two spinners": (
        """
        turn = [0]
        def play(me):
            for _ in range(2):
                while turn[0] % 2 != me: pass
                turn[0] += 1
        run_all(lambda: play(1), lambda: play(0))
        return turn
        """,
        {"[4]"},
    ),
    "a spinning task": (
        """
        async def main(log):
            task = asyncio.create_task(note(log, 'a', 1))
            while not log: await asyncio.sleep(0)
            return log
        return asyncio.run(main([]))
        """,
        {"['a']"},
    ),
    "timers keep their order": (
        """
        async def main(log):
            await asyncio.gather(*(note(log, name, 1) for name in 'abcdefgh'))
            return ''.join(log)
        return asyncio.run(main([]))
        """,
        {"'abcdefgh'"},
    ),
    "timers fire in any round": (
        """
        async def main(event):
            asyncio.get_running_loop().call_later(1, event.set)
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(1): return await event.wait()
            return False
        return asyncio.run(main(asyncio.Event()))
        """,
        BOTH,
    ),
    "generators are closed": (
        """
        async def terms(log, name):
            try: yield
            finally: await note(log, name, 0)
        async def main(log):
            async for _ in terms(log, 'left'): break
            await note(log, 'main', 1)
            log.append(terms(log, 'kept'))
            await anext(log[-1])
        log = []
        asyncio.run(main(log))
        return log[:2], log[3:]
        """,
        {"(['left', 'main'], ['kept'])"},
    ),
}
SLOW = ("two spinners", "counted rounds")
RACES = [
    "return race(threading.Lock())",
    "return race(threading.RLock())",
    "return race(threading.Semaphore())",
    """
    owners = []
    def claim():
        time.sleep(1)
        if not os.path.exists('owner'):
            os.close(os.open('owner', os.O_CREAT))
            owners.append(1)
    return run_all(claim, claim) or len(owners)
    """,
    """
    import socket
    owners, s = [], socket.socket(type=socket.SOCK_DGRAM)
    def claim():
        time.sleep(1)
        if not owners:
            s.sendto(b'mine', ('127.0.0.1', 9))
            owners.append(1)
    return run_all(claim, claim) or len(owners)
    """,
]
COMPARED = {
    "t = time.time(); time.sleep(1); return time.time() - t < 1.2": 200,
    "t = time.time(); time.sleep(1); return time.time() > t + 0.25": 250,
    "t = time.monotonic(); time.sleep(1); return (time.monotonic() - t) * 1000 > 1500": 500,
    "t = time.time(); str(t); time.sleep(1); return time.time() - t < 1.2": 200,
    "t = time.time(); time.sleep(1); return time.time() - t < 3 and t > 0": 1000,
}
NUMBERS = [f"return {way}({use}, {value})" for way in ("attempt", "suppressed") for use in USES for value in TIMES]
BODIES = [*(body for body, _ in KINDS.values()), *RACES, *COMPARED, *NUMBERS]


@pytest.fixture(scope="module")
def cases(tmp_path_factory):
    return Cases(tmp_path_factory.mktemp("cases"), TOP + functions(BODIES))


def outcomes(cases, body, **parameters):
    return cases.outcomes(BODIES.index(body) + 1, **parameters)


@pytest.mark.parametrize("kind", [large(kind) if kind in SLOW else kind for kind in KINDS])
def test_outcomes(cases, kind):
    body, expected = KINDS[kind]
    assert outcomes(cases, body) == expected


@pytest.mark.parametrize("body", [*NUMBERS[::5], *(large(body) for k, body in enumerate(NUMBERS) if k % 5)])
def test_a_time_is_a_number(cases, body):
    assert outcomes(cases, body) == {"None"}


@pytest.mark.parametrize(
    "body", [RACES[0], *map(large, RACES[1:])], ids=["lock", "rlock", "semaphore", "file", "socket"]
)
def test_a_check_and_an_act_need_a_preemption_to_come_apart(cases, body):
    assert outcomes(cases, body) == {"1"}
    assert "threads switch only where they wait (see preemptions=)" in {one.line for one in cases.world.assumptions}
    assert outcomes(cases, body, preemptions=1) == {"1", "2"}


@pytest.mark.parametrize("body", COMPARED)
def test_a_duration_that_is_only_compared_refines_the_tick(cases, body):
    outcomes(cases, body)
    assert cases.world.tick == COMPARED[body]


def test_sets_of_strings_have_the_orders_of_real_processes():
    command = [sys.executable, "-S", "-c", "print(list({'a', 'b', 'c'}))"]
    runs = (subprocess.check_output(command, env={**os.environ, "PYTHONHASHSEED": str(k)}) for k in range(8))
    orders = {output.decode().strip() for output in runs}
    assert len(orders) > 1 and orders <= ORDERS


# Several processes

LEASE = """
    import socket
    s = socket.socket(type=socket.SOCK_DGRAM)
    s.bind(("127.0.0.1", 5000 + self.me))
    time.sleep(1)
    if self.me == 0:
        self.leader = 0
        s.sendto(repr(time.CLOCK() + 4).encode(), ("127.0.0.1", 5001))
        time.sleep(2)
        self.leader = None
    else:
        end = float(s.recv(99))
        while time.CLOCK() < end: time.sleep(1)
        self.leader = 1
"""
RACE = """
    import threading
    lock = threading.Lock()
    def claim():
        time.sleep(1)
        with lock: is_free = not self.has_claimed
        if is_free:
            with lock: self.is_wrong, self.has_claimed = self.has_claimed, True
    for _ in range(2): threading.Thread(target=claim).start()
"""
CALM = """
    has_claimed = is_wrong = False
    @invariant
    def calm(self, actors): return sum(one.is_wrong for one in actors) < self.n
"""


def live_verdict(path, name, **parameters):
    return check(path, properties=name, engine="simulate", options={"runs": 40}, **parameters).verdict(name)


@pytest.mark.parametrize(
    ("clock", "skew", "is_violated"), [large("time", 1, False), ("time", 3, True), ("monotonic", 0, True)]
)
def test_clocks_of_two_machines_differ(tmp_path, clock, skew, is_violated):
    verdict = live_verdict(write_program(tmp_path, edited(LEASE, "CLOCK", clock)), "uniqueness", n=2, skew=skew)
    assert (verdict.trace is not None) == is_violated
    assert ("of skew" in verdict.scope) == bool(skew)


@pytest.mark.middle
@pytest.mark.parametrize(
    ("n", "budget", "engine"), [(1, 1, "simulate"), large(2, 1, "explorer"), large(2, 2, "explorer")]
)
def test_preemptions_are_counted_for_the_whole_run(tmp_path, n, budget, engine):
    path = write_program(tmp_path, RACE, members=CALM)
    verdict = check(path, properties="calm", engine=engine, n=n, preemptions=budget).verdict("calm")
    assert (verdict.trace is not None) == (budget == n)
    assert f"at most {budget} preemption" in verdict.scope


def test_a_restart_changes_the_pid(tmp_path):
    main = """
        import os
        with open("pids", "a") as file: file.write(f"{os.getpid()} "); file.flush(); os.fsync(file.fileno())
        self.pids = open("pids").read().split()
    """
    members = "pids = ()\n@invariant\ndef same(self): return len(set(self.pids)) < 2"
    assert live_verdict(write_program(tmp_path, main, members=members), "same", n=1, crashes=1, restarts=1).trace


def test_ids_do_not_depend_on_the_lines_of_conclave_or_of_python(tmp_path):

    own = Cases(tmp_path, "import os\ndef case_1(): return os.urandom(16).hex()")
    site = ("case_1", 2), ("main", 9)
    expected = hashlib.shake_128(repr((0, site, 0, 1)).encode()).digest(24)[-16:]
    assert own.outcomes(1) == {repr(expected.hex())}


def test_a_program_assumes_only_what_it_has_touched(tmp_path):
    path = write_program(tmp_path, "time.sleep(1); self.at = str(time.time()), hash('a')")
    run = check(path, n=1, engine="explorer")
    assert run.has_only_proofs and "no faults" in run.verdicts[0].scope

    assumptions = run_as_dict(run)["assumptions"]
    topics = ["not proved", "hash_seeds=", "2023-11-14", "last_tick=", "tick_ms=", "delays="]
    assert len(assumptions) == len(topics) and all(map(str.__contains__, assumptions, topics))
    assert all(f"assumed: {line}" in run.remarks for line in assumptions)


@pytest.mark.middle
def test_sizes_that_an_earlier_version_recorded_differ_until_they_are_recorded_again(tmp_path, capsys):
    write_program(tmp_path, "time.sleep(1)")
    suite = tmp_path / "suite.toml"

    def status(lines, *options):
        suite.write_text(f'model = "node.py"\n[[configuration]]\nparameters = {{ n = 1 }}\nstates = 99\n{lines}')
        return main(["check", str(suite), *options])

    assert status("") == 1 and "--record" in capsys.readouterr().out
    assert status("machine = 6") != 0
    assert status('expect = { no_model_error = "violated" }') != 0
    assert status("", "--record") == 0 and "machine = 6" in suite.read_text() and "99" not in suite.read_text()


# Generated programs, run for real

TICK = 0.1
GENERATED_TOP = f"""
import asyncio, contextlib, queue, threading, time
TICK = {TICK}
class Log(list):
    is_real = False
    def __init__(self): self.start, self.lateness = time.monotonic(), 0
    def add(self, *entry):
        self.append(entry)
        if self.is_real: self.lateness = max(self.lateness, (time.monotonic() - self.start) % TICK)
    def result(self):
        return None if self.lateness > TICK / 2 else [*self]
def get(q, timeout):
    with contextlib.suppress(queue.Empty): return q.get(timeout=timeout)
def spin(event, seconds):
    end = time.monotonic() + seconds
    while not event.is_set() and time.monotonic() < end: time.sleep(0)
    return event.is_set()
def hold(lock, seconds):
    if lock.acquire(timeout=TICK):
        time.sleep(seconds)
        return lock.release() or True
async def within(seconds, awaitable):
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds): return await awaitable
async def waited(seconds, awaitable):
    with contextlib.suppress(TimeoutError): return await asyncio.wait_for(awaitable, seconds)
async def held(lock, seconds):
    async with lock: await asyncio.sleep(seconds)
async def steps(log):
    try: yield
    finally:
        await asyncio.sleep(0)
        log.add("closed")
async def leave(log):
    async for _ in steps(log): break
"""
OF_THREADS = [
    *("time.sleep({t})", "time.sleep({t})", "event.set()", "event.clear()", "event.wait({t})", "q.put({k})"),
    *("get(q, {t})", "q.qsize()", "hold(lock, {t})", "lock.locked()", "spin(event, {t})"),
    "time.monotonic() - log.start > {t}",
]
OF_TASKS = [
    *("await asyncio.sleep({t})", "await asyncio.sleep({t})", "await asyncio.sleep(0)", "event.set()", "event.clear()"),
    *("await within({t}, event.wait())", "await waited({t}, q.get())", "q.put_nowait({k})", "await held(lock, {t})"),
    *("await leave(log)", "loop.call_later({t}, log.add, 'timer') and None", "loop.time() - log.start > {t}"),
]
RUN_FOR_REAL = """
import cases, json, sys
cases.Log.is_real = True
print(json.dumps([repr(getattr(cases, f"case_{k}")()) for k in sys.argv[1:]]))
"""


def generated_program(random, is_async):
    module, keyword, calls = ("asyncio", "async def", OF_TASKS) if is_async else ("threading", "def", OF_THREADS)
    lines = [
        f"log, event, lock, q = Log(), {module}.Event(), {module}.Lock(), {'asyncio' if is_async else 'queue'}.Queue()"
    ]
    names = [f"worker_{k}" for k in range(random.choice((2, 2, 3)) if is_async else 2)]
    for k, name in enumerate(names):
        lines.append(f"{keyword} {name}(loop=None):")
        for call in random.choices(calls, k=random.randint(2, 3)):
            lines.append(f"    log.add({k}, {call.format(t=random.choice((TICK, TICK, 2 * TICK)), k=k)})")

    if is_async:
        tasks = ", ".join(f"{name}(asyncio.get_running_loop())" for name in names)
        lines += ["async def main():", f"    await asyncio.gather({tasks})", "asyncio.run(main())"]
    else:
        lines.append(f"threads = [threading.Thread(target=one) for one in ({', '.join(names)})]")
        lines += ["for thread in threads: thread.start()", "for thread in threads: thread.join()"]
    return "\n".join([*lines, "return log.result()"])


def real_outcomes(directory, numbers):
    command = [sys.executable, "-c", RUN_FOR_REAL, *map(str, numbers)]
    return json.loads(subprocess.check_output(command, cwd=directory, timeout=300))


@pytest.mark.parametrize("seed", [0, *map(large, range(1, 20))])
def test_what_a_generated_program_really_does_is_an_outcome(tmp_path, seed):
    random = Random(seed)
    bodies = [generated_program(random, is_async=k % 2) for k in range(10)]
    cases = Cases(tmp_path, GENERATED_TOP + functions(bodies))
    numbers = range(1, len(bodies) + 1)

    # A run that was late by half a tick gives None. One that was paused for a whole tick does not repeat.
    for number, real in zip(numbers, real_outcomes(tmp_path, numbers), strict=True):
        is_known = real == "None" or any(real in cases.outcomes(number, preemptions=k) for k in range(3))
        assert is_known or real not in real_outcomes(tmp_path, [number] * 5), (bodies[number - 1], real)
