"""Turns what the user gives into an ``Experiment``.

Only the faults that the user names strike. A fault that the model allows by default stays out of the runs.
"""

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.exact import as_fraction, exact
from conclave.engines.zones.failovers import Strike
from conclave.explaining.failover.experiment import CRASHES, Experiment
from conclave.explaining.failover.failures import FAILURES
from conclave.explaining.failover.subject import Failovers
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.election import Election, has_leaders
from conclave.language.faults.partial_sends import PARTIAL_SENDS, asks_for_partial_sends
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_keywords
from conclave.language.params import UNLIMITED
from conclave.language.properties import Property, TemporalProperty
from conclave.language.rules import RuleKind
from conclave.language.timeouts.parameters import LATENCY, SLOW_LINKS
from conclave.language.timeouts.rates import DRIFT_RATE
from conclave.questions.fault_kinds import kind_of
from conclave.semantics.results.election_properties import election_property_names, unclaimed_properties
from conclave.semantics.results.model_properties import (
    state_properties,
    step_and_reachability_properties,
    temporal_properties,
)


def plan_experiment(
    cls: type[Model],
    values: Mapping[str, Any],
    steps: Sequence[str] = (),
    is_cold: bool = False,
    least_latency: object = 0,
) -> Experiment:
    """Bind a model, and find the faults among its ``values``. Raise ``UsageError`` if it has no failover to measure.

    steps: faults of the model's own, each of which strikes once.
    """
    added = {SLOW_LINKS: 0} if SLOW_LINKS in cls.declared_parameters and SLOW_LINKS not in values else {}
    model = _timed_election(instantiate(cls, {**values, **added}))
    strikes = _strikes(model, values, steps)
    if not strikes and not is_cold:
        if CRASHES in values:
            raise UsageError(f"no fault strikes with {CRASHES}=0: leave it out, give another fault, or give --cold")
        added = {CRASHES: 1, **added}
        model = _timed_election(instantiate(cls, {**values, **added}))
        strikes = _strikes(model, added, ())
    if PARTIAL_SENDS in values and asks_for_partial_sends(model):
        raise UsageError(f"a crash in these runs never cuts a step short: leave out {PARTIAL_SENDS}")
    deadline = Failovers.of(model).deadline()
    return Experiment(model, strikes, is_cold, _least_latency(model, least_latency), added, deadline, *_asked(model))


def _asked(model: Model) -> tuple[tuple[Property, ...], tuple[str, ...]]:
    """Return the ``invariants`` of an experiment, and what it leaves ``unchecked``."""
    cls = type(model)
    left_out = {*unclaimed_properties(cls), *(name for failure in FAILURES for name in failure.properties)}
    of_states = [prop for prop in state_properties(model) if prop.name not in left_out]
    invariants = tuple(filter(Failovers.of(model).can_check, of_states))
    known = {*election_property_names(cls), *(prop.name for prop in invariants)}
    claimed: tuple[Property | TemporalProperty, ...] = (
        *of_states,
        *step_and_reachability_properties(model),
        *temporal_properties(model),
    )
    return invariants, tuple(prop.name for prop in claimed if prop.name not in known)


def _timed_election(model: Model) -> Election:
    if not has_leaders(model):
        raise UsageError(f"{type(model).__name__} has no leaders: derive it from Election, and define is_leader")
    Failovers.of(model).require_durations()
    for name in ("drift", DRIFT_RATE):
        if model.parameters.get(name):
            raise UsageError(f"the clocks of these runs do not drift: give {name}=0")
    return model


def _strikes(model: Model, values: Mapping[str, Any], steps: Sequence[str]) -> dict[str, Strike]:
    faults = [rule for rule in model.rules if rule.kind is RuleKind.FAULT and not rule.is_clocked_tie]
    kinds = {rule.name: kind_of(model, rule) for rule in faults}
    own = [name for name in model.rule_names if kinds.get(name) == name]
    for name in steps:
        if name not in own:
            hint = did_you_mean(name, own) or (f"; it has {', '.join(own)}" if own else "")
            problem = f"{type(model).__name__} has no fault {name} without a parameter{hint}"
            raise UsageError(f"{problem}; other faults are given as for conclave run, such as partitions=1")

    rules: dict[str, set[str]] = {}
    for name, kind in kinds.items():
        if kind in steps or values.get(kind):
            rules.setdefault(kind, set()).add(name)
    return {name: Strike(frozenset(names), _times(name, values)) for name, names in rules.items()}


def _times(name: str, values: Mapping[str, Any]) -> int:
    """A step strikes once, and so do links that are named."""
    times = values.get(name, 1)
    if times == UNLIMITED:
        raise UsageError(f"a failover is measured after faults that end: give a number, such as {name}=1")
    return times if type(times) is int else 1


def _least_latency(model: Model, given: object) -> Fraction:
    if given == 0:
        return Fraction(0)
    if not Failovers.of(model).has_latency():
        raise UsageError(f"the messages of {type(model).__name__} have no latency: leave out --least-latency")
    try:
        least = as_fraction(parameters_from_keywords(type(model), {LATENCY: given})[LATENCY])
    except UsageError as problem:
        raise UsageError(f"--least-latency is written like {LATENCY}=: {problem}") from None
    if not 0 <= least <= (most := model.parameters[LATENCY]):
        remedy = f"give a time from 0 to {most}, or a larger {LATENCY}="
        raise UsageError(f"--least-latency is {exact(least)}, but {LATENCY} is {most}: {remedy}")
    return least
