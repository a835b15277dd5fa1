"""Finds a member that has the name and the value of a fault, but does not turn it on, such as ``suspends = 1``.

A model may use such a name for its own purpose. But if nothing reads the member, its verdicts only seem to cover that
fault.
"""

from collections.abc import Iterator
from fractions import Fraction
from typing import Any

from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.overriding import member_position
from conclave.language.classes.parameter_reads import IS_PROBE
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.diagnostics.warnings import NO_EFFECT, ModelWarning
from conclave.language.network import ANY, SHARES_FAULTS
from conclave.language.params import FractionParameter, Parameter, PerNodeParameter
from conclave.language.timeouts.parameters import has_durations, is_read
from conclave.language.timers import declares_timer, has_instants

_EXAMPLES = {
    "losses": "1",
    "duplicates": "1",
    "order": "ANY",
    "partial_sends": "True",
    "hangs": "1, unlimited=True",
    "cut_links": "1",
    "party_cuts": "1",
    "drift_rate": '"1%"',
    "start_within": "1000",
    "suspends": "1",
    "suspend_length": "1000",
    "longest_outage": "1000",
    "latency": "50",
    "slow_links": "1",
    "longest_stall": "1000",
    "leader_within": "1000",
    "early_timeouts": "1",
    "skew": "500",
    "clock_steps": "1",
}
"""The parameters that a member of the same name can hide, each with the arguments of a valid ``Param``."""
_OF_CLOCKS = ("drift_rate", "start_within", "suspends")
_OF_DURATIONS = ("suspend_length", "longest_outage", "latency", "slow_links", "longest_stall", "leader_within")
_OF_INSTANTS = ("skew", "clock_steps")
_AUTHORS = (Parameter, FractionParameter, PerNodeParameter)
_INDIRECT_READS = {"getattr", "attrgetter", "vars", "__dict__", "parameters", "eval"}


def ignored_default_warnings(cls: Any) -> Iterator[ModelWarning]:
    """Yield a warning for each such member."""
    if not hasattr(cls, SHARES_FAULTS) or hasattr(cls, IS_PROBE) or hasattr(cls, "__conclave_implementations__"):
        return
    for name, example in _EXAMPLES.items():
        owner = next((base for base in cls.__mro__ if name in vars(base)), object)
        if not is_user_class(owner) or not _is_ignored(cls, name) or _may_be_read(cls, name):
            continue
        position = member_position(owner, name)
        if lack := _lack(cls, name):
            problem = f"{name} has no effect: nothing reads it, and {cls.__name__} has no {lack}"
            yield ModelWarning(NO_EFFECT, problem, "remove it", position)
        else:
            problem = f"{name} has no effect: nothing reads it, and it hides the built-in parameter {name}"
            remedy = f"write {name} = Param({example}), or choose another name"
            yield ModelWarning(NO_EFFECT, problem, remedy, position)


def _is_ignored(cls: Any, name: str) -> bool:
    """Return whether a member has a value that would turn a fault on, but is not the parameter of that fault."""
    member = getattr(cls, name)
    if isinstance(member, str):
        return member[:1].isdigit()
    if not isinstance(member, Parameter):
        return member is ANY or (isinstance(member, int | float | Fraction) and bool(member))
    if not member.default or type(cls.declared_parameters.get(name)) not in _AUTHORS:
        return False
    inherited = [vars(base)[name] for base in cls.__mro__ if name in vars(base) and not is_user_class(base)]
    return all(isinstance(one, Parameter) and type(one.default) is not type(member.default) for one in inherited)


def _may_be_read(cls: Any, name: str) -> bool:
    is_budget = name in (f"{rule}s" for rule in cls.rule_names if any(map(is_user_class, _owners(cls, rule))))
    return is_budget or is_read(cls, name) or not _INDIRECT_READS.isdisjoint(names_in_user_code(cls))


def _owners(cls: type, name: str) -> Iterator[type]:
    return (base for base in cls.__mro__ if name in vars(base))


def _lack(cls: Any, name: str) -> str:
    """Return what a model would need to have the built-in parameter; empty if it needs nothing."""
    if name in _OF_INSTANTS and not has_instants(cls):
        return "Instant"
    if name in _OF_DURATIONS and not has_durations(cls):
        return "timeout with after="
    if name in _OF_CLOCKS and not has_durations(cls) and not declares_timer(cls.declared_variables):
        return "Timer, and no timeout with after="
    return "timeout" if name == "early_timeouts" else ""
