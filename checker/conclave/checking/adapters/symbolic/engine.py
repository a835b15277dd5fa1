"""The engines ``bmc``, ``pdr`` and ``induction``, in which a SAT or SMT solver decides.

All three are a ``SymbolicEngine``, which compiles the model once and goes through its *stages*: each is a method and
an effort, tried on every property that is still unknown, with a share of the remaining time. ``state_verdict``
decides a state property. ``lasso_verdict`` decides an LTL formula by the states in which runs end, or else searches
for a lasso. ``induction`` first tries a proof from the model's lemmas (``lemma_verdicts.py``).

The interpreter replays each counterexample, and random runs compare it with the compiled model before *holds*. A
bounded search without a violation is *unknown*, unless it is known to cover all runs.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from functools import lru_cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.base.cores import usable_cores
from conclave.base.deadline import Cause, GaveUp, OutOfTime, interruptible
from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.base.shared_work import sharing_work
from conclave.checking.engine import Engine, PortfolioRole, timed_run
from conclave.checking.verdicts.certificates import save_certificate, write_certificate
from conclave.checking.verdicts.states import inapplicable_properties
from conclave.checking.verdicts.unknown import compilation_stopped
from conclave.engines.smt.effort import BOUNDED, INDUCTION, REACHABILITY, Effort
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.formulas.formula import is_ctl
from conclave.language.lemmas import has_dedicated_lemma, needs_history
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.language.rules import RuleKind
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.size_limits import compile_limits
from conclave.semantics.requests.request import Option, Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.notes import certificate_note
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method, describe_scope
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, VerdictBuilder
from conclave.semantics.traces.random_loops import refutable_by_one_run
from conclave.semantics.traces.replay import ReplayError, replay

if TYPE_CHECKING:
    from conclave.checking.adapters.symbolic.growing_counters import GrowingCounters
    from conclave.engines.smt.goal import SymbolicResult
    from conclave.engines.smt.symbolic_engines import SymbolicEngines
    from conclave.language.formulas.formula import Formula
    from conclave.language.model import Model
    from conclave.semantics.transitions.system import TransitionSystem

DEPTH = Option(
    name="depth",
    default=20,
    help="bmc covers all runs of up to K steps, and some longer ones; induction tries k up to K (default: 20)",
    metavar="K",
    parse=int,
    least=0,
)
NO_LEMMAS = Option("no_lemmas", False, "prove by plain k-induction, or by the end of all runs")
TRY_PROOFS = Option("try_proofs", False, "also try the proofs of --engine induction")
CERTIFICATE = Option[Path | None](
    name="certificate",
    default=None,
    help="write the invariant that proves the property, for any solver (see conclave verify-certificate)",
    metavar="FILE.smt2",
    parse=Path,
)


@dataclass(frozen=True)
class SymbolicQuery:
    """The state properties of a model, a method, and its solvers. For ``growing``, see ``growing_counters.py``."""

    model: Model
    states: tuple[Property, ...]
    method: str
    engines: SymbolicEngines
    growing: GrowingCounters | None

    @property
    def system(self) -> TransitionSystem:
        """The system that is searched first."""
        return (self.engines if self.growing is None else self.growing.engines).system

    def model_of(self, result: SymbolicResult) -> Model:
        return self.model if result.is_normalized else self.engines.system.model


FIRST_DEPTHS = (3, 6)
"""All properties are searched to these depths before any is searched deeper."""


class SymbolicEngine(Engine):
    """Base class of the solver engines; ``name`` selects the method.

    The properties are checked in turn and share the remaining time. Bounded model checking also searches for lassos
    that violate LTL properties. Other temporal properties are left to the explorer.
    """

    options: ClassVar[tuple[Option[Any], ...]] = (DEPTH, CERTIFICATE)
    is_cross_checker = True

    def supports(self, formula: Formula | None) -> bool:
        return formula is None or (self.name == BOUNDED and not is_ctl(formula))

    def check(self, request: Request) -> Run:
        from conclave.engines.smt.solvers import session

        with session(), ExitStack() as solvers:
            return self._check(request, solvers)

    def prepare(self, request: Request) -> SymbolicQuery:
        """Compile the model. Raises ``UsageError`` if that would take too long, and ``GaveUp``."""
        states = _state_properties(request)
        trial = partial(compile_model, properties=list(states))
        with interruptible(request.deadline), compile_limits(request.model, trial, request.deadline):
            growing = _growing_counters(request.model, states) if self.name == BOUNDED else None
            engines = _engines_for(request.model, states)
            query = SymbolicQuery(request.model, states, method=self.name, engines=engines, growing=growing)
            _ = query.system  # compile here, where the limits apply
        return query

    def stages(self, request: Request, full: Effort) -> list[tuple[str, Effort]]:
        """Return the sequence of methods, with their effort, that is tried on each undecided property."""
        return [(self.name, full)]

    def _check(self, request: Request, solvers: ExitStack) -> Run:
        from conclave.engines.audit.random_runs import RandomRunAudit

        chosen = request.selection
        certificate = request.option(CERTIFICATE)
        states = _state_properties(request)
        if certificate is not None:
            _require_one_property(request, states)

        try:
            query = self.prepare(request)
        except GaveUp as problem:
            return compilation_stopped(request, self.name, problem)

        engines = query.engines
        growing = query.growing
        system = query.system
        solvers.callback(engines.release)
        if growing is not None:
            solvers.callback(growing.engines.release)

        formulas = {prop: formula for prop, formula in chosen.temporal if self.supports(formula)}
        left_out = {**chosen.left_out, **inapplicable_properties(states, system)}
        props: list[Property | TemporalProperty] = [*states, *formulas]
        by_name = {prop.name: prop for prop in props if prop.name not in left_out}

        builder = VerdictBuilder(self.name, request.model)
        # A property keeps this verdict if Ctrl-C comes before its turn.
        verdicts = {name: builder.unknown(prop, Stop(Cause.INTERRUPT, "interrupted")) for name, prop in by_name.items()}
        notes: list[str] = []
        audit = RandomRunAudit(system, states)
        stages = self.stages(request, _full_effort(request))

        for name, method, effort in _schedule(request, stages, verdicts, {p.name for p in states}):
            prop = by_name[name]
            if isinstance(prop, Property):
                staged = replace(query, method=method, growing=growing if method == BOUNDED else None)
                verdict, result = state_verdict(staged, states.index(prop), effort)
                if method != self.name and verdict.outcome is Outcome.UNKNOWN and not result.interrupted:
                    continue  # report how far the engine's own method got
            else:
                verdict, result = lasso_verdict(query, prop, formulas[prop], effort)

            if result.outcome is Outcome.HOLDS:
                audit.confirm([name], request.deadline.elapsed)
            if verdict.cause is Cause.TIME or (result.interrupted and request.deadline.remaining == 0):
                verdict = _out_of_time(request, prop, verdict, result)
            if certificate is not None and isinstance(prop, Property):
                verdict, note = _attach_certificate(
                    certificate, request=request, engines=engines, prop=prop, verdict=verdict, result=result
                )
                notes.append(note)

            verdicts[name] = verdict
            if request.on_verdict is not None and verdict.outcome is not Outcome.UNKNOWN:
                request.on_verdict(verdict)
            if result.interrupted and request.deadline.remaining != 0:  # by the user, since time is left
                break

        model = engines.system.model if engines.is_compiled else request.model
        interrupted = any(verdict.cause is Cause.INTERRUPT for verdict in verdicts.values())
        return timed_run(request, model, verdicts.values(), notes, interrupted=interrupted, left_out=left_out)


def _require_one_property(request: Request, states: Sequence[Property]) -> None:
    if not states:
        raise UsageError("this engine has no --certificate for that property; try --engine bdd")
    if len(states) != 1 or request.selection.temporal:
        names = ", ".join(prop.name for prop in states)
        raise UsageError(f"--certificate is about one property: name it with --property, one of: {names}")


def _out_of_time(
    request: Request, prop: Property | TemporalProperty, verdict: Verdict, result: SymbolicResult
) -> Verdict:
    """Return the verdict with a reason that says how deep the search came."""
    so_far = ""
    if result.depth is not None:
        searched = "within" if isinstance(prop, Property) else "by a lasso of up to"
        so_far = f", no violation {searched} {plural(result.depth, 'step')}"
    return verdict.as_unknown(Stop(Cause.TIME, f"{OutOfTime.after(request.deadline)}{so_far}"))


def _state_properties(request: Request) -> tuple[Property, ...]:
    chosen = request.selection
    if chosen.errors:
        return (NO_MODEL_ERROR, *chosen.states)
    return chosen.states


def _full_effort(request: Request) -> Effort:
    known = request.known_depth
    depth = request.option(DEPTH)
    return Effort(
        depth if known is None else max(known, depth),
        memory=request.memory >> 20,
        known_depth=known,
        use_lemmas=not request.option(NO_LEMMAS),
        wants_invariant=request.option(CERTIFICATE) is not None,
    )


def _schedule(
    request: Request, stages: Sequence[tuple[str, Effort]], verdicts: Mapping[str, Verdict], safety: Collection[str]
) -> Iterator[tuple[str, str, Effort]]:
    """Yield (property, method, effort) for each stage and undecided property. ``safety`` names the state properties.

    Time is reserved for later stages of bounded model checking. Other methods get only what those leave unused.
    """
    for number, (method, effort) in enumerate(stages, 1):
        unknown = (name for name, v in verdicts.items() if v.outcome is Outcome.UNKNOWN)
        waiting = [name for name in unknown if method == BOUNDED or name in safety]
        later = len(waiting) * sum(m == BOUNDED for m, _ in stages[number:])
        for k, name in enumerate(waiting):
            seconds = request.deadline.remaining
            if seconds is not None:
                seconds /= len(waiting) - k + later
            yield name, method, replace(effort, seconds=seconds)


@lru_cache(maxsize=1)
def _engines_for(model: Model, states: tuple[Property, ...]) -> SymbolicEngines:
    """Return the solvers for a model. They are cached because several engines often check the same model in turn."""
    from conclave.engines.smt.symbolic_engines import SymbolicEngines

    return SymbolicEngines(partial(compile_model, model, list(states)))


@lru_cache(maxsize=1)
def _growing_counters(model: Model, states: tuple[Property, ...]) -> GrowingCounters | None:
    from conclave.checking.adapters.symbolic.growing_counters import GrowingCounters

    return GrowingCounters(model, states) if model.counting else None


def _check_state_property(query: SymbolicQuery, k: int, effort: Effort) -> tuple[SymbolicResult, tuple[Limit, ...]]:
    """Check property ``k``, first with growing counters. Return the result and the horizon that limits it."""
    from conclave.engines.smt.goal import SymbolicResult

    engines = query.engines
    prop = query.states[k]
    if query.growing is not None:
        started = time.perf_counter()
        result = query.growing.check(k, prop, effort, lambda: engines.goal(engines.system.predicates[k], prop.scope))
        if effort.rounds_only and result is None:
            result = SymbolicResult(Outcome.UNKNOWN, "runs come to the bounds of counters that grow")
        if result is not None and (result.outcome is not Outcome.UNKNOWN or result.interrupted or effort.rounds_only):
            horizon = engines.system.horizon if result.listed else ()
            return result, horizon
        if effort.seconds is not None:
            spent = time.perf_counter() - started
            effort = replace(effort, seconds=max(0.0, effort.seconds - spent))

    result = engines.check(engines.system.predicates[k], prop.scope, query.method, effort)
    return result, engines.system.horizon


def state_verdict(query: SymbolicQuery, k: int, effort: Effort) -> tuple[Verdict, SymbolicResult]:
    """Decide state property ``k``. The interpreter confirms a counterexample."""
    started = time.perf_counter()
    model = query.model
    prop = query.states[k]
    method = query.method
    result, horizon = _check_state_property(query, k, effort)

    if result.listed:
        by_method = f"by Z3 and a list of {plural(result.listed, 'state')}"
    elif result.method and result.outcome is not Outcome.UNKNOWN:
        by_method = f"by {result.method}"
    else:
        by_method = "by Z3"
    builder = VerdictBuilder(
        engine=method,
        model=model,
        extent=Extent(Method.SYMBOLIC, details=(by_method,), limits=horizon),
        finds_shortest=result.is_shortest,
    )
    is_trivial = result.outcome is Outcome.HOLDS and query.engines.system.predicates[k].is_always_true
    vacuous = None
    if is_trivial and prop.lacking is not None:
        vacuous = prop.lacking.missing
    verdict = builder.build(prop, result.outcome, result.reason, vacuous=vacuous, cause=result.cause)

    if result.initial is not None:
        trace = replay(query.model_of(result), result.initial, result.steps)
        if trace.fault is not None:
            verdict = builder.model_error(prop, trace.fault, trace)
        else:
            verdict = confirm_violation(builder, prop, trace)
            if result.outcome is Outcome.MODEL_ERROR and verdict.outcome is not Outcome.MODEL_ERROR:
                raise ReplayError(f"{method} reports a model error of {prop.name}; the interpreter does not")
    return replace(verdict, depth=result.depth, seconds=time.perf_counter() - started), result


def lasso_verdict(
    query: SymbolicQuery, prop: TemporalProperty, formula: Formula, effort: Effort
) -> tuple[Verdict, SymbolicResult]:
    """Decide an LTL property by bounded model checking. The interpreter confirms a lasso.

    The formula is first checked on the states in which runs may end; then comes the search for a lasso. Raise
    ``ModelMistake`` if the formula cannot be decided.
    """
    from conclave.checking.adapters.symbolic.finite_runs import FinalStateCheck
    from conclave.checking.verdicts.temporal import confirm_violation as confirm_lasso
    from conclave.checking.verdicts.temporal import formula_errors
    from conclave.engines.liveness.graph.step_names import matches_step_name
    from conclave.engines.liveness.horizon.formulas import away_from_horizon
    from conclave.engines.liveness.resolve import resolve_atoms

    started = time.perf_counter()
    model = query.model
    engines = query.engines
    with formula_errors(prop):
        formula = resolve_atoms(model, formula)
        # The two methods share the time equally.
        half = effort
        if effort.seconds is not None:
            half = replace(effort, seconds=effort.seconds / 2)

        if query.growing is not None:
            by_ends = query.growing.decide_by_ends(formula, half)
        else:
            by_ends = engines.decide_by_final_states(FinalStateCheck(engines.system, formula).predicate, half)

    cut: tuple[Limit, ...] = ()
    if query.growing is None or (by_ends and by_ends.listed):
        cut = engines.system.horizon
    builder = VerdictBuilder(BOUNDED, model, Extent(Method.SYMBOLIC, details=("by Z3",), limits=cut))

    def verdict_of(result: SymbolicResult) -> tuple[Verdict, SymbolicResult]:
        verdict = builder.build(prop, result.outcome, result.reason, cause=result.cause)
        if result.initial is not None:
            trace = replay(query.model_of(result), result.initial, result.steps, result.loop_start)
            verdict = confirm_lasso(verdict, trace, prop, formula)
        return replace(verdict, depth=result.depth, seconds=time.perf_counter() - started), result

    if by_ends is not None and by_ends.outcome is Outcome.HOLDS and cut and not _holds_at_horizon(query, formula, half):
        reason = f"runs may get to the horizon without what is owed; use --engine {EXPLORER}"
        return verdict_of(replace(by_ends, outcome=Outcome.UNKNOWN, cause=Cause.HORIZON, reason=reason))
    if by_ends is not None and (by_ends.outcome in (Outcome.HOLDS, Outcome.VIOLATED) or by_ends.interrupted):
        with suppress(ReplayError):  # the run may have satisfied the formula before its final state
            return verdict_of(by_ends)
    if by_ends is not None and effort.rounds_only:
        return verdict_of(replace(by_ends, outcome=Outcome.UNKNOWN, initial=None))

    if effort.known_depth is not None:  # a lasso may visit every state once in its prefix and once in its loop
        effort = replace(effort, depth=2 * effort.depth + 2)

    with formula_errors(prop):
        refutable = refutable_by_one_run(prop, formula, model)
        guarded = away_from_horizon(refutable) if engines.system.horizon else refutable
        result = engines.find_lasso(guarded, partial(matches_step_name, model), replace(effort, seconds=half.seconds))
    builder = builder.limited_by(engines.system.horizon)
    if refutable is not formula and result.outcome is Outcome.UNKNOWN:  # "holds" means that there is no loop at all
        result = replace(result, reason=f"{result.reason}; only --engine {EXPLORER} decides loops with random choices")
    return verdict_of(result)


def _holds_at_horizon(query: SymbolicQuery, formula: Formula, effort: Effort) -> bool:
    """Return whether the formula also holds for runs cut off by the horizon, if they stutter there forever.

    If no finite run can show the formula, some run without faults must also end before the horizon.
    """
    from conclave.checking.adapters.symbolic.finite_runs import FinalStateCheck, ends_without_faults
    from conclave.engines.liveness.horizon.formulas import has_eventuality, may_have_bad_prefix
    from conclave.engines.liveness.horizon.obligations import progress_obligations
    from conclave.language.formulas.formula import FALSE

    if has_eventuality(formula) and not may_have_bad_prefix(~formula) and not ends_without_faults(query.model):
        goes_on = FinalStateCheck(query.engines.system, FALSE).predicate
        ending = query.engines.decide_by_final_states(goes_on, effort)
        faults = {rule.name for rule in query.model.rules if rule.kind is RuleKind.FAULT}
        if ending.outcome is not Outcome.VIOLATED or any(step.rule in faults for step in ending.steps):
            return False
    if not progress_obligations(formula):
        return True
    ends_well = FinalStateCheck(query.engines.system, formula, ends_at_horizon=True).predicate
    return query.engines.decide_by_final_states(ends_well, effort).outcome is Outcome.HOLDS


def _attach_certificate(
    path: Path, request: Request, engines: SymbolicEngines, prop: Property, verdict: Verdict, result: SymbolicResult
) -> tuple[Verdict, str]:
    """Write the certificate if there is one. Return the updated verdict and a note for the user."""
    goal = partial(engines.goal, engines.system.predicates[0], prop.scope)
    missing = write_certificate(path, request.name, request.model, prop, goal=goal, result=result)
    if missing:
        return verdict, missing
    return replace(verdict, certificate=path), certificate_note(path)


class BoundedSearchEngine(SymbolicEngine):
    """Bounded model checking in rounds of steps. It finds deep violations, and proofs if all runs end."""

    name = BOUNDED
    summary = "bounded model checking up to --depth, with Z3 or CaDiCaL"
    options = (*SymbolicEngine.options, TRY_PROOFS)
    role = PortfolioRole(time_share=1, memory_share=0.25, options={TRY_PROOFS.name: True}, long_share=0.5, proves=False)

    def stages(self, request: Request, full: Effort) -> list[tuple[str, Effort]]:
        """Start with small depths, so that a hard property does not delay the others."""
        depths = [k for k in FIRST_DEPTHS if k < full.depth and not full.wants_invariant]
        stages = [*((BOUNDED, replace(full, depth=k, rounds_only=True)) for k in depths), (BOUNDED, full)]
        if request.option(TRY_PROOFS):
            stages.insert(1, (INDUCTION, replace(full, is_quick=True)))
            stages.append((INDUCTION, full))
        return stages


class PdrEngine(SymbolicEngine):
    """Property-directed reachability, alternating with other methods (``engines/smt/portfolio.py``)."""

    name = REACHABILITY
    summary = "IC3/PDR with Z3's Spacer: an invariant, or a violation"


class InductionEngine(SymbolicEngine):
    """k-induction, in turns with others (``engines/smt/portfolio.py``); for LTL, a proof that all runs end."""

    name = INDUCTION
    summary = "k-induction with the model's lemmas; liveness if all runs end"
    options = (*SymbolicEngine.options, NO_LEMMAS)
    role = PortfolioRole(time_share=2, memory_share=0.25)

    def decidable(self, request: Request) -> frozenset[str]:
        return request.selection.names - {NO_MODEL_ERROR.name}

    def check(self, request: Request) -> Run:
        from conclave.checking.adapters.symbolic.lemma_verdicts import provable_formulas

        with sharing_work(cores_for_proofs(request)):
            if request.is_beside_explorer:
                return self._prove_from_lemmas(request)
            if request.option(NO_LEMMAS) or not provable_formulas(request.selection):
                return super().check(request)
            return self._check_with_runs(request)

    def _prove_from_lemmas(self, request: Request) -> Run:
        """Try only the proof from lemmas: ``bmc --try-proofs`` has the other methods."""
        from conclave.checking.adapters.symbolic.lemma_verdicts import LemmaCheck
        from conclave.engines.smt.lemmas.prover import OpenErrors

        request.report_activity("a proof from lemmas", is_promising=has_fitting_lemmas(request))
        verdicts = []
        for verdict in LemmaCheck(request).verdicts(request.deadline.remaining, OpenErrors.FULL_LINK):
            verdicts.append(verdict)
            if verdict.outcome is Outcome.HOLDS and request.on_verdict is not None:
                request.on_verdict(verdict)
        return timed_run(request, request.model, verdicts, ())

    def _check_with_runs(self, request: Request) -> Run:
        """Try the proof from lemmas, and the other methods on the state properties that it leaves."""
        from conclave.checking.adapters.symbolic.lemma_verdicts import LemmaCheck
        from conclave.engines.smt.lemmas.prover import OpenErrors

        chosen = request.selection
        model = request.model
        certificate = request.option(CERTIFICATE)
        states = [prop.name for prop in _state_properties(request)]
        if certificate is not None and (states or len(chosen.temporal) != 1):
            raise UsageError("--certificate is about one property: name it with --property, such as termination")

        seconds = request.deadline.remaining
        if seconds is not None and states:
            seconds *= 0.9  # a proof that fails mostly does so early, and leaves its time to the others
        # The other methods could exclude model errors only up to a lower limit of the counters.
        tolerated = OpenErrors.FULL_LINK if model.counting else OpenErrors.ANY
        check = LemmaCheck(request, certificate)
        verdicts = {verdict.property: verdict for verdict in check.verdicts(seconds, tolerated)}

        # A proof by the other methods says more, since it excludes all model errors.
        needs_errors = chosen.errors or bool(check.conditional - {*states})
        proved = {name for name, v in verdicts.items() if v.outcome is Outcome.HOLDS} - check.conditional
        left = [name for name in states if needs_errors or name not in proved]
        if needs_errors and not chosen.errors:
            left.insert(0, NO_MODEL_ERROR.name)

        interrupted = any(verdict.cause is Cause.INTERRUPT for verdict in verdicts.values())
        left_out = dict(chosen.left_out)
        others: dict[str, Verdict] = {}
        if left and not interrupted:
            options = {name: value for name, value in request.options.items() if name != CERTIFICATE.name}
            result = super().check(replace(request, properties=left, options=options))
            others = {verdict.property: verdict for verdict in result.verdicts}
            left_out |= result.left_out
            interrupted = result.interrupted

        errors = others.get(NO_MODEL_ERROR.name)
        verdicts = {name: _given_errors(model, v, errors, name in check.conditional) for name, v in verdicts.items()}
        if errors is not None and not chosen.errors and errors.outcome is not Outcome.MODEL_ERROR:
            del others[NO_MODEL_ERROR.name]
        others = {name: v for name, v in others.items() if v.outcome is not Outcome.UNKNOWN or name not in proved}

        notes = []
        if certificate is not None and any(verdict.certificate for verdict in verdicts.values()):
            save_certificate(certificate, check.certificate_text)
            notes.append(certificate_note(certificate))
        elif certificate is not None:
            notes.append(f"no certificate is written: {chosen.temporal[0][0].name} is not proved")
        merged = {**others, **verdicts, **others}  # the state properties come first
        return timed_run(request, model, merged.values(), notes, interrupted=interrupted, left_out=left_out)


def cores_for_proofs(request: Request) -> int:
    if request.has_company:
        return 1
    return request.threads or usable_cores()


def _has_usable_lemmas(model: Model) -> bool:
    """Return whether the model has lemmas, and none needs the history that only a proof for every n keeps."""
    return bool(model.lemma_names) and not any(needs_history(model, name) for name in model.lemma_names)


def has_fitting_lemmas(request: Request) -> bool:
    """Lemmas for safety rarely settle liveness, and those that come with measures are meant for ``every-n``."""
    model = request.model
    temporal = [prop.name for prop, _ in request.selection.temporal]
    is_argued = any(has_dedicated_lemma(model, name) for name in temporal) and not marked_names(type(model), MEASURE)
    return _has_usable_lemmas(model) and (is_argued or not temporal)


def _given_errors(model: Model, verdict: Verdict, errors: Verdict | None, is_conditional: bool) -> Verdict:
    """Adapt a proof that leaves model errors open to the verdict on them, if there is one."""
    outcome = Outcome.UNKNOWN if errors is None else errors.outcome
    if not verdict.extent.excludes_errors or (outcome is Outcome.UNKNOWN and not is_conditional):
        return verdict

    if outcome is not Outcome.HOLDS:
        problem = "has" if outcome is Outcome.MODEL_ERROR else "may have"
        reason = f"the proof is about runs without a model error, and the model {problem} one"
        return verdict.as_unknown(Stop(verdict.cause or Cause.INCONCLUSIVE, reason))

    if errors is not None and not {*errors.limits} <= {*verdict.limits}:
        return verdict
    extent = replace(verdict.extent, limits=tuple(limit for limit in verdict.limits if limit.is_horizon))
    return replace(verdict, extent=extent, scope=describe_scope(model, extent))
