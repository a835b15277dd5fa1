"""Takes the properties of a request through the stages of a solver engine.

A *stage* is a method with an effort. Each stage is tried on all properties that are still unknown before the next
begins. If each property went through all its stages in turn, one that is hard to prove would delay a counterexample
of three steps for the next.
"""

import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from conclave.base.deadline import Cause, GaveUp, OutOfTime
from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.checking.adapters.symbolic.query import SymbolicQuery, compile_query, state_properties, state_verdict
from conclave.checking.adapters.symbolic.temporal import TemporalCheck
from conclave.checking.answers.certificates import save_certificate, subject_with_sizes
from conclave.checking.engine import Engine, timed_run
from conclave.engines.audit.random_runs import RandomRunAudit
from conclave.engines.smt.certificate import certificate as certificate_text
from conclave.engines.smt.effort import BOUNDED, Stage
from conclave.engines.smt.goal import SymbolicResult
from conclave.engines.smt.solvers import session
from conclave.language.model import Model
from conclave.language.properties import Property, TemporalProperty
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_waits
from conclave.questions.unknown import compilation_stopped
from conclave.semantics.requests.request import Request
from conclave.semantics.results.notes import certificate_note
from conclave.semantics.results.reasons import detail
from conclave.semantics.results.verdict import NO_VIOLATION, Outcome, Run, Stop, Verdict, VerdictBuilder
from conclave.semantics.transitions.system import inapplicable_properties


def check_in_stages(request: Request, engine: Engine, stages: Sequence[Stage], certificate: Path | None) -> Run:
    if certificate is not None:
        require_one_property(request)

    with session():
        try:
            query = compile_query(request, engine.name)
        except GaveUp as problem:
            return compilation_stopped(request, engine.name, problem)
        with closing(query):
            return _StagedCheck(request, engine, query, certificate).run(stages)


def require_one_property(request: Request) -> None:
    states = state_properties(request)
    if not states:
        raise UsageError("this engine has no --certificate for that property; try --engine bdd")
    if len(states) != 1 or request.selection.temporal:
        names = ", ".join(prop.name for prop in states)
        raise UsageError(f"--certificate is about one property: name it with --property, one of: {names}")


