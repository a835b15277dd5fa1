"""Searches the neighbors of some configurations for violations, after the code of a model has changed.

A *neighbor* has one more fault, a crash with a restart, or one node more or less. The searches share a budget of
work, so every machine gets equally far. The old version is asked only about what the new one violates.
``conclave diff`` (``pairs.py``) and ``conclave check --record`` (``offers.py``) both use this.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from itertools import chain, zip_longest
from typing import Any

from conclave.base import budgets
from conclave.base.deadline import Deadline, GaveUp, interruptible, reraising_ctrl_c
from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.base.work import Allowance, recording_backstops, spending
from conclave.checking.run_engine import run_engine
from conclave.hints.faults.faults import faults_of
from conclave.language.faults.skew import SKEW
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.parameters import START_WITHIN
from conclave.loading.versions.old_tree import ModelVersion
from conclave.regression.comparing.beyond_horizon import with_runs_of
from conclave.regression.comparing.suite_request import as_configured, unrestricted
from conclave.regression.suites.missed_violations import FAILURES
from conclave.regression.suites.suite import Configuration
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Run, Verdict

Parameters = Sequence[str] | Mapping[str, Any]
"""As on the command line, or as in a suite."""

_AMOUNTS_OF_TIME = ("drift", SKEW, START_WITHIN)
_FEWEST_NODES = 2
_MAX_LISTED = 7
_PURPOSE = "the search of a further configuration"


@dataclass(frozen=True)
class Origin:
    """A configuration whose neighbors are searched. ``model`` is the new version with these parameters."""

    model: Model
    parameters: Parameters
    configuration: Configuration | None = None
    added: Sequence[str] = ()


@dataclass(frozen=True)
class Neighbor:
    origin: Origin
    counts: Mapping[str, int]
    """The parameters in which it differs from its origin."""

    @property
    def assignments(self) -> list[str]:
        return [f"{name}={count}" for name, count in self.counts.items()]

    def __str__(self) -> str:
        shown = {**shown_parameters(self.origin.model), **self.counts}
        return " ".join(f"{name}={value}" for name, value in shown.items())


@dataclass(frozen=True)
class NeighborResult:
    """The results in one neighbor.

    new: None if the budget has ended before a search, or if the model cannot be compiled with these parameters.
    old: None unless the new version fails, and there is an old one that has such a configuration.
    is_late: whether the clock has ended a search before its work was spent, so that another machine may get further.
    """

    neighbor: Neighbor
    new: Run | None
    old: Run | None = None
    is_late: bool = False

    @property
    def is_decided(self) -> bool:
        return self.new is not None and all(verdict.is_final for verdict in self.new.verdicts)

    @property
    def violated(self) -> list[str]:
        return _failures(self.new)

    @property
    def unshared(self) -> list[str]:
        """The violations that the old version is not known to have."""
        return [name for name in self.violated if name not in _failures(self.old)]


def describe_searches(findings: Sequence[NeighborResult]) -> list[str]:
    """Say how far the neighbors without a new violation were searched."""
    quiet = [one for one in findings if not one.unshared]
    groups = {
        "no new violation with": [one for one in quiet if one.is_decided],
        "not decided, with no new violation so far:": [
            one for one in quiet if one.new is not None and not one.is_decided
        ],
        "not searched:": [one for one in quiet if one.new is None],
    }
    return [f"{words} {_listed(group)}" for words, group in groups.items() if group]


def _listed(findings: Sequence[NeighborResult]) -> str:
    names = [str(one.neighbor) for one in findings]
    if len(names) > _MAX_LISTED + 1:
        names[_MAX_LISTED:] = [f"and {len(names) - _MAX_LISTED} more"]
    return "; ".join(names)


def counts_of(model: Model) -> dict[str, int]:
    """Return the number of nodes and the budgets of faults, as far as the model has them and they are numbers."""
    faults = (fault for fault in faults_of(type(model)) if fault.values.keys().isdisjoint(_AMOUNTS_OF_TIME))
    names = ["n", *(name for fault in faults for name, value in fault.values.items() if type(value) is int)]
    declared = model.declared_parameters
    texts = {name: declared[name].show(model.parameters[name]) for name in names if name in model.parameters}
    return {name: int(text) for name, text in texts.items() if text.isdigit()}


def neighbors_of(
    origins: Sequence[Origin], known: Sequence[Model], fixed: Collection[str] = (), with_new_faults: bool = False
) -> list[Neighbor]:
    """Return each neighbor once, unless it is ``known`` or changes a ``fixed`` parameter. The origins take turns.

    with_new_faults: whether the last ones add a kind of fault that no origin has, and that the model need not survive.
    """
    seen = [dict(model.parameters) for model in known]
    counted = [(origin, counts_of(origin.model)) for origin in origins]
    used = {name for _, counts in counted for name, count in counts.items() if count}
    rounds = [_combined_faults, _more_of_the_same, *([_new_faults] if with_new_faults else [])]
    neighbors = []
    for steps in rounds:
        turns = zip_longest(*([Neighbor(one, step) for step in steps(counts, used)] for one, counts in counted))
        for neighbor in filter(None, chain.from_iterable(turns)):
            parameters = {**neighbor.origin.model.parameters, **neighbor.counts}
            if parameters not in seen and neighbor.counts.keys().isdisjoint(fixed):
                seen.append(parameters)
                neighbors.append(neighbor)
    return neighbors


# Each of these yields the parameters that lead to some neighbors. ``used`` has the faults of all origins.


def _combined_faults(counts: Mapping[str, int], used: Collection[str]) -> Iterator[dict[str, int]]:
    """Add a fault of another origin. These come first, since the model is meant to survive each of them."""
    yield from ({name: 1} for name in _other_faults(counts) if name in used and not counts[name])
    if "restarts" in used and counts.get("crashes") == 0:
        yield {"crashes": 1, "restarts": 1}


def _more_of_the_same(counts: Mapping[str, int], used: Collection[str]) -> Iterator[dict[str, int]]:
    """No step lets all nodes crash permanently. If any origin has a crash, only such origins get a restart."""
    nodes = counts.get("n")
    crashes = counts.get("crashes", 0)
    restarts = counts.get("restarts", 0)
    if nodes is not None:
        yield {"n": nodes + 1}
        if nodes > _FEWEST_NODES:
            yield {"n": nodes - 1} | ({"crashes": crashes - 1} if crashes - restarts == nodes - 1 else {})
    if "crashes" in counts and "restarts" in counts and (crashes or "crashes" not in used):
        yield {"crashes": max(crashes, 1), "restarts": min(restarts + 1, max(crashes, 1))}

    others = [name for name in _other_faults(counts) if counts[name]]
    if "crashes" in counts:
        for more in (1,) if crashes or others else (1, 2):
            if nodes is None or crashes + more - restarts < nodes:
                yield {"crashes": crashes + more}
    yield from ({name: counts[name] + 1} for name in others)


def _new_faults(counts: Mapping[str, int], used: Collection[str]) -> Iterator[dict[str, int]]:
    return ({name: 1} for name in _other_faults(counts) if name not in used)


def _other_faults(counts: Mapping[str, int]) -> list[str]:
    return [name for name in counts if name not in ("n", "crashes", "restarts")]


class WorkLimit:
    """Limits blocks by their work, and by the user's ``seconds`` for each. ``is_late``: the clock has ended one."""

    def __init__(self, seconds: float | None) -> None:
        self._seconds = seconds
        self.is_late = False

    @contextmanager
    def spending(self, work: float) -> Iterator[Deadline]:
        clock = Deadline(self._seconds)
        with recording_backstops() as overdue:
            try:
                with spending(Allowance(work, _PURPOSE), self._seconds) as deadline:
                    yield deadline
            finally:
                self.is_late |= clock.is_over or bool(overdue)


