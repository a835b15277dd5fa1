"""Verdicts of a search with partial-order reduction.

``ReducedCheck`` has a reduction proved (``proof.py``), and explores the reduced system. If stubborn sets could put a
step off forever, along a cycle, it searches again without them. The classic cycle proviso needs a depth-first
search. A stored path lacks the confluent steps, so they are put back before a counterexample is shrunk and replayed.

What the reduced graph cannot decide, such as whether a link of a given capacity fills up, is *unknown* with the cause
``UNSUPPORTED``, and is left to the explorer.
"""

from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp, cancel_alarm, interruptible
from conclave.base.numerals import plural
from conclave.checking.adapters.por.proof import ReductionProof
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.exploration import Exploration, compile_for_search, explore
from conclave.engines.search.search import NoConcreteRun, SearchStatus
from conclave.language.formulas.formula import Atom, atoms_of
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.questions.unknown import all_unknown, compilation_stopped, stopped_by
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER, POR
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.reasons import Rerun, with_remedies
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import USE_EXPLORER, Outcome, Run, Stop, Verdict, VerdictBuilder
from conclave.semantics.transitions.system import Reduction, TransitionSystem

_FULL_LINK = Stop(
    Cause.UNSUPPORTED,
    with_remedies(
        "the reduction can hide a full link, and there is no other model error",
        "leave capacity= out",
        Rerun(f"check it with --engine {EXPLORER}", ("--engine", EXPLORER)),
    ),
)
_GRAPH_BYTES = 16
"""Memory for the search for a cycle, for each state and each transition."""


def left_to_explorer(reason: str) -> Stop:
    return Stop(Cause.UNSUPPORTED, with_remedies(reason, USE_EXPLORER))


_NOT_PRESERVED = left_to_explorer("the reduction does not decide this property")


