"""Binds a model class of actors to parameters, with tables of sufficient size."""

import math
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, cast

from conclave.base.errors import UsageError
from conclave.language.classes.binding import MAX_LEAVES, parameter_values
from conclave.language.data.sizes import INITIAL_SIZE, open_size
from conclave.language.data.variant import AS_WRITTEN, SIZES, VARIANT, Variant
from conclave.language.model import Model
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.binder import Binder
from conclave.systems.actors.config import ActorConfig, config_of
from conclave.systems.actors.dead_handlers import dead_methods
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.numbering import Numbering
from conclave.systems.actors.predicates import predicate_mistakes
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.actors.steps import output_of
from conclave.systems.actors.tables import TABLES, GlobalPredicate, rightful

_MAX_NODES = math.isqrt(MAX_LEAVES)
"""Each pair of nodes has a link, which is part of the state."""
_ORIGIN = "__origin__"
_BINDER = "__binder__"
_WIDENED = "__widened__"
"""An argument beside the parameters; see ``ActorConfig.is_widened``."""


@dataclass(frozen=True)
class Origin:
    """What a model class was made of. ``root`` is that class, from which each bound model derives its own."""

    root: type[ActorSystem]
    actor_class: type[Actor]
    predicates: list[GlobalPredicate]
    binder_for: Callable[[ActorConfig], Binder]


def origin_of(model_class: type[Model]) -> Origin:
    origin: Origin = getattr(model_class, _ORIGIN)
    return origin


class _ActorModelMeta(type):
    """Instantiating a model class creates a subclass that holds the tables of that configuration."""

    def __call__(cls: Any, **parameters: Any) -> Any:
        origin = origin_of(cls)
        is_bound = cls is not origin.root
        is_widened = parameters.pop(_WIDENED, is_bound and cls._tables.behavior.config.is_widened)
        sizes = parameters.pop(SIZES, {})
        variant = parameters.pop(VARIANT, AS_WRITTEN)
        values = _parameter_values(cls, parameters)

        # A bound model's class is called again for larger sizes. The steps that it has taken stay valid.
        if is_bound and values == cls._constants.parameters:
            binder = getattr(cls, _BINDER)
            numbering = cls._tables.numbering
        else:
            config = replace(
                config_of(origin.actor_class, values, predicate_mistakes, dead_methods), is_widened=is_widened
            )
            binder = origin.binder_for(config)
            numbering = _numbering_of(binder, binder.new_behavior(config, _may_crash(config)))
        return _bind(origin, binder, numbering, values, given=parameters, sizes=sizes, variant=variant)


def new_model_class(
    actor_class: type[Actor],
    system: type[ActorSystem],
    body: dict[str, Any],
    *,
    predicates: list[GlobalPredicate],
    binder_for: Callable[[ActorConfig], Binder],
) -> type[ActorSystem]:
    root = cast("type[ActorSystem]", _ActorModelMeta(actor_class.__name__, (system,), body))
    setattr(root, _ORIGIN, Origin(root, actor_class, predicates, binder_for))
    return root


def bound_anew(model: Model, **changes: Any) -> ActorSystem:
    """Bind the parameters that the user has given, with some changed, and without any executed steps."""
    assert isinstance(model, ActorSystem)
    given = {name: model.parameters[name] for name in model.__given__}
    arguments = {_WIDENED: model._tables.behavior.config.is_widened, **given, **changes}
    return origin_of(type(model)).root(**arguments)


def bound_wider(model: Model, limits: Mapping[str, int]) -> ActorSystem:
    """Bind anew without ``is_within``, and with these parameters as far as the model allows them."""
    allowed = {name: min(value, model.declared_parameters[name].most or value) for name, value in limits.items()}
    return bound_anew(model, **allowed, **{_WIDENED: True})


def rebind[System: ActorSystem](
    model: System, behavior: Behavior | None = None, binder: Binder | None = None
) -> System:
    """Bind the same configuration with a new numbering, reusing the executed steps that are still valid."""
    given = {name: model.parameters[name] for name in model.__given__}
    binder = binder or getattr(model, _BINDER)
    numbering = _numbering_of(binder, behavior or model._tables.behavior)
    bound = _bind(origin_of(type(model)), binder, numbering, model._constants.parameters, given=given, sizes={})
    return cast(System, bound)


def _numbering_of(binder: Binder, behavior: Behavior) -> Numbering:
    while True:
        behavior = behavior.renewed()
        with suppress(Retuned), behavior.running():
            return binder.numbering_class(behavior)


def _may_crash(config: ActorConfig) -> list[bool]:
    nodes = [bool(config.values["crashes"])] * config.n
    return nodes + [bool(limit) for _, limit in config.party_crash_limits()]


def _parameter_values(model_type: Any, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the value of each parameter. Raise ``UsageError`` as ``Model`` does."""
    values = parameter_values(model_type, parameters)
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


def _bind(
    origin: Origin,
    binder: Binder,
    numbering: Numbering,
    values: Mapping[str, Any],
    *,
    given: dict[str, Any],
    sizes: Mapping[str, int],
    variant: Variant = AS_WRITTEN,
) -> ActorSystem:
    root = origin.root
    behavior = numbering.behavior
    sizes = dict(sizes)
    for network in behavior.networks():
        sizes.setdefault(network, binder.link_capacity(numbering, values))

    n = behavior.config.n
    predicates: list[tuple[GlobalPredicate, int]] = [(partial(rightful, n), n)]
    predicates += [(predicate, 1) for predicate in origin.predicates]
    tables = binder.tables_class(numbering, sizes.get(TABLES.name, INITIAL_SIZE), predicates)

    body = {name: getattr(root, name) for name in ("__module__", "__doc__", "__qualname__")}
    body["_tables"] = tables
    body["_constants"] = binder.constants_class(tables, values)
    body[_BINDER] = binder
    body["__conclave_output__"] = output_of
    bound_class = _ActorModelMeta(root.__name__, (*binder.mixins, root), body)

    model: ActorSystem = type.__call__(bound_class, **given, **{SIZES: sizes, VARIANT: variant})
    open_size(model, TABLES.name, INITIAL_SIZE)
    vars(model)["rules"] = tuple(filter(None, (binder.specialize(rule, model) for rule in model.rules)))
    return model
