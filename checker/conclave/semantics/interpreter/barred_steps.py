"""Tells what stops a step that a copy of the model bars; see ``language/barring.py``."""

from conclave.base.errors import Beyond, Disabled
from conclave.language.barring import needs_effect, uses_of, variables_with_effect
from conclave.language.classes.model_state import sent_messages
from conclave.language.data.variant import variant_of
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step


def barred_obstacle(model: Model, rule: Rule, step: Step, before: State) -> Disabled | None:
    """Return the obstacle of a step that has passed its guards, or None if it is not barred."""
    if not variant_of(model).barred & uses_of(model, rule, step):
        return None
    return Disabled() if needs_effect(rule) and not _has_effect(model, before) else Beyond()


def _has_effect(model: Model, before: State) -> bool:
    if any(not sent.vanished and not model.networks[sent.network].is_monotonic for sent in sent_messages(model)):
        return True
    variables = variables_with_effect(model)
    values = zip(model.variables, before, model.dump(), strict=True)
    return any(old != new for name, old, new in values if name in variables)
