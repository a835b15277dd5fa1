"""One configuration of executable nodes: how a node is launched, and what its event ``start`` says."""

from __future__ import annotations

import inspect
import os
import shlex
from enum import Enum
from typing import Any

from conclave.language.params import Parameter
from conclave.systems.actors.config import ActorConfig, declarations
from conclave.systems.actors.process import CheckedProcess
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
        if me not in self._launches:
            actor = new_actor(CheckedProcess(self._config, me))
            command = shlex.split(actor.command) if isinstance(actor.command, str) else actor.command
            directory = os.path.dirname(os.path.abspath(inspect.getfile(type(actor))))
            self._launches[me] = Launch(tuple(command), directory, tuple(actor.environment.items()))
        return self._launches[me]

    def new_process(self, me: int) -> NodeProcess:
        return NodeProcess(self.launch(me), self._config.n, self._config.size - self._config.n)

    def start_event(self, me: int, disk: Json | None, seed: int, now: int) -> bytes:
        return start_event(me, self._config.n, self._parameters, self._parties, disk, seed, now)


def _as_json(value: Any) -> Any:
    if isinstance(value, Enum):
        return value.name.lower()
    return [_as_json(one) for one in value] if isinstance(value, tuple | range) else value
