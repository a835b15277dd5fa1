"""The oracle of a real question: it replays each run, enlarges the sizes that overflow, and reduces long searches."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from conclave.base.deadline import Cause, GaveUp, OutOfTime, check_deadlines, under_deadline
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import as_fraction, exact
from conclave.base.work import Allowance, spending
from conclave.checking.settings.opening import reduced_space, with_room
from conclave.checking.settings.question import SettingsQuestion
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.settings.oracle import Kind, Part
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.paths import TimedPath
from conclave.engines.settings.polytope import Point, Polytope, Setting, setting_of
from conclave.engines.settings.samples import round_setting
from conclave.engines.settings.zone_oracle import ZoneOracle
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.parameters import RESOLUTION
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.trace import Trace

_PLAIN_WORK = 1.0
"""The proofs of the reductions take about so much, so a search gets them after this work."""
_PLAIN_ZONES = 100_000
"""Likewise for the zones of all proofs together."""


class Replay(NamedTuple):
    """The evidence of an unsafe part, or of one with a model error."""

    setting: Setting
    verdict: Verdict


class ReplayingOracle:
    """An ``Oracle`` that calls no part unsafe unless the interpreter has taken its run."""

    def __init__(self, question: SettingsQuestion) -> None:
        self._question = question
        self._memory = question.request.memory // 3  # for the locations, a search, and an ordinary check
        self.parametric = question.parametric
        self.directions = self.parametric.directions
        self.lattice = self.parametric.lattice
        self.horizon: list[Limit] = []
        """The bounds that may have cut off a step of a proof."""
        self.obstacles: list[str] = []
        """Why some settings stay unknown."""
        self._zones = 0
        self._is_reduced = False
        self._use(self.parametric.space(self._memory))

    def for_failover(self) -> ZoneOracle:
        return ZoneOracle(self.parametric, self._space, self._memory, asks_failover=True)

    def decide(self, point: Point, domain: Polytope) -> Part | None:
        part = self._search(point, domain)
        if part is None:
            self.obstacles.append("a search is too large; give more --memory, or narrower ranges")
            return None
        if part.kind is Kind.SAFE:
            self._record_proof(part)
            return part
        if part.kind is Kind.UNKNOWN:
            return self._unknown(part, "too many messages are in transit; lower the ranges of delays")

        replay = self._replay(part)
        if replay is None:
            return self._unknown(part, "a run could not be replayed in whole ticks")
        verdict = replay.verdict
        if verdict.overflow is None or not verdict.overflow.size.is_open:
            kind = Kind.UNSAFE if verdict.outcome is Outcome.VIOLATED else Kind.MODEL_ERROR
            return replace(part, kind=kind, evidence=replay)

        assert verdict.trace is not None
        try:
            self._enlarge(verdict.trace)
        except GaveUp as problem:
            if problem.cause in (Cause.TIME, Cause.INTERRUPT):
                raise
            return self._unknown(part, str(problem))
        return self.decide(point, domain)

    def _use(self, space: ZoneSpace) -> None:
        self._oracle = ZoneOracle(self.parametric, space, self._memory)
        self._space = space

    def _reduced(self, parametric: ParametricAutomaton) -> ZoneSpace:
        return reduced_space(self._question.request.with_resources(memory=self._memory), parametric)

    def _enlarge(self, overflow: Trace) -> None:
        """Go on with larger sizes. Earlier parts stand, since none of their runs has overflowed."""
        larger = with_room(self.parametric, overflow)
        space = self._reduced(larger) if self._is_reduced else larger.space(self._memory)
        self.parametric = larger
        self._use(space)

    def _search(self, point: Point, domain: Polytope) -> Part | None:
        if not self._is_reduced and self._zones < _PLAIN_ZONES:
            with suppress(OutOfTime), spending(Allowance(_PLAIN_WORK)) as end, under_deadline(end):
                return self._oracle.decide(point, domain)
            check_deadlines()
        if not self._is_reduced:
            self._use(self._reduced(self.parametric))
            self._is_reduced = True
        return self._oracle.decide(point, domain)

    def _record_proof(self, tile: Part) -> None:
        self._zones += tile.evidence.zones
        system = self._space.system
        if tile.is_bounded or system.may_miss_horizon:
            self.horizon += [limit for limit in system.horizon if limit not in self.horizon]

    def _unknown(self, part: Part, obstacle: str) -> Part:
        self.obstacles.append(obstacle)
        return replace(part, kind=Kind.UNKNOWN)

    def _replay(self, part: Part) -> Replay | None:
        for setting, model in self._models_in(part):
            with suppress(Undecided):
                return Replay(setting, self._verdict(part.evidence, model, setting))
        return None

    def _models_in(self, part: Part) -> Iterator[tuple[Setting, Model]]:
        """Yield models with ever shorter ticks, since each strict guard on the path needs one in dense time."""
        if self.lattice.steps:
            whole = round_setting(part.region, self.lattice.steps, self._question.own) or setting_of(part.point)
            yield whole, self.parametric.model_at(whole)
            return
        for steps in self._question.steps:
            if setting := round_setting(part.region, steps, self._question.own):
                model = self.parametric.model_at(setting)
                yield setting, model
                tick = exact(as_fraction(timing_of(model).resolution) / part.evidence.constraints.length)
                with suppress(UsageError, ModelMistake):  # there may be too many of them
                    yield setting, copy_model(model, parameters={RESOLUTION: tick})

    def _verdict(self, path: TimedPath, model: Model, setting: Setting) -> Verdict:
        builder = VerdictBuilder(EXPLORER, model, Extent(Method.PARTIAL), finds_shortest=False)
        try:
            trace = path.trace(model, setting)
        except FullLink as overflow:
            trace = overflow.trace
        if trace.fault is not None:
            return builder.model_error(NO_MODEL_ERROR, trace.fault, trace)
        violated = (prop for k, prop in enumerate(self.parametric.properties) if path.violated >> k & 1)
        return confirm_violation(builder, next(violated), trace)
