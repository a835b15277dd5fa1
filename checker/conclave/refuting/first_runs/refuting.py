"""Finds counterexamples in walks of the lifted model, and confirms them as runs of the user's model."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

from conclave.base import budgets
from conclave.base.errors import ModelFault, UsageError
from conclave.engines.counterexamples.confirm import counts_steps
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import Formula, atoms_of, is_ctl
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.timers import has_instants
from conclave.questions.sizes.saturation import with_real_runs
from conclave.refuting.clocks.real_runs import is_due_to_rounding
from conclave.refuting.saved.judging import NoViolation, judge
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.refuting.walks.bad_states import BadStateSearch
from conclave.refuting.walks.choices import rules_that_choose_collections
from conclave.refuting.walks.findings import FindingsBeyond
from conclave.refuting.walks.loops import Loop, LoopSearch
from conclave.refuting.walks.stepper import OutOfWork, Stepper, Walk
from conclave.refuting.walks.wider_bounds import is_spurious
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.limits import ANY_SIZE, Limit, LimitKind
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.step_properties import EveryStep, Refinement
from conclave.semantics.traces.widened_model import has_bound


def invariants_of(request: Request) -> list[Property]:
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
    return [*(prop.function for prop in invariants_of(request)), *predicates]


class Refuter:
    """Tries each property until it has one candidate for it, since a confirmation costs more than all runs."""

    def __init__(self, request: Request, stepper: Stepper) -> None:
        self.refuted = 0
        """The number of confirmed violations."""
        self._request = request
        self._stepper = stepper
        model = stepper.model
        self._invariants = {prop.name: BadStateSearch(stepper, prop) for prop in invariants_of(request)}
        self._claims: dict[str, LoopSearch] = {}
        for prop, formula in refutable_claims(request):
            resolved = resolve_atoms(model, formula)
            test = partial(is_spurious, model, prop.name)
            self._claims[prop.name] = LoopSearch(stepper, resolved, Random(0), prop.is_almost_sure, test)

    @property
    def has_claims(self) -> bool:
        """Whether a lasso may still refute some property."""
        return bool(self._claims)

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
                yield from self._confirmed(partial(self._replayed, name, search.found, None))

    def of_loop(self, walk: Walk, start: int) -> Iterator[Verdict]:
        """Yield the temporal properties that the walk violates, if its steps from ``start`` on repeat forever."""
        for name, search in list(self._claims.items()):
            with suppress(ModelFault):  # the search reports an atom that cannot be evaluated
                search.examine_fair(walk, start)
            if search.found is not None:
                del self._claims[name]
            if search.found is not None and search.is_done:
                yield from self._confirmed(partial(self._of_proved_loop, name, search.found))

    def _confirmed(self, confirm: Callable[[], Verdict | None]) -> Iterator[Verdict]:
        """Yield the violation that ``confirm`` returns, if any, as a finding of random runs."""
        with suppress(NoViolation, ReplayError, ModelFault, UsageError):
            found = confirm()
            if found is not None and found.trace is not None and found.outcome is Outcome.VIOLATED:
                self.refuted += 1
                yield found_by_runs(self._request, found)

    def _of_proved_loop(self, name: str, loop: Loop) -> Verdict | None:
        """A replay would prove again that a loop with growing numbers repeats, which takes seconds."""
        model = self._request.model
        lifted = self._stepper.model
        if loop.walk.vertices[loop.start] is loop.walk.last or model.counting or has_instants(model):
            return self._replayed(name, loop.walk, loop.start)
        if self._request.policy.is_bounded:
            return None

        if has_bound(model) or rules_that_choose_collections(lifted, [rule for rule in lifted.rules if rule.is_fair]):
            limit = Limit(LimitKind.WITHIN, "of the model" if has_bound(model) else ANY_SIZE)
            undecided = _unknown(self._request, name, Extent(Method.RANDOM_RUNS, limits=(limit,)))
            with self._stepper.work.separately(budgets.SHORTENING_STEPS):
                found = FindingsBeyond(model, self._stepper, undecided).of_loop(loop)
        else:
            found = with_real_runs(judge(loop.walk.trace(lifted, loop.start), name))
        return None if is_due_to_rounding(found) else found

    def _replayed(self, name: str, walk: Walk, loop_start: int | None) -> Verdict | None:
        """Judge a walk as a saved run of the user's model, which heeds its bounds and gives it sizes."""
        found = judge(walk.trace(self._stepper.model, loop_start), name)
        saved = save(Run(self._stepper.model, "", {}, ()), found)
        return replay_saved(self._request.model, saved, self._request.policy.is_bounded).verdict


def found_by_runs(request: Request, found: Verdict) -> Verdict:
    """Return a verdict whose run has been replayed, as a finding of random runs."""
    assert found.trace is not None
    about = _unknown(request, found.property, Extent(Method.RANDOM_RUNS, steps=len(found.trace)))
    return replace(found, engine=about.engine, scope=about.scope, extent=about.extent)


def _unknown(request: Request, name: str, extent: Extent) -> Verdict:
    properties: list[Property | TemporalProperty] = [NO_MODEL_ERROR, *request.selection.properties]
    prop = next(prop for prop in properties if prop.name == name)
    return VerdictBuilder(SIMULATE, request.model, extent, finds_shortest=False).build(prop, Outcome.UNKNOWN)
