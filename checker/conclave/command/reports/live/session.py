"""The request handlers of the interactive explorer: traces, enabled steps, searches and verdicts.

The page owns the run. A request about it sends the number of an initial state and the names of all steps, and
``ExplorerSession`` replays them with ``simulator.py``. So the server keeps no position, and a URL is enough to restore
a run. Each name in ``endpoints`` is a method from JSON to JSON that validates its input. ``standalone/answers.js``
implements the same requests in the browser.
"""

import threading
from collections.abc import Callable, Mapping, Sequence
from operator import methodcaller
from typing import Any

from conclave.base.errors import ConclaveError, UsageError
from conclave.command.reports.evidence import trace_caption
from conclave.command.reports.flow import message_flow, query_view
from conclave.command.reports.live.simulator import StepSimulator, look_ahead, new_leader_goal
from conclave.command.reports.sequence.layout import DESKTOP_WIDTH
from conclave.command.reports.sequence.svg import draw_sequence
from conclave.command.reports.state_table import StateTable
from conclave.command.reports.timeline.page import timeline_data, timeline_table
from conclave.command.reports.trace_data import trace_data
from conclave.explaining.run_ending import describe_loop
from conclave.language.diagnostics.warnings import ModelWarning, warnings_of
from conclave.language.model import Model, State
from conclave.language.properties import Property, is_checked_if_enabled
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_position, printable, short_node_name

Predicate = Callable[[Any], Any]

_MAX_TRACE_STEPS = 400
_HINT_SECONDS = 0.4
"""Time limit of the automatic search for the next election."""
_SEARCH_SECONDS = 20.0
"""Time limit of a search that the user starts."""


