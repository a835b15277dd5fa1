"""Cross-checking: runs other engines on a configuration, whose verdicts must not contradict the explorer's."""

from collections.abc import Sequence

from conclave.base.deadline import Deadline
from conclave.checking.engine import engines as known_engines
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Verdict


def run_cross_checks(result: Run, engines: Sequence[str], seconds: float, memory: int) -> tuple[list[Verdict], bool]:
    """Recheck the explorer's result with other engines. Return their verdicts and whether they were interrupted.

    seconds: the total time, including compilation. Each engine gets an equal share of what remains.
    memory: the limit for each engine, in bytes.
    """
    deadline = Deadline(seconds)
    names = tuple(verdict.property for verdict in result.verdicts)
    formulas = {prop.name: formula for prop, formula in select_properties(result.model, names).temporal}

    # A complete search tells a bounded engine how deep it must go to cover all states.
    depth = None
    if result.figures is not None and result.figures.complete and not result.figures.has_zones:
        depth = result.figures.depth

    verdicts: list[Verdict] = []
    interrupted = False
    for k, engine in enumerate(engines):
        supported = tuple(name for name in names if known_engines()[engine].supports(formulas.get(name)))
        if not supported:
            continue

        if interrupted:  # the remaining engines get no time, and so answer "unknown"
            share = Deadline(0.0)
        else:
            share = Deadline((deadline.remaining or 0.0) / (len(engines) - k))
        request = Request(result.model, result.name, supported, memory, share, known_depth=depth, is_bounded=True)
        recheck = run_engine(request.with_question(tries_competition=False), engine)
        interrupted |= recheck.interrupted
        verdicts.extend(recheck.verdicts)
    return verdicts, interrupted
