"""The properties that a model has, standard ones and its own, under the names that their verdicts bear."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.language.classes.marks import RULE_MARK, mark_of
from conclave.language.election import Election
from conclave.language.faults.version_views import releases_in
from conclave.language.model import Model
from conclave.language.properties import (
    NO_DEADLOCK,
    NO_MODEL_ERROR,
    Property,
    TemporalProperty,
    invariants_of,
    properties_in,
    temporal_in,
    temporal_of,
    witnesses_of,
)
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.election_properties import (
    NO_DEPOSAL,
    NO_STALE_LEADER,
    OPTIONAL_CLAIMS,
    STABILITY,
    claims_by_name,
    election_properties,
    normalize_property_name,
)
from conclave.semantics.traces.step_properties import step_properties_of


def state_properties(model: Model, asked: Sequence[str] = ()) -> list[Property]:
    """*no deadlock* is among them on request, unless the model has a property of that name."""
    standard = [*election_properties(type(model))[0], *_time_limits(model)]
    if _is_wanted(model, NO_DEADLOCK.name, asked):
        standard.append(NO_DEADLOCK)
    return [*standard, *disambiguate(model, invariants_of(model))]


def _time_limits(model: Model) -> list[Property]:
    if timing_of(model).leader_within is None:
        return []
    from conclave.specs import operation

    return properties_in(operation)


def step_and_reachability_properties(model: Model) -> list[Property]:
    """Return the properties that engines search for like invariants, although no single state violates them."""
    return disambiguate(model, [*step_properties_of(model), *witnesses_of(model)])


def temporal_properties(model: Model, asked: Sequence[str] = ()) -> list[TemporalProperty]:
    """Those of ``specs/operation.py`` are among them on request, unless the model has a property of their name."""
    standard = election_properties(type(model))[1]
    on_request = (STABILITY, NO_DEPOSAL, NO_STALE_LEADER) if isinstance(model, Election) else ()
    if wanted := [name for name in on_request if _is_wanted(model, name, asked)]:
        from conclave.specs import operation

        standard += [prop for prop in temporal_in(operation) if prop.name in wanted]
    if len(releases_in(model)) > 1:
        from conclave.language.faults.rollouts import rollout_properties

        standard += rollout_properties(model, [normalize_property_name(str(one)) for one in asked])
    return [*standard, *disambiguate(model, temporal_of(model))]


def _is_wanted(model: Model, name: str, asked: Sequence[str]) -> bool:
    is_named = any(normalize_property_name(str(one)) == name for one in asked)
    is_claimed = name in OPTIONAL_CLAIMS and claims_by_name(type(model), name)
    return (is_named or is_claimed) and not has_own_property(model, name)


def has_own_property(model: Model, name: str) -> bool:
    mark = mark_of(type(model), name.replace(" ", "_"))
    return mark is not None and mark.kind != RULE_MARK


def disambiguate[P: (Property, TemporalProperty)](model: Model, properties: Sequence[P]) -> list[P]:
    """Rename a model's properties that clash with standard ones, as in ``own uniqueness``."""
    states, temporal = election_properties(type(model))
    taken = {NO_MODEL_ERROR.name} | {prop.name for prop in states} | {prop.name for prop in temporal}
    unique = {prop.name for prop in properties} - taken

    renamed = []
    for prop in properties:
        name = prop.name
        while name in taken or (name != prop.name and name in unique):
            name = f"own {name}"
        renamed.append(replace(prop, name=name))
    return renamed
