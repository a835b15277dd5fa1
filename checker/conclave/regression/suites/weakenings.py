"""Finds what a result no longer guarantees, compared with its suite. Recording asks for a reason for each such loss.

A reason stays in the suite for as long as the guarantee that its key names (``reasons.py``) is lost.
"""

import ast
import math
import re
from collections.abc import Iterator
from fractions import Fraction

from conclave.base.exact import exact_text
from conclave.language.classes.marks import mark_value
from conclave.language.diagnostics.warnings import NO_EFFECT
from conclave.language.faults.fault_bounds import budget_parameter
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.language.stored_parameters import stored_parameters
from conclave.language.timeouts.budget import EarlyTimeouts
from conclave.language.timeouts.parameters import AUTOMATIC, LEADER_WITHIN, LONGEST_STALL, RESOLUTION, TimeParameter
from conclave.regression.suites.bound_definitions import BoundFinder
from conclave.regression.suites.evidence import declared_faults, is_unrefuted, stored_values
from conclave.regression.suites.limits import assumptions_of
from conclave.regression.suites.reasons import (
    ABOVE,
    ASSUMES,
    BELOW,
    CHANGED_VALUE,
    DROPPED,
    IDLE,
    NOT,
    is_vacuity_a_loss,
    key_of,
    weakening_keys,
)
from conclave.regression.suites.suite import Configuration
from conclave.regression.suites.weaker_proofs import new_assumptions, recorded_limits
from conclave.semantics.results.assumptions import Assumption
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Outcome, Run, Verdict

_ALWAYS_IDLE = "it had no effect when an earlier version recorded it"
_FAILOVER = "failover"
_BOUNDED_NUMBERS = "bounded numbers"
_UNLIMITED = "unlimited"
_NUMBER = re.compile(r"\d+(/[1-9]\d*|\.\d+)?")
_ENVIRONMENTS = ("conclave.language.", "conclave.systems.")
_MILDEST_VALUES = ("false", "fifo")
"""Each other value of a parameter of the environment allows more runs."""

type _Amount = Fraction | float


def reasons_after(old: Configuration, new: Configuration, result: Run) -> dict[str, str]:
    """Return the table ``because`` for ``new``, which is ``old`` with the result recorded. A new loss has no reason."""
    losses = _Losses(old, new, result)
    regained = [key for key in weakening_keys(old) if not losses.is_lost(key)]
    because = {key: reason for key, reason in old.because.items() if key not in regained}

    for verdict in result.verdicts:
        if _shortfall(old, verdict.property) != _shortfall(new, verdict.property):
            if _shortfall(old, verdict.property):
                because.pop(verdict.property, None)
            if _needs_reason(old, new, verdict):
                because.setdefault(verdict.property, "")
    for name in {*old.properties} - {*new.properties}:
        because.pop(name, None)

    if old.may_predate("0.16.0") and old.sizes == new.sizes:  # these versions asked for no reason
        because = dict.fromkeys(losses.idle_parameters(), _ALWAYS_IDLE) | because
    for key in losses.new_keys():
        because.setdefault(key, "")
    return because


def _shortfall(configuration: Configuration, name: str) -> str:
    """Say how an expectation falls short of a proof. A reason for one way is none for another."""
    if name in configuration.unrefuted:
        return "vacuous" if name in configuration.vacuous else "unrefuted"
    if configuration.expected(name) is not Outcome.HOLDS:
        return "failing"
    return "vacuous" if name in configuration.vacuous else ""


def _needs_reason(old: Configuration, new: Configuration, verdict: Verdict) -> bool:
    name = verdict.property
    if is_unrefuted(verdict) and not verdict.vacuous:
        return name in old.properties and not _shortfall(old, name)
    if verdict.vacuous:
        return is_vacuity_a_loss(old, name)
    return _shortfall(new, name) == "failing"


