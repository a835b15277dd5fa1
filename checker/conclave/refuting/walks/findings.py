"""Turns a run beyond the horizon into a verdict, once the interpreter has confirmed it.

The searches have ruled out spurious runs (``wider_bounds.py``). The new verdict names the bound that the run passes.
It is *unknown* if a loop repeats without a proof, or if the run may be due to the end of a range.
Such an *unknown* replaces no proof.
"""

from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.errors import ModelFault
from conclave.base.text import join_sentences
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.refuting.walks.choices import rules_that_choose_collections
from conclave.refuting.walks.loops import Loop
from conclave.refuting.walks.passed_bounds import first_passed_bound
from conclave.refuting.walks.stepper import OutOfWork, Stepper, Walk
from conclave.refuting.walks.wider_bounds import LATE_ROUND, is_in_doubt, judge, required_disabled, steps_that_refute
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.limits import ANY_SIZE, LimitKind, chosen_among, describe_bounds
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import SEE_RUN, Outcome, Stop, Verdict
from conclave.semantics.traces.replay import ReplayError, replay, replay_in
from conclave.semantics.traces.trace_text import describe_round, join_with_and


class FindingsBeyond:
    """Revises one verdict about ``model``. It stands if a run turns out to be none of the algorithm."""

    def __init__(self, model: Model, stepper: Stepper, verdict: Verdict) -> None:
        self._model = model
        self._stepper = stepper
        self._verdict = verdict

    def of_bad_state(self, walk: Walk) -> Verdict:
        found = self._confirmed(walk, None)
        if found is None or found.trace is None:
            return self._verdict

        disabled = required_disabled(self._stepper.model, self._verdict.property)
        bound = self._passed_bound([(step.before, step.step) for step in found.trace])
        if not bound and self._verdict.cause is Cause.UNBOUNDED:
            return self._without_bound(found)
        return self._refuted(found, bound, disabled, walk) if bound else self._verdict

    def _without_bound(self, found: Verdict) -> Verdict:
        """Return the verdict for a run that passes no bound. It is an ordinary one if the open sizes have room."""
        assert found.trace is not None
        with suppress(ReplayError):
            own = judge(self._verdict.property, replay_in(self._model, found.trace), is_trapped=False)
            if own.outcome is Outcome.VIOLATED:
                revised = replace(self._revised(own, ""), reason=own.reason)
                return revised.revise_search(is_shortest=not len(found.trace))
        return self._revised(found, ANY_SIZE)

    def of_loop(self, loop: Loop) -> Verdict:
        walk = loop.walk
        found = self._confirmed(walk, loop.start, loop.is_trapped)
        if found is None or found.trace is None:
            return self._verdict

        unrolled = walk.prefix(len(walk.edges))
        with suppress(OutOfWork):
            self._stepper.follow(unrolled, walk.moves(loop.start) * LATE_ROUND)

        growth = ""
        if found.trace.loop_start is not None:
            growth = describe_round(self._stepper.model, walk.vertices[loop.start].state, walk.last.state)
        bound = self._passed_bound(list(unrolled.steps()), is_certain=bool(growth))
        if not bound and self._verdict.cause is Cause.UNBOUNDED and loop.rounds is None:
            if not growth:
                return self._without_bound(found)
            bound = ANY_SIZE
        if not bound:
            return self._verdict
        idle = [] if found.trace.loop_start is None else self._never_enabled(loop, unrolled)
        if not growth:
            return self._refuted(found, bound, idle, walk, loop.start)
        if loop.rounds is None:
            trace = replace(found.trace, remark=f"Each time round, {growth}.")
            return self._refuted(replace(found, trace=trace), bound, idle, walk, loop.start)

        reason = with_remedies(
            f"beyond the bound {bound}, a fair loop that would violate it repeats {loop.rounds} times, but there is no "
            "proof that it repeats forever",
            SEE_RUN,
            "use --bounded to check the bounded model alone",
        )
        first = (found.trace.loop_start or 0) + 1
        remark = f"Steps {first} to {len(found.trace)} can be repeated. The first time round, {growth}."
        trace = replace(found.trace, loop_start=None, remark=remark)
        revised = self._revised(replace(found, trace=trace), bound)
        return revised.as_unknown(Stop(Cause.HORIZON, reason))

    def _never_enabled(self, loop: Loop, unrolled: Walk) -> list[Rule]:
        """Return the fair rules that are disabled throughout the last round of a loop."""
        last_round = unrolled.vertices[-len(loop.walk.moves(loop.start)) - 1 :]
        interpreter = Interpreter(self._stepper.model)  # the stepper's own may be out of work
        enabled = {step.rule for vertex in last_round for step in interpreter.enabled_steps(vertex.state)}
        return [rule for rule in self._stepper.model.rules if rule.is_fair and rule.name not in enabled]

    def _refuted(
        self, found: Verdict, bound: str, disabled: list[Rule], walk: Walk, start: int | None = None
    ) -> Verdict:
        """Return the violation, or "unknown" if a wider model may not have it."""
        lifted = self._stepper.model
        revised = self._revised(found, bound)
        if names := rules_that_choose_collections(lifted, disabled):
            doubt = f"{join_with_and(names)} may be disabled there"
        elif is_in_doubt(lifted, self._verdict.property, walk, start):
            doubt = "perhaps"
        else:
            return revised
        problem = f"a run beyond the bound {bound} violates it, but {doubt} only because the model's numbers end"
        reason = with_remedies(problem, SEE_RUN, "widen the bound")
        return revised.as_unknown(Stop(Cause.HORIZON, reason))

    def _confirmed(self, walk: Walk, loop_start: int | None, is_trapped: bool = False) -> Verdict | None:
        name = self._verdict.property
        with suppress(ReplayError, ModelFault):
            trace = replay(self._stepper.model, walk.vertices[0].state, steps_that_refute(name, walk), loop_start)
            return judge(name, trace, is_trapped)
        return None

    def _passed_bound(self, steps: list[tuple[State, Step]], is_certain: bool = False) -> str:
        """Return the first bound that a run passes, or "". ``is_certain``: it passes one later, if not here."""
        passed = first_passed_bound(self._stepper.model, steps)
        limits = self._verdict.limits
        if passed is None and not (is_certain or self._model.counting or chosen_among(limits)):
            return ""
        # No line of the model tests these, so a run that passes no other bound passes one of them.
        unwritten = [limit for limit in limits if limit.kind is LimitKind.SPREAD or limit.chosen]
        return passed or describe_bounds(unwritten if passed is None and unwritten else limits)

    def _revised(self, found: Verdict, bound: str) -> Verdict:
        refuted = replace(
            self._verdict,
            outcome=found.outcome,
            trace=found.trace,
            position=found.position,
            reason=join_sentences(found.reason, f"This run passes the bound {bound}."),
            beyond=bound,
            vacuous=None,
            certificate=None,
        )
        return refuted.revise_undecided(exceeded="").revise_search(is_shortest=False)
