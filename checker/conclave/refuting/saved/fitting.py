"""Tells a saved run that other parameters have ruled out from one that does not fit its model.

If the model itself has changed, a step that cannot be taken says nothing about the bug. A fix has that effect, but so
has a renamed rule, or a further timeout that is due in between.
"""

from contextlib import suppress
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_table
from conclave.refuting.saved.replaying import Replayed, replay_saved
from conclave.refuting.saved.saved_run import SavedRun
from conclave.semantics.interpreter.subject import Traits

MISFIT = "does not fit the model"


def as_saved(model: Model, saved: SavedRun) -> Model:
    """Return the model with the parameters of the run, or as it is if it refuses them."""
    cls = type(model)
    values: dict[str, Any] = {}
    for name, text in saved.parameters_for(cls).items():
        try:
            values |= parameters_from_table(cls, {name: text})
        except ConclaveError:  # such as a secret, which the user has typed again
            values[name] = model.parameters[name]
    with suppress(ConclaveError):
        return instantiate(cls, values)
    return model


def why_misfit(model: Model, saved: SavedRun, replayed: Replayed) -> str:
    """Return "" if the run fits ``model``, or would fit it with the saved parameters."""
    if gone := missing_rule(model, saved, replayed):
        return gone
    if replayed.fits or replayed.is_unknown:
        return ""
    original = as_saved(model, saved)
    if original.parameters == model.parameters:
        return replayed.reason
    unchanged = replay_saved(original, saved)
    return "" if unchanged.fits else unchanged.reason


def missing_rule(model: Model, saved: SavedRun, replayed: Replayed) -> str:
    """Return "" if the model has all rules of the run, or only other parameters remove one, as ``losses=0`` does."""
    if replayed.verdict is not None or not Traits.of(model).has_editable_rules:
        return ""

    known = {rule.name for rule in replayed.followed.trace.model.rules}
    if any(step.rule not in known for step in saved.steps):
        known |= {rule.name for rule in as_saved(model, saved).rules}

    for number, step in enumerate(saved.steps, 1):
        if step.rule not in known:
            problem = f"there is no rule {step.rule}, which step {number} of {len(saved.steps)} takes"
            return f"{problem}; if it was renamed, change the name in the file, or save the run again"
    return ""
