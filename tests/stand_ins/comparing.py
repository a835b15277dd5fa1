"""Holds the verdicts of a check against the runs of the reference."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from math import inf
from typing import Any

from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.verdicts.decision import carried
from conclave.verdicts.evidence import OfStandIn, StandIn
from tests.random_models import RandomModel
from tests.stand_ins.formulas import Formula, holds, recovers
from tests.stand_ins.questions import source_with
from tests.stand_ins.runs import Runs

RECOVERY = "recovery"
MEMORY = 512 << 20


class Case:
    """A model with its claims.

    limit: a ``leader_within`` to check besides.
    scale: the length of a tick of the reference, which the model gets as its parameter ``unit``.
    """

    def __init__(self, source: str, claims: Iterable[Formula], limit: float | None = None, scale: int = 1) -> None:
        self.claims = {f"claim{k}": claim for k, claim in enumerate(dict.fromkeys(claims))}
        self.limit = limit
        self.scale = scale
        self.made = RandomModel(source_with(source, self.claims), ())
        self.compared = Counter[str]()
        """The signs of the verdicts that the reference has confirmed, and the number of ``figures``."""

    def request(self, *names: str, parameters: dict[str, Any] | None = None, **fields: Any) -> Request:
        """Return a request for these properties, or for all claims, *recovery* and the limit."""
        limit = {} if self.limit is None else {"leader_within": self.limit * self.scale}
        unit = {} if self.scale == 1 else {"unit": self.scale}
        model = self.made.model_class(**limit, **unit, **parameters or {})
        every = [*self.claims, RECOVERY, *[TIME_LIMIT] * len(limit)]
        return Request(model, properties=names or every, memory=MEMORY, threads=1, **{"prefers_zones": True} | fields)

    def holds(self, name: str, runs: Runs) -> bool:
        if name == RECOVERY:
            return recovers(runs)
        if name == TIME_LIMIT:
            return runs.longest_outage <= self.limit
        return holds(self.claims[name], runs)

    def compare(self, verdicts: Iterable[Verdict], runs: Runs) -> None:
        """Judge verdicts by exactly the runs of the model."""
        verdicts = [*verdicts]
        self.compare_proofs(verdicts, runs)
        self.compare_runs(verdicts, runs)

    def compare_proofs(self, verdicts: Iterable[Verdict], covered: Runs) -> None:
        """Assert that what is said of all runs is true of those that are ``covered``."""
        for verdict in self._own(verdicts):
            if verdict.outcome is Outcome.VIOLATED and self._operator(verdict) == "reachable":
                assert not self.holds(verdict.property, covered), self.describe(verdict)
            if not verdict.is_proof:
                continue
            assert self.holds(verdict.property, covered), self.describe(verdict)
            self.compared[verdict.sign] += 1
            figure = verdict.failover
            if figure is not None and figure.time is not None and (figure.is_exact or figure.is_upper_bound):
                assert covered.longest_outage * self.scale <= figure.time, self.describe(verdict)
                self.compared["figures"] += 1

    def compare_runs(self, verdicts: Iterable[Verdict], possible: Runs) -> None:
        """Assert that what is said of some run is true of one that is ``possible``."""
        for verdict in self._own(verdicts):
            operator = self._operator(verdict)
            if operator == "leads_to" and verdict.is_proof and not verdict.vacuous and not verdict.may_be_vacuous:
                premise, _ = self.claims[verdict.property].operands
                assert possible.where(premise), f"it is vacuous: {self.describe(verdict)}"
            figure = verdict.failover
            if figure is not None and not figure.is_upper_bound and not figure.has_forced_ties:
                attained = inf if figure.time is None else figure.time
                assert possible.longest_outage * self.scale >= attained, self.describe(verdict)
            if verdict.trace is not None and verdict.outcome is not Outcome.UNKNOWN and operator != "AG EF":
                is_witness = verdict.outcome is Outcome.HOLDS
                assert self.holds(verdict.property, possible) == is_witness, self.describe(verdict)
                self.compared["runs"] += 1

    def _operator(self, verdict: Verdict) -> str:
        return self.claims[verdict.property].operator if verdict.property in self.claims else ""

    def _own(self, verdicts: Iterable[Verdict]) -> list[Verdict]:
        verdicts = [*verdicts]
        for verdict in verdicts:
            assert verdict.outcome is not Outcome.MODEL_ERROR, self.describe(verdict)
        return [verdict for verdict in verdicts if verdict.property in (*self.claims, RECOVERY, TIME_LIMIT)]

    def describe(self, verdict: Verdict) -> str:
        limits = [cutoff.text for cutoff in verdict.bounded_by]
        return f"{verdict.sign} {verdict.property} {limits} {verdict.failover} {verdict.reason}\n{self.made.source}"


def proofs_by(stand_in: StandIn, answers: Iterable[OfStandIn]) -> list[Verdict]:
    """Return the proofs of a stand-in that carry over to the model."""
    return [verdict for verdict in verdicts_by(stand_in, answers) if verdict.is_proof]


def verdicts_by(stand_in: StandIn, answers: Iterable[OfStandIn]) -> list[Verdict]:
    """Return what the ``answers`` of one stand-in say of the model. A copy of its declaration may explain more."""
    own = (one for one in answers if replace(one.stand_in, explain=stand_in.explain) == stand_in)
    return [carried(one) for one in own if one.verdict.property != NO_MODEL_ERROR.name]


def named_limit(verdict: Verdict, kind: CutoffKind) -> int | None:
    """Return the number that a user reads in the line of a ◐."""
    texts = [cutoff.text for cutoff in verdict.bounded_by if cutoff.kind is kind]
    return min((int(re.findall(r"\d+", text)[-1]) for text in texts), default=None)


def limit_just_missed(runs: Runs) -> float | None:
    """Return the longest ``leader_within`` that these runs violate."""
    longest = runs.longest_outage
    return longest - 1 if 1 < longest < inf else None
