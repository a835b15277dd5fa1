"""A signal ends the command even if it arrives where Python or a library drops the exception of its handler."""

import signal
import subprocess
import sys

import pytest

from conclave.command.common import EXIT_FAILED

MODEL = """
import gc, signal, sys
from conclave.models.bully import Bully

def send(*_):
    signal.raise_signal({number})

def in_an_import():
    def trace(frame, event, argument):
        if frame.f_code.co_name == "cb":  # the callback that forgets the lock of a module
            sys.settrace(None)
            send()
    sys.settrace(trace)
    import colorsys

def in_a_finalizer():
    type("Garbage", (), dict(__del__=send))()

def in_a_generator():
    def items():
        try:
            yield
        finally:
            send()
    next(items())

def in_a_collection():
    def once(*_):
        gc.callbacks.remove(once)
        send()
    gc.callbacks.append(once)
    gc.collect()

def in_a_bare_except():
    try:
        send()
    except:
        pass

def twice():
    garbage = [type("Garbage", (), dict(__del__=action))() for action in (lambda _: None, send)]
    del garbage

{place}()
print("the check goes on", flush=True)

class Node(Bully):
    pass
"""
PLACES = ["in_an_import", "in_a_finalizer", "in_a_generator", "in_a_collection", "in_a_bare_except", "twice"]


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT], ids=lambda number: number.name)
@pytest.mark.parametrize("place", PLACES)
def test_a_dropped_interrupt_is_delivered_again(tmp_path, place, number):
    path = tmp_path / "node.py"
    path.write_text(MODEL.format(number=int(number), place=place))
    ended = subprocess.run(
        [sys.executable, "-m", "conclave", "run", str(path), "n=2"],
        capture_output=True,
        text=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # the tests may run in the background
    )
    assert (ended.returncode, ended.stdout, ended.stderr) == (EXIT_FAILED, "", "conclave: interrupted\n")
