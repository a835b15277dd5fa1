"""Decides "eventually P" without a search if P is true in every initial state."""

from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from conclave.base.deadline import GaveUp, interruptible
from conclave.base.errors import ConclaveError
from conclave.base.work import Allowance, spending
from conclave.engines.counterexamples.confirm import Observer
from conclave.engines.liveness.graph.valuation import met_goal
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import Formula, steps_of
from conclave.language.model import Model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, VerdictBuilder, met_initially
from conclave.verdicts.evidence import Evidence, Widened

_MAX_INITIAL_STATES = 5_000
"""The interpreter reads so many in a fraction of a second."""
_WORK = 2.0
"""The time of the check is mostly over, and initial conditions may reject many states."""


def initial_goals(request: Request, result: Run) -> list[Evidence]:
    """Return the vacuous proofs of properties that the searches have left unknown."""
    allowance = Allowance(_WORK, "the test of the initial states")
    with spending(allowance) as deadline, suppress(ConclaveError, GaveUp), interruptible(deadline):
        return list(_proofs(request, result))
    return []


def _proofs(request: Request, result: Run) -> Iterator[Evidence]:
    model = request.model
    unknown = {verdict.property for verdict in result.verdicts if verdict.outcome is Outcome.UNKNOWN}
    for prop, formula in request.selection.temporal:
        if prop.name in unknown:
            goal = met_goal(resolve_atoms(model, formula), lambda goal: _holds_initially(model, goal))
            if goal is not None:
                builder = VerdictBuilder(EXPLORER, model, Extent(Method.EXHAUSTIVE), finds_shortest=False)
                yield Widened(met_initially(builder.build(prop, Outcome.HOLDS), goal), 1, is_demanded=True)


def _holds_initially(model: Model, goal: Formula) -> bool:
    observer = Observer(model)
    states = model.initial_states()
    if steps_of(goal) or not all(observer.holds(goal, state) for state in islice(states, _MAX_INITIAL_STATES)):
        return False
    return next(states, None) is None
