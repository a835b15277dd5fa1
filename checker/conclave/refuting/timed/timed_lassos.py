"""Turns the lassos of ``engines/zones/lassos.py`` into verdicts on LTL formulas.

After its last fault, a run fixes its durations and the order of simultaneous steps, so that its state repeats.
A loop in which a number grows closes only with saturated gaps, so such runs need a copy of their own.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from conclave.base import budgets
from conclave.base.errors import ModelFault
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.search.search import NoConcreteRun
from conclave.engines.zones.following import run_of
from conclave.engines.zones.lassos import LassoWalker, TimedLasso
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.lifted_bounds import first_gap, replaces_bounds, with_gap_limit
from conclave.language.data.sizes import INT_SIZE, resized, size_overrides
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import TemporalProperty
from conclave.questions.lifted.unbounded_copy import unbounded_copy
from conclave.questions.sizes.growing_numbers import growing_numbers
from conclave.questions.sizes.saturation import CannotSaturate, with_real_numbers, with_real_runs
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.semantics.interpreter.gaps import Gaps
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import ANY_SIZE
from conclave.semantics.results.verdict import Outcome, Run, Verdict, VerdictBuilder
from conclave.semantics.traces.random_loops import refutable_by_one_run
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import describe_starvation
from conclave.verdicts.violations import confirm_violation, formula_errors

Claim = tuple[TemporalProperty, Formula]

_DISTINCT_NUMBERS = 8
"""A saturated ``int`` has room for so many full gaps. The backlog of a stall holds the terms of several elections."""


def formulas_for_runs(model: Model, claims: Sequence[Claim]) -> list[Formula]:
    formulas = []
    for prop, formula in claims:
        with formula_errors(prop):
            formulas.append(refutable_by_one_run(prop, resolve_atoms(model, formula), model))
    return formulas


def with_saturated_gaps(request: Request) -> Request:
    """Return the request about a saturated copy, if possible without bounds. Raises ``CannotSaturate``."""
    model = None if request.policy.is_bounded else unbounded_copy(request)
    if model is None:
        model = with_gap_limit(request.model, first_gap(request.model))
    numbers = growing_numbers(request.about(model))
    if numbers is None:
        raise CannotSaturate
    limit = max(first_gap(model), *(one.reach + 1 for one in numbers.classes))
    room = max(size_overrides(model).get(INT_SIZE, 0), 1 << (numbers.largest + _DISTINCT_NUMBERS * limit).bit_length())
    model = resized(with_gap_limit(model, limit), {**numbers.own_sizes, INT_SIZE: room})
    return request.about(model).with_tactics(gaps=Gaps(with_real_numbers(model, room), numbers.classes, limit))


class LassoJudge(NamedTuple):
    """Shrinks the lassos of a walker, and replays them in ``model``, which is a copy of that of the ``request``."""

    request: Request
    walker: LassoWalker
    model: Model
    builder: VerdictBuilder

    def violation(self, lasso: TimedLasso, bit: int, claim: Claim) -> Verdict | None:
        """Return the verdict with a simple lasso that the interpreter confirms, or None."""
        lassos = self.walker.shrink_lasso(lasso, bit, budgets.LASSO_SHRINKING_STEPS)
        # Shrinking may slip into a loop that only the interpreter rejects.
        for place in dict.fromkeys([len(lassos) - 1, len(lassos) // 2, 0]):
            if (verdict := self.confirmed(lassos[place], claim)) is not None:
                return verdict
        return None

    def confirmed(self, lasso: TimedLasso, claim: Claim) -> Verdict | None:
        """Return the violation, unless the lasso is no run, is unfair, or may be ended by chance."""
        prop, formula = claim
        with suppress(Undecided, FullLink, NoConcreteRun, ReplayError, ModelFault):
            trace = run_of(self.walker.space, self.model, self.walker.lasso_schedule(lasso)).trace()
            if not describe_starvation(trace):
                verdict = self.builder.build(prop, Outcome.VIOLATED)
                return self._in_own_model(confirm_violation(verdict, trace, prop, resolve_atoms(self.model, formula)))
        return None

    def _in_own_model(self, verdict: Verdict) -> Verdict | None:
        if self.walker.space.system.gaps is None:
            return verdict
        verdict = with_real_runs(verdict)
        if not replaces_bounds(self.model):
            return verdict
        saved = save(Run(self.model, "", {}, ()), replace(verdict, beyond=ANY_SIZE))
        own = replay_saved(self.request.model, saved).verdict
        if own is None or own.outcome is not Outcome.VIOLATED:
            return None
        return replace(own, engine=verdict.engine, scope=verdict.scope, extent=verdict.extent)
