"""Checks a model as if on a machine that cannot finish the larger searches."""

from unittest.mock import patch

from conclave.base import budgets
from conclave.base.deadline import Cause, interruptible
from conclave.checking.agenda.table import ATTEMPTS, RANDOM_RUNS
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.questions.unknown import SMALLER, all_unknown
from conclave.semantics.requests.questions import longest_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Stop
from conclave.workers.runner import Runner
from tests.checking.agenda.pacing import only, work


def checked(
    model,
    longest: int,
    is_endless: bool = True,
    remedies=(SMALLER,),
    threads=2,
    gauge=None,
    has_runs=False,
    fits=lambda model: False,
):
    """Check on a machine on which stalls above ``longest`` take forever, or more than its memory.

    Only with ``has_runs`` do random runs help the scopes.
    """
    lines = []

    def ask(request, engine):
        has_delays = request.model.slow_links or request.model.pauses
        if not has_delays or fits(request.model) or longest_stall(request.model) <= longest:
            return dispatch(request, engine)
        with interruptible(request.deadline):
            while is_endless:
                work(request)
        return all_unknown(request, engine, Stop(Cause.MEMORY, with_remedies("out of memory", *remedies)))

    request = Request(model, threads=threads, is_single=True, on_easier_answer=lines.append)
    with (
        only(*(one for one in ATTEMPTS if has_runs or one != RANDOM_RUNS)),
        patch("conclave.checking.run_engine.dispatch", ask),
        patch.object(budgets, "FIRST_TABLE_WORK", 0.0),
        Runner(request, gauge=gauge).in_charge(),
    ):
        return run_engine(request, "explorer"), lines
