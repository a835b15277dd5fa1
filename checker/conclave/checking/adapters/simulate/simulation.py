"""Takes random runs of a model, and collects the violations.

The walk is native code (``engines/search/random_walk.py``). A violating run is cut at its first bad state, shrunk, and
replayed by the reference interpreter before it is reported. ``lassos.py`` looks for the violations of LTL formulas.
"""

import time
from collections.abc import Iterator
from functools import lru_cache
from random import Random
from typing import TYPE_CHECKING

from conclave.base.deadline import REPORT_SECONDS, check_deadlines
from conclave.base.numerals import format_count, plural
from conclave.base.text import Text
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.random_walk import Walker
from conclave.engines.search.shrinking import replay_labels, shrink
from conclave.language.formulas.formula import is_ctl
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.requests.progress import Progress, RateMeter
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import DEFAULT_RUNS, SEED, STEPS
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.notes import DetailNote, time_note
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method, belongs_to_environment
from conclave.semantics.results.verdict import NO_VIOLATION, Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.random_loops import needs_trap, refutable_by_one_run
from conclave.semantics.transitions.system import inapplicable_properties

if TYPE_CHECKING:
    from conclave.checking.adapters.simulate.lassos import LassoFinder
    from conclave.engines.search.random_walk import Labels
    from conclave.language.model import State
    from conclave.semantics.native.compiled import NativeSystem

_MAX_LASSO_STEPS = 500
"""Of a longer run, only the beginning is searched for a lasso."""
_FIRST_LASSO_WORK = 500_000
"""The search for lassos may take as long as this many steps, and then as long as the runs themselves."""


