"""The crash and restart rules of external processes, and the variables that they need."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import cache
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.classes.bound_rules import Rule, RuleParameter
from conclave.language.data.types import BoolType, IntType, MapType, Type
from conclave.language.params import UNLIMITED
from conclave.language.party import Parties, party_argument
from conclave.language.rules import Fairness, RuleKind, when
from conclave.language.timeouts.parameters import outage_limit
from conclave.language.timeouts.timing import timing_of


def party_variables(model: Any) -> Iterator[tuple[str, Type, Any]]:
    """Yield the name, type and initial value of each variable for party crashes; nothing if none can crash."""
    parties = model.declared_parties.values()
    # An unlimited budget is not counted, so its counter stays at 0.
    crashes = [max(party_argument(party, "crashes", model), 0) for party in parties]
    restarts = [max(party_argument(party, "restarts", model), 0) for party in parties]
    if any(_crashable_parties(model)):
        kinds = IntType(0, len(parties) - 1)
        yield "party_is_up", MapType(model.party_type, BoolType()), True
        yield "party_crashes_left", MapType(kinds, IntType(0, max(crashes))), crashes
        yield "party_restarts_left", MapType(kinds, IntType(0, max(restarts))), restarts


def _crashable_parties(model: Any) -> Iterator[tuple[int, Parties]]:
    """Yield each party that can crash, with its index among the declared parties."""
    for k, party in enumerate(model.declared_parties.values()):
        if party_argument(party, "crashes", model) != 0:
            yield k, party


def crash_rules(model: Any) -> Iterator[Rule]:
    """Yield the rules by which parties crash and restart, such as ``crash_store``."""
    taken = set(dir(type(model)))
    for k, party in _crashable_parties(model):
        for verb, bound, make_method in (("crash", "crashes", _crash_method), ("restart", "restarts", _restart_method)):
            budget = party_argument(party, bound, model)
            name = f"{verb}_{party.name}".lower()
            if budget == 0:
                continue
            if name in taken:
                raise ModelMistake(f"{name} is the {verb} of {party.title}", "choose another name", party.position)
            taken.add(name)

            function = make_method(k, budget != UNLIMITED)
            parameter = RuleParameter("party", party.resolve(model.parameters, model), is_random=False)
            rule = Rule(
                name=name,
                kind=RuleKind.FAULT,
                fairness=Fairness.NONE,
                parameters=(parameter,),
                function=function,
                doc=function.__doc__ or "",
                actor=0,
                position=party.position,
                is_bounded=budget != UNLIMITED,
            )
            if verb == "restart" and timing_of(model).has_durations and outage_limit(model) is not None:
                # It is bound to happen, as the healing of a partition is.
                rule = replace(rule, kind=RuleKind.RULE, fairness=Fairness.WEAK, actor=None, is_bounded=False)
            yield rule


@cache
def _crash_method(k: int, is_bounded: bool) -> Callable[..., None]:

    def crash(self: Any, party: int) -> None:
        """A party crashes. The messages in transit to it are lost."""
        when(self.party_is_up[party])
        if is_bounded:
            when(self.party_crashes_left[k] > 0)
            self.party_crashes_left[k] -= 1
        self.party_is_up[party] = False
        self.disconnect(party)
        self.forget_party(party)

    return crash


@cache
def _restart_method(k: int, is_bounded: bool) -> Callable[..., None]:

    def restart(self: Any, party: int) -> None:
        """A party restarts. Its variables keep their values, except those that the crash has reset."""
        when(not self.party_is_up[party])
        if is_bounded:
            when(self.party_restarts_left[k] > 0)
            self.party_restarts_left[k] -= 1
        self.party_is_up[party] = True
        self.wake_party(party)

    return restart