class ReducedCheck:
    """One reduced search. What it cannot decide is unknown, with the cause ``UNSUPPORTED``.

    is_alone: no explorer follows, as in a worker of the default engine, which forwards only reports of an activity.
    on_costly_proof: called at most once, while the proof waits. It may raise to end the check.
    """

    def __init__(
        self, request: Request, may_use_symmetry: bool, is_alone: bool, on_costly_proof: Callable[[], None]
    ) -> None:
        self._on_costly_proof = on_costly_proof
        self._request = request
        self._may_use_symmetry = may_use_symmetry
        self._is_alone = is_alone

        self._is_compiled = Traits.of(request.model).has_compiled_steps
        self._proof = ReductionProof(request)
        self._states = self._proof.states

        self._has_partial_states = False
        self._system: TransitionSystem | None = None
        self._reduction: Reduction | None = None
        self._reported: set[str] = set()
        self.obstacle: str | None = None
        """Why there is no reduction, if ``check`` has found none."""

    @property
    def plain_system(self) -> TransitionSystem | None:
        """The compiled model without the reduction, if the explorer can use it for the same request."""
        return self._system if len(self._states) == len(self._request.selection.states) else None

    def check(self) -> Run:
        with suppress(NoConcreteRun):
            return self._check()

        # A run through representatives has no counterpart in the model, so the search is repeated without symmetry.
        self._may_use_symmetry = False
        return self._check()

    def _check(self) -> Run:
        request = self._request
        try:
            exploration = self._explore()
            if exploration.is_complete and self._may_ignore_steps(exploration):
                del exploration  # frees its memory
                exploration = self._explore_all_steps()
        except (Unsupported, MemoryError) as problem:
            why = "its proof grows too large" if isinstance(problem, MemoryError) else problem
            self.obstacle = f"there is no reduction, since {why}"
            return all_unknown(request, POR, left_to_explorer(self.obstacle))
        except GaveUp as problem:
            return compilation_stopped(request, POR, problem)

        exploration.request = request.with_listener(on_progress=None) if self._is_alone else request
        if exploration.is_out_of_time:
            cancel_alarm()  # it must not interrupt the report of what is decided

        result = self._state_results(exploration)
        if exploration.is_complete and request.listener.on_partial_result is not None:
            request.listener.on_partial_result(result)
        stats = result.figures
        if self._is_alone and exploration.is_complete and stats is not None:
            progress = Progress(
                title=request.title,
                states=stats.states,
                transitions=stats.transitions,
                limit=request.memory,
                seconds=stats.total,
            )
            self._on_progress(replace(progress, left_out=frozenset(result.left_out), is_promising=True))

        result = self._with_temporal_results(exploration, result)
        assert result.figures is not None
        return replace(result, figures=replace(result.figures, total=request.deadline.elapsed))

    def _explore(self) -> Exploration:
        request = self._request.with_listener(on_progress=self._on_progress)
        chosen = self._request.selection
        self._system = self._system or compile_for_search(request, self._states)
        return explore(
            request,
            self._states,
            not (chosen.errors or chosen.temporal),
            on_violation=lambda search, k: self._report(self._violation(search, k)),
            may_reduce=self._may_use_symmetry and self._is_compiled,
            for_graph=True,
            system=self._with_reduction(self._system),
        )

    def _may_ignore_steps(self, exploration: Exploration) -> bool:
        """Return whether partial states form a cycle, on which other processes might be put off forever."""
        import numpy as np

        from conclave.engines.liveness.graph.scc import has_cycle
        from conclave.engines.search.memory.state_graph import build_graph, evaluate

        request = exploration.request
        search = exploration.all_in_memory
        reduction = exploration.system.reduction
        if reduction is None or not reduction.stubborn:
            return False
        if search.memory + _GRAPH_BYTES * (search.states + search.transitions) > request.memory:
            return True  # there is no room to find out, so assume the worst

        # A state is partial if the search has taken only a stubborn set from it.
        is_partial = evaluate(search, exploration.native.address("stubborn_process"), request.threads) != 0
        self._has_partial_states = bool(is_partial.any())
        if not self._has_partial_states:
            return False
        graph = build_graph(search, request.threads)
        if request.selection.temporal:
            exploration.graph = graph
        return has_cycle(graph.offsets, graph.targets, np.where(is_partial, 0, -1).astype(np.int32))

    def _explore_all_steps(self) -> Exploration:
        """Search again without stubborn sets, so that no step is put off."""
        assert self._reduction is not None
        self._reduction = self._reduction._replace(stubborn={})
        self._has_partial_states = False
        return self._explore()

    def _on_progress(self, progress: Progress) -> None:
        activity = progress.activity
        if not activity and self._is_alone:
            activity = f"partial-order reduction, {plural(progress.transitions, 'transition')}"
        self._request.report_progress(replace(progress, activity=activity))

    def _report(self, verdict: Verdict) -> Verdict:
        is_new = verdict.is_final and verdict.property not in self._reported
        if is_new and self._request.listener.on_verdict is not None:
            self._reported.add(verdict.property)
            self._request.listener.on_verdict(verdict)
        return verdict

    def _with_reduction(self, system: TransitionSystem) -> TransitionSystem:
        """Raise ``Unsupported`` if nothing can be reduced."""
        with closing(self._proof.prove(system)) as proof:
            while self._reduction is None:
                with interruptible(self._request.deadline):
                    self._reduction = next(proof)
                if self._reduction is None:
                    self._on_costly_proof()

        if not any(self._reduction):
            raise Unsupported("its proof finds no step that the search may take at once or put off")
        return replace(system, reduction=self._reduction)

    # Verdicts

    def _builder(self, exploration: Exploration) -> VerdictBuilder:
        search = exploration.search
        system = exploration.system
        stored = search.representatives or search.states

        method = "with partial-order reduction"
        if exploration.is_reduced:
            method += " and symmetry"
        details = [method, "counting stored states"]
        limits = system.horizon
        if self._proof.hides_full_link:
            limits += (Limit(LimitKind.CAPACITY, "runs without a full link"),)

        coverage = Method.EXHAUSTIVE if exploration.is_complete else Method.PARTIAL
        extent = Extent(coverage, stored, details=tuple(details), limits=limits)
        return VerdictBuilder(POR, system.model, extent, finds_shortest=False)

    def _violation(self, exploration: Exploration, k: int | None) -> Verdict:
        """Return the shortened counterexample of the k-th state property, or for None that of the model error."""
        from conclave.engines.search.confluent_runs import with_confluent_steps
        from conclave.engines.search.shrinking import replay_labels, shrink

        search = exploration.search
        native = exploration.compiled
        builder = self._builder(exploration)
        if k is None:
            prop = NO_MODEL_ERROR
            states, labels = search.path(search.error_state)
        else:
            prop = self._states[k]
            states, labels = search.path(search.first_violation[k])

        # The stored path lacks the confluent steps. With them it is longer than need be, so it is shrunk.
        cells = [native.layout.unpack(state) for state in states]
        labels = shrink(
            native,
            properties=self._states,
            prop=prop,
            start=states[0],
            path=with_confluent_steps(native, cells, labels)[1],
        )
        trace = replay_labels(native.system, native.system.decode(cells[0]), labels, k is None)
        if trace.fault is not None:
            return builder.model_error(prop, trace.fault, trace)
        return confirm_violation(builder, prop, trace)

    def _state_verdict(
        self, exploration: Exploration, builder: VerdictBuilder, prop: Property, stopped: Stop | None
    ) -> Verdict:
        from conclave.checking.answers.states import vacuity_reason

        if prop not in self._states:
            return builder.unknown(prop, stopped or _NOT_PRESERVED)

        index = self._states.index(prop)
        if exploration.search.first_violation[index] >= 0:
            return self._violation(exploration, index)
        if stopped:
            return builder.unknown(prop, stopped)
        if prop.is_witness and builder.extent.horizon:
            return builder.unknown(prop, _NOT_PRESERVED)
        return builder.build(prop, Outcome.HOLDS, vacuous=vacuity_reason(exploration, index, prop))

    def _state_results(self, exploration: Exploration) -> Run:
        from conclave.checking.answers.states import search_statistics, stop_reason
        from conclave.engines.audit.by_coverage import audit_search
        from conclave.engines.audit.random_runs import RandomRunAudit
        from conclave.semantics.transitions.system import inapplicable_properties

        request = self._request
        search = exploration.search
        builder = self._builder(exploration)
        stopped = stop_reason(exploration)
        left_out = inapplicable_properties(self._states, exploration.system)

        is_audited = stopped is None and self._is_compiled
        if is_audited:
            audit_search(exploration, _atoms_of(request))

        verdicts = []
        if search.status is SearchStatus.MODEL_ERROR:
            verdicts.append(self._violation(exploration, None))
        elif stopped or (self._proof.hides_full_link and request.selection.errors):
            verdicts.append(builder.unknown(NO_MODEL_ERROR, stopped or _FULL_LINK))
        elif not self._proof.hides_full_link:
            verdicts.append(builder.build(NO_MODEL_ERROR, Outcome.HOLDS))

        applicable = (prop for prop in request.selection.states if prop.name not in left_out)
        verdicts += [self._state_verdict(exploration, builder, prop, stopped) for prop in applicable]

        if is_audited:  # the proof also rests on compiled steps in states that the search skips
            proved = [v.property for v in verdicts if v.outcome is Outcome.HOLDS and not v.has_witness]
            RandomRunAudit(exploration.compiled.system, self._states, exploration.search.states).confirm(proved)

        figures = replace(search_statistics(exploration), states=search.representatives or search.states)
        return Run(
            exploration.model,
            request.name,
            parameters=shown_parameters(exploration.model),
            verdicts=tuple(map(self._report, verdicts)),
            figures=figures,
            notes=tuple(_reset_notes(exploration.compiled.system)),
            interrupted=exploration.interrupted,
            left_out={**left_out, **request.selection.left_out},
        )

    def _with_temporal_results(self, exploration: Exploration, result: Run) -> Run:
        from conclave.checking.answers.states import stop_reason

        request = self._request
        builder = self._builder(exploration)
        temporal = request.selection.temporal
        stopped = stop_reason(exploration)
        verdicts = dict[str, Verdict]()

        if temporal and stopped is None:
            try:
                needs_all_steps = self._decide_temporal(exploration, verdicts)
                if needs_all_steps:
                    with suppress(Unsupported, MemoryError):
                        exploration = self._explore_all_steps()
                        stopped = stop_reason(exploration)
                        if stopped is None:
                            self._decide_temporal(exploration, verdicts)
            except GaveUp as problem:
                stopped = stopped_by(problem, request.deadline)
            if stopped is not None:
                cancel_alarm()

        stopped = stopped or left_to_explorer("the states of the reduced search do not decide this property")
        ordered = [verdicts[p.name] if p.name in verdicts else builder.unknown(p, stopped) for p, _ in temporal]
        is_interrupted = result.interrupted or stopped.cause is Cause.INTERRUPT
        return replace(result, verdicts=(*result.verdicts, *ordered), interrupted=is_interrupted)

    def _decide_temporal(self, exploration: Exploration, verdicts: dict[str, Verdict]) -> bool:
        """Add to ``verdicts``, and return whether a search without stubborn sets might add more."""
        from conclave.checking.adapters.por.temporal import TemporalAnalysis

        with interruptible(self._request.deadline):
            analysis = TemporalAnalysis(exploration, self._proof.guarded, self._has_partial_states)
            for verdict in analysis.verdicts(self._builder(exploration)):
                verdicts.setdefault(verdict.property, self._report(verdict))
        return analysis.needs_all_steps


def _atoms_of(request: Request) -> list[Atom]:
    """Return the atoms of all formulas and witnesses. The audit does not take them from the proof that it tests."""
    model = request.model
    parts = (part for prop, formula in request.selection.temporal for part in (formula, prop.witness(model)))
    formulas = (resolve_atoms(model, part) for part in parts if part is not None)
    return [*dict.fromkeys(atom for formula in formulas for atom in atoms_of(formula).values())]


def _reset_notes(system: TransitionSystem) -> Iterator[str]:
    assert system.reduction is not None
    cells = sorted(cell for _, values in system.reduction.resets for cell in values)
    if cells:
        names = ", ".join(dict.fromkeys(system.cells[cell].variable for cell in cells))
        yield DetailNote(f"the search forgets these variables where they are never read again: {names}")
