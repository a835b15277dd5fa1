"""Decides whether a check begins with runs, and says what they add to its result.

Start with ``take_first_runs``. The runs are taken on the tables, or else in the interpreter. Those on the tables may
refute all that is asked, and then no search follows.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from conclave.base import budgets
from conclave.base.deadline import OutOfTime, interruptible
from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.numerals import plural
from conclave.base.stopwatch import activity
from conclave.base.work import unmetered
from conclave.language.classes.bytecode import is_user_class
from conclave.language.data.lifted_bounds import is_lifted, is_widened
from conclave.language.data.sizes import INT_SIZE, Size, open_sizes
from conclave.language.data.variant import variant_of
from conclave.language.election import has_leaders
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.questions.ahead import Job, JobsAhead, key_of
from conclave.questions.ledger import is_finding, report_finding
from conclave.questions.simplest import is_much_shorter
from conclave.questions.time_method import Drift, method_of_timed_runs
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.verdicts.evidence import Carries, Evidence, RelatedAnswer, SimplerRun
from conclave.workers.log import PlanEntry, asking, logged

_NAME = "first runs"
_FEW_NODES = 3
"""With so few and no durations, a search mostly ends within a second, and has the shortest counterexample."""
_MAX_NODES = 16
"""With more, the runs are too short to tell anything, and delay the refusal of a hopeless model."""


@dataclass
class FirstRuns:
    """What the first runs of a check have shown. The default stands for none.

    sizes: by name, how much of each open size they have used.
    outgrown_int: the size that ``int`` needs in a run, if the first search would lack it; or else 0.
    leaderless: the number of the runs and the steps of the longest, if none has had a leader.
    are_enough: whether they refute all that is asked, and have met no model error that a search should report.
    """

    violations: list[Verdict] = field(default_factory=list)
    sizes: Mapping[str, int] | None = None
    outgrown_int: int = 0
    leaderless: tuple[int, int] | None = None
    are_enough: bool = False

    def evidence(self, result: Run) -> Iterator[Evidence]:
        """A counterexample of the search stays, unless it is a far longer lasso."""
        known = {verdict.property: verdict for verdict in result.verdicts}
        for violation in self.violations:
            yield RelatedAnswer(violation, Carries.RUNS)
            if violation.property in known and is_much_shorter(violation, known[violation.property]):
                yield SimplerRun(violation)

        is_open = all(verdict.outcome is Outcome.UNKNOWN for verdict in result.verdicts)
        is_open |= "termination" in known and known["termination"].outcome is Outcome.UNKNOWN
        if self.leaderless and is_open and not self.violations:
            runs, steps = self.leaderless
            yield f"no node became leader in {plural(runs, 'first run')} of up to {plural(steps, 'step')}"


def take_first_runs(request: Request, engine: str) -> FirstRuns:
    """Take the runs if the check may be slow, and report each violation at once.

    Python also runs what the compiler refuses, so they are not enough for such a model.
    """

    def is_refused() -> bool:
        from conclave.refuting.first_runs.acceptance import Acceptance

        return Acceptance(request.model, request.properties).is_refused()

    def ask_compiler() -> None:
        ahead.start(Job(key_of("compiler", request.model), request.model, is_refused))

    with JobsAhead.of(request) as ahead:
        found = _take_all(request, engine, ask_compiler)
        if found.are_enough:
            with activity("compilation"), interruptible(request.deadline):
                answer = ahead.answer(key_of("compiler", request.model))
                found.are_enough = not (is_refused() if answer is None else answer)
    return found


def _take_all(request: Request, engine: str, before_decisive_runs: Callable[[], object]) -> FirstRuns:
    found = FirstRuns()
    if has_first_runs(request, engine):
        known = request.tactics.last_failure
        if known is not None and is_finding(request, known) and not request.policy.is_settled:
            found.violations.append(known)
            report_finding(request, known)
        # The search reports an invalid model, and the end of the time.
        with suppress(ModelMistake, ModelFault, OutOfTime), asking(_NAME), interruptible(request.deadline), unmetered():
            if not _take_on_tables(request, engine, found, before_decisive_runs) and _are_worthwhile(request):
                _take(request, found)
            if engine != SIMULATE and not found.are_enough and _may_outgrow_int(request):
                _climb(request, found)
    return found


def has_first_runs(request: Request, engine: str) -> bool:
    model = request.model
    is_plain_search = engine in (AUTO, EXPLORER, SIMULATE) and not request.options and request.policy.races is None
    if not is_plain_search or request.question.is_follow_up or not Traits.of(model).has_editable_rules:
        return False
    if is_lifted(model) or is_widened(model) or variant_of(model).clocks is not None:  # a copy within a check
        return False
    return _nodes(model) <= _MAX_NODES and method_of_timed_runs(request).drift is Drift.AS_MODELED


def _are_worthwhile(request: Request) -> bool:
    model = request.model
    if request.policy.is_settled and not _has_int(model):
        return False
    return method_of_timed_runs(request).is_by_zones or (_nodes(model) > _FEW_NODES and is_user_class(type(model)))


def _may_outgrow_int(request: Request) -> bool:
    """Without durations, a search overflows in its first steps, and so loses little."""
    timing = timing_of(request.model)
    return _has_int(request.model) and timing.has_durations and not timing.too_long and not request.policy.is_settled


def _nodes(model: Model) -> int:
    nodes = model.parameters.get("n")
    return nodes if type(nodes) is int else 0


def _has_int(model: Model) -> bool:
    return Size(INT_SIZE) in open_sizes(model)


def _climb(request: Request, found: FirstRuns) -> None:
    from conclave.refuting.growth.climbing import outgrown_int

    found.outgrown_int = outgrown_int(request.model, _nodes(request.model), found.sizes or {})


def _take_on_tables(
    request: Request, engine: str, found: FirstRuns, before_decisive_runs: Callable[[], object]
) -> bool:
    """Return False if the model has no tables. What their runs have found until they noticed that stays."""
    if not timing_of(request.model).has_durations or request.policy.is_settled:
        return False
    from conclave.refuting.table_runs.table_runs import TABLES, TableRuns, Unfit

    with logged(TABLES, request.model) as entry:
        try:
            runs = TableRuns(request)
            entry.answer = "no violation"
            may_end = engine == AUTO and _may_end_check(request, runs.open)
            runs.skip(violation.property for violation in found.violations)
            if may_end:
                before_decisive_runs()
            for violation in runs.verdicts(budgets.DECISIVE_TABLE_WORK if may_end else budgets.FIRST_TABLE_WORK):
                _add(request, found, violation, entry, is_last=may_end and not runs.open)
            is_refuted = may_end and len(found.violations) == len(request.selection.names)
            found.are_enough = is_refuted and not runs.meets_model_error(budgets.FIRST_TABLE_WORK)
        except Unfit as reason:
            entry.answer = f"not possible, since {reason}"
            return False
        entry.states = runs.steps
        entry.unit = "step"

    if method_of_timed_runs(request).is_by_zones:  # spare room costs single states more than an overflow does
        found.sizes = runs.used_sizes()
    if has_leaders(request.model) and not runs.has_leader:
        found.leaderless = runs.runs, runs.longest_run
    return True


def _may_end_check(request: Request, refutable: set[str]) -> bool:
    """Without ``--property``, model errors are asked about, too. Whoever has chosen the limits wants their search."""
    is_narrowed = bool(request.properties) and not request.selection.errors
    has_own_limits = request.question.wider > 1 or request.tactics.widening_seconds == 0
    return is_narrowed and not has_own_limits and request.selection.names == refutable != set()


def _add(request: Request, found: FirstRuns, violation: Verdict, entry: PlanEntry, is_last: bool = False) -> None:
    """``is_last``: the check is about to end, and so needs no report of progress."""
    if is_finding(request, violation) and all(known.property != violation.property for known in found.violations):
        found.violations.append(violation)
        entry.answer = f"{len(found.violations)} {violation.sign}"
        report_finding(request, violation)
        if not is_last:  # a terminal prints a counterexample with the next such report, which a compilation would delay
            violated = tuple(known.property for known in found.violations)
            progress = Progress(request.title, seconds=request.deadline.elapsed, violated=violated, activity=_NAME)
            request.report_progress(progress)


def _take(request: Request, found: FirstRuns) -> None:
    from conclave.refuting.first_runs.sample import sample_of

    # A settled start takes only the size of ``int``, since one that overflows early would seem to grow forever.
    is_cold = not request.policy.is_settled
    with logged("random runs", request.model) as entry:
        entry.answer = "no violation" if is_cold else "sizes"
        if (sample := sample_of(request)) is None:
            entry.answer = "not possible"
            return
        for violation in sample.violations():
            if is_cold:
                _add(request, found, violation, entry)

        lengths = tuple(len(walk.edges) for walk in sample.walks)
        entry.states = sum(lengths)
        entry.unit = "step"
        found.sizes = sample.used_sizes()
        if is_cold and has_leaders(request.model) and not sample.has_leader:
            found.leaderless = len(lengths), max(lengths)
