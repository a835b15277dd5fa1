"""One configuration of programs: that of actors, with the world that their processes share."""

from dataclasses import dataclass, fields
from functools import lru_cache
from typing import Any

from conclave.actors.config import ActorConfig, declarations
from conclave.programs.program import Program
from conclave.programs.world import World

ADDED_SETTINGS = {"preemptions": 0, "skew": 0, "hash_seeds": 4, "late_starts": 0}
"""The defaults of the parameters whose names a program may use for parameters of its own."""


@lru_cache(maxsize=16)
def _own_names(cls: Any) -> frozenset[str]:
    """Return the names of the parameters and parties that a class declares."""
    return frozenset(declarations(cls))


@dataclass(frozen=True)
class ProgramConfig(ActorConfig):
    world: World

    @classmethod
    def of(cls, config: ActorConfig, world: World) -> "ProgramConfig":
        return cls(**{field.name: getattr(config, field.name) for field in fields(ActorConfig)}, world=world)

    def setting(self, name: str) -> int:
        """Return a parameter of ``ADDED_SETTINGS``; its default if the program uses the name for something else."""
        node_class: Any = self.classes[0]
        if name in _own_names(node_class):
            return ADDED_SETTINGS[name]
        return int(self.values.get(name, ADDED_SETTINGS[name]))

    def has_absolute_time(self, me: int) -> bool:
        """Return whether a process counts time from the beginning, and not from its last step."""
        cls = self.classes[me]
        return self.world.is_absolute and (issubclass(cls, Program) or hasattr(cls, "__keeps_time__"))
