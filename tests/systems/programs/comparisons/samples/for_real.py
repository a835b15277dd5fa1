"""Runs generated scripts in real processes. It reads a request from each line of its input, and prints the results.

After each step, it waits until all threads sleep in the kernel. So no result depends on the speed of the machine.
"""

import gc
import importlib
import io
import json
import os
import re
import signal
import socket
import sys
import tempfile
import time
import traceback
import warnings
from contextlib import ExitStack, suppress
from multiprocessing import Pipe
from pathlib import Path

import stepping

PATIENCE = 20
NOBODY = 65_534
HOSTS = ("127.77.0.1", "127.77.0.2")


class Process:
    def __init__(self, code):
        self.pipe, other_end = Pipe()
        self.pid = os.fork()
        if self.pid == 0:
            try:
                self.pipe.close()
                serve(code, other_end)
            except BaseException:
                traceback.print_exc(file=sys.__stderr__)
            os._exit(1)
        other_end.close()

    def ask(self, thread, number):
        self.pipe.send((thread, number))
        assert self.pipe.poll(PATIENCE), f"step {number} does not return"
        return self.pipe.recv()

    def threads(self):
        """Return the state of each thread, and how often it has been switched out."""
        found = []
        for path in Path(f"/proc/{self.pid}/task").iterdir():
            with suppress(FileNotFoundError, ProcessLookupError):
                found += re.findall(r"(?m)(?:^State|_switches):\s+(\w+)", (path / "status").read_text())
        return found

    def kill(self):
        os.kill(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)
        self.pipe.close()


def serve(code, pipe):
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)  # the standard output carries the results
    sys.stderr = io.StringIO()  # for the last resort of logging
    script = {"__name__": "script"}
    exec(code, script)
    if os.getuid() == 0 and script.get("NEEDS_PERMISSIONS"):
        os.chown(stepping.HOME[0], NOBODY, NOBODY)
        os.setgid(NOBODY)
        os.setuid(NOBODY)
    stepping.begin()
    while True:
        thread, number = pipe.recv()
        pipe.send(stepping.take_step(thread, script["CALLS"][number]))


def await_rest(processes):
    """If no thread has run between two looks, all of them have slept at the same moment."""
    limit = time.monotonic() + PATIENCE
    before = None
    while True:
        now = [word for process in processes for word in process.threads()]
        is_asleep = all(word == "S" or word.isdigit() for word in now)
        if is_asleep and now == before:
            return
        assert time.monotonic() < limit, now
        before = now
        if not is_asleep:
            time.sleep(0.0005)


def reserve_port(stack):
    """Return a port that nobody has. Sockets on another address keep others from taking it on all addresses."""
    while True:
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagram:
            stream.bind(("127.77.0.9", 0))
            try:
                datagram.bind(stream.getsockname())
                for host in HOSTS:  # an earlier script may have left it in TIME_WAIT
                    with socket.socket() as probe:
                        probe.bind((host, stream.getsockname()[1]))
            except OSError:
                continue
            stack.enter_context(datagram.dup())
            return stack.enter_context(stream.dup()).getsockname()[1]


def run(sample, source, size, steps):
    """A step without a thread is a crash of its process, which starts again."""
    importlib.import_module(sample)
    code = compile(source, "script.py", "exec")
    with ExitStack() as stack:
        stepping.PORTS[:] = [reserve_port(stack) for _ in stepping.PORTS]
        stepping.HOME[0] = os.path.realpath(stack.enter_context(tempfile.TemporaryDirectory()))
        processes = [Process(code) for _ in range(size)]
        stack.callback(lambda: [process.kill() for process in processes])

        results = []
        for number, (me, thread) in enumerate(steps):
            if thread is None:
                processes.pop(me).kill()
                processes.insert(me, Process(code))
                results.append("")
            else:
                results.append(processes[me].ask(thread, number))
            await_rest(processes)
        return results


if __name__ == "__main__":
    gc.disable()
    warnings.simplefilter("ignore")
    os.environ["TZ"] = "UTC"
    time.tzset()
    for line in sys.stdin:
        print(json.dumps(run(*json.loads(line))), flush=True)
