"""The checker as Python functions: for scripts, notebooks and tests.

Everything is imported where it is needed, since every model imports this package.
Calls from several threads take turns.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from os import PathLike, fspath
from typing import TYPE_CHECKING, Any

from conclave.base.turns import INTERFACE

if TYPE_CHECKING:
    from conclave.actors.actor import Actor, Actors
    from conclave.language.model import Model
    from conclave.reports.standalone.standalone_page import StandalonePage
    from conclave.runs.trace import Trace
    from conclave.runs.verdict import Run
    from conclave.systems.conformance.conform import Conformance


class _Unchosen(str):
    """An engine that the caller has not chosen. Its name is the default that has been released."""


_ANY_ENGINE = _Unchosen("explorer")


@INTERFACE.taken_by
def check(
    model: type[Model | Actor] | Model | str | PathLike[str],
    *,
    properties: str | Sequence[str] = (),
    engine: str = _ANY_ENGINE,
    seconds: float | None = None,
    memory: str | None = None,
    threads: int | None = None,
    options: Mapping[str, Any] | None = None,
    **parameters: Any,
) -> Run:
    """Check one configuration of a model, as ``conclave run`` does::

        result = check(MyElection, n=3, crashes=1)
        result.violated["uniqueness"].trace

    model: a class, a shipped name such as ``"bully"``, or a path such as ``"my_election.py:MyElection"``. properties:
    a name or several; all if none is given. engine, seconds, memory (``"2G"``), threads: as the options of the command.
    If no engine is chosen, it is ``"auto"``. options: those that are for the engine, such as ``{"depth": 30}``. All
    else are parameters of the model.

    Raises ``UsageError`` where the question makes no sense, ``ModelMistake`` where the model is not as it has to be.
    """
    from conclave.base.deadline import Deadline
    from conclave.base.errors import UsageError
    from conclave.checking.ask import ask
    from conclave.checking.engine import AUTO, options_of_engines
    from conclave.checking.simplify_counterexample import retold
    from conclave.checking.sizing import with_needed_sizes
    from conclave.language.warnings import issue
    from conclave.native.kernels.load_kernels import load_kernels
    from conclave.reports import notebook  # noqa: F401 - draws what is returned
    from conclave.runs.memory_limit import default_memory, parse_memory
    from conclave.runs.request import Request

    deadline = Deadline(seconds)
    if deadline.seconds is not None:
        with deadline.paused():
            load_kernels()
    name, kind = _found(model)
    if "property" in parameters.keys() - kind.declared_parameters.keys():  # as the option of the command is called
        raise UsageError(f"write properties={parameters['property']!r}")
    for option in parameters.keys() - kind.declared_parameters.keys() & options_of_engines():
        said = f"{{{option!r}: {parameters[option]!r}}}"
        raise UsageError(f"{option} is an option of an engine: write options={said}")
    bound = _bound(model, name, kind, parameters)
    request = Request(
        bound,
        name,
        (properties,) if isinstance(properties, str) else tuple(properties),
        default_memory() if memory is None else parse_memory(memory),
        deadline,
        threads,
        options or {},
    )
    run = retold(with_needed_sizes(request, ask(request, AUTO if engine is _ANY_ENGINE else engine)), None, deadline)
    issue(run.warnings)
    return run


def _found(model: type[Model | Actor] | Model | str | PathLike[str]) -> tuple[str, type[Model]]:
    """What a model is called, and its class."""
    from conclave.actors.actor import Actor
    from conclave.base.errors import UsageError
    from conclave.checking.find_model import find_model, forget_edited
    from conclave.language.model import Model

    if isinstance(model, PathLike):
        model = fspath(model)
    if isinstance(model, str):
        forget_edited()
        return model, find_model(model)
    if isinstance(model, type) and issubclass(model, Actor):
        from conclave.actors.build import model_class

        return model.__name__, model_class(model)
    kind = model if isinstance(model, type) else type(model)
    if not issubclass(kind, Model):
        raise UsageError(f"{model!r} is no model: give a class derived from Model or Actor, a shipped name, or a path")
    return kind.__name__, kind


def _bound(model: object, name: str, kind: type[Model], parameters: Mapping[str, Any]) -> Model:
    """The model with its parameters, which it may have already."""
    from conclave.base.errors import UsageError
    from conclave.language.model import Model
    from conclave.language.parameter_words import bind, parameters_of_call

    if not isinstance(model, Model):
        return bind(kind, parameters_of_call(kind, parameters))
    if parameters:
        raise UsageError(f"{name} has its parameters already: give the class to choose others")
    return model


@INTERFACE.taken_by
def explore(model: type[Model | Actor] | Model | str | PathLike[str], **asked: Any) -> StandalonePage:
    """One page that explores a model by itself, as ``conclave explore --output`` writes it::

        explore("bully", n=3, crashes=1).save("bully.html")

    In a notebook, the page is the value of the cell. The arguments are those of ``check``; *seconds* (60) and *memory*
    are for properties of infinite runs, which are checked now. The page checks all others.
    """
    from conclave.checking.sizing import fitted
    from conclave.reports.standalone.standalone_page import standalone_page

    name, kind = _found(model)
    parameters = {key: value for key, value in asked.items() if key in kind.declared_parameters}
    bound = _bound(model, name, kind, parameters)
    limits = {"seconds": 60.0, **{key: value for key, value in asked.items() if key not in parameters}}
    given = {key: bound.parameters[key] for key in kind.declared_parameters}
    return standalone_page(name, fitted(bound), lambda names: check(kind, properties=names, **limits, **given))


@INTERFACE.taken_by
def assert_holds(model: type[Model | Actor] | Model | str | PathLike[str], *properties: str, **asked: Any) -> None:
    """Raise ``AssertionError`` unless these properties hold, or all if none is named::

        def test_uniqueness():
            assert_holds(MyElection, "uniqueness", n=3)

    The message has the sequence diagram of each counterexample. What is named but cannot be asked with these parameters
    does not hold either: such a test would say nothing. Further arguments are those of ``check``.
    """
    __tracebackhide__ = True  # pytest shows the test that failed, not this function
    from conclave.reports.assertion import failure_text

    result = check(model, properties=properties, **asked)
    empty = [f"{name} is not checked: {why}" for name, why in result.left_out.items()] if properties else []
    if empty or not result.holds:
        raise AssertionError("\n\n".join([failure_text(result), *empty]))


@INTERFACE.taken_by
def conformance(
    model: type[Model | Actor] | Model | str | PathLike[str],
    system: Callable[..., Any],
    *,
    steps: int = 50_000,
    runs: int = 100,
    run: Sequence[str] | None = None,
    start: Mapping[str, Any] | None = None,
    **parameters: Any,
) -> Conformance | None:
    """Raise ``AssertionError`` unless an implementation does what a model does::

        def test_my_election():
            conformance("my_election.py", System, n=3, crashes=1)

    model, parameters: as for ``check``. system: a class that starts the implementation, given the model and a function
    ``send(source, target, message)``. It has these methods, all of which may be ``async``:

    * ``view(i)``: variables of the model by name, as node i has them; as many as one likes;
    * ``step(rule, i)``: node i does by itself what the rule says;
    * ``deliver(i, sender, message)``: node i gets a message, as the system itself has sent it;
    * ``crash(i)`` and ``restart(i)``, where the model has them;
    * if one likes, ``start()`` and ``close()``; and ``wants(i)``: the rules by which node i would take a step now.

    steps: the most that are taken to cover the states of the model. runs: so many random ones follow. run: the names of
    steps, to take these alone; start: variables as they are before, where the model may start in several states.

    Returns how far the two were compared. Raises ``UsageError`` where they cannot be.
    """
    __tracebackhide__ = True
    from conclave.base.errors import ConclaveError
    from conclave.checking.sizing import fitted_with_doubt
    from conclave.systems.conformance.conform import conform
    from conclave.systems.conformance.failure_text import failure_text
    from conclave.systems.conformance.pair import Pair
    from conclave.systems.conformance.plan import follow
    from conclave.systems.conformance.side_by_side import Difference

    try:
        name, kind = _found(model)
        bound, doubt = fitted_with_doubt(_bound(model, name, kind, parameters))
        pair = Pair(bound, system, doubt)
        found = conform(pair, name, steps, runs) if run is None else follow(pair, start or {}, run)
    except ConclaveError as mistake:
        raise mistake.with_traceback(None) from None  # what matters is where it was asked
    if isinstance(found, Difference):
        is_class = not isinstance(model, str | PathLike)
        raise AssertionError(failure_text(pair, found, name, is_class)) from found.__cause__
    return found


def replay(trace: Trace) -> Actors:
    """Take a counterexample of an ``Actor`` with live objects, and return these.

    They run in this thread: they print, log, raise and stop at breakpoints as in any program::

        actors = replay(check(Raft, crashes=1).violated["uniqueness"].trace)
    """
    from conclave.actors.replay import replay

    return replay(trace)
