"""What only a cycle keeps alive is finalized, or not yet. CPython's collector says which objects those are."""

import gc
from random import Random

import pytest

from conclave.systems.actors.sandbox import without_collector
from tests.random_cases import cases
from tests.systems.programs.one_process import Cases, functions

HEAD = """
import collections, contextlib, contextvars, fcntl, functools, logging, socket, threading, time, types
import asyncio, dataclasses, gc, os, tempfile, weakref
def wait(): time.sleep(1)
ended = []
class Guard:
    def __init__(self, name): self.name, self.cycle = name, self
    def __del__(self): ended.append(self.name)
class Slow(Guard):
    def __del__(self):
        wait()
        ended.append(self.name)
@dataclasses.dataclass
class Record:
    name: int
    def __del__(self): ended.append(self.name)
class Heir(Guard):
    def __init__(this, name): this.name = name
def suspended(name):
    def generate():
        try: yield
        finally: ended.append(name)
    generator = generate()
    next(generator)
    return generator
def watched(name):
    value = collections.UserList()
    weakref.finalize(value, ended.append, name).atexit = False
    return value
async def forget_a_task():
    async def hold():
        try: await asyncio.Event().wait()
        finally: ended.append(1)
    asyncio.create_task(hold())
    await asyncio.sleep(1)
    return ended[:]
def holding(value): yield value
def local(value):
    place = threading.local()
    place.value = value
    return place
def drop(value):
    cycle = [value]
    cycle.append(cycle)
"""
KINDS = ["Guard", "Record", "Heir", "suspended", "watched"]
HOLDERS = [
    "[{}]",
    "dict(a=({},))",
    "collections.deque([{}])",
    "functools.partial(print, {})",
    "(lambda value: lambda: value)({})",
    "holding({})",
    "iter([{}])",
    "ValueError({})",
    "types.SimpleNamespace(a={})",
    "type('Holder', (), dict(a={}))",
    "local({})",
]
PLACES = [
    "kept{k} = {value}",
    "globals()['g{k}'] = {value}",
    "logging.getLogger('garbage').kept{k} = {value}",
    "variable{k} = contextvars.ContextVar('v{k}'); variable{k}.set({value})",
    "drop({value})",
    "drop({value})",
]
WAITS = [
    "wait()",
    "[Guard(9), wait()]",
    "with contextlib.nullcontext(Guard(9)): wait()",
    "for _ in {0: Guard(9)}: wait()",
]


def random_body(seed):
    random = Random(seed)
    lines = []
    for k in range(4):
        value = random.choice(HOLDERS).format(random.choice(HOLDERS).format(f"{random.choice(KINDS)}({k})"))
        lines.append(random.choice(PLACES).format(k=k, value=value))
    return "\n".join([*lines, random.choice(WAITS), "return sorted(ended)"])


def collected_by_python(body):
    names = {}
    exec(HEAD + functions([body]), names)
    names["wait"] = gc.collect
    return repr(names["case_1"]())


@pytest.mark.usefixtures("small_heap")
def test_the_garbage_is_that_of_python(tmp_path):
    bodies = list(map(random_body, range(cases(24))))
    expected = list(map(collected_by_python, bodies))
    assert len(set(expected)) > 2
    programs = Cases(tmp_path, HEAD + functions(bodies))
    for number, (body, collected) in enumerate(zip(bodies, expected, strict=True), 1):
        assert programs.outcomes(number) == {"[]", collected}, body


def test_the_garbage_of_imports_is_no_part_of_the_libraries(tmp_path):
    with without_collector():
        programs = Cases(
            tmp_path, functions(["import sys, queue; return [*sys.modules['_frozen_importlib']._module_locks]"])
        )
        assert programs.outcomes(1) in ({"[]"}, {"['cases']"})  # that module is the process's own


EFFECTS = {
    "Guard(1); wait(); first = len(ended); wait(); return first, len(ended)": {"(0, 0)", "(0, 1)", "(1, 1)"},
    "Slow(1); time.sleep(2); return ended[:]": {"[]", "[1]"},
    "a, b = socket.socketpair(); drop(a); del a; b.settimeout(1)\n"
    "with contextlib.suppress(TimeoutError): return b.recv(1)": {"None", "b''"},
    "a = open('lock', 'w'); fcntl.flock(a, fcntl.LOCK_EX); drop(a); del a; wait()\n"
    "with contextlib.suppress(OSError): return not fcntl.flock(open('lock'), fcntl.LOCK_EX | fcntl.LOCK_NB)": {
        "None",
        "True",
    },
    "while True: drop(socket.socket().close()); Guard(1); wait(); ended.clear()": set(),
    "return asyncio.run(forget_a_task())": {"[]", "[1]"},
    "kept = Guard(2); Guard(1); gc.collect(); return ended[:]": {"[1]"},
    "gc.disable(); Guard(1); wait(); return ended[:]": {"[]"},
    "a = tempfile.NamedTemporaryFile(); name = a.name; drop(a); del a; wait(); return os.path.exists(name)": {
        "True",
        "False",
    },
}


@pytest.mark.parametrize(
    "body", EFFECTS, ids=["later", "waiting", "socket", "file", "finite", "task", "forced", "disabled", "temporary"]
)
def test_a_finalizer_has_its_effect_or_not_yet(tmp_path, body):
    assert Cases(tmp_path, HEAD + functions([body])).outcomes(1) == EFFECTS[body]
