"""The names that generated calls of clocks, chance, logging and the rest of the standard library use."""

# ruff: noqa: F401
import atexit
import contextlib
import copy
import dataclasses
import datetime
import functools
import grp
import inspect
import io
import itertools
import json
import logging
import marshal
import math
import os
import pickle
import pwd
import random
import secrets
import signal
import socket
import sys
import time
import typing
import uuid
import zoneinfo
from datetime import UTC, timedelta
from xml.etree import ElementTree

LONG = 1000
seen = []
log = logging.getLogger("app.election")


class Own(logging.Handler):
    def emit(self, record):
        seen.append((self.format(record), record.funcName, getattr(record, "term", None)))


@dataclasses.dataclass(frozen=True, order=True)
class Vote:
    term: "int"  # noqa: UP037  # the library treats a string otherwise
    node: str = "a"


def taken():
    """Return what handlers have seen since the last call."""
    found = [*seen]
    seen.clear()
    return found


def on_signal(number, frame):
    seen.append(number)


def set_zone(name):
    os.environ["TZ"] = name
    time.tzset()


def changed(generator, change):
    """Return the next number of a generator, after it has been used in some way."""
    return change(generator), generator.random()


def printed(*values, **options):
    output = io.StringIO()
    print(*values, **options, file=output)
    return output.getvalue()


def suppressed(kind, call):
    with contextlib.suppress(kind):
        return call()
    return "suppressed"


def own_variables(a):
    b = [a]
    return locals()
