"""Decides whether a check begins with runs, and says what they add to its result."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

from conclave.base.deadline import OutOfTime, interruptible
from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.numerals import plural
from conclave.base.work import unmetered
from conclave.deciding.asking.ledger import is_finding, report_finding
from conclave.deciding.asking.log import asking, logged
from conclave.deciding.asking.simplest import is_much_shorter
from conclave.deciding.evidence import Carries, Evidence, RelatedAnswer, SimplerRun
from conclave.deciding.time_method import Drift, method_of_timed_runs
from conclave.language.classes.bytecode import is_user_class
from conclave.language.data.lifted_bounds import is_lifted, is_widened
from conclave.language.data.sizes import INT_SIZE, Size, open_sizes
from conclave.language.data.variant import variant_of
from conclave.language.election import has_leaders
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Outcome, Run, Verdict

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
    leaderless: the steps of each run, if none has had a leader.
    """

    violations: list[Verdict] = field(default_factory=list)
    sizes: Mapping[str, int] | None = None
    outgrown_int: int = 0
    leaderless: tuple[int, ...] = ()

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
            runs = plural(len(self.leaderless), "first run")
            yield f"no node became leader in {runs} of up to {plural(max(self.leaderless), 'step')}"


def take_first_runs(request: Request, engine: str) -> FirstRuns:
    """Take the runs if the check may be slow, and report each violation at once."""
    found = FirstRuns()
    if _are_possible(request, engine):
        # The search reports an invalid model, and the end of the time.
        with suppress(ModelMistake, ModelFault, OutOfTime), asking(_NAME), interruptible(request.deadline), unmetered():
            if _are_worthwhile(request):
                _take(request, found)
            if engine != SIMULATE and _may_outgrow_int(request):
                _climb(request, found)
    return found


def _are_possible(request: Request, engine: str) -> bool:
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
            if is_cold and is_finding(request, violation):
                found.violations.append(violation)
                entry.answer = f"{len(found.violations)} {violation.sign}"
                _report(request, found.violations)

        lengths = tuple(len(walk.edges) for walk in sample.walks)
        entry.states = sum(lengths)
        entry.unit = "step"
        found.sizes = sample.used_sizes()
        found.leaderless = lengths if is_cold and has_leaders(request.model) and not sample.has_leader else ()


def _report(request: Request, violations: list[Verdict]) -> None:
    """A terminal prints a counterexample with the next report of progress, which a compilation would delay."""
    report_finding(request, violations[-1])
    violated = tuple(violation.property for violation in violations)
    progress = Progress(request.title, seconds=request.deadline.elapsed, violated=violated, activity=_NAME)
    request.report_progress(progress)
