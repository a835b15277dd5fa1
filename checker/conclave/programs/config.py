"""One configuration of programs: that of actors, with the world that their processes share."""

from dataclasses import dataclass, fields

from conclave.actors.config import ActorConfig
from conclave.programs.program import Program
from conclave.programs.world import World


@dataclass(frozen=True)
class ProgramConfig(ActorConfig):
    world: World

    @classmethod
    def of(cls, config: ActorConfig, world: World) -> "ProgramConfig":
        return cls(**{field.name: getattr(config, field.name) for field in fields(ActorConfig)}, world=world)

    def has_absolute_time(self, me: int) -> bool:
        """Return whether a process counts time from the beginning, and not from its last step. No server does."""
        return self.world.is_absolute and issubclass(self.classes[me], Program)
