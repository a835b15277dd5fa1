"""A SIGTERM runs the same code as in a real process, for each kind of handler and each kind of wait."""

import signal
import subprocess
import sys
import time
from contextlib import closing, suppress
from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.actors.process import ActorEvent, ActorMove, EventKind, InternedMessage
from conclave.systems.actors.sandbox import Retuned, capture_output, without_collector
from conclave.systems.actors.snapshot import Snapshot
from conclave.systems.programs.behavior import new_modules
from conclave.systems.programs.directory import DirectoryProcess
from conclave.systems.programs.machine.packets import Alarm, Reset
from conclave.systems.programs.process import ProgramProcess
from conclave.systems.programs.world import World
from tests.random_cases import middle

CHECK = """
from conclave import Param, Program
class Node(Program):
    shared = "locks"
    case = Param(0)
    script = property(lambda self: f"script_{self.case}.py")
"""
SCRIPT = """
import atexit, fcntl, os, queue, select, signal, socket, sys, threading, time
stop = threading.Event()
jobs = queue.Queue()
near, far = socket.socketpair()
held, wanted = open("locks/a", "w"), open("locks/a", "w")
fcntl.flock(held, fcntl.LOCK_EX)
def say(text):
    print(text, flush=True)
def release():
    stop.set(); jobs.put(1); far.send(b"x"); held.close()
def on(*actions):
    def handler(number, frame):
        say(f"handler {{number}} {{threading.current_thread().name}}")
        for action in actions:
            action()
    signal.signal(signal.SIGTERM, handler)
def spin():
    while not stop.is_set(): pass
def worker(is_daemon):
    thread = threading.Thread(target=stop.wait, daemon=is_daemon)
    thread.start()
    return thread
atexit.register(say, "atexit")
{body}
"""
BLOCKING = """
{handler}
try:
    {wait}
    say("woken")
finally:
    say("finally")
"""
ASYNC = """
import asyncio
async def side():
    try:
        await asyncio.sleep(600)
    finally:
        say("side")
async def main():
    loop, task, done = asyncio.get_running_loop(), asyncio.current_task(), asyncio.Event()
    other = asyncio.create_task(side())
    {handler}
    try:
        await done.wait()
        say("woken")
    finally:
        await asyncio.sleep(0.1)
        say("finally")
asyncio.run(main())
"""
ENDING = [
    "pass",
    "on(sys.exit)",
    "on(lambda: os._exit(1))",
    "on(lambda: time.sleep(0.1), lambda: os.stat('locks/a'), sys.exit)",
    "signal.signal(signal.SIGTERM, signal.default_int_handler)",
    "on(lambda: signal.signal(15, signal.SIG_DFL), lambda: os.kill(os.getpid(), 15))",
]
WAITS = [
    "stop.wait()",
    "stop.wait(600)",
    "jobs.get()",
    "near.recv(1)",
    "select.select([near], [], [])",
    "worker(True).join()",
    "worker(False)",
    "atexit.register(stop.wait)",
    "signal.pause()",
    "fcntl.flock(wanted, fcntl.LOCK_EX)",
    "say('spins'); spin()",
]
OF_LOOP = [
    *(f"loop.add_signal_handler(15, {callback})" for callback in ("done.set", "task.cancel", "sys.exit")),
    "loop.add_signal_handler(15, done.set); loop.remove_signal_handler(15)",
    "on(lambda: loop.call_soon_threadsafe(done.set))",
]
BODIES = [
    *(BLOCKING.format(handler=one, wait=wait) for one, wait in product([*ENDING, "on(release)"], WAITS)),
    *(BLOCKING.format(handler=one, wait="time.sleep(600)") for one in ENDING),
    *(ASYNC.format(handler=one) for one in (*OF_LOOP, *ENDING)),
]


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    directory = tmp_path_factory.mktemp("sigterm")
    (directory / "locks").mkdir()
    (directory / "node.py").write_text(CHECK)
    (directory / "script_0.py").write_text("")
    config = find_model(str(directory / "node.py"))(n=1, sigterms=1)._tables.behavior.config
    return directory, config, new_modules(config)


def real_output(script):
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL, "bufsize": 0}
    with subprocess.Popen([sys.executable, "-S", script], cwd=script.parent, **pipes) as process:
        try:
            first = process.stdout.readline() if "'spins'" in script.read_text() else b""
            idle_looks = 0
            while idle_looks < 5:
                time.sleep(0.01)
                assert process.poll() is None
                threads = Path(f"/proc/{process.pid}/task").glob("*/stat")
                idle_looks = idle_looks + 1 if first or all(") S " in one.read_text() for one in threads) else 0
            process.send_signal(signal.SIGTERM)
            return (first + process.communicate(timeout=120)[0]).decode().splitlines()
        finally:
            process.kill()


def virtual_output(machine, number):
    _, config, modules = machine
    values = {**config.values, "case": number}
    config = replace(config, values=values, world=World(values))
    while True:
        with suppress(Retuned), without_collector(), capture_output() as output:
            with closing(ProgramProcess(config, 0, modules)) as program:
                run_and_stop(program, DirectoryProcess(config, 1))
            return output.getvalue().splitlines()


def run_and_stop(program, directory):
    def take(process, event):
        pending = [(process, event)]
        for process, event in pending:  # the list grows during the loop
            process.take(ActorMove(event))
            process.capture(Snapshot({}, id))  # a search can read each state
            for target, packet in process.sent:
                arrival = ActorEvent(EventKind.MESSAGE, InternedMessage(packet), process.me)
                pending.append(((program, directory)[target], arrival))

    take(directory, ActorEvent(EventKind.START))
    take(program, ActorEvent(EventKind.START))
    take(program, ActorEvent(EventKind.MESSAGE, InternedMessage(Reset()), 0))
    while program.timers:
        take(program, ActorEvent(EventKind.TIMEOUT, Alarm.wait, now=program.ticks[Alarm.wait]))
    assert program.actor is None


@pytest.mark.parametrize("number", [k if k % 12 == 0 else middle(k) for k in range(1, len(BODIES) + 1)])
def test_a_sigterm_runs_what_it_runs_in_a_real_process(machine, number):
    script = machine[0] / f"script_{number}.py"
    script.write_text(SCRIPT.format(body=BODIES[number - 1]))
    assert virtual_output(machine, number) == real_output(script), BODIES[number - 1]


@pytest.mark.parametrize(("handling", "total"), [(1, 3), (5, 5)])
def test_an_interrupted_sleep_keeps_its_deadline(machine, handling, total):
    """PEP 475."""
    number = 1000 + handling
    body = f"on(lambda: time.sleep({handling})); began = time.monotonic(); time.sleep(3)\n"
    body += f"say({total} <= time.monotonic() - began < {total + 1})"
    (machine[0] / f"script_{number}.py").write_text(SCRIPT.format(body=body))
    assert virtual_output(machine, number) == ["handler 15 MainThread", "True", "atexit"]
