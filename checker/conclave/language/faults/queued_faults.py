"""The loss or duplication of a message that waits behind the head of a FIFO link, in a model with durations.

Its receiver cannot tell that from the same fault at the head. But the time without a leader counts from the last fault,
so it is longest if the fault happens as soon as the message is sent.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from conclave.language.classes.bound_rules import Rule, RuleAction, RuleParameter
from conclave.language.data.types import IntType
from conclave.language.rules import Fairness

BEHIND = IntType(0, 5)
"""How many messages follow the affected one. A step for each place of a long backlog would take minutes to compile."""


def queued_faults(model: Any, rules: Sequence[Rule]) -> Iterator[Rule]:
    """Yield a twin for each fault of a FIFO link."""
    # Strong fairness overcomes endless losses only if each message gets to the head.
    strongly_fair = {rule.network for rule in rules if rule.fairness is Fairness.STRONG}
    for rule in rules:
        if rule.action is RuleAction.METHOD or not model.networks[rule.network].keeps_order:
            continue
        if rule.network in strongly_fair and rule.action is RuleAction.LOSE and not rule.is_bounded:
            continue
        ends = model.networks[rule.network].node
        types = {"target": ends, "source": ends, "behind": BEHIND}
        faults = "losses" if rule.action is RuleAction.LOSE else "duplicates"
        yield replace(
            rule,
            name=f"{rule.name}_queued",
            parameters=tuple(RuleParameter(name, typ, is_random=False) for name, typ in types.items()),
            action=RuleAction.METHOD,
            function=queued_fault,
            network=None,
            counter=f"{rule.network}_{faults}_left" if rule.is_bounded else None,
            at_head=rule,
        )


def queued_fault(model: Any, target: Any, source: Any, behind: int) -> None:
    """The network loses or duplicates a message that is not the next to arrive."""
