"""The page that explores a model within a report: one may leave a counterexample at any step and go another way."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.language.tables import has_tables
from conclave.reports.live.walk import Walk
from conclave.reports.markup import NOTHING, Markup, element, packed
from conclave.reports.standalone.standalone_page import StandalonePage, standalone_page
from conclave.runs.real_numbers import names_with_distances
from conclave.runs.trace import Trace
from conclave.runs.verdict import Run

MOST_STEPS = 500
"""A model with more different steps is not put into a report: that would take longer than many checks."""


@dataclass(frozen=True)
class Explorer:
    """What a report has for the readers of a run who want to leave it.

    identity: of the element that holds the page. page: None where the report does not hold it; then it names the
    command that explores the model.
    """

    run: Run
    identity: str
    page: StandalonePage | None

    @property
    def markup(self) -> Markup:
        """The page, packed."""
        return (
            NOTHING
            if self.page is None
            else element("div", packed(Markup(self.page.html)), id=self.identity, hidden=True)
        )

    @cached_property
    def _walk(self) -> Walk:
        return Walk((self.page and self.page.model) or self.run.model)

    def data(self, trace: Trace) -> dict[str, Any]:
        """For the script of the report: the command, and where the run is in the page."""
        found: dict[str, Any] = {"command": f"conclave explore {self.run.title}"}
        if self.page is not None and trace.initial in self._walk.initial:
            found |= {"page": self.identity, "initial": self._walk.number_of(trace.initial)}
            found["steps"] = names_with_distances(self._walk.model, trace)
        return found


def explorer_of(run: Run, identity: str = "explorer", is_held: bool = True) -> Explorer | None:
    """What a report about a run has; None where it shows no steps that one could leave. is_held: with the page."""
    if all(verdict.trace is None for verdict in run.verdicts):
        return None
    if has_tables(run.model) and not (run.figures and run.figures.complete):
        is_held = False  # a page cannot call Python for the steps that the search has not taken
    try:
        page = standalone_page(run.name, run.model, lambda names: run, MOST_STEPS) if is_held else None
    except ConclaveError:
        page = None
    return Explorer(run, identity, page)


def scripts_of(*explorers: Explorer | None) -> list[str]:
    """The scripts of the pages that a report holds."""
    return [script for one in explorers if one is not None and one.page is not None for script in one.page.scripts]
