"""What becomes of mutants: which configuration and which property tells them from the original, if any does."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future, ProcessPoolExecutor, wait
from contextlib import contextmanager
from dataclasses import dataclass, replace
from enum import Enum
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, Any, TypeVar

import numpy as np

from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, GaveUp, NoProcessor, time_limit, uninterrupted
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.sent_files import here
from conclave.checking.ask import ask
from conclave.checking.comparing.difference import BehaviorDifference, difference
from conclave.checking.comparing.mutants import Mutant
from conclave.checking.comparing.observations import words_of
from conclave.checking.find_model import files_read, find_model
from conclave.checking.sizing import fitted
from conclave.checking.suites.check_suites import processes_for
from conclave.checking.suites.compare import compare, dead_rules
from conclave.checking.suites.suite import Configuration
from conclave.language.model import Model
from conclave.language.parameter_words import bind, parameters_of_table
from conclave.liveness.run_graph import RunGraph
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run
from conclave.search.exploration import explore

if TYPE_CHECKING:
    from conclave.base.machines import Machines

T = TypeVar("T")

ENVIRONMENTS: tuple[Mapping[str, Any], ...] = (
    {"crashes": 1},
    {"crashes": 1, "restarts": 1},
    {"losses": 1},
    {"duplicates": 1},
    {"wrong_suspicions": 1},
    {"order": "any"},
    {"partitions": 1},
    {"broken_links": 1},
)
"""What a suite may have forgotten."""


MEMORY = 1 << 27
"""Bytes for a search, enough for a million states: a mistake may make endlessly many."""


class End(Enum):
    """What became of a mutant."""

    CAUGHT = "caught by a property"
    NOTICED = "noticed by what is recorded alone"
    SURVIVED = "survived"
    SAME = "does the same"
    NO_MODEL = "is no model"
    LEFT_OUT = "left out"


@dataclass(frozen=True)
class MutantFate:
    """What became of a mutant, in which configuration, and what told it from the original there, in words."""

    mutant: Mutant
    end: End
    configuration: str = ""
    why: str = ""
    is_forgotten: bool = False
    """Whether no suite has that configuration, but a property is violated there."""


@dataclass(frozen=True)
class Trial:
    """A configuration to try mutants in. fingerprint: of the original there. is_new: no suite has it."""

    configuration: Configuration
    fingerprint: str
    is_new: bool = False


def fates(
    name: str,
    mutants: Sequence[Mutant],
    configurations: Sequence[Configuration],
    parameters: Mapping[str, Any],
    seconds: float | None,
    cluster: str = "",
) -> Iterator[MutantFate]:
    """What becomes of each mutant of a model, as it turns out, in an order that leaves no part for the end.

    parameters: of the only configuration, if there is no suite. cluster: the address of one whose machines do the
    work, in place of this one. Raises ``UsageError`` where the model itself is not as its suite expects.
    """
    until = None if seconds is None else time.time() + seconds
    forgotten = [
        environment
        for environment in ENVIRONMENTS
        if environment.keys() <= find_model(name).declared_parameters.keys()
        and not any(
            all(one.get(key) for key in environment)
            for one in (parameters, *(one.parameters for one in configurations))
        )
        and _can_be(name, {**parameters, **environment})
    ]
    with _workers(cluster, seconds) as pool:  # this process compiles nothing: it could not be copied while it does
        with uninterrupted():
            known = [pool.submit(expected, one) for one in configurations]
            known = known or [pool.submit(as_it_is, name, parameters, False)]
            new = [pool.submit(as_it_is, name, {**parameters, **environment}, True) for environment in forgotten]
        among = [_result(one) for one in known]
        among += [trial for one in new if (trial := _result(one)).fingerprint]  # all is known of the original there
        futures = [
            pool.submit(fate_of, mutant, name, among, until) for mutant in Random(0).sample(mutants, len(mutants))
        ]
        for future in futures:
            yield _result(future)


def _can_be(name: str, parameters: Mapping[str, Any]) -> bool:
    """Whether a model takes these parameters: it refuses faults that have no effect on it."""
    model = find_model(name)
    try:
        bind(model, parameters_of_table(model, parameters))
    except UsageError:
        return False
    return True


@contextmanager
def _workers(cluster: str, seconds: float | None) -> Iterator[ProcessPoolExecutor | Machines]:
    """What work is submitted to."""
    from conclave.base.machines import machines

    try:
        with machines(cluster, files_read(), Deadline(seconds)) if cluster else processes_for(usable_cores()) as pool:
            yield pool
    except NoProcessor as late:
        raise UsageError(f"{late}; give more with --seconds, or leave --cluster out") from None


def _result(future: Future[T]) -> T:
    while not future.done():  # so that Ctrl-C is heard
        wait([future], timeout=0.5)
    return future.result()


def expected(configuration: Configuration) -> Trial:
    """A configuration of a suite; raises ``UsageError`` where the original is not as the suite expects."""
    model, asked = find_model(configuration.model), replace(configuration, bounds=None)
    checked = compare(asked, ask(_request(model, asked)))
    if not checked.as_expected:
        place = f"{configuration.suite.name}: {configuration.name}"
        raise UsageError(
            f"{place}: {checked.differences[0]}; fix this first: mutants are detected by "
            "comparing with the expected results"
        )
    return Trial(asked, fingerprint(_request(model, asked)))


def as_it_is(name: str, parameters: Mapping[str, Any], is_new: bool) -> Trial:
    """A configuration that no suite has: what the original does there is what is expected."""
    model = find_model(name)
    title = " ".join(f"{key}={value}" for key, value in parameters.items()) or "with its defaults"
    blank = Configuration(Path(name), 0, name, title, dict(parameters), {}, {}, (), False, {}, {})
    run = ask(_request(model, blank))
    if not is_new and any(verdict.outcome is Outcome.MODEL_ERROR for verdict in run.verdicts):
        raise UsageError(f"{run.title} has a model error: fix this first")
    found = replace(
        blank,
        expect={verdict.property: verdict.outcome for verdict in run.verdicts},
        never=tuple(dead_rules(run)),
        vacuous=tuple(verdict.property for verdict in run.verdicts if verdict.vacuous),
    )
    return Trial(found, fingerprint(_request(model, blank)), is_new)


def fate_of(mutant: Mutant, name: str, among: Sequence[Trial], until: float | None) -> MutantFate:
    """What becomes of a mutant of a model. until: when the time is up, as ``time.time`` has it."""
    deadline = Deadline(None if until is None else max(0.0, until - time.time()))
    if deadline.left == 0:
        return MutantFate(mutant, End.LEFT_OUT)
    try:
        model = replace(mutant, file=here(mutant.file)).load()
    except Exception:  # whatever a mistake may lead to while a file is loaded
        return MutantFate(mutant, End.NO_MODEL)
    try:
        with time_limit(deadline):
            return _fate(mutant, model, find_model(name), among, deadline)
    except GaveUp:
        return MutantFate(mutant, End.LEFT_OUT)
    except (ModelMistake, UsageError):
        return MutantFate(mutant, End.NO_MODEL)


def _fate(
    mutant: Mutant, model: type[Model], original: type[Model], among: Sequence[Trial], deadline: Deadline
) -> MutantFate:
    different, noticed = [], False
    for one in among:
        if one.fingerprint and fingerprint(_request(model, one.configuration, deadline)) == one.fingerprint:
            continue
        different.append(one.configuration)
        run = ask(_request(model, one.configuration, deadline))
        deadline.check_time()
        wrong, is_another_size = _told_by(one.configuration, run)
        if wrong:
            end = End.CAUGHT if not one.is_new else End.NOTICED if noticed else End.SURVIVED
            return MutantFate(mutant, end, one.configuration.name, wrong, one.is_new)
        noticed |= is_another_size and not one.is_new
    for configuration in different:
        found = difference(_request(original, configuration, deadline), _request(model, configuration, deadline))
        deadline.check_time()
        if not found.is_none:
            return MutantFate(mutant, End.NOTICED if noticed else End.SURVIVED, configuration.name, _words(found))
    return MutantFate(mutant, End.SAME)


def _told_by(configuration: Configuration, run: Run) -> tuple[str, bool]:
    """What a property says against a run, if any does; and whether anything else is not as it was recorded."""
    known = {verdict.property for verdict in run.verdicts if verdict.outcome is not Outcome.UNKNOWN}
    differences = compare(configuration, run).differences
    return next((str(one) for one in differences if one.what in known), ""), bool(differences)


def _words(found: BehaviorDifference) -> str:
    """What one version can do and the other cannot, in a line."""
    if found.unknown:
        return found.unknown
    parting, who = (found.only_new, "only with it") if found.only_new else (found.only_old, "only without it")
    assert parting is not None
    when = f"in step {len(parting.trace)}" if len(parting.trace) else "at first"
    return f"{who}, {when}: {parting.last}"


def _request(model: type[Model], configuration: Configuration, deadline: Deadline | None = None) -> Request:
    bound = fitted(bind(model, parameters_of_table(model, configuration.parameters)))
    return Request(
        bound, configuration.model, memory=MEMORY, threads=1, deadline=deadline or Deadline(), has_company=True
    )


def fingerprint(request: Request) -> str:
    """A digest of all states and steps, in the order in which they are found; empty if there are more than fit."""
    try:
        exploration = explore(request)
        if not exploration.is_complete:
            return ""
        graph = RunGraph(exploration).graph
    except MemoryError:
        return ""
    places = exploration.native.layout.places
    found = hashlib.sha256(repr((exploration.system.constants, [(k, places[k].fields) for k in places])).encode())
    for part in (words_of(exploration), graph.offsets, graph.targets, graph.labels, graph.initial):
        found.update(np.ascontiguousarray(part).tobytes())
    return found.hexdigest()
