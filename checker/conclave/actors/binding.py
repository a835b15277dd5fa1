"""Binds a model class of actors to parameters, with tables of sufficient size."""

from __future__ import annotations

import inspect
import math
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, TypeVar, cast

from conclave.actors.actor import Actor, overrides
from conclave.actors.config import config_of
from conclave.actors.local import Behavior
from conclave.actors.model import ActorSystem
from conclave.actors.numbering import LookupKind, Numbering
from conclave.actors.predicates import predicate_mistakes
from conclave.actors.sandbox import Retuned
from conclave.actors.steps import STEP_KINDS, output_of
from conclave.actors.tables import TABLES, GlobalPredicate, Tables, rightful
from conclave.base.errors import UsageError
from conclave.language.classes.binding import MAX_LEAVES, parameter_values
from conclave.language.classes.bound_rules import Rule
from conclave.language.data.sizes import INITIAL_SIZE, SIZES, open_size
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.model import Model
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED
from conclave.language.rules import Fairness, RuleKind, Timing

_MAX_NODES = math.isqrt(MAX_LEAVES)
"""Each pair of nodes has a link, which is part of the state."""
_ORIGIN = "__origin__"

System = TypeVar("System", bound=ActorSystem)


@dataclass(frozen=True)
class Origin:
    """What a model class was made of. ``root`` is that class, from which each bound model derives its own."""

    root: type[ActorSystem]
    actor_class: type[Actor]
    predicates: list[GlobalPredicate]


def origin_of(model_class: type[Model]) -> Origin:
    origin: Origin = getattr(model_class, _ORIGIN)
    return origin


class _ActorModelMeta(type):
    """Instantiating a model class creates a subclass that holds the tables of that configuration."""

    def __call__(cls: Any, **parameters: Any) -> Any:
        origin = origin_of(cls)
        given = {name: value for name, value in parameters.items() if name != SIZES}
        values = _parameter_values(cls, parameters)

        # A bound model's class is called again for larger sizes. The steps that it has taken stay valid.
        if cls is not origin.root and values == cls._constants.parameters:
            numbering = cls._tables.numbering
        else:
            numbering = _numbering_of(_new_behavior(origin, values))
        return _bind(origin, numbering, values, given=given, sizes=parameters.get(SIZES) or {})


def new_model_class(
    actor_class: type[Actor], system: type[ActorSystem], body: dict[str, Any], predicates: list[GlobalPredicate]
) -> type[ActorSystem]:
    root = cast("type[ActorSystem]", _ActorModelMeta(actor_class.__name__, (system,), body))
    setattr(root, _ORIGIN, Origin(root, actor_class, predicates))
    return root


def rebind(model: System, behavior: Behavior | None = None) -> System:
    """Bind the same configuration with a new numbering, reusing the executed steps that are still valid."""
    given = {name: model.parameters[name] for name in model.__given__}
    numbering = _numbering_of(behavior or model._tables.behavior)
    bound = _bind(origin_of(type(model)), numbering, model._constants.parameters, given=given, sizes={})
    return cast(System, bound)


def _numbering_of(behavior: Behavior) -> Numbering:
    while True:
        behavior = behavior.renewed()
        with suppress(Retuned), behavior.running():
            return Numbering(behavior)


