"""Explicit-state searches of the smallest instances: they test a proof for every n, and refute what has none.

The explorer checks the model with one to four nodes, under a small limit of states or work. A violation in any
instance refutes the claim about every n, and the smallest such instance is shown. Finding none proves nothing.
"""

from collections.abc import Sequence
from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp
from conclave.base.errors import ConclaveError, ModelMistake
from conclave.base.work import Allowance, spending
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.checking.dispatch import dispatch
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER
from conclave.semantics.results.verdict import Outcome, Verdict

MAX_NODES = 4
"""With three, a node and one vote are a majority, which hides mistakes in counting.
Five nodes seldom fit into ``MAX_STATES``."""

ALL_SIZES = range(1, MAX_NODES + 1)

FIRST_SIZES = (1, 2)
"""These instances are searched before a proof is tried, since they take less time than a proof that fails.
A third node would add the time for compiling and searching it to every proof."""

WORK_PER_INSTANCE = 0.5
"""Nominal seconds for a search that tests a proof. Every proof may wait this long for each size. With less, compiling
the model uses it up, and nothing is tested."""

MAX_STATES = 20_000
"""Limit of a search for a counterexample. Once an instance exceeds it, larger ones are not tried. With less,
wrong variants in ``python -m benchmarks.elections`` turn unknown. More takes the time of the diagnosis."""


class SmallInstances:
    """The searches for one request. No instance is searched twice for the same property."""

    def __init__(self, request: Request) -> None:
        self._request = request
        self._verdicts: dict[int, dict[str, Verdict]] = {n: {} for n in ALL_SIZES}

    def counterexamples(self, names: Sequence[str], sizes: Sequence[int] = ALL_SIZES) -> dict[str, Verdict]:
        """Map each property that a small instance violates to its verdict in the smallest such instance."""
        found: dict[str, Verdict] = {}
        for n in sizes:
            remaining = [name for name in names if name not in found]
            if not remaining or self._request.deadline.is_over:
                break

            try:
                verdicts = self._search(n, remaining)
            except GaveUp:
                break

            refuted = (v for v in verdicts if _is_refuted(v) and v.trace is not None)
            found |= {verdict.property: replace(verdict, engine=EVERY_N) for verdict in refuted}
            if any(verdict.cause in (Cause.TIME, Cause.MEMORY, Cause.INTERRUPT) for verdict in verdicts):
                break

        return found

    def violations(self, names: Sequence[str]) -> dict[str, int]:
        """Like ``small_violations``, without the instances of which a further search would say nothing new."""
        sizes = [n for n in ALL_SIZES if not all(self._is_exhausted(n, name) for name in names)]
        return small_violations(self._request.model, names, sizes)

    def _is_exhausted(self, n: int, name: str) -> bool:
        verdict = self._verdicts[n].get(name)
        return verdict is not None and (verdict.outcome is Outcome.HOLDS or verdict.cause is Cause.UNBOUNDED)

    def confirmation(self, n: int, name: str) -> Verdict | None:
        """Return the verdict if a search so far has shown that the property holds with ``n`` nodes."""
        verdict = self._verdicts[n].get(name)
        return verdict if verdict is not None and verdict.outcome is Outcome.HOLDS else None

    def _search(self, n: int, names: Sequence[str]) -> list[Verdict]:
        model = self._request.model
        known = self._verdicts[n]
        if new := [name for name in names if name not in known]:
            try:
                small = copy_model(model, parameters={"n": n})
                verdicts = search_instance(self._request, small, new, looks_beyond=not self._request.policy.is_bounded)
                known |= {verdict.property: verdict for verdict in verdicts}
            except ConclaveError:  # the model may reject this number of nodes
                pass
        return [known[name] for name in names if name in known]


def _is_refuted(verdict: Verdict) -> bool:
    refuting = Outcome.MODEL_ERROR if verdict.property == NO_MODEL_ERROR.name else Outcome.VIOLATED
    return verdict.outcome is refuting


def search_instance(request: Request, small: Model, names: Sequence[str], looks_beyond: bool = False) -> list[Verdict]:
    """Return the explorer's verdicts, skipping properties that it cannot check, such as lemmas with ``ever``.

    ``looks_beyond``: also search for loops that pass the horizon, as a term that grows forever does.
    """
    search = Request(
        model=small,
        name=request.name,
        properties=names,
        memory=request.memory,
        deadline=request.deadline,
        threads=1,
        max_states=MAX_STATES,
    )
    try:
        result = dispatch(search, EXPLORER)
    except ModelMistake:
        if len(names) <= 1:
            return []
        # One such property spoils the whole search, so each gets its own.
        return [verdict for name in names for verdict in search_instance(request, small, [name], looks_beyond)]

    verdicts = {verdict.property: verdict for verdict in result.verdicts if verdict.property in names}
    if looks_beyond:
        temporal = tuple(verdicts[prop.name] for prop, _ in search.selection.temporal if prop.name in verdicts)
        revised = revise_beyond_horizon(search, replace(result, verdicts=temporal))
        verdicts |= {verdict.property: verdict for verdict in revised.verdicts}
    return list(verdicts.values())


def small_violations(model: Model, names: Sequence[str], sizes: Sequence[int] = ALL_SIZES) -> dict[str, int]:
    """Map each property that a small instance violates to the smallest such number of nodes."""
    smallest: dict[str, int] = {}
    for n in sizes:
        try:
            small = copy_model(model, parameters={"n": n})
            for name in _violated(small, names):
                smallest.setdefault(name, n)
        except ConclaveError:  # the model may reject this number of nodes
            continue
    return smallest


def _violated(model: Model, names: Sequence[str]) -> Sequence[str]:
    """Return the violated properties, skipping those that refer to earlier states, which the search cannot check.

    The search observes its own deadline. No alarm is set, because the caller continues afterwards.
    """
    try:
        with spending(Allowance(WORK_PER_INSTANCE, "the test of a proof with few nodes")) as deadline:
            return [*dispatch(Request(model, properties=names, deadline=deadline, threads=1), EXPLORER).refuted]
    except GaveUp:
        return []
    except ModelMistake:
        if len(names) <= 1:
            return []
        return [violated for name in names for violated in _violated(model, [name])]
