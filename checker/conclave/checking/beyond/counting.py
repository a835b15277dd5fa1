"""Decides temporal properties on the *counted* copy of a model, in which its growing numbers are unbounded counters.

That copy has the loops in which terms grow forever as cycles of a finite graph, so the explorer finds all of them, as
long as the terms stay close to each other. The bounds of the model say how close.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

from conclave.base.deadline import Cause, GaveUp
from conclave.base.errors import ModelMistake
from conclave.checking.asking.follow_up import follow_up
from conclave.checking.asking.log import asking, call_engine
from conclave.checking.asking.unknown import ran_out_of_memory
from conclave.checking.decision import decide
from conclave.checking.evidence import (
    Answer,
    Carries,
    Evidence,
    Guarded,
    LookedBeyond,
)
from conclave.checking.lifted.lifting import extensible_ranges, lift
from conclave.checking.lifted.number_flow import Flow, countable_flows
from conclave.checking.sizes.sizing import check_with_sizing
from conclave.language.data.domains import Integer
from conclave.language.data.lifted_bounds import (
    COUNTED,
    COUNTED_SLOT,
    UNBOUNDED,
    range_size_name,
)
from conclave.language.data.sizes import INITIAL_SIZE, all_declarations, resized
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.rules import RuleKind
from conclave.semantics.requests.forecast import Budget
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import early_timeouts_suffix
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and

_FEW_STATES = 50_000
"""With more in the bounded model, the copy begins with a spread of 1. A wide one would rarely end within the limit."""
_MIN_STATES = 400_000
"""A copy of this size takes a second or two, so every check can afford it."""
_SHARE = 0.2
"""The copy of a large model gets this share of its states. A search that does not end adds that much time in vain."""
_FACTOR_IF_UNKNOWN = 10
"""Only the copy can decide what the horizon leaves unknown, so it may then have twice the states of the model."""


@dataclass(frozen=True)
class Counted:
    """What the counted copy has shown. By default, nothing.

    names: the variables that were counters.
    temporal: the temporal properties for which the copy was made.
    ranges: the sizes that extend the replaced ranges in a lifted model.
    counterexamples: runs of the copy, by property. They count only once the lifted model has repeated them.
    holding: the verdicts on the properties that hold in the copy.
    safeguards: those that leave each property unknown in the copy.
    is_exact: whether each run of the copy is one of the model without its bounds.
    """

    names: str = ""
    temporal: Collection[str] = ()
    ranges: dict[str, int] = field(default_factory=dict)
    counterexamples: dict[str, Trace] = field(default_factory=dict)
    holding: dict[str, Verdict] = field(default_factory=dict)
    is_interrupted: bool = False
    is_exact: bool = False
    safeguards: dict[str, frozenset[Safeguard]] = field(default_factory=dict)
    is_cut_short: bool = False
    lacked_memory: bool = False

    @property
    def proved(self) -> list[str]:
        """The properties that hold in all runs, since none of the copy reaches a horizon."""
        return [name for name, verdict in self.holding.items() if not verdict.horizon]


class CountedCopy:
    """The counted copy of a model, before its search.

    blank: what is known of it without a search.
    may_cover: whether the search can show that the properties hold.
    """

    def __init__(
        self, bounded: Run, names: Collection[str], temporal: list[str], flows: Sequence[Flow], ranges: Collection[str]
    ) -> None:
        model = bounded.model
        self._model = model
        self._names = sorted(names)
        self._known = bounded.counted
        self._temporal = temporal
        self._slots = {slot: kind for kind, flow in enumerate(flows, 1) for slot in flow.slots}

        variables = [slot for slot in self._slots if slot not in ranges and slot not in model.networks]
        replaced = {name: UNBOUNDED for name in ranges if name in self._slots}
        is_exact = not any(flow.is_omitted for flow in flows)
        self.blank = Counted(join_with_and(variables or ["the bounded Range"]), temporal, replaced, is_exact=is_exact)

        is_needed = bool(_unknown(bounded, names))
        self._max_states = _state_limit(bounded, is_needed)
        self._widest = INITIAL_SIZE - 1 if bounded.is_unbounded else _largest_number(model, replaced)
        self._spreads = _spreads(self._widest, _is_large(bounded), is_needed)
        self.may_cover = is_exact and (self._known is not None or self._widest in self._spreads)

    def check(self, request: Request) -> Counted:
        if self._known is not None:
            known = replace(self._known, verdicts=tuple(v for v in self._known.verdicts if v.property in self._names))
            question = self._question(request, self._widest)
            return _with_results(self.blank, _without_needless_faults(question, known), is_widest=True)

        found = self.blank
        for spread in self._spreads:
            try:
                run = self._explore(request, spread)
            except GaveUp as problem:
                return replace(found, is_interrupted=problem.cause is Cause.INTERRUPT, is_cut_short=True)
            if run is None:
                break
            self._model = run.model  # a wider spread needs at least these sizes
            found = _with_results(found, run, is_widest=spread == self._widest)
            if run.interrupted or any(v.cause not in (None, Cause.HORIZON) for v in run.verdicts):
                break
            if {*self._temporal} <= {*found.counterexamples, *found.proved}:
                break
        return found

    def with_spread(self, spread: int) -> Model:
        sizes = {COUNTED: spread, **{COUNTED_SLOT + slot: kind for slot, kind in self._slots.items()}}
        return resized(self._model, sizes)

    def _question(self, request: Request, spread: int) -> Request:
        """The interpreter must not explore in place of the compiler, which alone checks how counters are used."""
        question = follow_up(request, self.with_spread(spread), self._names, self._max_states)
        return replace(question, budget=Budget(has_many_states=True))

    def _explore(self, request: Request, spread: int) -> Run | None:
        """Return None if the compiler refuses the copy."""
        try:
            question = self._question(request, spread)
            return _without_needless_faults(question, check_with_sizing(question, EXPLORER))
        except ModelMistake:
            if not self._temporal or {*self._names} <= {NO_MODEL_ERROR.name, *self._temporal}:
                return None
        self._names = self._temporal  # an invariant may compare a term with a constant
        return self._explore(request, spread)


def counted_copy(request: Request, bounded: Run, names: Collection[str]) -> CountedCopy | None:
    """Return the counted copy, if there is one and it may decide a temporal property."""
    temporal = [p.name for p, f in request.selection.temporal if p.name in _unknown(bounded, names) or not is_ctl(f)]
    # In the copy, a step that only counts changes nothing, so no timeout would wait for it.
    temporal = [name for name in temporal if name in names and name != NO_STARVED_TIMEOUT.name]
    if not temporal:
        return None
    return copy_of(bounded, names, temporal)


def copy_of(bounded: Run, names: Collection[str], temporal: list[str]) -> CountedCopy | None:
    model = bounded.model
    lifted = lift(model, {})
    ranges = {} if lifted is None else extensible_ranges(lifted)
    flows = countable_flows(model, (name for name, size in ranges.items() if size == UNBOUNDED))
    if not any(flow.is_bounded or bounded.is_unbounded for flow in flows):
        return None
    return CountedCopy(bounded, names, temporal, flows, ranges)


def _unknown(bounded: Run, names: Collection[str]) -> list[str]:
    return [v.property for v in bounded.verdicts if v.property in names and v.outcome is Outcome.UNKNOWN]


def _is_large(bounded: Run) -> bool:
    figures = bounded.figures
    return not bounded.is_unbounded and (figures is None or not figures.complete or figures.states > _FEW_STATES)


def _state_limit(bounded: Run, is_needed: bool) -> int:
    figures = bounded.figures
    states = figures.states if figures is not None and (figures.complete or bounded.is_unbounded) else 0
    limit = max(_MIN_STATES, int(_SHARE * states))
    return _FACTOR_IF_UNKNOWN * limit if is_needed else limit


def _largest_number(model: Model, ranges: Collection[str]) -> int:
    """Return a number that no counted slot exceeds in the bounded model. As a spread, it leaves out no state of it."""
    declarations = [d for _, d in all_declarations(type(model)) if d is Integer or range_size_name(model, d) in ranges]
    return int(max(declaration.resolve(model.parameters, model).most for declaration in declarations))


def _spreads(widest: int, is_large: bool, is_needed: bool) -> list[int]:
    """A narrow spread finds most loops, but only the widest covers the bounded model, and so decides an unknown."""
    if not is_large or widest <= 1:
        return [widest]
    return [1, widest] if is_needed else [1]


def _with_results(found: Counted, run: Run, is_widest: bool) -> Counted:
    failed = (v for v in run.verdicts if v.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR))
    traces = {verdict.property: verdict.trace for verdict in failed if verdict.trace is not None}
    holding = {v.property: v for v in run.verdicts if v.outcome is Outcome.HOLDS and (is_widest or not v.horizon)}
    if not found.is_exact:
        holding = {}
    return replace(
        found,
        counterexamples=traces | found.counterexamples,
        holding=holding,
        safeguards={verdict.property: verdict.safeguards for verdict in run.verdicts},
        is_interrupted=run.interrupted,
        is_cut_short=run.lacked_resources,
        lacked_memory=ran_out_of_memory(run),
    )


def _without_needless_faults(request: Request, run: Run) -> Run:
    """Prefer loops without any fault. The shortest one often begins with a crash, as fewer nodes then take turns."""
    lassos = {name: v.trace for name, v in run.violated.items() if v.trace and v.trace.loop_start is not None}
    names = [name for name, trace in lassos.items() if any(step.rule.kind is RuleKind.FAULT for step in trace)]
    if not names or run.interrupted:
        return run

    faultless = resized(run.model, {})
    vars(faultless)["rules"] = tuple(rule for rule in faultless.rules if rule.kind is not RuleKind.FAULT)
    with suppress(ModelMistake, GaveUp), asking("a loop without faults"):  # a property may name a fault
        other = call_engine(replace(request, model=faultless, properties=names), EXPLORER)
        verdicts = tuple(other.violated.get(verdict.property, verdict) for verdict in run.verdicts)
        return replace(run, verdicts=verdicts, interrupted=other.interrupted)
    return run


def counted_evidence(result: Run, names: Collection[str], counted: Counted) -> Iterator[Evidence]:
    """Yield what the counted copy adds to ``result``, which has the findings of the walks."""
    evidence = [item for verdict in result.verdicts for item in _evidence_on(verdict, counted)]
    yield from evidence

    unknown = {verdict.property for verdict in result.verdicts if verdict.outcome is Outcome.UNKNOWN}
    holding = [v.property for v in decide(result, evidence).verdicts if v.is_proof and v.property in counted.temporal]
    timing = early_timeouts_suffix(result.model)
    if proved := [name for name in holding if name in counted.proved]:
        how = f"with {counted.names} as a Counter{timing}"
        yield DetailNote(f"{', '.join(proved)}: proved beyond the horizon, too, {how}")
    if partly := [name for name in holding if name in unknown and name not in proved]:
        yield f"{', '.join(partly)}: checked with {counted.names} as a Counter, up to a spread"
    yield LookedBeyond(names, counted.holding, () if timing else proved)


def _evidence_on(verdict: Verdict, counted: Counted) -> Iterator[Evidence]:
    name = verdict.property
    holding = counted.holding.get(name)
    if verdict.cause is Cause.HORIZON and counted.safeguards.get(name):
        yield Guarded(name, counted.safeguards[name])
    elif holding is not None and verdict.outcome is Outcome.UNKNOWN and not verdict.beyond:
        in_own_terms = replace(holding, extent=verdict.extent, scope=verdict.scope)
        yield Answer(holding if verdict.cause is Cause.UNBOUNDED else in_own_terms, Carries.PROOFS)
