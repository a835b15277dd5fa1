"""The request that checks a version of a model with the settings of a configuration of a suite."""

from dataclasses import replace

from conclave.checking.race_limit import with_zones_for_races
from conclave.checking.settled_start import with_zones_for_settled
from conclave.language.lemmas import needs_history
from conclave.regression.suites.deciding import with_settings
from conclave.regression.suites.suite import Configuration
from conclave.semantics.requests.property_selection import existing_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER


def as_configured(request: Request, config: Configuration | None) -> Request:
    """Add the properties and the limits of a configuration, as far as this version has them."""
    if config is None:
        return request
    model = request.model
    names = existing_properties(model, config.only)
    if config.engine != EVERY_N:  # only its proofs can ask about the past
        names -= {name.replace("_", " ") for name in model.lemma_names if needs_history(model, name)}
    request = with_settings(request.for_properties(sorted(names)), config)
    request = with_zones_for_settled(request, EXPLORER) if config.settled else request
    return request if config.races is None else with_zones_for_races(request, EXPLORER)


def unrestricted(config: Configuration, only: tuple[str, ...] = ()) -> Configuration:
    """Return a configuration for other parameters. It keeps the limits of the search, and drops the expectations."""
    plain = Configuration(config.suite, config.index, config.model, config.name, config.parameters, only=only)
    return replace(plain, bounded=config.bounded, races=config.races, settled=config.settled, chances=config.chances)
