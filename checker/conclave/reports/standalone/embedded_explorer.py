"""Embeds a standalone explorer in a report, so that a reader can branch off from any step of a counterexample."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.language.tables import has_tables
from conclave.reports.live.simulator import StepSimulator
from conclave.reports.markup import EMPTY, Markup, compressed_markup, element
from conclave.reports.standalone.standalone_page import StandalonePage, standalone_page
from conclave.runs.absolute_counters import normalized_step_names
from conclave.runs.trace import Trace
from conclave.runs.verdict import Run

MAX_EMBEDDED_INSTANCES = 500
"""Models with more rule instances are not embedded: generating the page would take longer than most checks."""


@dataclass(frozen=True)
class EmbeddedExplorer:
    """The explorer for the traces of one result.

    element_id: the id of the element that holds the page.
    page: None if the page is not embedded; the report then shows the ``conclave explore`` command.
    """

    run: Run
    element_id: str
    page: StandalonePage | None

    @property
    def markup(self) -> Markup:
        """The hidden element with the compressed page."""
        if self.page is None:
            return EMPTY
        return element("div", compressed_markup(Markup(self.page.html)), id=self.element_id, hidden=True)

    @cached_property
    def _simulator(self) -> StepSimulator:
        return StepSimulator((self.page and self.page.model) or self.run.model)

    def data(self, trace: Trace) -> dict[str, Any]:
        """Return the command and the steps that reproduce the trace in the page, for the report's script."""
        data: dict[str, Any] = {"command": f"conclave explore {self.run.title}"}
        if self.page is not None and trace.initial in self._simulator.initial:
            data |= {"page": self.element_id, "initial": self._simulator.initial_index(trace.initial)}
            data["steps"] = normalized_step_names(self._simulator.model, trace)
        return data


def embedded_explorer(run: Run, element_id: str = "explorer", embed_page: bool = True) -> EmbeddedExplorer | None:
    """Return the explorer for a result, or None if it has no traces."""
    if all(verdict.trace is None for verdict in run.verdicts):
        return None
    if has_tables(run.model) and not (run.figures and run.figures.complete):
        embed_page = False  # The page cannot call Python for steps that the search never took.
    try:
        page = standalone_page(run.name, run.model, lambda names: run, MAX_EMBEDDED_INSTANCES) if embed_page else None
    except ConclaveError:
        page = None
    return EmbeddedExplorer(run, element_id, page)


def explorer_scripts(*explorers: EmbeddedExplorer | None) -> list[str]:
    return [script for e in explorers if e is not None and e.page is not None for script in e.page.scripts]
