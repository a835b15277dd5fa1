"""Refuses a default of a fault that the model cannot have, such as ``skew = 500`` without an ``Instant``.

The command line refuses the same setting. In the class, it would only make the verdicts seem to cover that fault. A
model that reads the member has a constant or a parameter of its own, and is checked as it is written.
"""

from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.defaults import is_number, value_of
from conclave.language.classes.marks import mark_value
from conclave.language.classes.overriding import member_position
from conclave.language.network import SHARES_FAULTS
from conclave.language.rules import RuleKind
from conclave.language.timeouts.parameters import names_read

_ANY_CLOCK = "a Timer or a timeout with after="
_DURATIONS = "a timeout with after="
_WALL_CLOCK = "an Instant and the built-in now()"
_NEEDS = {
    **dict.fromkeys(("drift_rate", "start_within", "suspends"), _ANY_CLOCK),
    **dict.fromkeys(("suspend_length", "longest_outage", "latency", "slow_links", "longest_stall"), _DURATIONS),
    **dict.fromkeys(("skew", "clock_steps"), _WALL_CLOCK),
    "leader_within": _DURATIONS,
    "early_timeouts": "a timeout",
}
"""What a model needs to get each of these parameters."""
_INDIRECT_READS = {"getattr", "attrgetter", "vars", "__dict__", "parameters", "eval"}


def reject_impossible_faults(cls: Any) -> None:
    """Raise ``ModelMistake`` for the first such default."""
    if not hasattr(cls, SHARES_FAULTS) or hasattr(cls, "__conclave_implementations__"):
        return
    for name, needs in _NEEDS.items():
        owner = next((base for base in cls.__mro__ if name in vars(base)), object)
        if not is_user_class(owner) or getattr(cls.declared_parameters.get(name), "is_built_in", False):
            continue
        value = value_of(vars(owner)[name])
        if is_number(value) and value and not _may_be_read(cls, name):
            problem = f"{name} has no effect: nothing reads it, and the built-in {name} needs {needs}"
            raise ModelMistake(problem, "remove it, or give the model that", member_position(owner, name))


def _may_be_read(cls: Any, name: str) -> bool:
    is_budget = name in (f"{rule}s" for rule in cls.rule_names if mark_value(cls, rule).kind is RuleKind.FAULT)
    return is_budget or not names_read(cls, name).isdisjoint((name, *_INDIRECT_READS))
