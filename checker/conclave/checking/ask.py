"""The entry point to all engines: ``ask`` checks the options, enforces the deadline and finds open sizes."""

from __future__ import annotations

from dataclasses import replace

from conclave.base.deadline import GaveUp, time_limit
from conclave.base.errors import UsageError
from conclave.base.stack import in_one_piece
from conclave.checking.engine import EXPLORER, engines
from conclave.checking.unknown_verdicts import nothing_known
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.sizes import open_sizes
from conclave.language.tables import has_tables
from conclave.language.warnings import distinct, warnings_of
from conclave.runs.request import Request
from conclave.runs.verdict import Run


def ask(request: Request, name: str = EXPLORER) -> Run:
    """What an engine answers; by the deadline of the request, whatever it is doing then.

    Raises ``UsageError`` for an engine or an option that there is not, and as ``Engine.answer`` does.
    """
    known = engines()
    if name not in known:
        raise UsageError(f"there is no engine {name}: there are {', '.join(known)}")
    engine = known[name]
    for option in request.options.keys() - {one.name for one in engine.options}:
        able = [one.name for one in known.values() if option in {other.name for other in one.options}]
        whose = f"it is for --engine {' or '.join(able)}" if able else "there is no such option"
        raise UsageError(f"--{option.replace('_', '-')} does not work with --engine {name}: {whose}")
    try:
        with time_limit(request.deadline):
            run = _with_open(request, name, in_one_piece(lambda: answer_of(request, name)))
    except GaveUp as problem:  # where nobody expected that time could run out
        run = nothing_known(request, name, f"{problem}; give more with --seconds")
    return replace(run, warnings=distinct([*run.warnings, *warnings_of(request.model, run.model)]))


def answer_of(request: Request, name: str) -> Run:
    """What an engine says, once the sizes that the author has left open suffice."""
    _ = request.chosen  # a model that is refined brings its sizes along
    if request.finds_sizes and has_tables(request.model):
        from conclave.checking.actor_verdicts import answer_about_actors

        return answer_about_actors(request, name)
    if not (request.finds_sizes and open_sizes(request.model)):
        return engines()[name].answer(request)
    from conclave.checking.sizing import with_found_sizes

    return with_found_sizes(request, name)


def _with_open(request: Request, name: str, run: Run) -> Run:
    """An answer that calls unknown what the engine has said nothing of: silence is no consent."""
    told = {one.property for one in run.verdicts} | run.left_out.keys()
    if not request.chosen.errors:
        told.add(NO_MODEL_ERROR.name)
    asked = {one.name for one in request.chosen.states} | {one.name for one, _ in request.chosen.temporal}
    if {NO_MODEL_ERROR.name, *asked} <= told:
        return run
    every = nothing_known(request, name, f"--engine {name} cannot check this property; use --engine {EXPLORER}")
    return replace(run, verdicts=(*run.verdicts, *(one for one in every.verdicts if one.property not in told)))