def _parameter_values(model_type: Any, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the value of each parameter. Raise ``UsageError`` as ``Model`` does."""
    values = parameter_values(model_type, {name: argument for name, argument in parameters.items() if name != SIZES})
    if values["n"] > _MAX_NODES:
        raise UsageError(f"n={values['n']} is too large: actors allow at most {_MAX_NODES} nodes. Begin with n=3")

    for name, value in values.items():
        if hasattr(model_type.declared_parameters[name], "expand") and not isinstance(value, tuple):
            values[name] = (value,) * values["n"]
    if values["hangs"]:
        raise UsageError("hangs= needs a model, in which rules say may_hang=True; an actor pauses as a whole: pauses=")
    is_monotonic = values["losses"] == values["duplicates"] == UNLIMITED and values["order"] is ANY
    if is_monotonic and (values["room"] or values["delays"]):
        raise UsageError("links that lose, duplicate and reorder without bound need neither room= nor delays=")
    return values


def _new_behavior(origin: Origin, values: dict[str, Any]) -> Behavior:
    config = config_of(origin.actor_class, values, predicate_mistakes)
    nodes_may_crash = [bool(values["crashes"])] * config.n
    parties_may_crash = [bool(limit) for _, limit in config.party_crash_limits()]
    return origin.root.__new_behavior__(config, nodes_may_crash + parties_may_crash)


def _bind(
    origin: Origin, numbering: Numbering, values: Mapping[str, Any], *, given: dict[str, Any], sizes: Mapping[str, int]
) -> ActorSystem:
    root = origin.root
    behavior = numbering.behavior
    sizes = dict(sizes)
    for network in behavior.networks():
        sizes.setdefault(network, _initial_capacity(numbering, values))

    n = behavior.config.n
    predicates: list[tuple[GlobalPredicate, int]] = [(partial(rightful, n), n)]
    predicates += [(predicate, 1) for predicate in origin.predicates]
    tables = Tables(numbering, sizes.get(TABLES.name, INITIAL_SIZE), predicates)

    body = {name: getattr(root, name) for name in ("__module__", "__doc__", "__qualname__")}
    body["_tables"] = tables
    body["_constants"] = root.__new_constants__(tables, values)
    body["__conclave_output__"] = output_of
    bound_class = _ActorModelMeta(root.__name__, (root,), body)

    model: ActorSystem = type.__call__(bound_class, **given, **{SIZES: sizes})
    open_size(model, TABLES.name, INITIAL_SIZE)
    vars(model)["rules"] = tuple(filter(None, (_specialize(rule, model) for rule in model.rules)))
    return model


def _initial_capacity(numbering: Numbering, values: Mapping[str, Any]) -> int:
    """Guess the link capacity. Random runs underestimate it, but each slot of a bag costs compiled code."""
    longest = numbering.longest_link
    guess = min(longest + (1 if values["order"] is ANY else 4), 16)
    return int(min(guess, values["room"] or guess) + max(values["duplicates"], 0))


def _specialize(rule: Rule, model: ActorSystem) -> Rule | None:
    """Adapt a rule of ``ActorSystem`` to these actors and to the user's source. Return None if it is unused."""
    step_kind = STEP_KINDS.get(rule.name)
    shape = model._tables.shape
    if rule.network is not None and rule.network not in model._tables.behavior.networks():
        return None
    if step_kind is None:
        return None if rule.name == "delay" and not model.delays else rule

    timers = {"on_timed": shape.timed, "on_untimed": shape.untimed}
    if not shape.max_outcomes[step_kind] or not timers.get(rule.name, True):
        return None
    # A choice with a single option need not be a parameter of the rule.
    while rule.parameters and rule.parameters[-1].name in ("way", "draw") and rule.parameters[-1].type.size == 1:
        rule = replace(rule, parameters=rule.parameters[:-1])
    timeout_rule = "on_timed" if model._tables.numbering.shape(INITIAL_SIZE).timed else "on_untimed"
    if rule.name == timeout_rule:
        rule = replace(rule, name="on_timeout")

    if step_kind is LookupKind.MESSAGE and not rule.is_delivery_optional:
        rule = replace(rule, timing=Timing.PROMPT)
    if step_kind >= LookupKind.CUT_START:
        is_bounded = UNLIMITED not in (model.crashes, *model._constants.party_crashes)
        rule = replace(rule, kind=RuleKind.FAULT, fairness=Fairness.NONE, is_bounded=is_bounded)

    cls = model._tables.behavior.config.classes[0]
    name = next((method for method in (f"on_{step_kind.kind.name.lower()}", "run") if overrides(cls, method)), "")
    handler = inspect.unwrap(getattr(cls, name)) if name else None
    if not inspect.isfunction(handler):
        return replace(rule, position=None)
    return replace(rule, position=position_of(handler), handler=handler)