@dataclass(frozen=True)
class Side:
    """A version, with the parameters that it alone has."""

    version: ModelVersion
    settings: Sequence[str] = ()


class NeighborSearch:
    """``work`` is for all searches of the new version, and ``seconds`` is the user's time limit for each."""

    def __init__(
        self, old: Side | None, new: Side, work: float, memory: int | None, seconds: float | None = None
    ) -> None:
        self._old = old
        self._new = new
        self._memory = memory
        self._seconds = seconds
        self._allowance = Allowance(work, _PURPOSE)

    def findings(self, neighbors: Sequence[Neighbor]) -> Iterator[NeighborResult]:
        """Leave out the neighbors that the new version refuses."""
        for neighbor in neighbors:
            with reraising_ctrl_c():
                finding = self._finding(neighbor)
            if finding is not None:
                yield finding

    def _finding(self, neighbor: Neighbor) -> NeighborResult | None:
        limit = WorkLimit(self._seconds)
        new = None
        try:
            if not self._allowance.is_spent():
                with suppress(GaveUp, ModelMistake), spending(self._allowance):
                    new = self._search(self._new, neighbor, (), limit, budgets.NEIGHBOR_WORK)
        except UsageError:
            return None
        old = None if new is None else self._in_old_version(neighbor, new)
        return NeighborResult(neighbor, new, old, limit.is_late or self._allowance.is_overdue())

    def _in_old_version(self, neighbor: Neighbor, new: Run) -> Run | None:
        violated = _failures(new)
        if self._old is None or not violated:
            return None
        with suppress(GaveUp, ConclaveError):
            old = self._search(self._old, neighbor, violated, WorkLimit(self._seconds), budgets.OLD_NEIGHBOR_WORK)
            return with_runs_of(new, self._new.version.entered, old, self._old.version.entered)
        return None

    def _search(self, side: Side, neighbor: Neighbor, names: Sequence[str], limit: WorkLimit, work: float) -> Run:
        """Explore the states, and take random runs if they are too many. ``names`` is empty for all properties."""
        origin = neighbor.origin
        config = origin.configuration and unrestricted(origin.configuration, origin.configuration.only)
        with limit.spending(work) as deadline:
            with interruptible(deadline):  # binding actors executes their code
                settings = [*origin.added, *neighbor.assignments, *side.settings]
                model = side.version.instantiate(origin.parameters, latest(settings))
            with side.version.entered():
                request = Request(model, side.version.name, (), self._memory, deadline, threads=1, widening_seconds=0)
                request = as_configured(request, config)
                if names:
                    asked = [name for name in names if name in request.selection.names]
                    request = request.for_properties(asked or [NO_MODEL_ERROR.name])
                result = _checked(request, EXPLORER)

        undecided = [verdict.property for verdict in result.verdicts if not verdict.is_final]
        if not undecided or (_failures(result) and not names):
            return result
        with limit.spending(work / 2) as deadline, side.version.entered():
            runs = request.about(Rebinder.of(model).fresh()).until(deadline).for_properties(undecided)
            with suppress(GaveUp, ConclaveError):
                sample = _checked(runs.with_options({"runs": budgets.SAMPLED_RUNS}), SIMULATE)
                found = {verdict.property: verdict for verdict in sample.verdicts if _has_failed(verdict)}
                result = replace(result, verdicts=tuple(found.get(v.property, v) for v in result.verdicts))
        return result


def latest(assignments: Sequence[str]) -> list[str]:
    """Keep the last assignment to each parameter."""
    return list({assignment.partition("=")[0]: assignment for assignment in assignments}.values())


def _checked(request: Request, engine: str) -> Run:
    result = run_engine(request, engine)
    if result.interrupted:
        raise KeyboardInterrupt
    return result


def _has_failed(verdict: Verdict) -> bool:
    return verdict.outcome in FAILURES


def _failures(result: Run | None) -> list[str]:
    return [] if result is None else [verdict.property for verdict in result.verdicts if _has_failed(verdict)]
