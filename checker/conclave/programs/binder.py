"""Binds the model of programs for a search."""

from collections.abc import Sequence

from conclave.actors.binder import Binder
from conclave.actors.config import ActorConfig
from conclave.actors.model import ActorSystem
from conclave.language.classes.bound_rules import Rule
from conclave.programs.behavior import ProgramBehavior
from conclave.programs.config import ProgramConfig
from conclave.programs.constants import ProgramConstants
from conclave.programs.world import World


class ProgramBinder(Binder):
    constants_class = ProgramConstants

    def new_behavior(self, config: ActorConfig, may_crash: Sequence[bool]) -> ProgramBehavior:
        return ProgramBehavior(ProgramConfig.of(config, World(config.values)), may_crash)

    def specialize(self, rule: Rule, model: ActorSystem) -> Rule | None:
        constants = model._constants
        assert isinstance(constants, ProgramConstants)
        is_needed = {
            "connections_time_out": constants.has_tcp and constants.has_link_faults,
            "lose_segment": constants.has_tcp and model.losses,
            "late_start": model.parameters["late_starts"],
            "launch_late": model.parameters["late_starts"],
        }
        return super().specialize(rule, model) if is_needed.get(rule.name, True) else None
