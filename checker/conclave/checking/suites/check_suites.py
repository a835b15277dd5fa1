"""Check suites: every configuration, in as many processes as there are cores, reported as they end."""

from __future__ import annotations

import multiprocessing
import os
import signal
import sys
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager
from dataclasses import dataclass, replace

from conclave.base.cores import usable_cores
from conclave.base.deadline import uninterrupted
from conclave.base.errors import ConclaveError, ModelMistake, Position, UsageError
from conclave.base.parent import end_with_parent
from conclave.base.sent_files import as_sent
from conclave.checking.ask import ask
from conclave.checking.engine import EXPLORER
from conclave.checking.find_model import files_read, find_model
from conclave.checking.suites.compare import Checked, compare, compare_opinions
from conclave.checking.suites.suite import UNTIL, Configuration
from conclave.checking.suites.worker_results import from_bytes, to_bytes
from conclave.language.links import NoEffect
from conclave.language.model import Model
from conclave.language.parameter_words import bind, parameters_of_table
from conclave.language.tables import has_tables
from conclave.language.warnings import ModelWarning, warn
from conclave.runs.choose import choose
from conclave.runs.request import Request

START = "fork" if sys.platform.startswith("linux") else "spawn"
"""How processes are started."""

_KILLED = "its process was killed, by the system if memory was short: give less with --memory"


@dataclass(frozen=True)
class Plan:
    """How configurations are to be checked.

    memory: bytes, for all searches at once; on a cluster for those on one machine, with 0 for most of what it has.
    properties: names, or none for all. engines: those that are asked besides the explorer, and the seconds that they
    may take for a configuration. cluster: the address of one whose machines do the work, in place of this machine.
    """

    memory: int
    properties: tuple[str, ...] = ()
    threads: int | None = 1
    engines: tuple[str, ...] = ()
    seconds: float = 0.0
    cluster: str = ""


def check_one(configuration: Configuration, plan: Plan) -> Checked:
    """Check one configuration and compare; mistakes of the author are part of the result."""
    try:
        request = Request(
            model_of(configuration),
            configuration.model,
            plan.properties,
            plan.memory,
            threads=plan.threads,
            options={
                "bounds": configuration.bounds is not None,
                "chances": configuration.chances is not None,
                "until": (configuration.chances or {}).get(UNTIL, ""),
                "exhaustive": True,
            },
            has_company=True,
        )
        run = ask(request if configuration.engine == EXPLORER else replace(request, options={}), configuration.engine)
        checked = compare(configuration, run, plan.properties)
        if not plan.engines or checked.interrupted:
            return checked
        from conclave.checking.suites.cross_check import opinions_on

        return compare_opinions(checked, *opinions_on(run, plan.engines, plan.seconds, plan.memory))
    except (UsageError, ModelMistake) as mistake:
        return Checked(configuration, None, (), str(mistake), position=getattr(mistake, "position", None))


def demand_properties(configurations: Sequence[Configuration], names: Sequence[str]) -> None:
    """Raise ``UsageError`` for properties that none of the models has."""
    problem: UsageError | None = None
    for one in {one.model: one for one in configurations}.values() if names else ():
        try:
            choose(model_of(one), names)
            return
        except UsageError as mistake:
            problem = mistake
        except ModelMistake:  # told when the configuration is checked
            return
    if problem is not None:
        raise problem


def model_of(configuration: Configuration) -> Model:
    """The model of a configuration, with its parameters; raises ``UsageError`` or ``ModelMistake`` for none."""
    model = find_model(configuration.model)
    parameters = parameters_of_table(model, configuration.parameters)
    ignored: list[ModelWarning] = []
    while True:
        try:
            bound = bind(model, parameters)
            break
        except NoEffect as refusal:
            if not configuration.sizes:  # what is recorded goes on working: 2360ba6 accepted such parameters
                raise
            del parameters[refusal.parameter]
            place = Position(str(configuration.suite.resolve()), configuration.line, 1)
            ignored.append(ModelWarning("no effect", str(refusal), "the configuration is checked without it", place))
    for warning in ignored:
        warn(bound, warning)
    return bound


