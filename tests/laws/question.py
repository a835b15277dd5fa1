"""A model as source text with its parameters, and what the default check answers."""

from __future__ import annotations

import re
import shlex
import warnings
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from conclave import check
from conclave.base.deadline import Deadline
from conclave.checking.loading.find_model import find_model
from conclave.checking.run_engine import run_engine
from conclave.errors import ConclaveWarning
from conclave.semantics.requests.request import Request

HOLDS = "holds"
VIOLATED = "violated"
UNKNOWN = "unknown"

SECONDS = 60
"""Ends a search that a rewriting has made huge. The default subjects need a small part of it."""


@dataclass(frozen=True)
class Question:
    """It is about the last class of the source, and about all properties unless it names some."""

    source: str
    parameters: tuple[tuple[str, Any], ...] = ()
    properties: tuple[str, ...] = ()
    by_zones: bool = False
    """Whether to search zones even if the ticks are few."""

    def given(self, **parameters: Any) -> Question:
        return replace(self, parameters=tuple((dict(self.parameters) | parameters).items()))

    def about(self, *properties: str) -> Question:
        return replace(self, properties=properties)

    @property
    def class_name(self) -> str:
        return re.findall(r"^class (\w+)", self.source, re.M)[-1]

    def __str__(self) -> str:
        words = ["conclave", "run", f"./model.py:{self.class_name}"]
        words += [f"{name}={value}" for name, value in self.parameters]
        words += [f"--property={name}" for name in self.properties]
        return f"# model.py\n{self.source.strip()}\n\n$ {shlex.join(words)}"


@dataclass(frozen=True)
class Figure:
    """The longest time without a leader. Its time is None if it is unbounded."""

    time: int | None
    is_exact: bool = True
    excludes_ties: bool = False


@dataclass(frozen=True)
class Answer:
    """unfinished: the properties for which time or memory ran out. That depends on the machine, and obeys no law."""

    verdicts: dict[str, str]
    unfinished: frozenset[str]
    vacuous: frozenset[str]
    beyond: frozenset[str]
    figure: Figure | None
    assumptions: tuple[str, ...]
    warnings: tuple[str, ...]

    def having(self, verdict: str) -> set[str]:
        return {name for name, found in self.verdicts.items() if found == verdict}

    @property
    def tick(self) -> int | None:
        return self._assumed(r"resolution of time is (\d[\d ]*)")

    @property
    def longest_stall(self) -> int | None:
        return self._assumed(r"for up to (\d[\d ]*)")

    def _assumed(self, pattern: str) -> int | None:
        found = re.search(pattern, "\n".join(self.assumptions))
        return int(found[1].replace(" ", "")) if found else None

    def __str__(self) -> str:
        lines = [f"  {name}: {verdict}" for name, verdict in self.verdicts.items()]
        lines.append(f"  without a leader: {self.figure}")
        lines += [f"  assumed: {text}" for text in self.assumptions]
        return "\n".join(lines)


@cache
def answer(question: Question) -> Answer:
    with TemporaryDirectory() as folder, warnings.catch_warnings(action="ignore", category=ConclaveWarning):
        path = Path(folder, "model.py")
        path.write_text(question.source, encoding="utf-8")
        model = f"{path}:{question.class_name}"
        try:
            run = _run(model, question)
        except Exception as error:
            error.add_note(str(question))
            raise

    figure = None
    if run.failover is not None:
        excludes_ties = getattr(run.failover, "excludes_ties", False)  # 0.9.0 lacks it
        figure = Figure(run.failover.time, run.failover.is_exact, excludes_ties)
    return Answer(
        verdicts={verdict.property: verdict.outcome.value for verdict in run.verdicts},
        unfinished=frozenset(verdict.property for verdict in run.verdicts if verdict.lacked_resources),
        vacuous=frozenset(verdict.property for verdict in run.verdicts if verdict.vacuous),
        beyond=frozenset(name for name, verdict in run.violated.items() if verdict.beyond),
        figure=figure,
        assumptions=run.assumptions,
        warnings=tuple(warning.problem for warning in run.warnings),
    )


def _run(model: str, question: Question):
    parameters = dict(question.parameters)
    if not question.by_zones:
        return check(model, properties=question.properties, seconds=SECONDS, **parameters)
    request = Request(find_model(model)(**parameters), properties=question.properties, deadline=Deadline(SECONDS))
    return run_engine(replace(request, prefers_zones=True, is_single=True), "auto")
