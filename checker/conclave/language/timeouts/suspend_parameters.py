"""The parameters ``suspends`` and ``suspend_length``. ``language/faults/suspends.py`` has the fault."""

from typing import Any

from conclave.base.exact import Time, exact
from conclave.language.classes.defaults import declare_parameter
from conclave.language.classes.marks import mark_value
from conclave.language.data.expressions import Expression
from conclave.language.params import Parameter
from conclave.language.rules import RuleKind
from conclave.language.timeouts.parameters import AUTOMATIC, has_durations

SUSPENDS = "suspends"
SUSPEND_LENGTH = "suspend_length"

_MAX_SUSPENDS = 8
"""Each sum of their lengths adds a cut to the instants of a monotonic clock."""


class SuspendParameter(Parameter):
    """``suspends`` or ``suspend_length``."""


class SetBySuspends(Expression):
    """As a member of a class, it lets rules read a constant that only a model with suspends has another value for."""

    def __init__(self, default: Any) -> None:
        super().__init__(lambda _: default, repr(default))
        self._default = default

    def __get__(self, model: Any, owner: type) -> Any:
        return self if model is None else self._default


def declare_suspends(cls: Any) -> None:
    """Add the parameters to a class with time.

    A parameter ``suspends`` would be the budget of a fault ``suspend``, so a class with such a fault gets none.
    """
    if "suspend" in cls.rule_names and mark_value(cls, "suspend").kind is RuleKind.FAULT:
        return
    doc = "times a host stands still in a run, with its monotonic clock and timers"
    declare_parameter(cls, SUSPENDS, SuspendParameter(0, doc, least=0, most=_MAX_SUSPENDS, unlimited=False))
    if has_suspend_parameter(cls) and has_durations(cls):
        doc = "time that each suspend lasts; 0: the sum of all timeouts"
        length = SuspendParameter(AUTOMATIC, doc, least=0, most=None, unlimited=False)
        length.is_time = True
        declare_parameter(cls, SUSPEND_LENGTH, length)


def has_suspend_parameter(cls: Any, name: str = SUSPENDS) -> bool:
    return isinstance(cls.declared_parameters.get(name), SuspendParameter)


def suspends_of(model: Any) -> int:
    """Return the budget of suspends; 0 if the model has no such parameter."""
    return int(model.parameters[SUSPENDS]) if has_suspend_parameter(model) else 0


def given_length(model: Any) -> Time:
    """Return the time that each suspend lasts; ``AUTOMATIC`` if the user has left that open."""
    return exact(model.parameters[SUSPEND_LENGTH]) if has_suspend_parameter(model, SUSPEND_LENGTH) else AUTOMATIC
