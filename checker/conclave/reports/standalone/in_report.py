"""Embeds a standalone explorer in a report, so that a reader can branch off from any step of a counterexample."""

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
"""Models with more rule instances are not embedded: generating the page would take longer than most checks."""


@dataclass(frozen=True)
class Explorer:
    """The explorer for the traces of one result.

    element_id: the id of the element that holds the page.
    page: None if the page is not embedded; the report then shows the ``conclave explore`` command.
    """

    run: Run
    identity: str
    page: StandalonePage | None

    @property
    def markup(self) -> Markup:
        """The hidden element with the compressed page."""
        return (
            NOTHING
            if self.page is None
            else element("div", packed(Markup(self.page.html)), id=self.identity, hidden=True)
        )

    @cached_property
    def _walk(self) -> Walk:
        return Walk((self.page and self.page.model) or self.run.model)

    def data(self, trace: Trace) -> dict[str, Any]:
        """Return the command and the steps that reproduce the trace in the page, for the report's script."""
        data: dict[str, Any] = {"command": f"conclave explore {self.run.title}"}
        if self.page is not None and trace.initial in self._walk.initial:
            data |= {"page": self.identity, "initial": self._walk.number_of(trace.initial)}
            data["steps"] = names_with_distances(self._walk.model, trace)
        return data


def explorer_of(run: Run, element_id: str = "explorer", is_held: bool = True) -> Explorer | None:
    """Return the explorer for a result, or None if it has no traces."""
    if all(verdict.trace is None for verdict in run.verdicts):
        return None
    if has_tables(run.model) and not (run.figures and run.figures.complete):
        is_held = False  # The page cannot call Python for steps that the search never took.
    try:
        page = standalone_page(run.name, run.model, lambda names: run, MOST_STEPS) if is_held else None
    except ConclaveError:
        page = None
    return Explorer(run, element_id, page)


def scripts_of(*explorers: Explorer | None) -> list[str]:
    return [script for e in explorers if e is not None and e.page is not None for script in e.page.scripts]
