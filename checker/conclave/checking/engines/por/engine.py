"""The engine ``por``: the explorer with partial-order reduction. It stores few states if many messages commute."""

from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.checking.engine import Engine, PortfolioRole, engines
from conclave.checking.engines.bdd.engine import has_bdd_library, require_bdd_library
from conclave.checking.engines.explorer.engine import NO_SYMMETRY
from conclave.language.data.sizes import open_sizes
from conclave.language.network import fifo_networks
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.engine_names import EXPLORER, POR
from conclave.runs.request import Option, Request
from conclave.runs.verdict import Outcome, Run

REDUCED_ONLY = Option("reduced_only", False, "leave unknown what the reduced search cannot decide")

_CAPACITY_STATES = 1_000_000
"""So many states are searched just to check the capacities of links, unless ``no model error`` is named."""

_ROLE = PortfolioRole(
    trial_seconds=18,
    memory_share=0.25,
    start_seconds=1.5,
    max_idle_seconds=60,
    options={REDUCED_ONLY.name: True},
    keeps_trial=True,  # it shows progress only after its proof, and a waiting explorer leaves it a core
)


class PartialOrderEngine(Engine):
    """Searches with the reduction, and asks the explorer about the properties that this leaves open."""

    name = POR
    summary = "partial-order reduction: the explorer, with far fewer states"
    options = (NO_SYMMETRY, REDUCED_ONLY)
    role = _ROLE if has_bdd_library() else None

    def can_finish(self, request: Request) -> bool:
        """Return False if the capacity of a link has to be checked."""
        declared = fifo_networks(request.model) - {size.name for size in open_sizes(request.model)}
        return not (request.selection.errors and declared)

    def check(self, request: Request) -> Run:
        require_bdd_library()
        from conclave.checking.engines.por.verdicts import ReducedCheck

        reduced_check = ReducedCheck(
            request, may_use_symmetry=not request.option(NO_SYMMETRY), is_alone=request.option(REDUCED_ONLY)
        )
        reduced = reduced_check.check()

        left = [verdict for verdict in reduced.verdicts if verdict.cause is Cause.UNSUPPORTED]
        has_error = any(verdict.outcome is Outcome.MODEL_ERROR for verdict in reduced.verdicts)
        if not left or has_error or reduced.interrupted or request.option(REDUCED_ONLY):
            return reduced

        options = {name: value for name, value in request.options.items() if name == NO_SYMMETRY.name}
        request = replace(request, options=options)
        explorer = engines()[EXPLORER]
        if reduced.figures is None:
            result = explorer.check(request)
            return replace(result, notes=(*result.notes, f"all states were searched: {reduced_check.obstacle}"))

        names = [verdict.property for verdict in left]
        is_optional = names == [NO_MODEL_ERROR.name] and not request.properties
        limit = _CAPACITY_STATES if is_optional else None
        full = explorer.check(replace(request, properties=names, max_states=limit))

        errors = {v.property: v for v in full.verdicts if v.outcome is Outcome.MODEL_ERROR}
        decided = {v.property: v for v in full.verdicts if v.property in names and (v.is_final or not is_optional)}
        verdicts = {verdict.property: verdict for verdict in reduced.verdicts} | decided | errors
        note = []
        if decided:
            note.append(f"{', '.join(decided)}: by a search without the reduction")

        # The figures and notes describe a search from which some verdict comes.
        if any(verdict.engine == POR for verdict in verdicts.values()):
            source = reduced
        else:
            source = full
        return replace(
            source,
            verdicts=tuple(verdicts.values()),
            figures=source.figures and replace(source.figures, total=request.deadline.elapsed),
            notes=(*source.notes, *note),
            interrupted=full.interrupted,
            left_out=reduced.left_out,
        )
