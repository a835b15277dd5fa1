"""The faults that a version declares: in ``survives``, and in the suites next to its file."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from conclave.language.faults.survived import survived_faults
from conclave.language.model import Model
from conclave.loading.versions.old_tree import ModelVersion
from conclave.regression.suites.model_suites import smallest_first, suites_for
from conclave.semantics.requests.property_selection import existing_properties, select_properties
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.verdict import Outcome


@dataclass(frozen=True)
class Declaration:
    """Parameters with which a version is meant to hold.

    only, failing: the properties to which that is limited, and those that it leaves out.
    is_large: whether the suite does not expect an ordinary search to end soon.
    """

    parameters: Mapping[str, Any]
    only: tuple[str, ...] = ()
    failing: frozenset[str] = frozenset()
    is_large: bool = False

    def properties(self, model: Model, asked: tuple[str, ...]) -> tuple[str, ...] | None:
        """Return those of the asked properties that are meant to hold, or None. As in ``asked``, empty means all."""
        if not self.only and not self.failing:
            return asked
        names = existing_properties(model, self.only) if self.only else select_properties(model).names
        names = names & select_properties(model, asked).names if asked else names
        return tuple(sorted(names - self.failing)) or None


def declarations_in(version: ModelVersion) -> Iterator[Declaration]:
    """A shipped suite is left out: it maps the limits of its model, and ``survives`` sums it up."""
    if faults := survived_faults(version.model):
        yield Declaration(faults)
    with version.entered():
        configurations = smallest_first(suites_for(version.model), with_large=True)
    for config in (one.migrated(version.model) for one in configurations if not one.is_shipped):
        failing = frozenset(name for name, outcome in config.expect.items() if outcome is not Outcome.HOLDS)
        yield Declaration(
            config.parameters, config.only, failing, config.large or config.engine not in (EXPLORER, AUTO)
        )
