"""Binds the model of programs for a search."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.language import timers
from conclave.language.classes.bound_rules import Rule
from conclave.systems.actors.binder import Binder
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.model import ActorSystem
from conclave.systems.programs import leaderless
from conclave.systems.programs.behavior import ProgramBehavior
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.constants import ProgramConstants
from conclave.systems.programs.world import World


class ProgramBinder(Binder):
    constants_class = ProgramConstants

    def new_behavior(self, config: ActorConfig, may_crash: Sequence[bool]) -> ProgramBehavior:
        return ProgramBehavior(ProgramConfig.of(config, World(config.values)), may_crash)

    def specialize(self, rule: Rule, model: ActorSystem) -> Rule | None:
        constants = model._constants
        assert isinstance(constants, ProgramConstants)
        if constants.leader_within is not None and rule.function is timers.tick:
            return replace(rule, function=leaderless.tick)

        may_start_late = any(map(model._tables.behavior.may_start_late, range(constants.size)))
        is_needed = {
            "connections_time_out": constants.has_tcp and constants.has_link_faults,
            "lose_segment": constants.has_tcp and model.losses,
            "start_comes_late": may_start_late,
            "sigterm": constants.has_sigterms,
            "launch_late": may_start_late,
        }
        return super().specialize(rule, model) if is_needed.get(rule.name, True) else None
