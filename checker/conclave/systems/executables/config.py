"""One configuration of executable nodes: how a node is launched, and what its event ``start`` says."""

import inspect
import os
import shlex
from collections.abc import Mapping
from enum import Enum
from fractions import Fraction
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.params import Parameter
from conclave.systems.actors.config import ActorConfig, declarations
from conclave.systems.actors.process import CheckedProcess
from conclave.systems.executables.building import build_once
from conclave.systems.executables.pipe import Launch, NodeProcess
from conclave.systems.executables.protocol import Json, start_event


def new_actor(process: CheckedProcess) -> Any:
    """Return an instance of the class of a process, from which parameters and invariants are read."""
    cls = process.config.classes[process.me]
    actor = cls.__new__(cls)
    object.__setattr__(actor, "_runtime", process)
    return actor


class NodeConfig:
    """Starts the processes of a configuration's nodes."""

    def __init__(self, config: ActorConfig) -> None:
        self._config = config
        own = [name for name, item in declarations(config.classes[0]).items() if isinstance(item, Parameter)]
        self._parameters = {name: _as_json(config.values[name]) for name in own}
        self._parties: dict[str, Any] = {name: _as_json(config.values[name]) for name in config.parties}
        self._launches: dict[int, Launch] = {}

    def launch(self, me: int) -> Launch:
        """Return how a node starts. The first call builds it, and so must come before any worker is forked."""
        if me not in self._launches:
            actor = new_actor(CheckedProcess(self._config, me))
            launch = _launch_of(actor)
            build_once(_build_of(actor), launch)
            self._launches[me] = launch
        return self._launches[me]

    def new_process(self, me: int) -> NodeProcess:
        return NodeProcess(self.launch(me), self._config.n, self._config.size - self._config.n)

    def start_event(self, me: int, disk: Json | None, seed: int, now: int) -> bytes:
        return start_event(me, self._config.n, self._parameters, self._parties, disk, seed, now)


def _launch_of(actor: Any) -> Launch:
    try:
        command = _words(shlex.split(actor.command) if isinstance(actor.command, str) else actor.command)
    except ValueError:
        raise _invalid(actor, "command", "close its quotes, or give a tuple of words") from None
    if not command or not command[0]:
        raise _invalid(actor, "command", 'give a string or a tuple of strings, as in command = ("node", "adapter.js")')

    environment = actor.environment
    if not isinstance(environment, Mapping) or _words([*environment, *environment.values()]) is None:
        raise _invalid(actor, "environment", 'give a dict of strings, as in environment = {"GOMAXPROCS": "1"}')
    variables = tuple((name, os.fspath(value)) for name, value in environment.items())
    if any(not name or "=" in name for name, _ in variables):
        raise _invalid(actor, "environment", "the name of a variable must not be empty or contain =")

    seconds = actor.reply_seconds
    if type(seconds) not in (int, float) or not seconds > 0:
        raise _invalid(actor, "reply_seconds", "give a positive number of seconds, as in reply_seconds = 30")
    directory = os.path.dirname(os.path.abspath(inspect.getfile(type(actor))))
    return Launch(command, directory, variables, seconds)


def _build_of(actor: Any) -> str:
    """Return the line for the shell that builds a node; it is empty if there is none."""
    build = actor.build or ""
    words = _words([build] if isinstance(build, str) else build)
    if words is None:
        raise _invalid(actor, "build", 'give a string or a tuple of strings, as in build = "go build -o node"')
    return build if isinstance(build, str) else shlex.join(words)


def _words(value: object) -> tuple[str, ...] | None:
    """Return a list of strings or paths as strings that a process can be given, and None for anything else."""
    if not isinstance(value, tuple | list) or not all(isinstance(word, str | os.PathLike) for word in value):
        return None
    words = tuple(map(os.fspath, value))
    return None if any("\0" in word for word in words) else words


def _invalid(actor: Any, name: str, remedy: str) -> ModelMistake:
    value = getattr(actor, name)
    problem = f"{name} is a method without @property" if inspect.ismethod(value) else f"{name} is {value!r}"
    return ModelMistake(problem, remedy, class_position(type(actor)))


def _as_json(value: Any) -> Any:
    if isinstance(value, Enum):
        return value.name.lower()
    if isinstance(value, Fraction):
        return int(value) if value.denominator == 1 else float(value)
    return [_as_json(one) for one in value] if isinstance(value, tuple | range) else value