class Simulation:
    """Performs random runs of a model and collects the violations."""

    def __init__(self, request: Request, native: NativeSystem) -> None:
        self.request = request
        self.native = native
        self.properties = request.selection.states
        self.violations: dict[Property | TemporalProperty, Verdict] = {}
        self.left_out = inapplicable_properties(self.properties, native.system)
        self.runs = 0
        self.longest = 0

        steps = request.option(STEPS)
        seed = request.option(SEED)
        self._max_steps = steps
        extent = Extent(Method.RANDOM_RUNS, steps=steps, details=(f"seed {seed}",))
        self._builder = VerdictBuilder(SIMULATE, request.model, extent, finds_shortest=False)

        self._random = Random(seed)
        self._finders = _lasso_finders(request, native)
        self._checked: list[Property | TemporalProperty] = [*self.properties, *self._finders]
        self._steps_taken = 0
        recorded_steps = min(steps, _MAX_LASSO_STEPS) if self._finders else None
        self._walker = Walker(native, self.properties, steps, self._on_pause, recorded_steps)
        self._pack = lru_cache(lambda state: native.layout.pack(native.system.encode(state)))
        self._reported_at = time.perf_counter()
        self._rate = RateMeter(self._reported_at)

    def simulate(self, runs: int | None) -> None:
        """Perform ``runs`` runs (None: no limit), or fewer if all requested properties are decided."""
        requested = {prop for prop in self._checked if prop.name not in self.left_out}
        # After an overflow of an open size, the runs start again with more capacity.
        while self.runs != runs and (self.request.tactics.is_endless or not self._has_overflowed()):
            # Once the stated properties are violated, a model error is not worth all the time that is left.
            seeks_error = self.request.selection.errors and (runs is not None or self.runs < DEFAULT_RUNS)
            is_open = NO_MODEL_ERROR not in self.violations and (seeks_error or not requested)
            if requested <= self.violations.keys() and not is_open:
                return
            self._run_once()

    def _has_overflowed(self) -> bool:
        return any(verdict.overflow and verdict.overflow.size.is_open for verdict in self.violations.values())

    def verdicts(self) -> Iterator[Verdict]:
        noun = "run" if self.runs == 1 else "runs"
        reason = Text(
            NO_VIOLATION, f" in {format_count(self.runs)} random {noun} of up to {plural(self._max_steps, 'step')}"
        )
        for prop in (NO_MODEL_ERROR, *self._checked):
            if prop.name not in self.left_out:
                yield self.violations.get(prop, self._builder.build(prop, Outcome.UNKNOWN, reason))

    def notes(self) -> Iterator[str]:
        rules = self.request.model.rules
        taken = self._walker.taken[: len(rules)]  # the remaining labels cross the horizon
        yield time_note(self.request.deadline.elapsed, plural(self.runs, "random run"), plural(sum(taken), "step"))
        if any(taken):
            counts = [f"{rule.name} {format_count(count)}" for rule, count in zip(rules, taken, strict=False) if count]
            yield DetailNote(f"steps by rule: {', '.join(counts)}")

        instantiated = {instance.rule for instance in self.native.system.instances}
        for number, rule in enumerate(rules):
            is_expected = number in instantiated or not belongs_to_environment(rule)
            if not taken[number] and is_expected and rule.name == rule.method:
                yield never_taken(rule.name)

    def _run_once(self) -> None:
        start = random_initial_state(self.request.model, self._random)
        walker = self._walker
        failed = walker.walk_randomly(self._pack(start), self._random.getrandbits(64))
        self.runs += 1
        self.longest = max(self.longest, walker.length)

        ends = dict(zip(self.properties, walker.violations.first.tolist(), strict=False))
        if failed:
            ends[NO_MODEL_ERROR] = walker.length
        for prop, end in ends.items():
            if end >= 0 and prop not in self.violations:
                self._report_violation(prop, start, walker.path(end))

        self._steps_taken += walker.length
        if not failed:
            self._search_lassos()

    def _search_lassos(self) -> None:
        for prop, finder in self._finders.items():
            allowance = (_FIRST_LASSO_WORK + self._steps_taken) // len(self._finders)
            if prop in self.violations or finder.work > allowance:
                continue

            trace = finder.counterexample(self._walker)
            if trace is not None and not needs_trap(prop, trace):
                from conclave.verdicts import violations

                verdict = self._builder.build(prop, Outcome.VIOLATED)
                formula = resolve_atoms(trace.model, dict(self.request.selection.temporal)[prop])
                self._report(prop, violations.confirm_violation(verdict, trace, prop, formula))

    def _report_violation(self, prop: Property, start: State, path: Labels) -> None:
        path = shrink(self.native, self.properties, prop, start=self._pack(start), path=path)
        trace = replay_labels(self.native.system, start, path, prop is NO_MODEL_ERROR)

        if trace.fault is None:
            verdict = confirm_violation(self._builder, prop, trace)
        else:
            verdict = self._builder.model_error(prop, trace.fault, trace)
        self._report(prop, verdict)

    def _report(self, prop: Property | TemporalProperty, verdict: Verdict) -> None:
        self.violations[prop] = verdict
        if self.request.listener.on_verdict is not None:
            self.request.listener.on_verdict(verdict)

    def _on_pause(self) -> None:
        check_deadlines()
        now = time.perf_counter()
        request = self.request
        if request.listener.on_progress is None or now - self._reported_at < REPORT_SECONDS:
            return

        self._reported_at = now
        witnesses = {prop for prop in self.properties if prop.is_witness}
        steps = sum(self._walker.taken)
        request.listener.on_progress(
            Progress(
                f"{request.title}, random run {format_count(self.runs + 1)}",
                states=steps + self.runs,
                transitions=steps,
                depth=self.longest,
                limit=request.memory,
                rate=self._rate.update(now, steps),
                seconds=request.deadline.elapsed,
                violated=tuple(prop.name for prop in self.violations if prop not in witnesses),
            )
        )


def never_taken(rule: str) -> str:
    return f"{rule} was never taken: nothing was checked about it"


def _lasso_finders(request: Request, native: NativeSystem) -> dict[TemporalProperty, LassoFinder]:
    formulas = [(prop, formula) for prop, formula in request.selection.temporal if not is_ctl(formula)]
    if not formulas:
        return {}

    from conclave.checking.adapters.simulate.lassos import LassoFinder
    from conclave.verdicts.violations import formula_errors

    model = native.system.model
    finders = {}
    for prop, formula in formulas:
        with formula_errors(prop):
            finders[prop] = LassoFinder(native, refutable_by_one_run(prop, resolve_atoms(model, formula), model))
    return finders
