"""Turns a counterexample in which a link is cut into one in which that link stalls until the end."""

from dataclasses import replace
from math import ceil

from conclave.base.exact import Time, exact_text
from conclave.base.text import join_sentences
from conclave.language.model import Model
from conclave.language.rules import Pace
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import ticks_of
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import TIME, SavedRun, SavedStep, save, saved_step
from conclave.refuting.saved.times import saved_ticks
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.questions import longest_stall
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace import Trace

_CUT = "cut_link"


def replay_as_stall(model: Model, found: Run, violation: Verdict) -> Verdict | None:
    """Return the violation in ``model``; None if it needs the cut itself, as when a failure detector sees it."""
    saved = save(found, violation)
    uncut = replace(saved, steps=[step for step in saved.steps if step.rule != _CUT])
    # Without the cut, the run goes as far as the moment at which a message on that link is due.
    stalled = _with_stall(uncut, replay_saved(model, uncut, is_bounded=True).followed.trace)
    verdict = None if stalled is None else replay_saved(model, stalled).verdict
    if verdict is None or verdict.trace is None or verdict.outcome is not Outcome.VIOLATED:
        return None

    length = _length_of_stall(verdict.trace)
    reason = join_sentences(verdict.reason, f"This run needs a stall of {length}.")
    widening = ceil(length / longest_stall(model)) or 1
    return replace(verdict, engine=violation.engine, reason=reason).revise_search(widening=widening)


def _with_stall(saved: SavedRun, prefix: Trace) -> SavedRun | None:
    """Insert the stall that can begin after ``prefix``, which may end in the middle of a wait."""
    model = prefix.model
    timing = timing_of(model)
    rules = {rule.name: rule for rule in model.rules if timing.stalled_by(rule)}
    stall = next(iter(Interpreter(model).outcomes(prefix.states[-1], rules.keys())), None)
    if stall is None:
        return None

    before = saved.steps[: len(prefix)]
    after = saved.steps[len(prefix) :]
    if before and prefix.steps[-1].rule.timing is Pace.TICK and TIME in before[-1].arguments:
        wait = before.pop()
        passed = ticks_of(prefix.steps[-1].step)
        rest = saved_ticks(model, wait) - passed
        before.append(SavedStep(wait.rule, {TIME: exact_text(passed * timing.resolution)}))
        after = [SavedStep(wait.rule, {TIME: exact_text(rest * timing.resolution)}), *after] if rest else after
    return replace(saved, steps=[*before, saved_step(model, rules[stall.step.rule], stall.step), *after])


def _length_of_stall(trace: Trace) -> Time:
    timing = timing_of(trace.model)
    start = next((k for k, taken in enumerate(trace.steps) if timing.stalled_by(taken.rule)), len(trace))
    return sum(ticks_of(taken.step) * timing.time_taken(taken.rule) for taken in trace.steps[start:])
