"""Answers a question that has no formula: checks the user's own setting, and bisects each parameter from there.

Each parameter has a bisection down and one up, and they share the cores. A bisection has no state: it is replayed from
the findings so far. So the result can be read off at any moment, and does not depend on which check has ended first.
"""

from collections.abc import Callable, Iterator, Sequence
from fractions import Fraction
from functools import cache, partial
from math import inf

from conclave.base.deadline import ENDINGS, Cause, check_deadlines, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import exact
from conclave.base.extras import extra
from conclave.base.numerals import plural
from conclave.base.text import Summarized, brief_of
from conclave.base.work import is_work_spent
from conclave.checking.settings.bisection import Bisection, Mark
from conclave.checking.settings.question import Unopened, fixed_parameters
from conclave.checking.settings.ranges import Commands
from conclave.checking.settings.result import Bug, Faces
from conclave.checking.settings.sample_checks import SampleChecks, Setting, SettingResult, unpack_failure
from conclave.checking.settings.sampled import SampledBug, SampledSetting, SampledSettings, Side, value_text
from conclave.engines.settings.polytope import Face, Polytope
from conclave.hints.faults.untried import UntriedFaults, untried_faults
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.isolation import describe_counted_leader
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate
from conclave.semantics.requests.progress import Progress
from conclave.semantics.results.verdict import Outcome, Verdict

OwnCallback = Callable[[SampledSettings], None]

_SHARE_OF_A_SAMPLE = 1 / 4
_TIMES_THE_OWN = 3
"""A sample may take that part of the time or work, or this many times as much as the user's own setting."""
_LACKS = (Cause.TIME, Cause.MEMORY, Cause.DISK)


def ending_text(cause: Cause, smaller: str) -> str:
    """Name the limit that has ended the work, with its remedies; "" if none has."""
    lack = "out of work; give --seconds" if is_work_spent() else "out of time; give more --seconds"
    lacks = {Cause.TIME: lack, Cause.MEMORY: "out of memory; give more --memory"}
    if cause in lacks:
        return f"{lacks[cause]}, or {smaller}"
    return "interrupted" if cause is Cause.INTERRUPT else ""


