"""Finds counterexamples in walks of the lifted model, and confirms them as runs of the user's model."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

from conclave.base.errors import ModelFault, UsageError
from conclave.checking import budgets
from conclave.checking.beyond.bad_states import BadStateSearch
from conclave.checking.beyond.loops import LoopSearch
from conclave.checking.beyond.wider_bounds import is_spurious
from conclave.checking.lifted.choices import rules_that_choose_collections
from conclave.checking.lifted.stepper import OutOfWork, Stepper, Walk
from conclave.checking.saved.judging import NoViolation, judge
from conclave.checking.saved.replaying import replay_saved
from conclave.checking.saved.saved_run import save
from conclave.checking.sizes.saturation import with_real_runs
from conclave.checking.timing.real_runs import is_due_to_rounding
from conclave.engines.counterexamples.confirm import counts_steps
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import Formula, atoms_of, is_ctl
from conclave.language.properties import Property, Scope, TemporalProperty
from conclave.language.timers import has_instants
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.limits import ANY_SIZE
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.step_properties import EveryStep, Refinement
from conclave.semantics.traces.widened_model import has_bound


def _invariants_of(request: Request) -> list[Property]:
    """Return the properties that one state of a run refutes, whatever steps it enables."""
    always = (prop for prop in request.selection.states if prop.scope is Scope.ALWAYS and prop.name != TIME_LIMIT)
    return [prop for prop in always if not isinstance(prop.function, EveryStep | Refinement)]


def refutable_claims(request: Request) -> list[tuple[TemporalProperty, Formula]]:
    """Return the temporal properties that a lasso with waits of many ticks can refute."""
    return [
        (prop, formula)
        for prop, formula in request.selection.temporal
        if prop is not NO_STARVED_TIMEOUT and not is_ctl(formula) and not counts_steps(formula)
    ]


def predicates_in(request: Request) -> list[Callable[..., Any]]:
    """Return the functions that a ``Refuter`` evaluates."""
    formulas = (resolve_atoms(request.model, formula) for _, formula in refutable_claims(request))
    atoms = (atom for formula in formulas for atom in atoms_of(formula).values())
    predicates = [atom.predicate for atom in atoms if atom.predicate is not None]
    return [*(prop.function for prop in _invariants_of(request)), *predicates]


class Refuter:
    """Tries each property until it has one candidate for it, since a confirmation costs more than all runs."""

    def __init__(self, request: Request, stepper: Stepper) -> None:
        self._request = request
        self._stepper = stepper
        model = stepper.model
        self._invariants = {prop.name: BadStateSearch(stepper, prop) for prop in _invariants_of(request)}
        self._claims: dict[str, LoopSearch] = {}
        for prop, formula in refutable_claims(request):
            resolved = resolve_atoms(model, formula)
            test = partial(is_spurious, model, prop.name)
            self._claims[prop.name] = LoopSearch(stepper, resolved, Random(0), prop.is_almost_sure, test)

    def of_states(self, walk: Walk) -> Iterator[Verdict]:
        """Yield the invariants that the walk violates."""
        for name, search in list(self._invariants.items()):
            if search.inspect(walk):
                del self._invariants[name]
                with self._stepper.work.separately(budgets.SHORTENING_STEPS):
                    search.shorten()
                    with suppress(OutOfWork):
                        search.delete_faults()
                assert search.found is not None
                yield from self._confirmed(name, search.found, None)

    def of_loop(self, walk: Walk, start: int) -> Iterator[Verdict]:
        """Yield the temporal properties that the walk violates, if its steps from ``start`` on repeat forever."""
        for name, search in list(self._claims.items()):
            with suppress(ModelFault):  # the search reports an atom that cannot be evaluated
                search.examine_fair(walk, start)
            if search.found is not None:
                del self._claims[name]
            if search.found is not None and search.is_done:
                yield from self._confirmed(name, search.found.walk, search.found.start)

    def _confirmed(self, name: str, walk: Walk, loop_start: int | None) -> Iterator[Verdict]:
        with suppress(NoViolation, ReplayError, ModelFault, UsageError):
            found = judge(walk.trace(self._stepper.model, loop_start), name)
            if (verdict := self._in_own_model(found)) is not None and verdict.outcome is Outcome.VIOLATED:
                assert verdict.trace is not None
                extent = Extent(Method.RANDOM_RUNS, steps=len(verdict.trace))
                builder = VerdictBuilder(SIMULATE, self._request.model, extent, finds_shortest=False)
                about = builder.build(self._property(name), Outcome.VIOLATED)
                yield replace(verdict, engine=SIMULATE, scope=about.scope, extent=about.extent)

    def _property(self, name: str) -> Property | TemporalProperty:
        selection = self._request.selection
        properties: list[Property | TemporalProperty] = [*selection.states, *(prop for prop, _ in selection.temporal)]
        return next(prop for prop in properties if prop.name == name)

    def _in_own_model(self, found: Verdict) -> Verdict | None:
        """The lifted copy has other runs than the model only if that has bounds."""
        model = self._request.model
        trace = found.trace
        assert trace is not None
        is_bounded = self._request.policy.is_bounded
        grows = trace.loop_start is not None and trace.states[trace.loop_start] != trace.states[-1]
        is_plain = not has_bound(model) and not model.counting and not has_instants(model)
        if grows and is_plain and not rules_that_choose_collections(trace.model, trace.model.rules):
            # The loop has its proof, which a replay would only repeat.
            return None if is_bounded or is_due_to_rounding(found) else with_real_runs(found)
        saved = save(Run(trace.model, "", {}, ()), replace(found, beyond=ANY_SIZE) if grows else found)
        return replay_saved(model, saved, is_bounded).verdict
