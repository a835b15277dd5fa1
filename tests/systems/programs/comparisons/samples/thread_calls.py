"""The names that generated calls of threads use."""

import _thread as low_level  # noqa: F401
import concurrent.futures
import concurrent.futures.thread
import contextvars
import queue
import signal  # noqa: F401
import threading

SHORT = 0.002
LONG = 1000
"""Timeouts in seconds. A short one expires before the next step, and a long one never."""

lock = threading.Lock()
rlock = threading.RLock()
condition = threading.Condition()
event = threading.Event()
semaphore = threading.BoundedSemaphore(1)
barrier = threading.Barrier(2)
fifo = queue.Queue(1)
simple = queue.SimpleQueue()
local = threading.local()
variable = contextvars.ContextVar("variable", default=0)
pool = concurrent.futures.ThreadPoolExecutor(1)
future = concurrent.futures.Future()
child = threading.Timer(LONG, event.set)


class Defaults(threading.local):
    shared = "of the class"

    def __init__(self):
        self.value = "initial"

    @property
    def twice(self):
        return self.value * 2


derived = Defaults()


def holding(guard, call, *arguments):
    with guard:
        return call(*arguments)
