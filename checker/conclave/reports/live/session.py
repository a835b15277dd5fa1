"""What the live page asks and is told: runs, what can happen next, and where something is to be found."""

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
"""A run of more steps is too long to show."""
_GLANCE = 0.4
"""Seconds for the question that nobody asked: how far the next election is."""
_PATIENCE = 20.0
"""Seconds for a search that somebody waits for."""


class Session:
    """One model being explored. Requests may come at once; they are answered one after another.

    properties: those of states, which one may search for. check: runs the checker, on a model of its own,
    and returns what it found, whose counterexamples one may jump into; None for no such thing.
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
        self._properties = {one.name: one for one in properties}
        self.predicates = {**{one.name: one.function for one in properties}, **_views(model)}
        self._answers: dict[str, Callable[[Mapping[str, Any]], dict[str, Any]]] = {
            "start": self.start,
            "run": self.run,
            "next": self.next,
            "search": self.search,
            "check": self.check,
        }

    @property
    def questions(self) -> Collection[str]:
        """What may be asked."""
        return self._answers.keys()

    def answer(self, question: str, asked: Mapping[str, Any]) -> dict[str, Any]:
        """The answer to one of the ``questions``, ``{"problem": …}`` where there is none."""
        try:
            return self._answers[question](asked)
        except ConclaveError as problem:
            return {"problem": str(problem)}

    def start(self, asked: Mapping[str, Any]) -> dict[str, Any]:
        """The initial states, the predicates, and the cells of a state that one may search for."""
        with self._lock:
            table = StateTable(self._walk.model)
            return {
                "initial": self._walk.initial_words(),
                "predicates": list(self.predicates),
                "places": table.places(),
                "checks": self._check is not None,
            }

    def run(self, asked: Mapping[str, Any]) -> dict[str, Any]:
        """A run as a diagram and as data."""
        with self._lock:
            trace = self._trace(asked)
            flow = flow_of(trace)
            ending, room = self._ending(trace), asked.get("room")
            drawing = draw(flow, ending, ending.startswith("✗"), room=room if isinstance(room, int) else WIDE)
            return {"picture": f"{drawing.head}{drawing.body}", "data": trace_data(flow, is_whole=True)}

    def next(self, asked: Mapping[str, Any]) -> dict[str, Any]:
        """What can happen after a run, what is true there, and how far the next election is by a glance."""
        with self._lock:
            trace = self._trace(asked)
            if trace.fault is not None:
                return {"possible": [], "true": [], "violated": [], "election": None}
            state = trace.states[-1]
            return {
                "possible": [self._walk.as_data(one) for one in self._walk.possible(state)],
                "true": [name for name in self.predicates if self._is(name, True, state)],
                "violated": [name for name in self._properties if self._is(name, False, state)],
                "election": self._election(state, _GLANCE),
            }

    def search(self, asked: Mapping[str, Any]) -> dict[str, Any]:
        """The nearest state after a run in which something is so: an election, a predicate, the text of a cell."""
        with self._lock:
            trace = self._trace(asked)
            if trace.fault is not None:
                raise UsageError("nothing follows a model error")
            state = trace.states[-1]
            return _as_data(look(self._walk, state, self._wanted(asked, state), _PATIENCE))

    def check(self, asked: Mapping[str, Any]) -> dict[str, Any]:
        """The verdicts about the model, with the runs that one may jump into."""
        if self._check is None:
            raise UsageError("there is nothing to check here")
        with self._checking:
            if self._run is None:
                self._run = self._check()
        found = []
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
                found.append(entry)
        known = warnings_of(self.model)  # the page has these from the start; the compiler finds others
        return {"verdicts": found, "warnings": [_in_words(one) for one in self._run.warnings if one not in known]}

    def _trace(self, asked: Mapping[str, Any]) -> Trace:
        initial, steps = asked.get("initial", 0), asked.get("steps", [])
        if type(initial) is not int or not isinstance(steps, list) or not all(isinstance(s, str) for s in steps):
            raise UsageError("a run is the number of an initial state and a list of steps")
        if len(steps) > _MOST_STEPS:
            raise UsageError(f"a run of more than {_MOST_STEPS} steps is too long to show")
        return self._walk.trace(initial, steps)

    def _ending(self, trace: Trace) -> str:
        """What is written under the last step of a run."""
        if trace.fault is not None:
            return "✗ model error"
        violated = [name for name in self._properties if self._is(name, False, trace.states[-1])]
        return f"✗ {', '.join(violated)} violated here" if violated else loop_words(trace)

    def _is(self, name: str, value: bool, state: State) -> bool:
        """Whether a predicate has this value in a state; a property has none where it is not asked."""
        one = self._properties.get(name)
        is_asked = one is None or is_asked_in(self._walk, one, state)
        return is_asked and satisfies(self._walk, self.predicates[name], value)(state)

    def _election(self, state: State, seconds: float) -> dict[str, Any] | None:
        if not hasattr(type(self._walk.model), "is_leader"):
            return None
        return _as_data(look(self._walk, state, elected(self._walk, state), seconds))

    def _wanted(self, asked: Mapping[str, Any], state: State) -> Callable[[State], bool]:
        what = asked.get("what")
        if what == "election":
            return elected(self._walk, state)
        if what == "predicate":
            name = asked.get("name")
            if not isinstance(name, str) or name not in self.predicates:
                raise UsageError(f"there is no predicate {name}")
            return lambda after: self._is(name, bool(asked.get("value", True)), after)
        if what == "cell":
            table, place, text = StateTable(self._walk.model), asked.get("place"), asked.get("text")
            if type(place) is not int or not isinstance(text, str) or not 0 <= place < len(table.places()):
                raise UsageError("say which variable is to hold what")
            return lambda after: table.cells(after)[place] == text
        raise UsageError("say what to search for: an election, a predicate, or what a variable is to hold")


def _as_data(found: Found) -> dict[str, Any]:
    return {"steps": found.steps, "looked": found.looked, "whole": found.whole, "depth": found.depth}


def _views(model: Model) -> dict[str, Predicate]:
    """What an election says of each node: ``node 1 leads``, ``node 1 is up``."""
    nodes = Trace(model, next(model.initial_states()), ()).nodes
    found: dict[str, Predicate] = {}
    for method, words in (("is_leader", "leads"), ("is_alive", "is up")):
        for node in nodes:
            if ask(Trace(model, model.dump(), ()), model.dump(), method, node) is not None:
                found[f"{short_node_name(model, node)} {words}"] = _view(method, node)
    return found


def _view(method: str, node: object) -> Predicate:
    return lambda model: getattr(model, method)(node)


def _in_words(warning: ModelWarning) -> str:
    place = f"{place_words(warning.position)}: " if warning.position else ""
    return printable(f"Warning: {place}{warning.words}")
