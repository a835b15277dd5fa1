"""Print what the installed Conclave offers to its users, a line each, sorted:

    python tests/released/surface.py > tests/released/VERSION/surface.txt

Names with their parameters, subcommands with their options, the keys of suites, logs and ``--json``. All of it is asked
as a user would, from imports, help, output and messages, so that modules may move.
"""

from __future__ import annotations

import contextlib
import enum
import importlib
import inspect
import io
import json
import os
import re
import sys
import tempfile
from collections.abc import Callable, Iterator
from importlib.metadata import entry_points
from pathlib import Path
from typing import Any

import pytest

MODEL = Path(__file__).with_name("surface_model.py")
SUITE = f'model = "{MODEL}"\n[[configuration]]\nname = "a"\nparameters = {{ n = 2, wrong_suspicions = 1 }}\n'
LOG = "".join(f'{{"node": "{i}", "step": "follow", "has": {{"leader": "0"}}}}\n' for i in range(2))
NAMED_BY_MODELS = ("parameters", "properties", "initial", "rules", "expect", "nodes", "counterexamples")
"""Objects of ``--json`` whose keys are names of the model: shown as ``*``."""


def said(run: Callable[[list[str]], Any], *arguments: str) -> str:
    """All that a command prints."""
    text = io.StringIO()
    with contextlib.redirect_stdout(text), contextlib.redirect_stderr(text), contextlib.suppress(SystemExit):
        run([*arguments])
    return text.getvalue()


def conclave(*arguments: str) -> str:
    (command,) = entry_points(group="console_scripts", name="conclave")
    return said(command.load(), *arguments)


def signature(thing: Any) -> str:
    if isinstance(thing, enum.EnumType):  # Python defines this signature, and words it differently from 3.12 on
        return "(value, names=None, *, module=None, qualname=None, type=None, start=1, boundary=None)"
    try:
        return re.sub(r" at 0x\w+|'", "", str(inspect.signature(thing)))
    except (TypeError, ValueError):
        return ""


def attributes(name: str, kind: type) -> Iterator[str]:
    """What an object of a class has, inherited or not, as far as Conclave defines it."""
    fields = getattr(kind, "__dataclass_fields__", {})
    inherited = {one for base in kind.__mro__ if base.__module__.startswith("conclave") for one in vars(base)}
    for attribute in {*fields, *inherited}:
        if not attribute.startswith("_"):
            value = None if attribute in fields else inspect.getattr_static(kind, attribute)
            value = getattr(value, "__func__", value)
            yield f"{name}.{attribute}{signature(value) if inspect.isfunction(value) else ''}"


def imports() -> Iterator[str]:
    names: dict[str, Any] = {}
    exec("from conclave import *", names)
    for name, value in names.items():
        if name.startswith("_") or inspect.ismodule(value) or getattr(value, "__module__", "") == "typing":
            continue
        yield f"import {name}" + (signature(value) if callable(value) else f" = {value!r}")
        if inspect.isclass(value):
            yield from attributes(f"import {name}", value)
    for name, value in vars(importlib.import_module("conclave.errors")).items():
        if inspect.isclass(value) and issubclass(value, Exception):
            yield f"import errors.{name}({', '.join(base.__name__ for base in value.__bases__)})"


def results() -> Iterator[str]:
    """What ``check`` gives."""
    check = importlib.import_module("conclave").check
    result = check(str(MODEL), properties="uniqueness", n=2, wrong_suspicions=1)
    verdict = result.verdict("uniqueness")
    parts = {"result": result, "result.figures": result.figures, "verdict": verdict, "trace": verdict.trace}
    for name, part in {**parts, "step": next(iter(verdict.trace))}.items():
        yield from attributes(f"check: {name}", type(part))


def commands() -> Iterator[str]:
    top = conclave("--help")
    names = re.findall(r"^    ([a-z][\w-]*)(?:  |$)", top, re.M)
    helps = {name: conclave(name, "--help") for name in names}
    for name, text in {"(none)": re.sub(r"^    .*", "", top, flags=re.M), **helps}.items():
        yield f"command {name}"
        for option in re.findall(r"^  (\S.*?)(?:  .*)?$", text.partition("\n\n")[2], re.M):
            yield from (f"command {name} {alias}" for alias in dict.fromkeys([option, *re.split(", (?=-)", option)]))


def keys(place: str, value: Any) -> Iterator[str]:
    """Each place in a JSON value with its type."""
    kinds = {dict: "object", list: "list", type(None): "null", str: "text", bool: "truth value"}
    yield f"{place}: {kinds.get(type(value), 'number')}"
    if isinstance(value, list):
        for part in value:
            yield from keys(f"{place}[]", part)
    elif isinstance(value, dict):
        for key, part in value.items():
            yield from keys(f"{place}.{'*' if place.endswith(NAMED_BY_MODELS) else key}", part)


def outputs() -> Iterator[str]:
    for words in (
        ["run", str(MODEL), "n=2", "wrong_suspicions=1", "--bounds"],
        ["check", "suite.toml"],
        ["explain", str(MODEL), "some.log", "n=2"],
        ["list"],
    ):
        text = conclave(*words, "--json")
        yield from keys(f"json {words[0]}", json.loads(text[re.search(r"^[\[{]", text, re.M).start() :]))


def formats() -> Iterator[str]:
    """The keys that are named where an unknown one is refused."""
    Path("unknown.toml").write_text(SUITE + "zzz = 1\n")
    Path("unknown.log").write_text(LOG.replace('"step"', '"zzz"'))
    Path("pyproject.toml").write_text("[tool.conclave]\nzzz = 1\n")
    project = conclave("list")
    Path("pyproject.toml").unlink()
    for what, text, named in (
        ("suite configuration", conclave("check", "unknown.toml"), "known are ([\\w, ]+)"),
        ("log step", conclave("explain", str(MODEL), "unknown.log", "n=2"), "zzz is none of ([\\w, ]+)"),
        ("pyproject [tool.conclave]", project, "it knows ([\\w, ]+)"),
    ):
        yield from (f"{what} {key}" for key in re.split(", | and ", re.search(named, text)[1]))
    for key, line in {"vacuous": 'vacuous = ["validity"]\n', "model": "", "configuration": ""}.items():
        Path("top.toml").write_text(line + SUITE)
        if "no such" in conclave("check", "top.toml", "--only", "no such"):
            yield f"suite {key}"


def options_of_pytest() -> Iterator[str]:
    text = said(pytest.main, "--help", "-p", "no:cacheprovider")
    group = re.search(r"^conclave:\n((?:  .*\n)+)", text, re.M)
    yield from (f"pytest {option}" for option in re.findall(r"^  (--\S+)", group[1], re.M))


def main() -> None:
    os.environ.update(COLUMNS="5000", NO_COLOR="1")
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        Path("suite.toml").write_text(SUITE)
        Path("some.log").write_text(LOG)
        parts = (imports, results, commands, outputs, formats, options_of_pytest)
        lines = {line for part in parts for line in part()}
    print("\n".join(sorted(lines)))


if __name__ == "__main__":
    sys.exit(main())
