"""Has the interpreter replay a run of the tables in the user's model, which decides whether it is a counterexample."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from conclave.base import budgets
from conclave.base.errors import ModelFault, UsageError
from conclave.language.data.sizes import SizesTooLarge, open_sizes, resized
from conclave.language.model import Model, State
from conclave.refuting.first_runs.refuting import Refuter, found_by_runs
from conclave.refuting.saved.following import follow
from conclave.refuting.saved.judging import NoViolation
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import SavedRun, saved_step, value_text
from conclave.refuting.table_runs.steps import NamedRun
from conclave.refuting.walks.stepper import OutOfWork, Stepper, Work
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.replayer import Replayer


def as_saved(lifted: Model, initial: State, run: NamedRun, name: str) -> SavedRun:
    """Return the run in the form that fits any copy of the model."""
    rules = {rule.name: rule for rule in lifted.rules}
    values = zip(lifted.variables.items(), initial, strict=True)
    texts = {name: value_text(typ, value) for (name, typ), value in values if lifted.initial_values[name].count > 1}
    steps = [saved_step(lifted, rules[step.rule], step) for step in run.steps]
    return SavedRun("", {}, name, "", Replayer.of(lifted).replay_setup(), texts, run.loop_start, steps)


def confirmed(request: Request, saved: SavedRun, sizes: Mapping[str, int]) -> Verdict | None:
    """Return the violation or the model error. ``sizes``: what the run uses, which spares the replay its overflows."""
    model = request.model
    larger = {
        size.name: sizes[size.name] for size, value in open_sizes(model).items() if value < sizes.get(size.name, 0)
    }
    with suppress(SizesTooLarge):
        model = resized(model, larger) if larger else model
    with suppress(NoViolation, ReplayError, ModelFault, UsageError):
        verdict = replay_saved(model, saved, request.policy.is_bounded).verdict
        if verdict is not None and verdict.trace is not None:
            return found_by_runs(request, verdict)
    return None


def proved(request: Request, lifted: Model, saved: SavedRun) -> Verdict | None:
    """Like ``confirmed``, for a loop in which an ``int`` grows. That needs a proof that it repeats forever."""
    followed = follow(lifted, saved)
    if followed.obstacle or followed.trace.loop_start is None:
        return None
    with suppress(OutOfWork, ModelFault):
        stepper = Stepper(lifted, Work(budgets.FAIR_LOOP_STEPS), ())
        walk = stepper.repeat(replace(followed.trace, loop_start=None))
        if len(walk.edges) == len(followed.trace):
            refuter = Refuter(request.for_properties([saved.property]), stepper)
            return next(refuter.of_loop(walk, followed.trace.loop_start), None)
    return None
