"""The file itself: the client of the live page, whose questions are answered by the model in the page."""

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
from conclave.language.parameter_words import title_of
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.tables import has_tables
from conclave.language.warnings import warnings_of
from conclave.reports.live.live_page import client, live_page
from conclave.reports.live.walk import MOST_INITIAL, Walk
from conclave.reports.markup import element
from conclave.reports.resources import resource
from conclave.reports.standalone.javascript import as_script, literal, packing
from conclave.reports.standalone.model_data import ModelData
from conclave.runs.choose import further_properties, state_properties, temporal_properties
from conclave.runs.claims import not_claimed
from conclave.runs.real_numbers import names_with_distances
from conclave.runs.verdict import Outcome, Run
from conclave.runs.words import printable

MOST_STEPS = 6000
"""A page with more steps would take a browser too long to read."""

_SCRIPTS = ("values.js", "search.js", "flow.js", "places.js", "layout.js", "diagram.js", "answers.js")


@dataclass(frozen=True)
class StandalonePage:
    """A page that explores a model without Python, server or network. Notebooks show it as it is."""

    title: str
    html: str
    scripts: tuple[str, ...] = ()
    """Those in it, for the policy of a page that opens this one in a frame."""
    model: Model | None = field(default=None, compare=False, repr=False)
    """The model whose steps the page takes."""

    def save(self, path: str | PathLike[str]) -> None:
        """Write the page to a file; it opens from anywhere."""
        try:
            replace_file(Path(path), self.html)
        except OSError as problem:
            raise UsageError(f"{fspath(path)} cannot be written: {problem.strerror}") from None

    def _repr_html_(self) -> str:
        return str(element("iframe", srcdoc=self.html, title=self.title, style="width: 100%; height: 700px; border: 0"))


def standalone_page(
    name: str, model: Model, check: Callable[[Sequence[str]], Run], most: int | None = None
) -> StandalonePage:
    """The page of a model, which checks state properties in the browser.

    name: under which the model was asked for. check: finds out about properties that the page cannot check, given their
    names: those of runs, and all where not every initial state is in the page. The page takes over what that tells.
    Raises ``UsageError`` where the model has more than ``most`` different steps (``MOST_STEPS``).
    """
    unclaimed, title = not_claimed(type(model)), title_of(name, model)
    properties = [one for one in state_properties(model) if one.name not in unclaimed]
    if has_tables(model):
        from conclave.checking.actor_verdicts import with_all_steps

        model = with_all_steps(model, [one.name for one in properties])
    system, most = compile_model(model, properties), most or MOST_STEPS
    if len(system.instances) > most:
        raise UsageError(
            f"{title} has {len(system.instances)} different steps; a page can hold {most}. Use fewer nodes, or "
            "explore the model without --output"
        )
    names = [one.name for one in temporal_properties(model) if one.name not in unclaimed]
    names += [one.name for one in further_properties(model)]
    if count_initial(model) > MOST_INITIAL:
        names = [*(one.name for one in properties), *names]
    data = ModelData(system, properties, title, _told(system.model, check(names)) if names else ())
    summary = " ".join((type(model).__doc__ or "").split("\n\n")[0].split())
    script = program(data)
    return StandalonePage(
        title, live_page(title, summary, script, warnings_of(model)), (script, client()), system.model
    )


def program(data: ModelData) -> str:
    """The script that answers the questions of the page; the same text runs as its worker."""
    functions = as_script(data.printer, data.functions()) + packing(data.system)
    scripts = [resource(name, "conclave.reports.standalone") for name in ("machine.js", *_SCRIPTS)]
    return "\n".join([scripts[0], f"const about = {literal(data.data())};", functions, *scripts[1:]])


def _told(model: Model, run: Run) -> list[dict[str, Any]]:
    """Verdicts as the page tells them, with the runs that refute properties."""
    walk, found = Walk(model), []
    for verdict in run.verdicts:
        if (verdict.property, verdict.outcome) == (NO_MODEL_ERROR.name, Outcome.HOLDS):
            continue
        vacuous = f"vacuously: {verdict.vacuous}" if verdict.vacuous else ""
        entry: dict[str, Any] = {
            "property": printable(verdict.property),
            "outcome": verdict.outcome.value,
            "reason": printable(vacuous or verdict.reason or verdict.scope),
        }
        if verdict.trace is not None and verdict.trace.initial in walk.initial:
            entry["initial"] = walk.number_of(verdict.trace.initial)
            entry["steps"] = names_with_distances(model, verdict.trace)
        found.append(entry)
    return found
