"""The engine ``por``: the explorer with partial-order reduction. It stores few states if many messages commute.

``verdicts.py`` runs the search with the reduction. This module adds two fallbacks to the plain explorer. If
the proof turns out to be costly, the explorer is tried first, for as long as the states seem few. And after the
reduced search, the explorer gets the properties that are left open. ``--reduced-only`` turns both off.
"""

from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause
from conclave.checking.adapters.bdd.engine import require_bdd_library
from conclave.checking.adapters.explorer.engine import NO_SYMMETRY, ExplorerEngine
from conclave.checking.dispatch import check_with_open_sizes
from conclave.checking.engine import Engine, PortfolioRole, has_bdd_library
from conclave.language.data.sizes import open_sizes
from conclave.language.network import fifo_networks
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.unknown import ran_out_of_memory
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.forecast import rough_growth
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Option, Request
from conclave.semantics.results.engine_names import EXPLORER, POR
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.verdict import Outcome, Run, Verdict

if TYPE_CHECKING:
    from conclave.semantics.transitions.system import TransitionSystem

REDUCED_ONLY = Option("reduced_only", False, "leave unknown what the reduced search cannot decide")

_CAPACITY_STATES = 1_000_000
"""So many states are searched just to check the capacities of links, unless ``no model error`` is named.

With more, that further question takes longer than the reduced search; with less, it is unknown more often.
"""

_FEW_STATES = 1_500_000
"""The explorer finds this many states in about the time that the rest of a costly proof takes.

With less, small models wait for the proof; with more, large ones search in vain first. No test pins either number.
"""

_ROLE = PortfolioRole(time_share=8, memory_share=0.25, options={REDUCED_ONLY.name: True}, long_share=6)


class _Answered(BaseException):
    """Ends the proof: the explorer has answered without it. No ``except Exception`` on the way may catch this."""

    def __init__(self, result: Run) -> None:
        self.result = result


class _ManyStates(BaseException):
    """Ends the explorer's attempt."""


class PartialOrderEngine(Engine):
    """Searches with the reduction, and asks the explorer about the properties that this leaves open."""

    name = POR
    summary = "partial-order reduction: the explorer, with far fewer states"
    options = (NO_SYMMETRY, REDUCED_ONLY)
    role = _ROLE if has_bdd_library() else None

    def decidable(self, request: Request) -> frozenset[str]:
        """The reduction keeps links short, so it cannot tell whether a given capacity suffices."""
        declared = fifo_networks(request.model) - {size.name for size in open_sizes(request.model)}
        if declared:
            return request.selection.names - {NO_MODEL_ERROR.name}
        return request.selection.names

    def check(self, request: Request) -> Run:
        require_bdd_library()
        from conclave.checking.adapters.por.verdicts import ReducedCheck

        is_alone = request.option(REDUCED_ONLY)
        options = {name: value for name, value in request.options.items() if name == NO_SYMMETRY.name}
        plain = request.with_options(options)

        def try_explorer() -> None:
            if not is_alone:
                _answer_if_small(plain, reduced_check.plain_system)

        reduced_check = ReducedCheck(request, not request.option(NO_SYMMETRY), is_alone, try_explorer)
        try:
            reduced = reduced_check.check()
        except _Answered as answered:
            return _with_note(answered.result, "the proof of a reduction would take longer")

        left = [verdict.property for verdict in reduced.verdicts if verdict.cause is Cause.UNSUPPORTED]
        has_error = any(verdict.outcome is Outcome.MODEL_ERROR for verdict in reduced.verdicts)
        if not left or has_error or reduced.interrupted or is_alone:
            return reduced

        if reduced.figures is None:  # there was no reduced search
            full = ExplorerEngine().check_compiled(plain, reduced_check.plain_system)
            return _with_note(full, reduced_check.obstacle)
        return _completed_by_explorer(plain, reduced, left)


def _completed_by_explorer(request: Request, reduced: Run, names: list[str]) -> Run:
    """Search without the reduction for the properties that it has left open."""
    is_optional = names == [NO_MODEL_ERROR.name] and not request.properties
    limit = _CAPACITY_STATES if is_optional else None
    full = ExplorerEngine().check(request.for_properties(names).with_tactics(max_states=limit))

    def is_adopted(verdict: Verdict) -> bool:
        if verdict.property not in names:
            return verdict.outcome is Outcome.MODEL_ERROR
        # If the optional search is cut off, the reduced search has the better advice: to leave capacity= out.
        return verdict.is_final or not is_optional

    adopted = {verdict.property: verdict for verdict in full.verdicts if is_adopted(verdict)}
    verdicts = {verdict.property: verdict for verdict in reduced.verdicts}
    verdicts.update(adopted)

    # The figures and notes describe a search from which some verdict comes.
    source = reduced if any(verdict.engine == POR for verdict in verdicts.values()) else full
    notes = list(source.notes)
    if answered := [name for name in adopted if name in names]:
        notes.append(DetailNote(f"{', '.join(answered)}: by a search without the reduction"))
    return replace(
        source,
        verdicts=tuple(verdicts.values()),
        figures=source.figures and replace(source.figures, total=request.deadline.elapsed),
        notes=tuple(notes),
        interrupted=full.interrupted,
        left_out=reduced.left_out,
    )


def _with_note(result: Run, reason: str | None) -> Run:
    method = "all states were searched" if result.is_complete else "the search was not reduced"
    return replace(result, notes=(*result.notes, f"{method}: {reason}"))


def _answer_if_small(request: Request, system: TransitionSystem | None) -> None:
    """Search without a reduction while there seem to be few states. Raise ``_Answered`` if that ends the check."""

    def watch(progress: Progress) -> None:
        request.report_progress(progress)
        if not progress.has_all_states and progress.states * rough_growth(progress) > _FEW_STATES:
            raise _ManyStates

    # Detecting symmetry takes longer than so short a search. If that fails, the reduced one reports the violations.
    attempt = request.with_options({NO_SYMMETRY.name: True}).with_listener(on_progress=watch, on_verdict=None)
    try:
        if Traits.of(request.model).has_compiled_steps:
            result = ExplorerEngine().check_compiled(attempt, system)
        else:  # the first sizes of actors hardly ever suffice
            result = check_with_open_sizes(attempt, EXPLORER)
    except _ManyStates:
        return

    # The reduction keeps links short, so it may get along with the present sizes.
    has_overflow = any(verdict.overflow or verdict.exceeded for verdict in result.verdicts)
    if not has_overflow and not ran_out_of_memory(result):
        raise _Answered(result)