class _Losses:
    """Compares the configuration before and after recording."""

    def __init__(self, old: Configuration, new: Configuration, result: Run) -> None:
        self._old = old
        self._new = new
        self._result = result
        self._model = result.model
        self._assumptions = [one for verdict in result.verdicts for one in assumptions_of(verdict, result.model)]
        parameters = declared_faults(result.model) | stored_values(result.model)
        self._values = {key_of(name): text for name, text in (parameters | _times(new)).items()}

    def new_keys(self) -> Iterator[str]:
        yield from (key_of(DROPPED, name) for name in self._old.properties if name not in self._new.properties)
        yield from self.idle_parameters()
        yield from self._dead_faults()
        yield from self._stronger_assumptions()
        yield from filter(self.is_lost, self._changed_defaults())
        yield from filter(self.is_lost, self._recorded_times())

    def is_lost(self, key: str) -> bool:
        """Return whether the guarantee that a key of ``because`` names is still lost."""
        word, _, subject = key.partition(" ")
        if word == DROPPED:
            return subject not in self._new.properties
        if word == IDLE:
            return key in self.idle_parameters() or subject in map(key_of, self._new.never)
        if word == ASSUMES:
            is_bounded = subject == _BOUNDED_NUMBERS and any(v.bounded_by for v in self._result.verdicts)
            return is_bounded or any(key_of(one.name) == subject for one in self._assumptions)
        change = CHANGED_VALUE.fullmatch(key)
        assert change is not None
        return self._has_changed(change["name"], change["relation"], change["former"])

    def _has_changed(self, name: str, relation: str, former: str) -> bool:
        present = self._values.get(name)
        if relation == NOT:
            return present is not None and key_of(present) != former
        amounts = [] if present is None else [_amount(present)]
        amounts += [degree for one in self._assumptions for what, degree in _degree(one) if key_of(what) == name]
        if relation == BELOW:
            return any(amount < _amount(former) for amount in amounts)
        return any(amount > _amount(former) for amount in amounts)

    def idle_parameters(self) -> list[str]:
        """The shipped suites show on purpose that a fault leaves an algorithm untouched."""
        warnings = () if self._old.is_shipped else self._result.warnings
        names = dict.fromkeys(one.parameter for one in warnings if one.kind == NO_EFFECT and one.parameter)
        return [key_of(IDLE, name) for name in names if _is_of_environment(self._model, name)]

    def _dead_faults(self) -> list[str]:
        """As many dead rules as before are taken for the same, renamed."""
        if not self._old.is_recorded:
            return []
        dead = [name for name in self._new.never if name not in self._old.never]
        gone = {*self._old.never} - {rule.name for rule in self._model.rules}
        faults = {rule.name for rule in self._model.rules if rule.kind is RuleKind.FAULT}
        return [key_of(IDLE, name) for name in dead if name in faults and len(dead) != len(gone)]

    def _stronger_assumptions(self) -> Iterator[str]:
        old = self._old
        for verdict in self._result.verdicts:
            if verdict.property not in old.properties or old.expected(verdict.property) is not Outcome.HOLDS:
                continue
            if verdict.is_proof and verdict.property in {*old.unbounded} - {*self._new.unbounded}:
                yield from filter(self.is_lost, [key_of(ASSUMES, _BOUNDED_NUMBERS)])
            for one in new_assumptions(old, self._result, verdict):
                yield from filter(self.is_lost, [_key_of_assumption(one, recorded_limits(old, verdict))])

    def _changed_defaults(self) -> Iterator[str]:
        """Yield the keys for the parameters that say which runs count, as opposed to those of the algorithm."""
        cls = type(self._model)
        given = stored_parameters(cls, self._old.parameters)
        for name, former in stored_parameters(cls, self._old.defaults).items():
            present = self._values.get(key_of(name), former)
            if present == former or name in given or name == RESOLUTION or former in _MILDEST_VALUES:
                continue
            is_parameter = name in self._model.declared_parameters  # or else a count of faults
            if is_parameter and not _is_of_environment(self._model, name) and name not in _bounding(self._model):
                continue

            are_numbers = all(text == _UNLIMITED or _NUMBER.fullmatch(text) for text in (former, present))
            if not are_numbers or (name == LONGEST_STALL and str(AUTOMATIC) in (former, present)):
                if former != "0" or name == LONGEST_STALL:
                    yield key_of(name, NOT, former)
            else:
                yield key_of(name, ABOVE if name == LEADER_WITHIN else BELOW, former)

    def _recorded_times(self) -> Iterator[str]:
        for name, text in _times(self._old).items():
            if number := _NUMBER.search(text):
                yield key_of(name, ABOVE, number[0])


def _times(configuration: Configuration) -> dict[str, str]:
    """Return the times that must not grow. Those of a program are in seconds. A proved failover goes first."""
    durations = configuration.durations
    times = {
        _FAILOVER: configuration.without_leader or durations.get("without_leader"),
        LEADER_WITHIN: durations.get(LEADER_WITHIN),
    }
    return {name: text for name, text in times.items() if text}


def _amount(text: str) -> _Amount:
    """Return the number in a text such as "at most 650". One without a number, such as "unbounded", is above all."""
    number = _NUMBER.search(text)
    return math.inf if number is None else Fraction(number[0])


def _degree(assumption: Assumption) -> Iterator[tuple[str, _Amount]]:
    """Yield the name and the number of an assumption that covers more runs with a larger number."""
    name, _, last = assumption.name.rpartition(" ")
    if assumption.covered is not None:
        yield assumption.name, _amount(exact_text(assumption.covered))
    elif assumption.kind is LimitKind.SPREAD and last.isdecimal():
        yield name, _amount(last)


def _key_of_assumption(assumption: Assumption, recorded: list[str]) -> str:
    for name, _ in _degree(assumption):
        numbers = (form.removeprefix(f"{name} ") for form in recorded)
        return key_of(name, BELOW, next(filter(_NUMBER.fullmatch, numbers), _UNLIMITED))
    return key_of(ASSUMES, assumption.name)


def _is_of_environment(model: Model, name: str) -> bool:
    """Return whether a parameter is about faults, delays or the number of nodes."""
    cls = type(model)
    declared = model.declared_parameters
    if name not in declared:
        return False
    parameter = declared[name]
    if isinstance(parameter, TimeParameter | EarlyTimeouts) or parameter.is_built_in or parameter.fault:
        return True
    if parameter.is_rate or parameter.is_of_wall_clocks:
        return True
    if any(name in vars(base) for base in cls.__mro__ if base.__module__.startswith(_ENVIRONMENTS)):
        return True
    faults = (rule for rule in cls.rule_names if mark_value(cls, rule).kind is RuleKind.FAULT)
    budgets = {*(budget_parameter(fault, declared) for fault in faults), *(rule.bound for rule in model.rules)}
    of_parties = (budget for party in model.declared_parties.values() for budget in (party.crashes, party.restarts))
    return name in budgets or any(getattr(budget, "name", None) == name for budget in of_parties)


def _bounding(model: Model) -> set[str]:
    """Return the attributes that occur in a ``within``."""
    nodes = (node for _, call in BoundFinder(model).calls("within") for node in ast.walk(call))
    return {node.attr for node in nodes if isinstance(node, ast.Attribute)}
