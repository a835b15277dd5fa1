"""What further engines say of every property of a configuration, and whether any two contradict each other."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from conclave.base.deadline import Deadline
from conclave.checking.ask import ask
from conclave.checking.engine import engines as known_engines
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.choose import choose, state_properties
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict

DEFINITE = (Outcome.HOLDS, Outcome.VIOLATED, Outcome.MODEL_ERROR)


def opinions_on(run: Run, engines: Sequence[str], seconds: float, memory: int) -> tuple[list[Verdict], bool]:
    """What further engines say of a configuration that the explorer has looked at; whether somebody stopped them.

    seconds: for all of them, compiling the model included, shared out among those that are left. memory: bytes, for
    each. Whatever stops them, what is left is ``UNKNOWN`` and says why.
    """
    deadline = Deadline(seconds)
    names = tuple(verdict.property for verdict in run.verdicts)
    claims = {one.name: claim for one, claim in choose(run.model, names).temporal}
    depth = run.figures.depth if run.figures is not None and run.figures.complete else None
    found: list[Verdict] = []
    interrupted = False
    for k, engine in enumerate(engines):
        asked = tuple(name for name in names if known_engines()[engine].decides(claims.get(name)))
        if not asked:
            continue
        part = Deadline(0.0 if interrupted else (deadline.left or 0.0) / (len(engines) - k))
        answer = ask(Request(run.model, run.name, asked, memory, part, known_depth=depth), engine)
        interrupted |= answer.interrupted
        found.extend(answer.verdicts)
    return found, interrupted


@dataclass(frozen=True)
class Contradiction:
    """Two engines that cannot both be right about a property."""

    property: str
    one: Verdict
    other: Verdict


def contradictions(run: Run, opinions: Sequence[Verdict]) -> Iterator[Contradiction]:
    """All pairs of verdicts of which one must be wrong.

    Two outcomes that are definite must be the same, or both tell of something wrong: a run may violate a property and
    then come to a fault of the model. No counterexample to a property of states may be shorter than a shortest one.
    """
    asked = {verdict.property: verdict for verdict in run.verdicts}
    scopes = {one.name: one.scope for one in state_properties(run.model)}
    by_property: dict[str, list[Verdict]] = {}
    for opinion in opinions:
        by_property.setdefault(opinion.property, []).append(opinion)
    error = asked.get(NO_MODEL_ERROR.name)
    for name, verdicts in by_property.items():
        every = [asked[name], *verdicts] if name in asked else verdicts
        if error is not None and error.outcome is Outcome.MODEL_ERROR and name in scopes:
            every.append(error)  # whoever proves a property of states, proves that no run comes to a fault
        for k, one in enumerate(every):
            for other in every[:k]:
                if _contradict(one, other, scopes.get(name)):
                    yield Contradiction(name, other, one)


def _contradict(one: Verdict, other: Verdict, scope: Scope | None) -> bool:
    if one.outcome not in DEFINITE or other.outcome not in DEFINITE:
        return False
    if (one.outcome is Outcome.HOLDS) != (other.outcome is Outcome.HOLDS):
        return True
    if scope is None or one.outcome is not Outcome.VIOLATED or other.outcome is not Outcome.VIOLATED:
        return False
    if one.trace is None or other.trace is None:
        return False
    shorter, longer = sorted((one, other), key=lambda verdict: len(verdict.trace or ()))
    return longer.is_shortest and len(shorter.trace or ()) < len(longer.trace or ())
