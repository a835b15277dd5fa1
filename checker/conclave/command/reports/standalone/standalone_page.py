"""Assembles the standalone page from the live page's client and a script that answers its requests locally."""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property, partial
from os import PathLike
from pathlib import Path
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.outputs import FileKind, write_output
from conclave.checking.dispatch import check_with_open_sizes
from conclave.command.reports.live.simulator import StepSimulator
from conclave.command.reports.markup import EMPTY, Markup, compressed_markup, element, resource
from conclave.command.reports.page import client_script, live_page
from conclave.command.reports.standalone.javascript import as_script, js_literal, packing_functions
from conclave.command.reports.standalone.model_data import ModelData
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters, title_of
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import budget_of
from conclave.language.timeouts.competition import present_timing
from conclave.language.timeouts.timing import TooManyTicks
from conclave.language.timers import refuse_instants
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.meter import WORK_PER_SECOND, Meter, metered
from conclave.semantics.compiler.size_limits import compile_limits
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.requests.questions import first_question
from conclave.semantics.results.election_properties import unclaimed_properties
from conclave.semantics.results.engine_names import LOGS
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.trace import Trace
from conclave.workers.memory_guard import within_memory

MAX_INSTANCES = 6000
"""A page with more rule instances would take a browser too long to load."""

_SCRIPTS = ("values.js", "search.js", "flow.js", "places.js", "layout.js", "diagram.js", "answers.js")
MAX_EMBEDDED_INSTANCES = 500
"""Models with more rule instances are not embedded: generating the page would take longer than most checks."""
_MAX_WORK_FOR_LOGS = WORK_PER_SECOND
"""No check has compiled a model that explains logs, and its sizes are meant for the interpreter."""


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
        write_output(Path(path), self.html, FileKind.PAGE)

    def _repr_html_(self) -> str:
        return str(element("iframe", srcdoc=self.html, title=self.title, style="width: 100%; height: 700px; border: 0"))


def standalone_page(
    name: str,
    model: Model,
    check: Callable[[], Run],
    limit: int | None = None,
    memory: int | None = None,
    work: int | None = None,
) -> StandalonePage:
    """Build the page of a model. Its steps are those of the first question.

    name: the name by which the user selected the model.
    check: gives the verdicts. For a state property without one, the page searches the states in the browser.
    limit: the maximum number of rule instances (default ``MAX_INSTANCES``). Exceeding it raises ``UsageError``.
    memory: the limit in bytes for compiling.
    work: the limit on the work of the compiler. Exceeding it raises ``UsageError``.
    """
    refuse_instants(model, "a page that explores", "use conclave explore without --output, or conclave run --report")
    unclaimed = unclaimed_properties(type(model))
    title = title_of(name, first_question(model))
    properties = [prop for prop in state_properties(model) if prop.name not in unclaimed]
    compile_system = partial(compile_model, properties=properties)
    with within_memory(memory or default_memory()):
        model = Checker.of(model).for_page([prop.name for prop in properties], check_with_open_sizes)
        limits = compile_limits(model, compile_system, None) if work is None else metered(Meter(work, _refuse))
        with limits:
            system = compile_system(model)

    limit = limit or MAX_INSTANCES
    if len(system.instances) > limit:
        raise UsageError(
            f"{title} has {len(system.instances)} different steps; a page can hold {limit}. Use fewer nodes, or "
            "explore the model without --output"
        )

    verdicts = check().verdicts
    shown = [v for v in verdicts if (v.property, v.outcome) != (NO_MODEL_ERROR.name, Outcome.HOLDS)]

    script = _model_script(ModelData(system, properties, title, shown))
    summary = " ".join((type(model).__doc__ or "").split("\n\n")[0].split())
    html = live_page(title, summary, script, warnings_of(model))
    return StandalonePage(title, html, (script, client_script()), system.model)


def _refuse() -> None:
    raise UsageError("the model takes too long to compile for a page")


def _model_script(data: ModelData) -> str:
    """Return the script that answers the page's requests. It also runs as a worker."""
    functions = as_script(data.printer, data.functions()) + packing_functions(data.system)
    machine, *answering = (resource(f"standalone/{file}") for file in ("machine.js", *_SCRIPTS))
    return "\n".join([machine, f"const about = {js_literal(data.data())};", functions, *answering])


@dataclass(frozen=True)
class EmbeddedExplorer:
    """A standalone page in the report of one result, with which a reader can branch off from any step of a trace.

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
        if self.page and self.page.model:
            return StepSimulator(self.page.model)
        return StepSimulator(self.run.model)

    def data(self, trace: Trace) -> dict[str, Any]:
        """Return the command and the steps that reproduce the trace in the page, for the report's script."""
        parameters = self.run.parameters
        if any(timing(trace.model) != timing(self.run.model) for timing in (budget_of, present_timing)):
            parameters = shown_parameters(trace.model)
        data: dict[str, Any] = {"command": command_line("explore", self.run.name, parameters)}
        if self.page is not None and (run := self._simulator.trace_json(trace)):
            data |= {"page": self.element_id, **run}
        return data


def embedded_explorer(run: Run, element_id: str = "explorer", embed_page: bool = True) -> EmbeddedExplorer | None:
    if not run.with_traces and run.example is None:
        return None
    if not Traits.of(run.model).is_explorable:
        return None

    if not Traits.of(run.model).has_compiled_steps and not run.is_complete:
        embed_page = False  # The page cannot call Python for steps that the search never took.
    if run.in_other_instances:
        embed_page = False  # The page has the steps of one number of nodes.
    if not embed_page:
        return EmbeddedExplorer(run, element_id, None)

    work = _MAX_WORK_FOR_LOGS if all(verdict.engine == LOGS for verdict in run.verdicts) else None
    try:
        page = standalone_page(run.name, run.model, lambda: run, MAX_EMBEDDED_INSTANCES, work=work)
    except ConclaveError, TooManyTicks:
        page = None  # A model that no page can hold still gets its report.
    return EmbeddedExplorer(run, element_id, page)


def explorer_scripts(*explorers: EmbeddedExplorer | None) -> list[str]:
    return [script for e in explorers if e is not None and e.page is not None for script in e.page.scripts]
