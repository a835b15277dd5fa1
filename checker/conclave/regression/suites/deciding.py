"""Gets the verdicts of a configuration: from its saved runs, then from the engines that it names.

The cheapest evidence comes first, and each step is asked only about the properties that are still open. Saved runs
are replayed before any search. With ``auto``, the engines that decided last time go next, then the whole portfolio,
and random runs last. The explorer is the exception: it searches everything, since the suite records its sizes.
With durations, ``auto`` is one check like that of ``conclave run``, in place of the portfolio (``single_check.py``).
"""

from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.text import Text
from conclave.checking.engine import engines
from conclave.checking.run_engine import run_engine
from conclave.checking.settled_start import from_settled
from conclave.engines.smt.effort import INDUCTION
from conclave.language.diagnostics.warnings import sorted_warnings, warnings_of
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR
from conclave.regression.suites.empty_proofs import with_empty_proofs_marked
from conclave.regression.suites.evidence import NOT_SEARCHED, is_unrefuted, simulation_options
from conclave.regression.suites.missed_violations import FAILURES, missed_violations, with_longer_widening
from conclave.regression.suites.saved_runs import replay_listed
from conclave.regression.suites.single_check import single_check, takes_single_check
from conclave.regression.suites.suite import Configuration
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.engine_names import AUTO, BDD, EXPLORER, SIMULATE
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.cutoffs import with_cutoffs
from conclave.verdicts.decision import revise_limits
from conclave.verdicts.evidence import Widened

RECORDED_ENGINE_SECONDS = 120.0
"""Without ``seconds``, a recorded engine works alone for this long. It might never give up by itself."""


def with_settings(request: Request, configuration: Configuration, is_recording: bool = False) -> Request:
    """Add the keys of a configuration that hold for every engine. ``check``, ``diff`` and ``mutate`` all ask so."""
    needs_ticks = configuration.expects_ticks(request.model) and not is_recording
    request = request.with_question(wider=configuration.wider).with_policy(
        races=configuration.races, is_bounded=bool(configuration.bounded), prefers_zones=False if needs_ticks else None
    )
    return from_settled(request) if configuration.settled else request


def decide(
    request: Request, configuration: Configuration, is_recording: bool = False, is_like_run: bool = False
) -> tuple[Run, list[str]]:
    """Return the result, and remarks on how it came about. The options of ``request`` are for the explorer.

    is_like_run: whether live runs go beside the explorer, as in ``conclave run``.
    """
    request = with_settings(request, configuration, is_recording)
    decision = _Decision(request, configuration)
    refuted, decision.remarks = replay_listed(request, configuration)
    decision.verdicts.update(refuted)

    if configuration.engine == EXPLORER:
        asked = {NO_MODEL_ERROR.name, *request.selection.names}
        has_failed = any(v.outcome is not configuration.expected(name) for name, v in refuted.items() if name in asked)
        if is_recording or not has_failed:  # the sizes need a search
            return decision.explore(is_like_run and Traits.of(request.model).has_live_runs), decision.remarks
        decision.skip_the_rest()
    elif takes_single_check(configuration, request.model):
        decision.ask_recorded_engines()
        decision.ask_as_run()
        if not configuration.settled:  # they begin with a cold start
            decision.ask_random_runs(configuration.properties)
        return with_empty_proofs_marked(request, decision.result(), AUTO), decision.remarks
    elif configuration.engine == AUTO:
        decision.ask_recorded_engines()
        decision.ask_all_engines()
        decision.ask_random_runs(configuration.decided_by)
    else:
        decision.ask_named_engine()
    return _with_tested_proofs(request, decision.result(), configuration.engine), decision.remarks


def with_expected_violations(request: Request, configuration: Configuration, result: Run) -> Run:
    """Search further for each expected violation that ``decide`` has missed."""
    if configuration.seconds is not None and request.deadline.seconds is None:
        request = request.until(Deadline(configuration.seconds))
    return with_longer_widening(request, result, missed_violations(configuration, result))