def check_all(configurations: Sequence[Configuration], plan: Plan, processes: int | None = None) -> Iterator[Checked]:
    """Check configurations, in the order given. ``processes``: at most so many at once (all cores by default).

    Raises ``KeyboardInterrupt`` where somebody interrupts it before the last one.
    """
    if plan.cluster:
        yield from _check_on_cluster(configurations, plan)
        return
    count = min(processes or usable_cores(), len(configurations))
    if count <= 1:
        for left, one in zip(range(len(configurations) - 1, -1, -1), configurations, strict=True):
            checked = check_one(one, plan)
            yield checked
            if left and checked.interrupted:
                raise KeyboardInterrupt
        return
    is_passed_on = [_can_pass_on(one) for one in configurations]  # loads once, for all processes, what is in a file now
    shared = replace(plan, memory=plan.memory // count)
    with processes_for(count) as pool:
        with uninterrupted():  # children are made here: one that is interrupted before it ignores that may hang
            futures = [
                pool.submit(_check_and_pass_on, one, shared) if passed else None
                for one, passed in zip(configurations, is_passed_on, strict=True)
            ]
        for one, future in zip(configurations, futures, strict=True):
            try:
                yield check_one(one, shared) if future is None else _received(one, future)
            except BrokenProcessPool:
                yield _check_alone(one, shared)


def _check_on_cluster(configurations: Sequence[Configuration], plan: Plan) -> Iterator[Checked]:
    """Check configurations on the machines of a cluster, those first that take the longest."""
    from conclave.base.machines import machines

    with_model = [number for number, one in enumerate(configurations) if _can_pass_on(one)]
    with machines(plan.cluster, files_read()) as there:
        shared = replace(plan, memory=there.memory(plan.memory))
        futures = {
            number: there.submit(_check_and_pass_on, configurations[number], shared)
            for number in sorted(with_model, key=lambda number: -configurations[number].sizes.get("states", 0))
        }
        for number, one in enumerate(configurations):
            try:
                yield _received(one, futures[number]) if number in futures else check_one(one, shared)
            except BrokenProcessPool:
                yield Checked(one, None, (), _KILLED)


def _can_pass_on(configuration: Configuration) -> bool:
    """Whether there is a model that another process can check; its files are known then."""
    try:
        return not has_tables(find_model(configuration.model))  # the runs of actors are numbers of one process
    except ConclaveError:  # told when it is checked, which ends at once
        return False


def _check_alone(configuration: Configuration, plan: Plan) -> Checked:
    """Check a configuration in a process of its own, since one of those that were at work together was killed."""
    with processes_for(1) as pool:
        with uninterrupted():
            future = pool.submit(_check_and_pass_on, configuration, plan)
        try:
            return _received(configuration, future)
        except BrokenProcessPool:
            return Checked(configuration, None, (), _KILLED)


def _check_and_pass_on(configuration: Configuration, plan: Plan) -> bytes:
    checked = check_one(configuration, plan)
    return to_bytes(replace(checked, mistake=as_sent(checked.mistake)))


def _received(configuration: Configuration, future: Future[bytes]) -> Checked:
    while not future.done():
        wait([future], timeout=0.5)
    return from_bytes(future.result(), lambda: model_of(configuration))


@contextmanager
def processes_for(count: int) -> Iterator[ProcessPoolExecutor]:
    """So many processes, which end with the block, at once where it is left by an exception."""
    context = multiprocessing.get_context(START)
    with ProcessPoolExecutor(count, mp_context=context, initializer=_begin, initargs=(os.getpid(),)) as pool:
        try:
            yield pool
        except BaseException:
            for process in list((pool._processes or {}).values()):
                process.terminate()
            pool.shutdown(wait=False, cancel_futures=True)
            raise


def _begin(parent: int) -> None:
    """Ctrl-C is for the parent, which ends its children: they must not take that for another Ctrl-C and go on."""
    end_with_parent(parent)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
