"""After an edit, replays the last counterexample of a model before its check, and says at once what became of it."""

import sys
from contextlib import suppress

from conclave.base.deadline import GaveUp, interruptible
from conclave.base.errors import ConclaveError
from conclave.command.terminal import wrap_text
from conclave.language.parameter_text import instantiate, parameters_from_table
from conclave.loading.find_model import files_read
from conclave.refuting.first_runs.first_runs import has_first_runs
from conclave.refuting.saved.last_run import forget_last_failure, read_last_failure
from conclave.refuting.saved.saved_run import SavedRun
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict


def try_last_failure(request: Request, engine: str) -> Verdict | None:
    """Return its violation, if the edited model still has that run. Anything that goes wrong is left to the check."""
    with suppress(ConclaveError, GaveUp, OSError), interruptible(request.deadline):
        saved = read_last_failure(request.name, files_read())
        if saved is not None and has_first_runs(request, engine) and _is_about(saved, request):
            return _replayed(saved, request)
    return None


def _is_about(saved: SavedRun, request: Request) -> bool:
    """A run for other nodes or faults says nothing about an edit."""
    cls = type(request.model)
    is_asked = saved.property in request.selection.names
    return is_asked and instantiate(cls, parameters_from_table(cls, saved.parameters_for(cls))).parameters == (
        request.model.parameters
    )


def _replayed(saved: SavedRun, request: Request) -> Verdict | None:
    from conclave.refuting.first_runs.refuting import predicates_in
    from conclave.refuting.saved.replaying import replay_saved
    from conclave.semantics.compiler.checks import may_interpret_first

    if not may_interpret_first(request.model, predicates_in(request)):
        return None
    replayed = replay_saved(request.model, saved, request.policy.is_bounded)
    verdict = replayed.verdict
    if verdict is not None and verdict.outcome is Outcome.VIOLATED:
        _say(f"the last counterexample still violates {saved.property}")
        return verdict

    forget_last_failure(request.name)
    if verdict is None and not replayed.is_unknown:
        what = "is gone" if replayed.fits else "no longer fits the model"  # other times may show the same bug
        _say(f"the last counterexample to {saved.property} {what}: {replayed.reason}")
    return None


def _say(text: str) -> None:
    print(wrap_text(text, "after the edit, ", 8), file=sys.stderr, flush=True)
