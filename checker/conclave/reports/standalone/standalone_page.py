"""Assembles the standalone page from the live page's client and a script that answers its requests locally."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from os import PathLike, fspath
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.replace_file import replace_file
from conclave.compiler.compile import compile_model
from conclave.compiler.system import count_initial
from conclave.language.model import Model
from conclave.language.parameter_text import title_of
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.tables import has_tables
from conclave.language.warnings import warnings_of
from conclave.reports.live.live_page import client_script, live_page
from conclave.reports.live.simulator import MAX_INITIAL_STATES, StepSimulator
from conclave.reports.markup import element
from conclave.reports.resources import resource
from conclave.reports.standalone.javascript import as_script, js_literal, packing_functions
from conclave.reports.standalone.model_data import ModelData
from conclave.runs.absolute_counters import normalized_step_names
from conclave.runs.election_properties import unclaimed_properties
from conclave.runs.property_selection import state_properties, step_and_reachability_properties, temporal_properties
from conclave.runs.trace_text import printable
from conclave.runs.verdict import Outcome, Run

MAX_INSTANCES = 6000
"""A page with more rule instances would take a browser too long to load."""

_SCRIPTS = ("values.js", "search.js", "flow.js", "places.js", "layout.js", "diagram.js", "answers.js")


@dataclass(frozen=True)
class StandalonePage:
    """A page that explores a model without Python, a server or a network. Notebooks display it inline."""

    title: str
    html: str
    scripts: tuple[str, ...] = ()
    """The page's scripts, for the content security policy of a page that frames it."""
    model: Model | None = field(default=None, compare=False, repr=False)
    """The model that was compiled into the page."""

    def save(self, path: str | PathLike[str]) -> None:
        try:
            replace_file(Path(path), self.html)
        except OSError as error:
            raise UsageError(f"{fspath(path)} cannot be written: {error.strerror}") from None

    def _repr_html_(self) -> str:
        return str(element("iframe", srcdoc=self.html, title=self.title, style="width: 100%; height: 700px; border: 0"))


def standalone_page(
    name: str, model: Model, check: Callable[[Sequence[str]], Run], limit: int | None = None
) -> StandalonePage:
    """Build the page of a model. It checks state properties in the browser.

    name: the name by which the user selected the model.
    check: checks the named properties in advance. It receives those that the page cannot check: temporal properties,
        and all properties if the page omits some initial states.
    limit: the maximum number of rule instances (default ``MAX_INSTANCES``). Exceeding it raises ``UsageError``.
    """
    unclaimed, title = unclaimed_properties(type(model)), title_of(name, model)
    properties = [prop for prop in state_properties(model) if prop.name not in unclaimed]
    if has_tables(model):
        from conclave.checking.verdicts.actors import tabulate_all_steps

        model = tabulate_all_steps(model, [prop.name for prop in properties])
    system, limit = compile_model(model, properties), limit or MAX_INSTANCES
    if len(system.instances) > limit:
        raise UsageError(
            f"{title} has {len(system.instances)} different steps; a page can hold {limit}. Use fewer nodes, or "
            "explore the model without --output"
        )
    names = [prop.name for prop in temporal_properties(model) if prop.name not in unclaimed]
    names += [prop.name for prop in step_and_reachability_properties(model)]
    if count_initial(model) > MAX_INITIAL_STATES:
        names = [*(prop.name for prop in properties), *names]
    data = ModelData(system, properties, title, _verdicts_json(system.model, check(names)) if names else ())
    summary = " ".join((type(model).__doc__ or "").split("\n\n")[0].split())
    script = model_script(data)
    html = live_page(title, summary, script, warnings_of(model))
    return StandalonePage(title, html, (script, client_script()), system.model)


def model_script(data: ModelData) -> str:
    """Return the script that handles the page's requests. It also runs as the page's web worker."""
    functions = as_script(data.printer, data.functions()) + packing_functions(data.system)
    scripts = [resource(name, "conclave.reports.standalone") for name in ("machine.js", *_SCRIPTS)]
    return "\n".join([scripts[0], f"const about = {js_literal(data.data())};", functions, *scripts[1:]])


def _verdicts_json(model: Model, run: Run) -> list[dict[str, Any]]:
    simulator, entries = StepSimulator(model), []
    for verdict in run.verdicts:
        if (verdict.property, verdict.outcome) == (NO_MODEL_ERROR.name, Outcome.HOLDS):
            continue
        vacuous = f"vacuously: {verdict.vacuous}" if verdict.vacuous else ""
        entry: dict[str, Any] = {
            "property": printable(verdict.property),
            "outcome": verdict.outcome.value,
            "reason": printable(vacuous or verdict.reason or verdict.scope),
        }
        if verdict.trace is not None and verdict.trace.initial in simulator.initial:
            entry["initial"] = simulator.initial_index(verdict.trace.initial)
            entry["steps"] = normalized_step_names(model, verdict.trace)
        entries.append(entry)
    return entries