def _with_tested_proofs(request: Request, result: Run, engine: str) -> Run:
    """Test those within the first limits, which the suite compares. One engine may lift a limit of another."""
    tested = with_empty_proofs_marked(request, with_cutoffs(result.within_first_limits()), engine)
    for wider in result.verdicts:
        if wider.narrower is not None and (first := tested.verdict(wider.property)).is_proof:
            tested = tested.with_proof(revise_limits(first, Widened(wider, wider.widening)))
    return tested


class _Decision:
    def __init__(self, request: Request, configuration: Configuration) -> None:
        self._request = request
        self._configuration = configuration
        self._results: list[Run] = []
        self.verdicts: dict[str, Verdict] = {}
        self.remarks: list[str] = []

        chosen = request.selection
        self._left_out = dict(chosen.left_out)
        self._names = [NO_MODEL_ERROR.name] if chosen.errors else []
        self._names += [*(prop.name for prop in chosen.states), *(prop.name for prop, _ in chosen.temporal)]

    def explore(self, takes_live_runs: bool) -> Run:
        options = {**self._request.options, **self._configuration.options}
        deadline = self._deadline(self._configuration.seconds)
        request = self._request.until(deadline).with_options(options)
        if takes_live_runs:
            return run_engine(request, AUTO)
        result = run_engine(request, EXPLORER)
        found = {v.property for v in result.verdicts if v.outcome in FAILURES and not v.needs_wider_limits}
        verdicts = (v if v.property in found else self.verdicts.get(v.property, v) for v in result.verdicts)
        return self._without_time_limit(replace(result, verdicts=tuple(verdicts)))

    def _without_time_limit(self, result: Run) -> Run:
        """A search of executable nodes decides all but *leader within*. A suite may list that as ``skipped``."""
        config = self._configuration
        open_verdicts = [verdict for verdict in result.verdicts if not verdict.is_final]
        is_named = TIME_LIMIT in (*config.expect, *config.properties, *config.only) or self._request.properties
        if is_named or [(v.property, v.cause) for v in open_verdicts] != [(TIME_LIMIT, Cause.UNSUPPORTED)]:
            return result

        self.remarks.append(f'{TIME_LIMIT} is not checked here: only engine = "{SIMULATE}" checks it')
        decided = tuple(verdict for verdict in result.verdicts if verdict.is_final)
        return replace(result, verdicts=decided, left_out={**result.left_out, TIME_LIMIT: open_verdicts[0].reason})

    def skip_the_rest(self) -> None:
        self._left_out |= dict.fromkeys(self._open(), NOT_SEARCHED)
        self.remarks.append("nothing was searched, since a saved run has failed")

    def ask_named_engine(self) -> None:
        config = self._configuration
        self._ask(config.engine, self._open(), self._request.with_options(config.options), config.seconds)
        if self._request.properties or config.engine == BDD:
            return

        named = {*config.expect, *config.properties}
        foreign = [name for name, v in self.verdicts.items() if v.cause is Cause.UNSUPPORTED and name not in named]
        if foreign and len(foreign) < len(self.verdicts):
            self.remarks.append(f"not checked, since {config.engine} cannot decide them: {', '.join(foreign)}")
            for name in foreign:
                self._left_out[name] = self.verdicts.pop(name).reason

    def ask_recorded_engines(self) -> None:
        """Ask each as the default engine does. A property without a recorded engine is put to all of them."""
        recorded = self._configuration.decided_by
        for engine in dict.fromkeys(recorded.values()):
            names = [name for name in self._open() if recorded.get(name, engine) == engine]
            if not names:
                continue
            # In its role, induction has only one of its methods: bmc tries the others in its name.
            role = None if engine == INDUCTION else engines()[engine].role
            request = self._request.with_options(role.options if role else {})
            request = request.with_question(is_beside_explorer=bool(role))
            with suppress(UsageError, ModelMistake):  # if the model is invalid, the default engine says so
                self._ask(engine, names, request, self._configuration.seconds or RECORDED_ENGINE_SECONDS)
            if lost := [name for name in self._open() if recorded.get(name) == engine]:
                self.remarks.append(f"{engine} no longer decides {', '.join(lost)}, so all engines were asked")

    def ask_all_engines(self) -> None:
        request = self._request.with_resources(threads=None, has_company=False).with_options({})
        self._ask(AUTO, self._open(), request, self._configuration.seconds)

    def ask_as_run(self) -> None:
        """The searches depend on all that is asked, so a saved run takes no property out of the question."""
        if self._open():
            unrefuted = {name for name in self._configuration.unrefuted if self._is_settled(name)}
            names = [name for name in self._names if name not in unrefuted]
            self._ask(AUTO, names, self._request, self._configuration.seconds, is_single=True)

    def ask_random_runs(self, recorded: Collection[str]) -> None:
        """They follow for what stays unknown, but they never replace the lost proof of a ``recorded`` property."""
        unproved = [name for name in self._open() if name not in recorded or name in self._configuration.expect]
        if all(verdict.outcome is not Outcome.MODEL_ERROR for verdict in self.verdicts.values()):
            self._ask(SIMULATE, unproved, self._request, None)

    def _open(self) -> list[str]:
        if any(result.interrupted for result in self._results):
            return []
        return [name for name in self._names if name not in self._left_out and not self._is_settled(name)]

    def _is_settled(self, name: str) -> bool:
        verdict = self.verdicts.get(name)
        if verdict is None:
            return False
        return verdict.is_final or (name in self._configuration.unrefuted and is_unrefuted(verdict))

    def _deadline(self, seconds: float | None) -> Deadline:
        outer = self._request.deadline
        if seconds is None or (outer.remaining is not None and outer.remaining < seconds):
            return outer
        return Deadline(seconds)

    def _ask(
        self, engine: str, names: Sequence[str], request: Request, seconds: float | None, is_single: bool = False
    ) -> None:
        if not names:
            return
        if {*names} != request.selection.names:
            request = request.for_properties(tuple(names))
        if engine == SIMULATE:
            request = request.with_options(simulation_options(self._configuration, request.model))
        if self._results:
            request = request.about(Rebinder.of(request.model).fresh())
        deadline = self._deadline(seconds)
        result = single_check(request.until(deadline)) if is_single else run_engine(request.until(deadline), engine)
        if deadline.is_over:
            result = replace(result, is_cut_short=True)

        self._results.append(result)
        self._left_out |= result.left_out
        is_repeatable = engine != AUTO and not deadline.is_over and not result.interrupted
        for verdict in result.verdicts:
            if is_unrefuted(verdict) and not is_repeatable:
                self._take(verdict.as_unknown(Stop(Cause.TIME, Text("stopped early: ", verdict.reason))), names)
            else:
                self._take(verdict, names)

    def _take(self, verdict: Verdict, asked: Sequence[str]) -> None:
        name = verdict.property
        if verdict.outcome is not Outcome.MODEL_ERROR:
            is_incidental = name == NO_MODEL_ERROR.name and name not in asked
            says_less = name in self.verdicts and verdict.cause is Cause.UNSUPPORTED
            if is_incidental or says_less or self._is_settled(name):
                return
        self.verdicts[name] = verdict

    def result(self) -> Run:
        request = self._request
        results = self._results
        blank = Run(request.model, request.name, shown_parameters(request.model), ())
        last = results[-1] if results else blank

        names = [name for name in dict.fromkeys([*self._names, *self.verdicts]) if name in self.verdicts]
        names = [name for name in names if name not in self._left_out or self.verdicts[name].is_final]
        return replace(
            last,
            parameters=blank.parameters if self._configuration.engine == AUTO else last.parameters,
            verdicts=withdraw_uncovered([self.verdicts[name] for name in names]),
            figures=None,
            rules=(),
            is_cut_short=any(result.lacked_resources for result in results),
            notes=tuple(note for result in results for note in result.notes),
            assumptions=tuple(dict.fromkeys(line for result in results for line in result.assumptions)),
            left_out={name: reason for name, reason in self._left_out.items() if name not in names},
            warnings=sorted_warnings([*warnings_of(request.model), *(w for r in results for w in r.warnings)]),
        )
