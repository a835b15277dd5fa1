"""Tells the author of an election that fails without a majority how to declare that the algorithm needs one."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.deadline import Deadline, GaveUp
from conclave.base.errors import ConclaveError
from conclave.language.election import Election
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and

_EXCUSED = ("agreement", "no stuck state", "termination", "recovery", "no dead end")
"""The properties that demand nothing while ``can_elect`` is false."""

_MAX_STATES = 100_000
_MAX_SECONDS = 10.0
"""Limits of the second search. Beyond them, the note is about the counterexamples alone."""

_REMEDY = (
    "If the algorithm needs a majority, say so, which stops checking progress while no live node has links to one: "
    "write def can_elect(self): return self.majority_is_up()"
)


def majority_hints(request: Request, result: Run, explore: Callable[[Request], Run]) -> list[str]:
    """Return a note on the properties that fail for lack of a majority, if there are any.

    One counterexample says nothing about other runs, so ``explore`` checks them again with the declaration.
    """
    model = result.model
    if not isinstance(model, Election) or type(model).can_elect is not Election.can_elect:
        return []
    if type(model).__module__.startswith("conclave.") or not Traits.of(model).has_editable_rules:
        return []

    traces = {name: verdict.trace for name, verdict in result.violated.items() if name in _EXCUSED}
    suspects = {name: trace for name, trace in traces.items() if trace is not None and _ends_without_majority(trace)}
    if not suspects:
        return []

    refuted: Any = next(iter(suspects.values())).model
    outcomes: dict[str, Outcome] = {}
    if not result.interrupted:
        outcomes = _outcomes_with_majority(request, refuted, [*suspects], explore)

    cured = [name for name in suspects if outcomes.get(name) is Outcome.HOLDS]
    undecided = [name for name in suspects if outcomes.get(name, Outcome.UNKNOWN) is Outcome.UNKNOWN]
    findings = []
    if cured:
        findings.append(f"only runs in which half of the nodes or more are down violate {join_with_and(cured)}")
    if undecided:
        findings.append(f"half of the nodes or more are down in the counterexample to {join_with_and(undecided)}")

    if not findings:
        return []

    sentences = ["; ".join(findings), _REMEDY]
    if len(refuted.Node) == 2:  # the declaration would also excuse an algorithm that cannot handle any crash
        sentences.insert(1, "With two nodes, one crash is enough for that, so check n=3 too")

    return [". ".join(sentences)]


def _ends_without_majority(trace: Trace) -> bool:
    model: Any = trace.model
    model.load(trace.states[-1])
    live = sum(model.is_alive(i) for i in model.Node)

    return bool(2 * live <= len(model.Node))


def _outcomes_with_majority(
    request: Request, model: Any, names: Sequence[str], explore: Callable[[Request], Run]
) -> dict[str, Outcome]:
    """Check the properties of the same model, but demand a leader only while most nodes are up."""
    remaining = request.deadline.remaining
    seconds = _MAX_SECONDS if remaining is None else min(remaining, _MAX_SECONDS)
    if seconds <= 0:
        return {}

    try:

        class WithMajority(type(model)):  # type: ignore[misc]
            def can_elect(self) -> bool:
                return bool(2 * sum(self.is_alive(i) for i in self.Node) > self.n)

        given = {name: model.parameters[name] for name in model.__given__}
        second = Request(
            model=WithMajority(**given),
            name=request.name,
            properties=names,
            memory=request.memory,
            deadline=Deadline(seconds),
            threads=request.threads,
        )
        result = explore(replace(second, max_states=_MAX_STATES))
    except (GaveUp, ConclaveError):  # a hint must not cost the verdicts
        return {}

    return {verdict.property: verdict.outcome for verdict in result.verdicts}
