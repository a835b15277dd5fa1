"""The environment of a configuration in words: how many nodes, and which faults are possible how often."""

from __future__ import annotations

from conclave.language.additions import is_on_request, is_own
from conclave.language.fault_bounds import bound_of
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.language.overriding import lost_steps
from conclave.language.params import UNLIMITED
from conclave.language.partitions import Topology
from conclave.language.party import number_of
from conclave.language.rules import RuleKind

_FAULTS = {
    "crashes": ("crash", "crashes"),
    "restarts": ("restart", "restarts"),
    "partitions": ("partition", "partitions"),
    "broken_links": ("broken link", "broken links"),
    "cut_links": ("cut link", "cut links"),
    "wrong_suspicions": ("wrong suspicion", "wrong suspicions"),
    "pauses": ("pause", "pauses"),
    "hangs": ("hang", "hangs"),
    "drift": ("tick of drift", "ticks of drift"),
    "losses": ("lost message", "lost messages"),
    "cuts": ("lost connection", "lost connections"),
    "duplicates": ("duplicated message", "duplicated messages"),
}

NO_FAULTS = "no faults"


def faults_in_words(model: Model) -> str:
    """Such as "at most 1 crash, any number of lost messages, reordering links"; "no faults" where there are none."""
    words = [_at_most(model.parameters[name], name) for name in _faults_of(model)]
    for party in model.declared_parties.values():
        for name in ("crashes", "restarts"):
            told = _at_most(number_of(party, name, model), name)
            words.append(told and f"{told} of {party.title}")
    words = [told for told in words if told]
    if model.parameters.get("order") is Order.ANY:
        words.append("reordering links")
    if model.parameters.get("links") is Topology.ANY:
        words.append("any links permanently broken")
    own = [
        rule.name
        for rule in model.rules
        if rule.kind is RuleKind.FAULT and not belongs_to_environment(rule) and _may_happen(model, rule)
    ]
    if own:
        words.append(f"the model's own faults ({', '.join(own)})")
    lost = [one.name for one in lost_steps(type(model)) if not one.is_meant]
    return ", ".join(words or [NO_FAULTS]) + (f", without the environment's {' and '.join(lost)}" if lost else "")


def _faults_of(model: Model) -> list[str]:
    """The parameters in ``_FAULTS`` that mean what they are called: a step for that fault is there, and heeds them."""
    cls, rules = type(model), {rule.name: rule for rule in model.rules if rule.function is not None}
    lost = {one.name: one for one in lost_steps(cls)}
    found = []
    for name in filter(model.parameters.__contains__, _FAULTS):
        steps = [step for step in {*rules, *lost} if bound_of(step, model.declared_parameters) == name]
        steps = [step for step in steps if step in lost or rules[step].kind is RuleKind.FAULT]
        heeds = [
            step in rules and rules[step].bound == name and (step not in lost or lost[step].is_meant) for step in steps
        ]
        if any(heeds) or not (steps or is_own(cls, name) or is_on_request(cls, name)):
            found.append(name)
    return found


def absent_faults(model: Model) -> list[str]:
    """What might go wrong in the environment, but never does with these parameters."""
    faults = _faults_of(model)
    return [many for name, (_, many) in _FAULTS.items() if name in faults and model.parameters[name] == 0]


def _at_most(most: int, name: str) -> str:
    """How often a fault may happen; empty where it never does."""
    one, many = _FAULTS[name]
    if most == UNLIMITED:
        return f"any number of {many}"
    return f"at most {most} {one if most == 1 else many}" if most else ""


def _may_happen(model: Model, rule: Rule) -> bool:
    """Whether no parameter says that a fault never happens."""
    return rule.bound is None or model.parameters[rule.bound] != 0


def belongs_to_environment(rule: Rule) -> bool:
    """Whether the rule comes with the language (a mix-in or a link), not with the algorithm."""
    shared = ("conclave.language.", "conclave.actors.") if rule.kind is RuleKind.FAULT else "conclave.language."
    return rule.function is None or rule.function.__module__.startswith(shared)


def scope_in_words(model: Model) -> str:
    """Such as "all interleavings, n=4, at most 1 crash"."""
    parts = ["all interleavings"]
    idle = {bound_of(one.name, model.declared_parameters) for one in lost_steps(type(model))}
    told = {*_faults_of(model), *(idle - {rule.bound for rule in model.rules}), "order", "links"}
    for name, parameter in model.declared_parameters.items():
        value = model.parameters[name]
        if name not in told and (name == "n" or parameter.show(value) != parameter.show(parameter.default)):
            parts.append(f"{name}={parameter.show(value)}")
    faults = faults_in_words(model)
    if faults != NO_FAULTS or any(name in model.declared_parameters for name in _FAULTS):
        parts.append(faults)
    return ", ".join(parts)
