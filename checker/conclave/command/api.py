"""The Python interface, for scripts, notebooks and tests.

Imports are local because every model imports this module. Calls from several threads are serialized.
"""

import gc
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import partial, wraps
from inspect import unwrap
from itertools import chain
from os import PathLike, fspath
from os.path import relpath
from typing import TYPE_CHECKING, Any

from conclave.base.locks import API_LOCK
from conclave.language.model import Model

if TYPE_CHECKING:
    from conclave.command import api_types
else:

    class _LazyTypes:
        """Stands for ``api_types.py``, so that a user's tools can evaluate the annotations."""

        def __getattr__(self, name):
            from conclave.command import api_types

            return getattr(api_types, name)

    api_types = _LazyTypes()


_EXPLORE_SECONDS = 60.0
"""The default time limit of ``explore``."""
_SIZING_SHARE = 0.25
"""The part of that time in which it may search for the sizes that the model leaves open."""


@contextmanager
def _collecting_rarely() -> Iterator[None]:
    """Afterwards, the caller's thresholds apply again, so the next collection frees what the block has left."""
    from conclave.command.common import RARE_COLLECTIONS

    thresholds = gc.get_threshold()
    if thresholds[0] == 0 or thresholds[0] >= RARE_COLLECTIONS[0]:  # 0 turns collections off
        yield
        return
    gc.set_threshold(*RARE_COLLECTIONS)
    try:
        yield
    finally:
        gc.set_threshold(*thresholds)


