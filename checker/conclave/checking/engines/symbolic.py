"""The engines ``bmc``, ``pdr`` and ``induction``: Z3 or a SAT solver decides, and the interpreter confirms its runs."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from functools import lru_cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.base.deadline import GaveUp, until
from conclave.base.errors import UsageError
from conclave.base.numerals import grouped
from conclave.checking.engine import EXPLORER, Engine
from conclave.checking.state_verdicts import left_out_of
from conclave.checking.unknown_verdicts import not_compiled
from conclave.compiler.feasible import feasible
from conclave.language.formula import is_branching
from conclave.language.parameter_words import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.runs.environment import scope_in_words
from conclave.runs.request import Option, Request
from conclave.runs.verdict import Judge, Outcome, Run, Verdict
from conclave.smt.effort import BOUNDED, INDUCTION, REACHABILITY, Effort

if TYPE_CHECKING:
    from conclave.checking.growing_counters import GrowingCounters
    from conclave.compiler.system import TransitionSystem
    from conclave.language.formula import Formula
    from conclave.language.model import Model
    from conclave.smt.result import SymbolicResult
    from conclave.smt.symbolic_engines import SymbolicEngines

DEPTH = Option(
    "depth",
    20,
    "with bmc, the maximum number of rounds, which hold every run of as many steps; the largest k of k-induction "
    "(default: 20)",
    "K",
    int,
    0,
)
NO_LEMMAS = Option("no_lemmas", False, "prove by plain k-induction, or by the end of all runs")
TRY_PROOFS = Option("try_proofs", False, "with bmc: also try --engine induction, briefly at first, as auto does")
CERTIFICATE = Option[Path | None](
    "certificate",
    None,
    "write the invariant that proves the property, for any solver (see conclave verify-certificate)",
    "FILE.smt2",
    Path,
)


@dataclass(frozen=True)
class Asked:
    """Properties of the states of a model, and who is asked about them. growing: see ``growing_counters.py``."""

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
        """The model in which the run of a result is replayed."""
        return self.model if result.is_lowered else self.engines.system.model


FIRST_DEPTHS = (3, 6)
"""To these depths all properties are searched before one is searched farther."""


class SymbolicEngine(Engine):
    """What the engines that use Z3 have in common; ``name`` is the method.

    Each answers one property after the other, and shares out the time that is left among those. Bounded search looks
    for lassos that violate temporal properties of linear time; others are left to the explorer.
    """

    options: ClassVar[tuple[Option[Any], ...]] = (DEPTH, CERTIFICATE)
    is_second_opinion = True

    def decides(self, claim: Formula | None) -> bool:
        return claim is None or (self.name == BOUNDED and not is_branching(claim))

    def answer(self, request: Request) -> Run:
        from conclave.smt.solvers import session

        with session(), ExitStack() as solvers:
            return self._answer(request, solvers)

    def prepare(self, request: Request) -> Asked:
        """Compile the model. Raises ``UsageError`` if that would take too long, and ``GaveUp``."""
        states = _states_of(request)
        with until(request.deadline), feasible(request.model, states, request.deadline):
            growing = _growing(request.model, states) if self.name == BOUNDED else None
            engines = _engines_for(request.model, states)
            asked = Asked(request.model, states, self.name, engines, growing)
            _ = asked.system
        return asked

    def stages(self, request: Request, full: Effort) -> list[tuple[str, Effort]]:
        """The methods that all unknown properties go through, one after the other, and with which effort."""
        return [(self.name, full)]

    def _answer(self, request: Request, solvers: ExitStack) -> Run:
        from conclave.audit.random_runs import RandomRunAudit

        chosen, certificate, states = request.chosen, request.option(CERTIFICATE), _states_of(request)
        if certificate is not None and (len(states) != 1 or chosen.temporal):
            names = ", ".join(one.name for one in states)
            raise UsageError(f"--certificate is about one property: name it with --property, one of: {names}")
        try:
            together = self.prepare(request)
        except GaveUp as problem:
            return not_compiled(request, self.name, problem)
        engines, growing, system = together.engines, together.growing, together.system
        for used in (engines, *([] if growing is None else [growing.engines])):
            solvers.callback(used.release)
        formulas = {one: claim for one, claim in chosen.temporal if self.decides(claim)}
        left_out = {**chosen.left_out, **left_out_of(states, system)}
        every: list[Property | TemporalProperty] = [*states, *formulas]
        asked = {one.name: one for one in every if one.name not in left_out}
        judge = Judge(self.name, scope_in_words(request.model))
        verdicts = {name: judge.says(one, Outcome.UNKNOWN, "interrupted") for name, one in asked.items()}
        notes: list[str] = []
        audit = RandomRunAudit(system, states)
        stages = self.stages(request, _full_effort(request))
        for name, method, effort in _turns(request, stages, verdicts, {one.name for one in states}):
            one = asked[name]
            if isinstance(one, Property):
                by = replace(together, method=method, growing=growing if method == BOUNDED else None)
                verdict, found = state_verdict(by, states.index(one), effort)
                if method != self.name and verdict.outcome is Outcome.UNKNOWN and not found.interrupted:
                    continue  # what is told is how far the engine's own method came
            else:
                verdict, found = lasso_verdict(together, one, formulas[one], effort)
            if found.outcome is Outcome.HOLDS:
                audit.confirm([name], request.deadline.elapsed)
            if found.interrupted and request.deadline.left == 0:
                verdict = replace(verdict, reason=f"out of time after {request.deadline.elapsed:.0f} s")
            elif verdict.reason.startswith("out of time"):  # the seconds in it are those of the last stage
                _, comma, so_far = verdict.reason.partition(", ")
                verdict = replace(verdict, reason=f"out of time after {request.deadline.elapsed:.0f} s{comma}{so_far}")
            if certificate is not None and isinstance(one, Property):
                verdict, note = _certified(certificate, request, engines, one, verdict, found)
                notes.append(note)
            verdicts[name] = verdict
            if request.tell is not None and verdict.outcome is not Outcome.UNKNOWN:
                request.tell(verdict)
            if found.interrupted and request.deadline.left != 0:
                break
        notes.append(f"{request.deadline.elapsed:.2f} s in all")
        return Run(
            engines.system.model if engines.is_compiled else request.model,
            request.name,
            shown_parameters(request.model),
            tuple(verdicts.values()),
            notes=tuple(notes),
            interrupted=any(one.reason.startswith("interrupted") for one in verdicts.values()),
            left_out=left_out,
        )


def _states_of(request: Request) -> tuple[Property, ...]:
    chosen = request.chosen
    return (NO_MODEL_ERROR, *chosen.states) if chosen.errors else chosen.states


def _full_effort(request: Request) -> Effort:
    known, depth = request.known_depth, request.option(DEPTH)
    return Effort(
        depth if known is None else max(known, depth),
        memory=request.memory >> 20,
        known_depth=known,
        use_lemmas=not request.option(NO_LEMMAS),
        wants_invariant=request.option(CERTIFICATE) is not None,
    )


def _turns(
    request: Request, stages: Sequence[tuple[str, Effort]], verdicts: Mapping[str, Verdict], of_states: Collection[str]
) -> Iterator[tuple[str, str, Effort]]:
    """Which property is asked next, of which method and with which effort, as long as there are unknown ones.

    The time that is left is shared with the later stages of bounded search; other methods get what these leave.
    """
    for number, (method, effort) in enumerate(stages, 1):
        unknown = (name for name, one in verdicts.items() if one.outcome is Outcome.UNKNOWN)
        waiting = [name for name in unknown if method == BOUNDED or name in of_states]
        later = len(waiting) * sum(other == BOUNDED for other, _ in stages[number:])
        for k, name in enumerate(waiting):
            left = request.deadline.left
            yield name, method, replace(effort, seconds=None if left is None else left / (len(waiting) - k + later))


@lru_cache(maxsize=1)
def _engines_for(model: Model, states: tuple[Property, ...]) -> SymbolicEngines:
    """The engines for a model and properties of its states; several are often asked one after the other."""
    from conclave.compiler.compile import compile_model
    from conclave.smt.symbolic_engines import SymbolicEngines

    return SymbolicEngines(partial(compile_model, model, list(states)))


@lru_cache(maxsize=1)
def _growing(model: Model, states: tuple[Property, ...]) -> GrowingCounters | None:
    """The same for a model with counters, which grow."""
    from conclave.checking.growing_counters import GrowingCounters

    return GrowingCounters(model, states) if model.counting else None


def _checked(asked: Asked, k: int, effort: Effort) -> tuple[SymbolicResult, str]:
    """What a method says about the k-th property, and the horizon up to where; first with counters that grow."""
    from conclave.smt.result import SymbolicResult

    engines, one = asked.engines, asked.states[k]
    if asked.growing is not None:
        started = time.perf_counter()
        found = asked.growing.check(k, one, effort, lambda: engines.goal(engines.system.predicates[k], one.scope))
        if effort.rounds_only and found is None:
            found = SymbolicResult(Outcome.UNKNOWN, "runs come to the bounds of counters that grow")
        if found is not None and (found.outcome is not Outcome.UNKNOWN or found.interrupted or effort.rounds_only):
            return found, " and ".join(engines.system.horizon) if found.listed else ""
        left = None if effort.seconds is None else max(0.0, effort.seconds - (time.perf_counter() - started))
        effort = replace(effort, seconds=left)
    found = engines.check(engines.system.predicates[k], one.scope, asked.method, effort)
    return found, " and ".join(engines.system.horizon)


def state_verdict(asked: Asked, k: int, effort: Effort) -> tuple[Verdict, SymbolicResult]:
    """What a method says about the k-th property of states of a system, its run confirmed by the interpreter."""
    from conclave.runs.refutation import refuted
    from conclave.runs.replay import ReplayError, replay

    started, model, one, method = time.perf_counter(), asked.model, asked.states[k], asked.method
    found, horizon = _checked(asked, k, effort)
    how = f"by Z3 and a list of {grouped(found.listed)} states" if found.listed else "by Z3"
    if found.method and not found.listed and found.outcome is not Outcome.UNKNOWN:
        how = f"by {found.method}"
    judge = Judge(method, f"{scope_in_words(model)}, {how}", found.is_shortest, horizon)
    says_nothing = found.outcome is Outcome.HOLDS and asked.engines.system.predicates[k].is_always_true
    vacuous = one.lacking.what if says_nothing and one.lacking is not None else None
    verdict = judge.says(one, found.outcome, found.reason, vacuous=vacuous)
    if found.initial is not None:
        trace = replay(asked.model_of(found), found.initial, found.steps)
        if trace.fault is not None:
            verdict = judge.failed(one, trace.fault, trace)
        else:
            verdict = refuted(judge, one, trace)
            if found.outcome is Outcome.MODEL_ERROR and verdict.outcome is not Outcome.MODEL_ERROR:
                raise ReplayError(f"{method} reports a model error of {one.name}; the interpreter does not")
    return replace(verdict, depth=found.depth, seconds=time.perf_counter() - started), found


def lasso_verdict(
    asked: Asked, one: TemporalProperty, claim: Formula, effort: Effort
) -> tuple[Verdict, SymbolicResult]:
    """What bounded search says about a property of linear time, its lasso confirmed by the interpreter.

    Raises ``ModelMistake`` where the formula says something that cannot be decided.
    """
    from conclave.checking.finite_runs import Resting
    from conclave.checking.temporal_verdicts import mistakes_of, violated
    from conclave.liveness.horizon import away_from_horizon
    from conclave.liveness.resolve import resolved
    from conclave.liveness.step_names import is_named
    from conclave.runs.replay import ReplayError, replay

    started, model = time.perf_counter(), asked.model
    with mistakes_of(one):
        claim = resolved(model, claim)
        half = effort if effort.seconds is None else replace(effort, seconds=effort.seconds / 2)
        if asked.growing is not None:
            by_ends = asked.growing.decide_by_ends(claim, half)
        else:
            by_ends = asked.engines.decide_by_ends(Resting(asked.engines.system, claim).predicate, half)
    cut = (
        ""
        if asked.growing is not None and not (by_ends and by_ends.listed)
        else " and ".join(asked.engines.system.horizon)
    )
    judge = Judge(BOUNDED, f"{scope_in_words(model)}, by Z3", horizon=cut)

    def verdict_of(found: SymbolicResult) -> tuple[Verdict, SymbolicResult]:
        verdict = judge.says(one, found.outcome, found.reason)
        if found.initial is not None:
            verdict = violated(
                verdict, replay(asked.model_of(found), found.initial, found.steps, found.loop_start), one, claim
            )
        return replace(verdict, depth=found.depth, seconds=time.perf_counter() - started), found

    if by_ends is not None and by_ends.outcome is Outcome.HOLDS and cut and not _owes_nothing_there(asked, claim, half):
        reason = f"runs may get to the horizon without what is owed; use --engine {EXPLORER}"
        return verdict_of(replace(by_ends, outcome=Outcome.UNKNOWN, reason=reason))
    if by_ends is not None and (by_ends.outcome in (Outcome.HOLDS, Outcome.VIOLATED) or by_ends.interrupted):
        with suppress(ReplayError):  # what follows from the end of a run may have come before
            return verdict_of(by_ends)
    if by_ends is not None and effort.rounds_only:
        return verdict_of(replace(by_ends, outcome=Outcome.UNKNOWN, initial=None))
    engines = asked.engines
    if effort.known_depth is not None:  # a lasso may take each state on the way and each in its loop
        effort = replace(effort, depth=2 * effort.depth + 2)
    with mistakes_of(one):
        within = away_from_horizon(claim) if engines.system.horizon else claim
        found = engines.find_lasso(within, partial(is_named, model), replace(effort, seconds=half.seconds))
    judge = replace(judge, horizon=" and ".join(engines.system.horizon))
    return verdict_of(found)


def _owes_nothing_there(asked: Asked, claim: Formula, effort: Effort) -> bool:
    """Whether a formula holds also of the runs that the horizon cuts off, if they stay as they are there."""
    from conclave.checking.finite_runs import Resting
    from conclave.liveness.obligations import obligations

    ends_well = Resting(asked.engines.system, claim, ends_at_horizon=True).predicate
    return not obligations(claim) or asked.engines.decide_by_ends(ends_well, effort).outcome is Outcome.HOLDS


def _certified(
    path: Path, request: Request, engines: SymbolicEngines, one: Property, verdict: Verdict, found: SymbolicResult
) -> tuple[Verdict, str]:
    """The verdict with its certificate, if there is one to write, and a note of that."""
    from conclave.checking.certificates import write_certificate

    goal = partial(engines.goal, engines.system.predicates[0], one.scope)
    missing = write_certificate(path, request.name, request.model, one, goal, found)
    return (verdict, missing) if missing else (replace(verdict, certificate=path), f"the certificate is in {path}")


class BoundedSearchEngine(SymbolicEngine):
    """Bounded model checking in rounds: violations that are many steps away, and proofs where all runs end."""

    name = BOUNDED
    does = "bounded model checking: all runs of up to --depth rounds of steps, with Z3 or CaDiCaL"
    options = (*SymbolicEngine.options, TRY_PROOFS)

    def stages(self, request: Request, full: Effort) -> list[tuple[str, Effort]]:
        """A small depth for all properties first, so that none has to wait for what is hard about others."""
        first = [one for one in FIRST_DEPTHS if one < full.depth and not full.wants_invariant]
        stages = [*((BOUNDED, replace(full, depth=one, rounds_only=True)) for one in first), (BOUNDED, full)]
        if request.option(TRY_PROOFS):
            stages.insert(1, (INDUCTION, replace(full, is_quick=True)))
            stages.append((INDUCTION, full))
        return stages


class ReachabilityEngine(SymbolicEngine):
    """Property-directed reachability; other methods take turns with it (``smt/portfolio.py``)."""

    name = REACHABILITY
    does = "property-directed reachability (IC3/PDR) by Z3's Spacer: an inductive invariant, or a violation"
    proves = True


class InductionEngine(SymbolicEngine):
    """k-induction; other methods take turns with it (``smt/portfolio.py``)."""

    name = INDUCTION
    does = "k-induction with Z3, helped by the model's lemmas; k is at most --depth"
    options = (*SymbolicEngine.options, NO_LEMMAS)
    proves = True
