"""The request handlers of the interactive explorer: traces, enabled steps, searches and verdicts."""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from conclave.base.errors import ConclaveError, UsageError
from conclave.language.model import Model, State
from conclave.language.properties import Property
from conclave.language.warnings import ModelWarning, warnings_of
from conclave.reports.evidence import ending
from conclave.reports.flow import ask, flow_of
from conclave.reports.live.look import Found, elected, is_asked_in, look, satisfies
from conclave.reports.live.walk import Walk
from conclave.reports.sequence.layout import WIDE
from conclave.reports.sequence.svg import draw
from conclave.reports.state_table import StateTable
from conclave.reports.trace_data import trace_data
from conclave.runs.real_numbers import names_with_distances
from conclave.runs.trace import Trace
from conclave.runs.verdict import Run
from conclave.runs.words import loop_words, place_words, printable, short_node_name

Predicate = Callable[[Any], Any]

_MOST_STEPS = 400
_GLANCE = 0.4
"""Time limit of the automatic search for the next election."""
_PATIENCE = 20.0
"""Time limit of a search that the user starts."""


class Session:
    """The exploration of one model. Concurrent requests are serialized.

    properties: the state properties that the user can search for.
    check: runs the checker on a separate instance of the model, to provide counterexamples that the user can load.
    """

    def __init__(
        self,
        model: Model,
        properties: Sequence[Property] = (),
        check: Callable[[], Run] | None = None,
    ) -> None:
        self.model = model
        self._walk = Walk(model)
        self._lock = threading.Lock()
        self._checking = threading.Lock()
        self._check = check
        self._run: Run | None = None
        self._properties = {prop.name: prop for prop in properties}
        self.predicates = {**{prop.name: prop.function for prop in properties}, **_views(model)}
        self._answers: dict[str, Callable[[Mapping[str, Any]], dict[str, Any]]] = {
            "start": self.start,
            "run": self.run,
            "next": self.next,
            "search": self.search,
            "check": self.check,
        }

    @property
    def questions(self) -> Collection[str]:
        return self._answers.keys()

    def answer(self, endpoint: str, request: Mapping[str, Any]) -> dict[str, Any]:
        """Dispatch a request. A ``ConclaveError`` becomes the response ``{"problem": message}``."""
        try:
            return self._answers[endpoint](request)
        except ConclaveError as problem:
            return {"problem": str(problem)}

    def start(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the initial states, and the predicates and cells that can be searched for."""
        with self._lock:
            table = StateTable(self._walk.model)
            return {
                "initial": self._walk.initial_words(),
                "predicates": list(self.predicates),
                "places": table.places(),
                "checks": self._check is not None,
            }

    def run(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the diagram and player data of a trace."""
        with self._lock:
            trace = self._trace(request)
            flow = flow_of(trace)
            caption, width = self._ending(trace), request.get("room")
            drawing = draw(flow, caption, caption.startswith("✗"), room=width if isinstance(width, int) else WIDE)
            return {"picture": f"{drawing.head}{drawing.body}", "data": trace_data(flow, is_whole=True)}

    def next(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the enabled steps and predicate values at the end of a trace, and the path to the next election."""
        with self._lock:
            trace = self._trace(request)
            if trace.fault is not None:
                return {"possible": [], "true": [], "violated": [], "election": None}
            state = trace.states[-1]
            return {
                "possible": [self._walk.as_data(enabled) for enabled in self._walk.possible(state)],
                "true": [name for name in self.predicates if self._is(name, True, state)],
                "violated": [name for name in self._properties if self._is(name, False, state)],
                "election": self._election(state, _GLANCE),
            }

    def search(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Find the nearest state after a trace with a new leader, a given predicate value or a given cell value."""
        with self._lock:
            trace = self._trace(request)
            if trace.fault is not None:
                raise UsageError("nothing follows a model error")
            state = trace.states[-1]
            return _as_data(look(self._walk, state, self._wanted(request, state), _PATIENCE))

    def check(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Return the model's verdicts and their traces, running the checker on the first call."""
        if self._check is None:
            raise UsageError("there is nothing to check here")
        with self._checking:
            if self._run is None:
                self._run = self._check()
        entries = []
        with self._lock:
            for verdict in self._run.verdicts:
                entry: dict[str, Any] = {
                    "property": printable(verdict.property),
                    "outcome": verdict.outcome.value,
                    "reason": printable(f"vacuously: {verdict.vacuous}" if verdict.vacuous else verdict.reason),
                }
                if verdict.trace is not None and verdict.trace.initial in self._walk.initial:
                    entry["initial"] = self._walk.number_of(verdict.trace.initial)
                    entry["steps"] = names_with_distances(self._walk.model, verdict.trace)
                    entry["ending"] = printable(ending(verdict))
                entries.append(entry)
        shown = warnings_of(self.model)  # The page already shows these; the compiler may add more.
        return {"verdicts": entries, "warnings": [_in_words(w) for w in self._run.warnings if w not in shown]}

    def _trace(self, request: Mapping[str, Any]) -> Trace:
        initial, steps = request.get("initial", 0), request.get("steps", [])
        if type(initial) is not int or not isinstance(steps, list) or not all(isinstance(s, str) for s in steps):
            raise UsageError("a run is the number of an initial state and a list of steps")
        if len(steps) > _MOST_STEPS:
            raise UsageError(f"a run of more than {_MOST_STEPS} steps is too long to show")
        return self._walk.trace(initial, steps)

    def _ending(self, trace: Trace) -> str:
        if trace.fault is not None:
            return "✗ model error"
        violated = [name for name in self._properties if self._is(name, False, trace.states[-1])]
        return f"✗ {', '.join(violated)} violated here" if violated else loop_words(trace)

    def _is(self, name: str, value: bool, state: State) -> bool:
        """Return whether a predicate has this value in a state. A property has no value outside its scope."""
        prop = self._properties.get(name)
        applies = prop is None or is_asked_in(self._walk, prop, state)
        return applies and satisfies(self._walk, self.predicates[name], value)(state)

    def _election(self, state: State, seconds: float) -> dict[str, Any] | None:
        if not hasattr(type(self._walk.model), "is_leader"):
            return None
        return _as_data(look(self._walk, state, elected(self._walk, state), seconds))

    def _wanted(self, request: Mapping[str, Any], state: State) -> Callable[[State], bool]:
        kind = request.get("what")
        if kind == "election":
            return elected(self._walk, state)
        if kind == "predicate":
            name = request.get("name")
            if not isinstance(name, str) or name not in self.predicates:
                raise UsageError(f"there is no predicate {name}")
            return lambda candidate: self._is(name, bool(request.get("value", True)), candidate)
        if kind == "cell":
            table, cell, text = StateTable(self._walk.model), request.get("place"), request.get("text")
            if type(cell) is not int or not isinstance(text, str) or not 0 <= cell < len(table.places()):
                raise UsageError("say which variable is to hold what")
            return lambda candidate: table.cells(candidate)[cell] == text
        raise UsageError("say what to search for: an election, a predicate, or what a variable is to hold")


def _as_data(result: Found) -> dict[str, Any]:
    return {"steps": result.steps, "looked": result.looked, "whole": result.whole, "depth": result.depth}


def _views(model: Model) -> dict[str, Predicate]:
    """Return the predicates ``node 1 leads`` and ``node 1 is up`` for each node, if the model defines them."""
    nodes = Trace(model, next(model.initial_states()), ()).nodes
    predicates: dict[str, Predicate] = {}
    for method, phrase in (("is_leader", "leads"), ("is_alive", "is up")):
        for node in nodes:
            if ask(Trace(model, model.dump(), ()), model.dump(), method, node) is not None:
                predicates[f"{short_node_name(model, node)} {phrase}"] = _view(method, node)
    return predicates


def _view(method: str, node: object) -> Predicate:
    return lambda model: getattr(model, method)(node)


def _in_words(warning: ModelWarning) -> str:
    location = f"{place_words(warning.position)}: " if warning.position else ""
    return printable(f"Warning: {location}{warning.words}")
