"""Explains why no measure was guessed for some steps."""

import re
from collections.abc import Sequence

from conclave.language.classes.marks import mark_value
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.language.rules import Pace

_RETRY = re.compile(r"time_?out|timed_?out|times_?out|timer|expire|retry|resend|again", re.IGNORECASE)


def explain_repetition(model: Model, names: Sequence[str]) -> str:
    """Explain that no guessed measure ranks the steps ``names``. Deliveries are blamed only if nothing else is."""
    rules = [rule for rule in model.rules if rule.name in names]
    timeouts = [rule for rule in rules if _is_timeout(model, rule)]
    blamed = timeouts or [rule for rule in rules if rule.network is None] or rules
    problem = f"no guessed measure falls with step {' or '.join(rule.name for rule in blamed)}"
    if timeouts:
        reason = "the election retries on a timeout, and may end only by timing or by chance, which no measure shows"
        return f"{problem}: {reason}. Use --engine explorer"

    problem += ", which may be taken again and again"
    if any(network.order is Order.FIFO for network in model.networks.values()):
        problem += " (a proof does not know the order of messages)"
    return f"{problem}: write a @measure, or use --engine explorer"


def _is_timeout(model: Model, rule: Rule) -> bool:
    """Return whether a rule is a tick, is marked as a timeout, or has a name that suggests one."""
    if rule.timing is Pace.TICK:
        return True
    is_marked = getattr(mark_value(type(model), rule.name), "is_timeout", False)
    return rule.network is None and bool(is_marked or _RETRY.search(rule.name))