class Sampling:
    """``on_own`` receives the result so far, as soon as the user's own setting has its verdict."""

    def __init__(self, question: Unopened, on_own: OwnCallback | None) -> None:
        self._on_own = on_own
        self._question = question
        self._request = question.request
        self._axes = question.axes
        self._names = [axis.name for axis in self._axes]
        self._own = tuple(axis.own for axis in self._axes)
        self._fixed = fixed_parameters(self._request.model, self._names)
        self._checks = SampleChecks(self._request, self._model_at)
        self._rejection_at = cache(self._rejection)
        self._failure_at = cache(self._failure)
        self._bisections = [
            (k, self._bisection(k, end))
            for k, axis in enumerate(self._axes)
            for end in (axis.low, axis.high)
            if end != axis.own
        ]

    def find(self) -> SampledSettings:
        deadline = self._request.deadline
        try:
            with self._checks, interruptible(deadline):
                self._check_until(lambda: self._own in self._checks.findings)
                if refusal := self._checks.findings[self._own].refusal:
                    raise refusal
                if self._on_own is not None:
                    self._on_own(self._result([]))
                self._check_until(lambda: not self._wanted())
                if any(self._walk(k, bisection)[0] is not None for k, bisection in self._bisections):
                    return self._result(self._bisections, Cause.TIME, ending_text(Cause.TIME, "fewer ranges"))
        except ENDINGS as problem:
            cause = deadline.cause_of(problem)
            return self._result(self._bisections, cause, ending_text(cause, "fewer ranges") or str(problem))
        return self._result(self._bisections)

    # Choosing the samples

    def _check_until(self, is_done: Callable[[], bool]) -> None:
        checks = self._checks
        while not is_done():
            check_deadlines()
            checks.start(self._wanted(), self._patience())
            if len(checks.running) < checks.capacity:
                checks.start([*self._likely_next()], self._patience())
            known = len(checks.findings)
            while len(checks.findings) == known:
                self._report_progress()
                checks.wait(self._patience())
                check_deadlines()

    def _wanted(self) -> list[Setting]:
        """The unfinished bisections share the work that the others have left. Speculative samples cost nothing."""
        walks = [self._walk(k, bisection) for k, bisection in self._bisections]
        left = self._checks.budget - sum(cost for wanted, cost in walks if wanted is None)
        unfinished = [(wanted, cost) for wanted, cost in walks if wanted is not None]
        settings = [self._own, *(wanted for wanted, cost in unfinished if cost * len(unfinished) < left)]
        return [setting for setting in settings if setting not in self._checks.findings]

    def _walk(self, k: int, bisection: Bisection) -> tuple[Setting | None, float]:
        """Return the setting that a bisection needs next, and the cost of its samples so far."""
        walk = bisection.walk(partial(self._mark, k))
        found = (self._checks.findings.get(self._setting(k, steps)) for steps in walk.marks if steps != bisection.start)
        return None if walk.wanted is None else self._setting(k, walk.wanted), sum(one.cost for one in found if one)

    def _likely_next(self) -> Iterator[Setting]:
        """Yield what is wanted if the running checks agree with the own setting. Else it lies beyond the border."""

        def mark(k: int, steps: int) -> Mark | None:
            return Mark.SAME if self._setting(k, steps) in self._checks.running else self._mark(k, steps)

        for k, bisection in self._bisections:
            steps = bisection.walk(partial(mark, k)).wanted
            if steps is not None and self._setting(k, steps) not in self._checks.findings:
                yield self._setting(k, steps)

    def _bisection(self, k: int, end: Fraction) -> Bisection:
        axis = self._axes[k]

        def accepts(steps: int) -> bool:
            return not self._rejection_at(self._setting(k, steps))

        return Bisection(int(axis.own / axis.step), int(end / axis.step), axis.guesses, accepts)

    def _setting(self, k: int, steps: int) -> Setting:
        return (*self._own[:k], steps * self._axes[k].step, *self._own[k + 1 :])

    def _mark(self, k: int, steps: int) -> Mark | None:
        own, found = map(self._checks.findings.get, (self._own, self._setting(k, steps)))
        if own is None or found is None:
            return None
        if found.cause in _LACKS:
            return Mark.TOO_LARGE
        if found.outcome is own.outcome:
            return Mark.SAME
        return Mark.UNDECIDED if found.outcome is Outcome.UNKNOWN and not found.is_unrefuted else Mark.OTHER

    def _patience(self) -> float | None:
        own = self._checks.findings.get(self._own)
        limit = self._checks.budget if self._checks.budget < inf else self._request.deadline.seconds
        if own is None or limit is None:
            return None
        return max(limit * _SHARE_OF_A_SAMPLE, own.cost * _TIMES_THE_OWN)

    def _model_at(self, setting: Setting) -> Model:
        model = self._request.model
        if setting == self._own:
            return model
        values = {name: model.parameters[name] for name in model.__given__}
        for axis, value in zip(self._axes, setting, strict=True):
            if value != axis.own:
                values[axis.name] = exact(value)
        return instantiate(type(model), values)

    def _rejection(self, setting: Setting) -> str:
        try:
            self._model_at(setting)
        except UsageError as refusal:
            return " ".join(str(refusal).split())
        except ModelMistake as mistake:
            return mistake.problem
        return ""

    def _report_progress(self) -> None:
        running = " and ".join(map(self._label, self._checks.running))
        activity = f"{plural(len(self._checks.findings), 'sample')}, checking {running}"
        self._request.report_progress(
            Progress(self._request.title, seconds=self._request.deadline.elapsed, activity=activity)
        )

    # The result

    def _result(
        self, bisections: Sequence[tuple[int, Bisection]], cause: Cause | None = None, reason: str = ""
    ) -> SampledSettings:
        request = self._request
        own = self._checks.findings.get(self._own, SettingResult(Outcome.UNKNOWN, reason, cause))
        samples = {self._own: self._sample(self._own, own)}
        sides = [self._side(k, bisection, samples) for k, bisection in bisections]
        shown = [samples[self._own], *(sample for side in sides for sample in side.shown)]
        proved = [setting for setting, one in samples.items() if one.outcome is Outcome.HOLDS and one in shown]
        proof = self._checks.findings[proved[0]] if proved else own
        failing = [setting for setting, sample in samples.items() if sample.fails and sample in shown]
        if cause is None and (lacking := next((one for one in shown if one.cause in _LACKS), None)):
            cause = lacking.cause
            reason = "the bisection stops at a setting that lacks time or memory"
        return SampledSettings(
            model=request.name,
            parameters=self._fixed,
            properties=tuple(request.properties),
            box={axis.name: (exact(axis.low), exact(axis.high)) for axis in self._axes},
            domain=Polytope.box([(axis.low, axis.high) for axis in self._axes]),
            own=samples[self._own].setting,
            moved=self._question.moved,
            bugs=tuple(self._bug(setting, samples[setting]) for setting in failing),
            bounded_by=own.bounded_by,
            scope=_scope_at(samples[proved[0]].label, proof.scope) if proved else "",
            assumptions=proof.assumptions,
            proviso=own.proviso,
            is_untested=own.is_untested,
            reason=reason,
            cause=cause,
            warnings=own.warnings or tuple(warnings_of(request.model)),
            untried=self._untried() if proved else None,
            samples=tuple(samples.values()),
            sides=tuple(sides),
            why_no_formula=self._question.why,
            own_failover=own.failover,
            counted_leader=describe_counted_leader(request.model),
            declared={name: request.model.declared_parameters[name] for name in self._names},
        )

    def _untried(self) -> UntriedFaults | None:
        """A fault that has a range counts as tried, even if the own setting lacks it."""
        widest = tuple(axis.own or axis.high for axis in self._axes)
        with extra("the hint on untried faults"):
            return untried_faults(self._model_at(self._own if self._rejection_at(widest) else widest))
        return None

    def _side(self, k: int, bisection: Bisection, samples: dict[Setting, SampledSetting]) -> Side:
        """Return what a bisection has found, and add its samples."""
        walk = bisection.walk(partial(self._mark, k))
        for setting in (self._setting(k, steps) for steps in walk.marks):
            if setting not in samples:
                samples[setting] = self._sample(setting, self._checks.findings.get(setting))
        values = walk.up_to_border
        return Side(
            self._names[k],
            is_upward=bisection.end > bisection.start,
            samples=tuple(samples[self._setting(k, steps)] for steps in values),
            has_border=walk.marks[values[-1]] is Mark.OTHER,
            is_finished=walk.wanted is None and all(walk.marks[steps] is not Mark.TOO_LARGE for steps in values),
        )

    def _sample(self, setting: Setting, finding: SettingResult | None) -> SampledSetting:
        """Only a setting that the model rejects has no finding."""
        values = dict(zip(self._names, map(exact, setting), strict=True))
        command = Commands(self._request.name, self._fixed | self._texts(setting)).at({}, self._request.properties)
        sample = partial(SampledSetting, values, self._label(setting), command)
        if finding is None:
            return sample(None, self._rejection_at(setting))
        return sample(finding.outcome, finding.reason, finding.cause, finding.bounded_by, finding.is_vacuous)

    def _bug(self, setting: Setting, sample: SampledSetting) -> Bug:
        verdict = self._failure_at(setting)
        condition = " and ".join(f"{name} = {text}" for name, text in self._texts(setting).items())
        return SampledBug(condition, sample.setting, sample.command, verdict, _faces_around(setting), sample.label)

    def _failure(self, setting: Setting) -> Verdict:
        return unpack_failure(self._checks.findings[setting].failure, self._model_at(setting))

    def _texts(self, setting: Setting) -> dict[str, str]:
        declared = self._request.model.declared_parameters
        return {
            name: value_text(declared[name], exact(value)) for name, value in zip(self._names, setting, strict=True)
        }

    def _label(self, setting: Setting) -> str:
        own = self._texts(self._own)
        texts = self._texts(setting).items()
        return " ".join(f"{name}={text}" for name, text in texts if text != own[name] or setting == self._own)


def _faces_around(setting: Setting) -> Faces:
    """Return the inequalities that only this setting satisfies."""
    axes = range(len(setting))
    forms = ([-sign * setting[k], *(Fraction(sign * (k == other)) for other in axes)] for k in axes for sign in (1, -1))
    return tuple(Face.of(form, is_strict=False) for form in forms)


def _scope_at(label: str, scope: str) -> str:
    return Summarized(f"at {label}: {scope}", f"at {label}: {brief_of(scope)}")
