"""Writes an actor to a file, and finds the error and the line with which a check refuses it."""

import importlib.util
import sys
import textwrap

import pytest

from conclave import check
from conclave.errors import ModelMistake

HEAD = """\
import asyncio, collections, dataclasses, datetime, functools, itertools, os, random, socket, threading, time, uuid
from time import monotonic as now
from conclave import Actor, invariant
import beside
"""


def written(tmp_path, step, start="pass", body="", top=""):
    """An actor whose timer expires again and again."""
    (tmp_path / "beside.py").write_text("count = 0\nbox = []\ndef bump():\n    global count\n    count += 1\n")
    text = f"""{HEAD}{top}
class Ticking(Actor):
    x = 0
    def on_start(self):
        self.set_timer("t")
{textwrap.indent(start, " " * 8)}
    def on_timeout(self, timer):
        self.set_timer("t")
{textwrap.indent(step, " " * 8)}
{textwrap.indent(body, " " * 4)}
"""
    (tmp_path / "ticking.py").write_text(text)
    return tmp_path / "ticking.py"


def refusal(file, **asked):
    with pytest.raises(ModelMistake) as caught:
        check(file, properties="uniqueness", n=2, **asked)
    return caught.value


def line_of(mistake):
    with open(mistake.position.file) as file:
        return file.readlines()[mistake.position.line - 1].strip()


def imported_by_user(file, monkeypatch):
    spec = importlib.util.spec_from_file_location(f"users_{file.parent.name}", file)
    module = importlib.util.module_from_spec(spec)
    monkeypatch.setitem(sys.modules, spec.name, module)
    spec.loader.exec_module(module)
    return module