class ExplorerSession:
    """The exploration of one model. Concurrent requests are serialized.

    properties: the state properties that the user can search for.
    check: runs the checker on a separate instance of the model, to provide counterexamples that the user can load.
    """

    def __init__(
        self, model: Model, properties: Sequence[Property] = (), check: Callable[[], Run] | None = None
    ) -> None:
        self.model = model
        self._simulator = StepSimulator(model)

        # A check has a lock of its own, so that the user can go on stepping while it runs.
        self._lock = threading.Lock()
        self._check_lock = threading.Lock()
        self._check = check
        self._result: Run | None = None

        self._properties = {prop.name: prop for prop in properties}
        self.predicates = {**{prop.name: prop.function for prop in properties}, **_node_predicates(model)}
        self.endpoints = {one.__name__: one for one in (self.start, self.run, self.next, self.search, self.check)}

    def handle(self, endpoint: str, request: Mapping[str, Any]) -> dict[str, Any]:
        """Dispatch a request. A ``ConclaveError`` becomes the response ``{"problem": message}``."""
        with Replayer.of(self.model).speculation():
            try:
                return self.endpoints[endpoint](request)
            except ConclaveError as problem:
                return {"problem": str(problem)}
        return {"problem": "from here on, the program needs a finer clock than this page has; use conclave run"}

    def start(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the initial states, and the predicates and cells that can be searched for."""
        with self._lock:
            return {
                "initial": self._simulator.describe_initial_states(),
                "predicates": list(self.predicates),
                "places": [] if Traits.of(self.model).has_timeline else StateTable(self.model).paths(),
                "checks": self._check is not None,
            }

    def run(self, request: Mapping[str, Any]) -> dict[str, Any]:
        with self._lock:
            trace = self._trace(request)
            caption = self._caption(trace)
            if timeline := Narrator.of(self.model).stepwise_timeline(trace):
                return {"timeline": timeline_table(timeline, caption), "data": timeline_data(timeline)}

            flow = message_flow(trace)
            width = request.get("room")
            max_width = width if isinstance(width, int) else DESKTOP_WIDTH
            drawing = draw_sequence(flow, caption, max_width=max_width)
            return {"picture": f"{drawing.head}{drawing.body}", "data": trace_data(flow, is_whole=True)}

    def next(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the enabled steps and predicate values at the end of a trace, and the path to the next election."""
        with self._lock:
            trace = self._trace(request)
            if trace.fault is not None:
                return {"possible": [], "true": [], "violated": [], "election": None}
            state = trace.states[-1]

            election = None
            if hasattr(type(self.model), "is_leader"):
                with Replayer.of(self.model).speculation():
                    election = self._look_ahead(state, new_leader_goal(self._simulator, state), _HINT_SECONDS)
            return {
                "possible": self._simulator.next_steps_json(trace),
                "true": [name for name in self.predicates if self._has_value(name, True, state)],
                "violated": [name for name in self._properties if self._has_value(name, False, state)],
                "election": election,
            }

    def search(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Find the nearest state after a trace with a new leader, a given predicate value or a given cell value."""
        with self._lock:
            trace = self._trace(request)
            if trace.fault is not None:
                raise UsageError("nothing follows a model error")
            state = trace.states[-1]
            return self._look_ahead(state, self._parse_goal(request, state), _SEARCH_SECONDS)

    def check(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the model's verdicts and their traces, running the checker on the first call."""
        if self._check is None:
            raise UsageError("there is nothing to check here")

        with self._check_lock:
            if self._result is None:
                self._result = self._check()
        with self._lock:
            entries = [self._simulator.verdict_json(verdict) for verdict in self._result.verdicts]
            for entry, verdict in zip(entries, self._result.verdicts, strict=True):
                if "steps" in entry:
                    entry["ending"] = printable(trace_caption(verdict))

        shown = warnings_of(self.model)  # The page already shows these; the compiler may add more.
        warnings = [_describe_warning(warning) for warning in self._result.warnings if warning not in shown]
        return {"verdicts": entries, "warnings": warnings}

    def _trace(self, request: Mapping[str, Any]) -> Trace:
        initial = request.get("initial", 0)
        steps = request.get("steps", [])
        if type(initial) is not int or not isinstance(steps, list) or not all(isinstance(s, str) for s in steps):
            raise UsageError("a run is the number of an initial state and a list of steps")
        if len(steps) > _MAX_TRACE_STEPS:
            raise UsageError(f"a run of more than {_MAX_TRACE_STEPS} steps is too long to show")
        return self._simulator.trace(initial, steps)

    def _caption(self, trace: Trace) -> str:
        if trace.fault is not None:
            return "✗ model error"
        violated = [name for name in self._properties if self._has_value(name, False, trace.states[-1])]
        if violated:
            return f"✗ {', '.join(violated)} violated here"
        if not Traits.of(self.model).has_timeline:
            return describe_loop(trace)
        if trace.loop_start in (None, len(trace)):
            return describe_loop(trace).capitalize()
        return "End of the loop: the loop repeats forever"

    def _has_value(self, name: str, value: bool, state: State) -> bool:
        """A property has no value outside its scope. Agreement, for example, applies only to quiescent states."""
        simulator = self._simulator
        prop = self._properties.get(name)
        applies = prop is None or all(is_checked_if_enabled(s.rule, prop.scope) for s in simulator.enabled_steps(state))
        return applies and simulator.has_value(self.predicates[name], value, state)

    def _look_ahead(self, state: State, is_goal: Callable[[State], bool], seconds: float) -> dict[str, Any]:
        result = look_ahead(self._simulator, state, is_goal, seconds)
        return {"steps": result.steps, "looked": result.explored, "whole": result.is_exhaustive, "depth": result.depth}

    def _parse_goal(self, request: Mapping[str, Any], state: State) -> Callable[[State], bool]:
        kind = request.get("what")
        if kind == "election":
            return new_leader_goal(self._simulator, state)

        if kind == "predicate":
            name = request.get("name")
            if not isinstance(name, str) or name not in self.predicates:
                raise UsageError(f"there is no predicate {name}")
            return lambda candidate: self._has_value(name, bool(request.get("value", True)), candidate)

        if kind == "cell":
            table = StateTable(self.model)
            cell = request.get("place")
            text = request.get("text")
            if type(cell) is not int or not isinstance(text, str) or not 0 <= cell < len(table.paths()):
                raise UsageError("say which variable is to hold what")
            return lambda candidate: table.cells(candidate)[cell] == text

        raise UsageError("say what to search for: an election, a predicate, or what a variable is to hold")


def _node_predicates(model: Model) -> dict[str, Predicate]:
    """Return the predicates ``node 1 leads`` and ``node 1 is up`` for each node, if the model defines them."""
    trace = Trace(model, model.dump(), ())
    return {
        f"{short_node_name(model, node)} {phrase}": methodcaller(method, node)
        for method, phrase in (("is_leader", "leads"), ("is_alive", "is up"))
        for node in trace.nodes
        if query_view(trace, trace.initial, method, node) is not None
    }


def _describe_warning(warning: ModelWarning) -> str:
    location = f"{format_position(warning.position)}: " if warning.position else ""
    return printable(f"Warning: {location}{warning.words}")
