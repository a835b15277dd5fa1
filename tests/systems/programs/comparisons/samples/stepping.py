"""Makes the calls of a generated script, one at a time. It runs in real processes and on the virtual machine."""

import os
import re
import threading
from queue import SimpleQueue

PORTS = [20_000, 20_001, 20_002, 20_003]
HOME = ["/var/lock/app"]
"""A real run puts its own ports and its own directory into these lists."""

_inboxes = {}
_busy = set()
_finished = []


def begin():
    os.umask(0o022)
    os.makedirs(HOME[0], exist_ok=True)
    os.chdir(HOME[0])


def outcome(call):
    try:
        return re.sub(r" at 0x\w+", "", repr(call()))
    except BaseException as error:
        return shown_error(error)


def shown_error(error):
    """Programs look at the number and the text of an error of the system. Of other errors, the class counts."""
    if isinstance(error, TimeoutError) or (isinstance(error, OSError) and error.errno):
        text = str(error) if isinstance(error, TimeoutError) else f"{error.errno} {error.filename} {error.filename2}"
        return f"{type(error).__name__} {text}".replace(" None", "").replace(HOME[0], "~").strip()
    return type(error).__name__


def note(text):
    """Add something that has happened in the background to the result of the next step."""
    _finished.append(text)


def take_step(thread, call):
    """Return the result of a call, and what has finished since the last step. Only thread 0 waits for the result."""
    earlier = "".join(f"[{text}] " for text in sorted(_finished))
    _finished.clear()
    if thread == 0:
        return earlier + outcome(call)
    if thread in _busy:
        return earlier + "busy"

    _busy.add(thread)
    if thread not in _inboxes:
        _inboxes[thread] = SimpleQueue()
        threading.Thread(target=_work, args=[thread], name=f"worker {thread}", daemon=True).start()
    _inboxes[thread].put(call)
    return earlier + "begun"


def _work(thread):
    while True:
        note(f"thread {thread}: {outcome(_inboxes[thread].get())}")
        _busy.remove(thread)


def serve_virtually(calls, desk):
    """The test puts a request on the desk, releases the lock, and collects the result. No time passes meanwhile."""
    begin()
    desk["turn"] = threading.Lock()
    desk["turn"].acquire()
    while desk["turn"].acquire():
        thread, number = desk.pop("request")
        desk["result"] = take_step(thread, calls[number])
