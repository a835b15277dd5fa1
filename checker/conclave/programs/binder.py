"""Binds the model of programs for a search."""

from collections.abc import Sequence

from conclave.actors.binder import Binder
from conclave.actors.config import ActorConfig
from conclave.programs.behavior import ProgramBehavior
from conclave.programs.config import ProgramConfig
from conclave.programs.constants import ProgramConstants
from conclave.programs.world import World


class ProgramBinder(Binder):
    constants_class = ProgramConstants

    def new_behavior(self, config: ActorConfig, may_crash: Sequence[bool]) -> ProgramBehavior:
        return ProgramBehavior(ProgramConfig.of(config, World(config.values)), may_crash)
