"""A model that is compiled for the solvers, and their verdict on one of its state properties."""

import time
from dataclasses import dataclass, replace
from functools import lru_cache, partial

from conclave.base.deadline import interruptible
from conclave.base.numerals import plural
from conclave.checking.adapters.symbolic.growing_counters import GrowingCounters
from conclave.engines.smt.effort import BOUNDED, Effort
from conclave.engines.smt.goal import SymbolicResult
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.size_limits import compile_limits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.transitions.system import TransitionSystem


@dataclass(frozen=True)
class SymbolicQuery:
    """A model, its state properties, and the solvers for them.

    growing: for bounded model checking of a model with counters, a variant that is much cheaper to search. It is asked
        first, and ``engines`` compiles the model itself only if a result does not carry over.
    """

    model: Model
    states: tuple[Property, ...]
    engines: SymbolicEngines
    growing: GrowingCounters | None

    @property
    def system(self) -> TransitionSystem:
        """The system that is searched first."""
        return (self.engines if self.growing is None else self.growing.engines).system

    def model_of(self, result: SymbolicResult) -> Model:
        return self.model if result.is_normalized else self.engines.system.model

    def close(self) -> None:
        """Free the solvers. The compiled systems stay in the cache."""
        if self.growing is not None:
            self.growing.engines.release()
        self.engines.release()


def state_properties(request: Request) -> tuple[Property, ...]:
    chosen = request.selection
    if chosen.errors:
        return (NO_MODEL_ERROR, *chosen.states)
    return chosen.states


def compile_query(request: Request, method: str) -> SymbolicQuery:
    """Raise ``UsageError`` if the model is too large to compile, and ``GaveUp`` at the deadline."""
    states = state_properties(request)
    trial = partial(compile_model, properties=list(states))
    with interruptible(request.deadline), compile_limits(request.model, trial, request.deadline):
        growing = _growing_counters(request.model, states) if method == BOUNDED else None
        query = SymbolicQuery(request.model, states, _engines_for(request.model, states), growing)
        _ = query.system  # compile here, where the limits apply
    return query


@lru_cache(maxsize=1)
def _engines_for(model: Model, states: tuple[Property, ...]) -> SymbolicEngines:
    """Return the solvers for a model. They are cached because several engines often check the same model in turn."""
    return SymbolicEngines(partial(compile_model, model, list(states)))


@lru_cache(maxsize=1)
def _growing_counters(model: Model, states: tuple[Property, ...]) -> GrowingCounters | None:
    return GrowingCounters(model, states) if model.counting else None


def state_verdict(query: SymbolicQuery, prop: Property, method: str, effort: Effort) -> tuple[Verdict, SymbolicResult]:
    """Decide a state property. Raise ``ReplayError`` if the interpreter does not confirm a counterexample."""
    index = query.states.index(prop)
    result, horizon = _solve(query, index, method, effort)
    extent = Extent(Method.SYMBOLIC, details=(_credit(result),), limits=horizon)
    builder = VerdictBuilder(method, query.model, extent, finds_shortest=result.is_shortest)

    if result.initial is None:
        is_trivial = result.outcome is Outcome.HOLDS and query.engines.system.predicates[index].is_always_true
        vacuous = prop.lacking.missing if is_trivial and prop.lacking is not None else None
        return builder.build(prop, result.outcome, result.reason, vacuous=vacuous, cause=result.cause), result

    trace = replay(query.model_of(result), result.initial, result.steps)
    if trace.fault is not None:
        return builder.model_error(prop, trace.fault, trace), result

    verdict = confirm_violation(builder, prop, trace)
    if result.outcome is Outcome.MODEL_ERROR and verdict.outcome is not Outcome.MODEL_ERROR:
        raise ReplayError(f"{method} reports a model error of {prop.name}; the interpreter does not")
    return verdict, result


def _solve(query: SymbolicQuery, index: int, method: str, effort: Effort) -> tuple[SymbolicResult, tuple[Limit, ...]]:
    """Return the result for a state property, and the horizon that limits it."""
    engines = query.engines
    prop = query.states[index]
    if query.growing is not None and method == BOUNDED:
        started = time.perf_counter()
        result = query.growing.check(
            index, prop, effort, lambda: engines.goal(engines.system.predicates[index], prop.scope)
        )
        if result is None:
            result = SymbolicResult(Outcome.UNKNOWN, "runs come to the bounds of counters that grow")

        # A shallow stage is not worth compiling the model itself: a deeper stage follows.
        if result.outcome is not Outcome.UNKNOWN or result.interrupted or effort.rounds_only:
            # A proof with growing counters carries over only if no run meets a bound. A list of states may meet one.
            return result, engines.system.horizon if result.listed else ()
        if effort.seconds is not None:
            spent = time.perf_counter() - started
            effort = replace(effort, seconds=max(0.0, effort.seconds - spent))

    result = engines.check(engines.system.predicates[index], prop.scope, method, effort)
    return result, engines.system.horizon


def _credit(result: SymbolicResult) -> str:
    if result.listed:
        return f"by Z3 and a list of {plural(result.listed, 'state')}"
    if result.method and result.outcome is not Outcome.UNKNOWN:
        return f"by {result.method}"
    return "by Z3"