def library_call[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """The caller's process goes on: it must learn of Ctrl-C, and no thread or process of Conclave may stay at work."""

    @wraps(function)
    def call(*arguments: P.args, **keywords: P.kwargs) -> T:
        from conclave.base.deadline import reraising_ctrl_c
        from conclave.base.extras import reporting_bugs_once
        from conclave.base.worker import contained
        from conclave.command import printed_results  # noqa: F401  # registers what print shows

        __tracebackhide__ = True  # for pytest
        with _collecting_rarely(), contained() as let_finish:
            with reraising_ctrl_c(), reporting_bugs_once():
                result = function(*arguments, **keywords)
            if keywords.get("seconds") is None:
                let_finish()  # the optimizer of the kernels, which takes seconds once and fills the cache
            return result

    return call


_WANTS_PROOF = ContextVar("wants proof", default=False)
"""``assert_holds`` tells ``check`` this, whose keywords are the model's."""


@API_LOCK.synchronized
@library_call
def check(
    model: type[Model | api_types.Actor] | Model | str | PathLike[str],
    *,
    properties: str | Sequence[str] = (),
    engine: str = "auto",
    seconds: float | None = None,
    memory: str | None = None,
    threads: int | None = None,
    options: Mapping[str, Any] | None = None,
    **parameters: Any,
) -> api_types.Run:
    """Check one configuration of a model, as ``conclave run`` does.

    model: a class, a shipped name such as ``"bully"``, or a path such as ``"my_election.py:MyElection"``.
    properties: one or more names; by default, all.
    engine: the name of an engine; by default, ``"auto"``.
    seconds, memory, threads: limits as on the command line, such as ``memory="2G"``.
    options: options of the engine, such as ``{"depth": 30}``.
    parameters: the parameters of the model. Unless it has one of that name, ``bounded=True`` is ``--bounded``: it asks
        about the bounded model alone. Likewise, ``wider=K`` is ``--wider K``, ``races=K`` is ``--races K``,
        and ``settled=True`` is ``--settled``.
        With ``counterexamples=K``, each violated property lists up to K runs that differ, in ``counterexamples``.

    The result has ``holds``, ``verdicts``, ``violated``, ``bounded``, ``figures``, ``notes`` and ``warnings``.
    Raise ``UsageError`` for an invalid request, ``ModelMistake`` for an invalid model, and ``KeyboardInterrupt`` after
    Ctrl-C.

    Example::

        result = check("bully", n=2, wrong_suspicions=1, properties="uniqueness")
        assert not result.holds
        print(result.violated["uniqueness"].trace)
    """
    from conclave.base.deadline import Deadline
    from conclave.checking.run_engine import run_engine
    from conclave.checking.sizing import suggest_sizes
    from conclave.command.plain_results import with_plain_strings
    from conclave.command.reports import notebook  # noqa: F401  # registers the notebook display
    from conclave.explaining.deposals import with_deposals
    from conclave.explaining.shrinking.simplification import simplify_traces
    from conclave.hints.idle_parameters import with_idle_parameters
    from conclave.language.diagnostics.warnings import emit_warnings
    from conclave.questions.extras import with_extra
    from conclave.semantics.native.kernels.load_kernels import load_kernels
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.verdict import DETAILS, Counterexample, Counterexamples, Run, Verdict
    from conclave.workers.runner import Runner

    deadline = Deadline(seconds)
    if deadline.seconds is not None:
        # Loading the kernels may mean compiling them, which must not use up the time for the check.
        with deadline.paused():
            load_kernels()

    name, cls = _resolve_model(model)
    is_bounded = bool(_take_setting(cls, parameters, "bounded", False))
    wider = _take_setting(cls, parameters, "wider", 1)
    races = _take_setting(cls, parameters, "races", None)
    is_settled = bool(_take_setting(cls, parameters, "settled", False))
    count = _take_setting(cls, parameters, "counterexamples", None)
    _reject_misplaced_arguments(cls, parameters)
    bound = _bind_model(model, name, cls, parameters)

    names = (properties,) if isinstance(properties, str) else tuple(properties)
    max_bytes = default_memory() if memory is None else parse_memory(memory)
    request = Request(
        bound, name, names, max_bytes, deadline, threads, options or {}, is_bounded=is_bounded, wider=wider, races=races
    ).with_policy(is_settled=is_settled)

    if count is not None:
        from conclave.explaining.several.listing import validate_count, with_counterexamples

        validate_count(request, engine, count)

    single = request.with_question(is_single=True, wants_proof=_WANTS_PROOF.get())
    runner = Runner(single)
    with runner.in_charge():
        result = run_engine(single, engine)
    result = with_extra("the hints on parameters", with_idle_parameters, request, result)
    result = with_extra("the hints on deposed leaders", partial(with_deposals, request), request, result)
    result = with_extra("the hints on sizes", partial(suggest_sizes, request), request, result)
    if request.options.get("count_messages"):
        from conclave.checking.quantitative.textbook_count import with_textbook_count

        result = with_extra("the textbook's count", with_textbook_count, request, result)
    result = simplify_traces(result, None, deadline)
    if count is not None:
        further = partial(with_counterexamples, request, count=count)
        result = with_extra("the further counterexamples", further, request, result, is_timed=False)
    emit_warnings(result.warnings)
    result = replace(result, notes=(*result.notes, *_notes_on_where(bound)))
    if not result.has_only_proofs:
        from conclave.explaining.advice.advise import with_advice

        with runner.in_charge():
            result = with_extra("the advice", partial(with_advice, request), request, result)
    return with_plain_strings(result, Run, Verdict, *DETAILS, Counterexamples, Counterexample)


def _take_setting(cls: type[Model], keywords: dict[str, Any], name: str, default: Any) -> Any:
    """Remove a keyword that is about the check. If the model has a parameter of that name, it is the model's."""
    return default if name in cls.declared_parameters else keywords.pop(name, default)


def _notes_on_where(model: Model) -> list[str]:
    """Only the command line takes parameters from a model's ``where``, so it may ask another question."""
    from conclave.language.parameter_text import parse_parameters

    supplied = parse_parameters(type(model), ())
    omitted = [name for name in supplied if name not in model.__given__ and supplied[name] != model.parameters[name]]
    assignments = " ".join(f"{name}={model.declared_parameters[name].show(supplied[name])}" for name in omitted)
    return [f"not checked with {assignments}, which conclave run takes from the model's where"] if omitted else []


@API_LOCK.synchronized
@library_call
def check_faults(
    model: type[Model | api_types.Actor] | str | PathLike[str],
    *,
    pairs: bool = False,
    properties: str | Sequence[str] = (),
    seconds: float | None = None,
    memory: str | None = None,
    threads: int | None = None,
    **parameters: Any,
) -> api_types.FaultTable:
    """Check a model without faults and with one of each, as ``conclave faults`` does.

    model, properties, memory, threads, parameters: as for ``check``, which also raises the same exceptions.
    pairs: whether to try two faults at once, too.
    seconds: the limit of all rows together; by default, they share a budget of work.

    Example::

        table = check_faults("bully", n=2, properties="uniqueness")
        print(table.row("wrong suspicion").violated["uniqueness"].command)
    """
    from conclave.base.deadline import Deadline
    from conclave.base.errors import UsageError
    from conclave.command.plain_results import with_plain_strings
    from conclave.language.diagnostics.warnings import emit_warnings
    from conclave.language.parameter_text import parameters_from_keywords, parse_parameters
    from conclave.regression.faults.job import FaultTableQuestion
    from conclave.regression.faults.rows import FaultRow, FaultTable, Violation
    from conclave.regression.faults.schedule import FaultSchedule
    from conclave.semantics.native.kernels.load_kernels import load_kernels
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory

    deadline = Deadline(seconds)
    with deadline.paused():
        name, cls = _resolve_model(model)
        if isinstance(model, Model):
            raise UsageError(f"{name} has its parameters already: give the class, so that each row can choose others")
        wider = _take_setting(cls, parameters, "wider", 1)
        _reject_misplaced_arguments(cls, parameters)
        if isinstance(model, type):
            name = _command_line_name(model)

        values = parse_parameters(cls, ()) | parameters_from_keywords(cls, parameters)
        names = (properties,) if isinstance(properties, str) else tuple(properties)
        max_bytes = default_memory() if memory is None else parse_memory(memory)
        question = FaultTableQuestion(cls, name, values, frozenset(parameters), names, wider=wider)
        schedule = FaultSchedule(question, pairs, max_bytes, threads, counts_work=seconds is None)
        load_kernels()

    table = schedule.run(deadline)
    emit_warnings(table.warnings)
    return with_plain_strings(table, FaultTable, FaultRow, Violation)


@API_LOCK.synchronized
@library_call
def find_settings(
    model: type[Model] | str | PathLike[str],
    *,
    properties: str | Sequence[str] = (),
    seconds: float | None = None,
    memory: str | None = None,
    **parameters: Any,
) -> api_types.SafeSettings:
    """Find the durations for which invariants hold, as ``conclave settings`` does.

    If there is no formula, the result has ``samples``, and ``sides`` with the nearest borders of each parameter.

    model, memory: as for ``check``, which also raises the same exceptions.
    properties: one or more names; by default uniqueness, or else the invariants of the model.
    seconds: the time limit; by default, there is a budget of work.
    parameters: values, and a pair for each range. Without ranges, each duration gets one around its value.

    Example::

        safe = find_settings("bully-timed", n=2, slow_links=0, answer=(10, 500), latency=(1, 100))
        print(safe.formula)
    """
    from conclave.base.deadline import Deadline
    from conclave.base.errors import UsageError
    from conclave.checking.settings.answer import safe_settings
    from conclave.checking.settings.question import bind_in_box
    from conclave.checking.settings.ranges import split_keywords
    from conclave.command.plain_results import with_plain_strings
    from conclave.language.diagnostics.warnings import emit_warnings
    from conclave.semantics.native.kernels.load_kernels import load_kernels
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request

    deadline = Deadline(seconds)
    name, cls = _resolve_model(model)
    if isinstance(model, Model):
        raise UsageError(f"{name} has its parameters already: give the class, and a range for each open parameter")
    _reject_misplaced_arguments(cls, parameters)
    if isinstance(model, type):
        name = _command_line_name(model)

    values, box = split_keywords(cls, parameters)
    names = (properties,) if isinstance(properties, str) else tuple(properties)
    max_bytes = default_memory() if memory is None else parse_memory(memory)
    with deadline.paused():
        load_kernels()
    request = Request(bind_in_box(cls, values, box), name, names, max_bytes, deadline)
    result = safe_settings(request, box, counts_work=seconds is None)
    emit_warnings(result.warnings)
    return with_plain_strings(result, type(result))


@API_LOCK.synchronized
@library_call
def measure_failover(
    model: type[Model] | str | PathLike[str],
    *,
    runs: int | None = None,
    seed: int = 0,
    seconds: float | None = None,
    memory: str | None = None,
    threads: int | None = None,
    **parameters: Any,
) -> api_types.FailoverTimes:
    """Measure how long a failover usually takes, by random runs, as ``conclave failover`` does.

    model, seconds, memory, threads: as for ``check``, which also raises the same exceptions.
    runs: their number; by default 10 000, or fewer if they are long or their figures are precise.
    seed: the same seed gives the same result.
    parameters: those of the model. Its faults, such as ``partitions=1``, strike in place of the leader's crash.
        Unless it has one of that name, ``cold=True`` is ``--cold``, ``least_latency=30`` is ``--least-latency 30``,
        ``faults=["outage"]`` is ``--fault outage``, and ``save="run.json"`` is ``--save run.json``.

    The result has ``without_leader``, ``until_all_follow`` and ``messages``, each with ``mean``, ``median``, ``p99``,
    ``p999`` and all ``values``. It also has ``messages_per_second`` and ``runs``, and counts these in ``recovered``,
    ``never_recovered``, ``never_had_leader`` and ``two_leaders``. ``missed_deadline`` counts those that exceed
    ``leader_within``, and ``missed_share`` is their share. That has a ``value`` and its interval from ``low`` to
    ``high``, as has ``without_leader.estimate("p99")``. ``passed`` is true if the command would exit with 0.
    Raise ``UsageError`` also if no fault can strike, if one heals at once, or if the leaders take turns by design.

    Example::

        times = measure_failover("raft-timed", n=3, latency=20, runs=1000)
        assert 150 < times.without_leader.median < 300
    """
    from pathlib import Path

    from conclave.base.deadline import Deadline, GaveUp, Interrupted
    from conclave.base.errors import UsageError
    from conclave.base.outputs import FileKind, check_output, write_output
    from conclave.explaining.failover.planning import plan_experiment
    from conclave.explaining.failover.sampling import sample_failovers
    from conclave.language.diagnostics.warnings import emit_warnings
    from conclave.language.parameter_text import parameters_from_keywords
    from conclave.semantics.native.kernels.load_kernels import load_kernels
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.semantics.requests.request import Request

    name, cls = _resolve_model(model)
    if isinstance(model, Model):
        raise UsageError(f"{name} has its parameters already: give the class, so that a fault can be added")
    if runs is not None and (type(runs) is not int or runs < 1):
        raise UsageError(f"runs takes a whole number of at least 1, not {runs!r}")
    is_cold = bool(_take_setting(cls, parameters, "cold", False))
    least_latency = _take_setting(cls, parameters, "least_latency", 0)
    faults = _take_setting(cls, parameters, "faults", ())
    file = _take_setting(cls, parameters, "save", None)
    if file is not None:
        check_output(Path(file), FileKind.SAVED_RUN, "save")
    steps = (faults,) if isinstance(faults, str) else tuple(faults)
    experiment = plan_experiment(cls, parameters_from_keywords(cls, parameters), steps, is_cold, least_latency)

    load_kernels()
    max_bytes = default_memory() if memory is None else parse_memory(memory)
    request = Request(experiment.model, name, (), max_bytes, Deadline(seconds), threads)
    try:
        times = sample_failovers(request, experiment, runs, seed)
        if file is not None:
            from conclave.explaining.failover.saving import failed_run

            if found := failed_run(Request(experiment.model, name, (), max_bytes, Deadline(seconds), threads), times):
                write_output(Path(file), found.saved.text(Path(file).parent), FileKind.SAVED_RUN)
    except Interrupted:
        raise KeyboardInterrupt from None
    except GaveUp as problem:
        raise UsageError(str(problem)) from None
    emit_warnings(times.warnings)
    return replace(times, assignments=tuple(f"{key}={value}" for key, value in parameters.items()))


def _command_line_name(cls: type) -> str:
    """Return how a command names a class. One that has no file, as in a notebook, only has its name."""
    file = getattr(sys.modules.get(cls.__module__), "__file__", None)
    return cls.__name__ if file is None else f"{relpath(file)}:{cls.__name__}"


def _reject_misplaced_arguments(cls: type[Model], parameters: Mapping[str, Any]) -> None:
    """Raise ``UsageError`` for a keyword that is no parameter of the model, but is valid on the command line."""
    from conclave.base.errors import UsageError
    from conclave.checking.engine import engine_option_names

    undeclared = parameters.keys() - cls.declared_parameters.keys()
    if "property" in undeclared:
        raise UsageError(f"write properties={parameters['property']!r}")
    for option in undeclared & engine_option_names():
        literal = f"{{{option!r}: {parameters[option]!r}}}"
        raise UsageError(f"{option} is an option of an engine: write options={literal}")


@API_LOCK.synchronized
@library_call
def check_upgrade(
    *versions: type[Model] | str | PathLike[str],
    old: Mapping[str, Any] | None = None,
    new: Mapping[str, Any] | None = None,
    properties: str | Sequence[str] = (),
    seconds: float | None = None,
    **parameters: Any,
) -> api_types.UpgradeResult:
    """Check a rolling upgrade and its rollback, as ``conclave upgrade`` does.

    versions: the oldest first, each a class, a shipped name, a path, or a file in a commit such as ``"main:lock.py"``.
    old, new: the parameters of the first version alone, and of the last. With these, one version is enough.
    properties: one or more names; by default, all.
    seconds: the time limit of each row.
    parameters: those of all versions, the faults, and ``rollbacks`` or ``rollout``.

    The result has ``holds``, ``rows`` and ``rollouts``. A row has a ``title``, and a ``result`` as of ``check``.
    Further rows try the faults that the versions declare, and ``not_tried`` lists those that have none.

    Example::

        upgrade = check_upgrade("lock", "lock", n=2, rollbacks=0, properties="uniqueness")
        assert upgrade.holds
    """
    from conclave.loading.find_model import find_model
    from conclave.loading.versions.names import find_version
    from conclave.loading.versions.old_tree import ModelVersion
    from conclave.loading.versions.paths import names_revision
    from conclave.regression.comparing.upgrading import Release, UpgradeCheck, with_own_parameters

    def release(version: type[Model] | str | PathLike[str], own: Mapping[str, Any]) -> Release:
        name, model = _resolve_model(version)
        return Release(name, find_version(name, find_model) if names_revision(name) else ModelVersion("", model), own)

    def check_row(model: Model, name: str, names: Sequence[str], wider: int) -> api_types.Run:
        return replace(check(model, properties=names, seconds=seconds, wider=wider), name=name)

    releases = [release(version, own) for version, own in with_own_parameters(versions, old or {}, new or {})]
    asked = [properties] if isinstance(properties, str) else properties
    upgrade = UpgradeCheck(releases, parameters, asked, check_row)
    for _ in chain(upgrade.rows(), upgrade.rollouts()):
        pass
    return upgrade.result


def _resolve_model(model: type[Model | api_types.Actor] | Model | str | PathLike[str]) -> tuple[str, type[Model]]:
    from conclave.base.errors import UsageError
    from conclave.loading.find_model import find_model, unload_edited
    from conclave.systems.actors.actor import Actor

    if isinstance(model, PathLike):
        model = fspath(model)
    if isinstance(model, str):
        unload_edited()
        return model, find_model(model)
    if isinstance(model, type) and issubclass(model, Actor):
        from conclave.systems.programs.build import model_class

        return model.__name__, model_class(model)

    cls = model if isinstance(model, type) else type(model)
    if not issubclass(cls, Model):
        raise UsageError(f"{model!r} is no model: give a class derived from Model or Actor, a shipped name, or a path")
    return cls.__name__, cls


def _bind_model(model: object, name: str, cls: type[Model], parameters: Mapping[str, Any]) -> Model:
    """Bind ``parameters``, unless ``model`` is already an instance."""
    from conclave.base.errors import UsageError
    from conclave.language.parameter_text import instantiate, parameters_from_keywords

    if not isinstance(model, Model):
        return instantiate(cls, parameters_from_keywords(cls, parameters))
    if parameters:
        raise UsageError(f"{name} has its parameters already: give the class to choose others")
    return model


@API_LOCK.synchronized
@library_call
def explore(
    model: type[Model | api_types.Actor] | Model | str | PathLike[str], **asked: Any
) -> api_types.StandalonePage:
    """Return a self-contained HTML page for exploring a model, like ``conclave explore --output``.

    A notebook displays the page as the value of the cell.

    model: as for ``check``.
    asked: further arguments of ``check``. The properties are checked at once, within ``seconds``, by default 60.

    Example::

        explore("bully", n=2, crashes=1).save("bully.html")
    """
    from conclave.base.deadline import Deadline
    from conclave.checking.sizing import fit_sizes
    from conclave.command.reports.standalone.standalone_page import standalone_page
    from conclave.language.timeouts.competition import competing_timing
    from conclave.semantics.compiler.compile import compile_model
    from conclave.semantics.compiler.size_limits import require_compilable
    from conclave.semantics.interpreter.subject import Traits
    from conclave.semantics.requests.memory_limit import default_memory, parse_memory
    from conclave.workers.memory_guard import within_memory

    name, cls = _resolve_model(model)
    parameters = {key: value for key, value in asked.items() if key in cls.declared_parameters}
    bound = _bind_model(model, name, cls, parameters)

    limits = {key: value for key, value in asked.items() if key not in parameters}
    deadline = Deadline(limits.pop("seconds", _EXPLORE_SECONDS))
    given = {key: bound.parameters[key] for key in cls.declared_parameters if key not in competing_timing(bound)}
    memory = parse_memory(limits["memory"]) if limits.get("memory") else default_memory()
    require_compilable(bound, compile_model)
    if not Traits.of(bound).has_timeline:  # programs are bound anew, and get their sizes then
        with within_memory(memory):
            bound = fit_sizes(bound, deadline.seconds and deadline.seconds * _SIZING_SHARE)

    def check_in_time() -> api_types.Run:
        result: api_types.Run = unwrap(check)(cls, seconds=deadline.remaining, **limits, **given)
        return result

    return standalone_page(name, bound, check_in_time, memory=memory)


@API_LOCK.synchronized
def assert_holds(
    model: type[Model | api_types.Actor] | Model | str | PathLike[str], *properties: str, **asked: Any
) -> None:
    """Raise ``AssertionError`` unless the named properties hold (by default, all).

    The message includes a sequence diagram of each counterexample. A named property that does not apply to these
    parameters also fails, since the test would be vacuous, and so does a vacuous uniqueness, as when no node leads.

    model: as for ``check``.
    properties: their names.
    asked: further arguments of ``check``. With ``require_proof=True``, a property fails if it holds only within
        limits (◐).

    Example::

        assert_holds("bully", "uniqueness", n=2, crashes=1)
    """
    __tracebackhide__ = True  # pytest shows the test that failed, not this function
    from conclave.command.reports.assertion import failure_text
    from conclave.semantics.results.passing import passes

    requires_proof = "require_proof" in asked and _take_setting(_resolve_model(model)[1], asked, "require_proof", False)
    with _WANTS_PROOF.set(bool(requires_proof)):
        result = check(model, properties=properties, **asked)
    skipped = [f"{name} is not checked: {result.left_out[name]}" for name in result.unchecked]
    if result.empty_uniqueness:
        skipped.append(f"uniqueness holds, but vacuously: {result.empty_uniqueness}")
    if requires_proof:
        skipped += [f"{name} has no proof: it holds{v.limit_qualifier}" for name, v in result.bounded.items()]
    if not passes(result.statuses(bool(requires_proof))):
        raise AssertionError("\n\n".join([failure_text(result), *skipped]))


@API_LOCK.synchronized
@library_call
def conformance(
    model: type[Model | api_types.Actor] | Model | str | PathLike[str],
    system: Callable[..., Any],
    *,
    steps: int = 50_000,
    runs: int = 100,
    run: Sequence[str] | None = None,
    start: Mapping[str, Any] | None = None,
    **parameters: Any,
) -> api_types.Conformance | None:
    """Test an implementation against a model, and raise ``AssertionError`` if they diverge.

    model, parameters: as for ``check``.
    system: a class that starts the implementation, given the model and a function ``send(source, target, message)``.
    steps: the maximum number of steps taken to cover the model's states.
    runs: the number of random runs that follow.
    run: names of steps; if given, only these steps are taken.
    start: the initial values of variables for ``run``, if the model has several initial states.

    ``system`` has these methods, any of which may be ``async``:

    - ``view(i)``: any subset of the model's variables at node i, by name.
    - ``step(rule, i)``: node i performs the local step ``rule``.
    - ``deliver(i, sender, message)``: node i receives a message, in the form in which the system sent it.
    - ``crash(i)`` and ``restart(i)``, if the model has these faults.
    - Optionally ``start()``, ``close()``, and ``wants(i)``: the rules that node i would perform now.

    Return the coverage of the test. Raise ``UsageError`` if the two cannot be compared.

    Example::

        class System:
            def __init__(self, model, send):
                self.leader = None

            def step(self, rule, i):
                self.leader = i

            def view(self, i):
                return {"leads": self.leader == i}

        conformance(Seat, System, n=2)
    """
    __tracebackhide__ = True
    from conclave.base.errors import ConclaveError
    from conclave.checking.sizing import fit_sizes_with_caveat
    from conclave.command.reports.conformance_failure import failure_text
    from conclave.systems.conformance.conform import conform, run_script
    from conclave.systems.conformance.lockstep import Difference
    from conclave.systems.conformance.setup import ConformanceSetup

    try:
        name, cls = _resolve_model(model)
        bound, caveat = fit_sizes_with_caveat(_bind_model(model, name, cls, parameters))
        setup = ConformanceSetup(bound, system, caveat)
        outcome: api_types.Conformance | Difference | None
        if run is None:
            outcome = conform(setup, name, steps, runs)
        else:
            outcome = run_script(setup, start or {}, run)
    except ConclaveError as mistake:
        raise mistake.with_traceback(None) from None  # only the caller's frame matters

    if isinstance(outcome, Difference):
        is_class = not isinstance(model, str | PathLike)
        raise AssertionError(failure_text(setup, outcome, name, is_class)) from outcome.__cause__
    return outcome


def replay(trace: api_types.Trace) -> api_types.Actors:
    """Replay a counterexample of an ``Actor`` on live objects, and return them.

    The actors run in this thread, so printing, logging, exceptions and breakpoints work as usual.

    trace: the ``trace`` of a violated property.

    Example::

        class Usurper(Actor):
            def on_start(self):
                self.leader = self.me

        trace = check(Usurper, n=2, properties="uniqueness").violated["uniqueness"].trace
        assert [actor.leader for actor in replay(trace)] == [0, 1]
    """
    from conclave.systems.actors.replay import replay

    return replay(trace)
