"""``Binder``: the parts of which a bound model of actors is made. Programs and their live runs have others."""

import inspect
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar

from conclave.language.classes.bound_rules import Rule
from conclave.language.data.sizes import INITIAL_SIZE
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED
from conclave.language.rules import Fairness, Pace, RuleKind
from conclave.systems.actors.actor import overrides
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.constants import ActorConstants
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.numbering import LookupKind, Numbering
from conclave.systems.actors.steps import STEP_KINDS
from conclave.systems.actors.tables import Tables


class Binder:
    numbering_class: ClassVar[type[Numbering]] = Numbering
    tables_class: ClassVar[type[Tables]] = Tables
    constants_class: ClassVar[type[ActorConstants]] = ActorConstants
    mixins: ClassVar[tuple[type[ActorSystem], ...]] = ()
    """Classes whose methods take precedence over those of the model's class."""

    def new_behavior(self, config: ActorConfig, may_crash: Sequence[bool]) -> Behavior:
        return Behavior(config, may_crash)

    def link_capacity(self, numbering: Numbering, values: Mapping[str, Any]) -> int:
        """Guess the link capacity. Random runs underestimate it, but each slot of a bag costs compiled code."""
        longest = numbering.longest_link
        guess = min(longest + (1 if values["order"] is ANY else 4), 16)
        return int(min(guess, values["room"] or guess) + max(values["duplicates"], 0))

    def specialize(self, rule: Rule, model: ActorSystem) -> Rule | None:
        """Adapt a rule of ``ActorSystem`` to these actors and to the user's source. Return None if it is unused."""
        step_kind = STEP_KINDS.get(rule.name)
        shape = model._tables.shape
        if rule.network is not None and rule.network not in model._tables.behavior.networks():
            return None
        if step_kind is None:
            return None if rule.name == "delay" and not model.delays else rule

        timers = {"on_timed": shape.timed, "on_untimed": shape.untimed}
        if not shape.max_outcomes[step_kind] or not timers.get(rule.name, True):
            return None
        # A choice with a single option need not be a parameter of the rule.
        while rule.parameters and rule.parameters[-1].name in ("way", "draw") and rule.parameters[-1].type.size == 1:
            rule = replace(rule, parameters=rule.parameters[:-1])
        timeout_rule = "on_timed" if model._tables.numbering.shape(INITIAL_SIZE).timed else "on_untimed"
        if rule.name == timeout_rule:
            rule = replace(rule, name="on_timeout")

        if step_kind is LookupKind.MESSAGE and not rule.is_delivery_optional:
            rule = replace(rule, timing=Pace.PROMPT)
        if step_kind >= LookupKind.CUT_START:
            is_bounded = UNLIMITED not in (model.crashes, *model._constants.party_crashes)
            rule = replace(rule, kind=RuleKind.FAULT, fairness=Fairness.NONE, is_bounded=is_bounded)

        cls = model._tables.behavior.config.classes[0]
        name = next((method for method in (f"on_{step_kind.kind.name.lower()}", "run") if overrides(cls, method)), "")
        handler = inspect.unwrap(getattr(cls, name)) if name else None
        if not inspect.isfunction(handler):
            return replace(rule, position=None)
        return replace(rule, position=position_of(handler), handler=handler)