class _StagedCheck:
    def __init__(self, request: Request, engine: Engine, query: SymbolicQuery, certificate: Path | None) -> None:
        self._request = request
        self._own_method = engine.name
        self._query = query
        self._certificate = certificate
        self._audit = RandomRunAudit(query.system, query.states)
        self._notes: list[str] = []

        selection = request.selection
        self._formulas = {prop: formula for prop, formula in selection.temporal if engine.supports(formula)}
        self._left_out = {**selection.left_out, **inapplicable_properties(query.states, query.system)}
        supported: list[Property | TemporalProperty] = [*query.states, *self._formulas]
        self._properties = [prop for prop in supported if prop.name not in self._left_out]

        # A property keeps this verdict if Ctrl-C comes before its turn.
        builder = VerdictBuilder(engine.name, request.model)
        interrupt = Stop(Cause.INTERRUPT, "interrupted")
        self._verdicts = {prop.name: builder.unknown(prop, interrupt) for prop in self._properties}

    def run(self, stages: Sequence[Stage]) -> Run:
        request = self._request
        for prop, stage in self._attempts(stages):
            verdict, result = self._decide(prop, stage)
            # If a further method fails, the user still wants to know how deep the engine's own has searched.
            if stage.method == self._own_method or verdict.outcome is not Outcome.UNKNOWN or result.interrupted:
                self._accept(prop, verdict, result)
            if result.interrupted and request.deadline.is_ctrl_c():
                break

        engines = self._query.engines
        model = engines.system.model if engines.is_compiled else request.model
        verdicts = self._verdicts.values()
        interrupted = any(verdict.cause is Cause.INTERRUPT for verdict in verdicts)
        return timed_run(request, model, verdicts, self._notes, interrupted=interrupted, left_out=self._left_out)

    def _attempts(self, stages: Sequence[Stage]) -> Iterator[tuple[Property | TemporalProperty, Stage]]:
        """Yield each attempt when it is due, with an equal share of the time that then remains.

        Time is reserved for later stages of bounded model checking. Other methods get only what those leave unused.
        """
        for number, (method, effort) in enumerate(stages, 1):
            waiting = [prop for prop in self._properties if self._is_due(prop, method)]
            reserved = len(waiting) * sum(later.method == BOUNDED for later in stages[number:])
            for done, prop in enumerate(waiting):
                seconds = self._request.deadline.remaining
                if seconds is not None:
                    seconds /= len(waiting) - done + reserved
                yield prop, Stage(method, replace(effort, seconds=seconds))

    def _is_due(self, prop: Property | TemporalProperty, method: str) -> bool:
        is_supported = method == BOUNDED or isinstance(prop, Property)
        return is_supported and self._verdicts[prop.name].outcome is Outcome.UNKNOWN

    def _decide(self, prop: Property | TemporalProperty, stage: Stage) -> tuple[Verdict, SymbolicResult]:
        started = time.perf_counter()
        if isinstance(prop, Property):
            verdict, result = state_verdict(self._query, prop, stage.method, stage.effort)
        else:
            verdict, result = TemporalCheck(self._query, prop, self._formulas[prop], stage.effort).decide()
        return replace(verdict, seconds=time.perf_counter() - started).revise_search(depth=result.depth), result

    def _accept(self, prop: Property | TemporalProperty, verdict: Verdict, result: SymbolicResult) -> None:
        request = self._request
        if result.outcome is Outcome.HOLDS:  # a proof has no run to replay, so random runs test the compiled model
            self._audit.confirm([prop.name])
        if verdict.cause is Cause.TIME or (result.interrupted and not request.deadline.is_ctrl_c()):
            verdict = verdict.as_unknown(_out_of_time(request, prop, result.depth))
        if verdict.outcome is Outcome.UNKNOWN and result.depth and has_waits(request.model):
            verdict = replace(verdict, reason=Text(verdict.reason, _time_covered(request.model, result.depth)))
        if self._certificate is not None and isinstance(prop, Property):
            verdict = self._with_certificate(self._certificate, prop, verdict, result)

        self._verdicts[prop.name] = verdict
        if request.listener.on_verdict is not None and verdict.outcome is not Outcome.UNKNOWN:
            request.listener.on_verdict(verdict)

    def _with_certificate(self, path: Path, prop: Property, verdict: Verdict, result: SymbolicResult) -> Verdict:
        """Write the certificate, or note why there is none."""
        if result.outcome is not Outcome.HOLDS:
            self._notes.append(f"no certificate is written: {prop.name} is not proved")
            return verdict
        if result.invariant is None:
            self._notes.append(f"no certificate is written: the proof of {prop.name} is not an inductive invariant")
            return verdict

        engines = self._query.engines
        goal = engines.goal(engines.system.predicates[0], prop.scope)  # that may be slow, so it comes last
        origin = subject_with_sizes(self._request.name, self._request.model, prop.name)
        save_certificate(path, certificate_text(goal, result.invariant, origin))
        self._notes.append(certificate_note(path))
        return replace(verdict, certificate=path)


def _time_covered(model: Model, depth: int) -> str:
    """Return a clause on how little time the steps cover. A trace of this model shows a whole wait as one step."""
    time = depth * timing_of(model).resolution
    clause = f"; each tick counts as a step, so {plural(depth, 'step')} can only reach time {time}"
    return detail(clause, f", which reach time {time} at most")


def _out_of_time(request: Request, prop: Property | TemporalProperty, depth: int | None) -> Stop:
    reason: str = detail(str(OutOfTime.after(request.deadline)), "out of time")
    if depth is not None:
        searched = "within" if isinstance(prop, Property) else detail("by a lasso of up to", "in a run of up to")
        reason = Text(reason, ", ", NO_VIOLATION, " ", searched, f" {plural(depth, 'step')}")
    return Stop(Cause.TIME, reason)
