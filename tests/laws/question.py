"""A model as source text with its parameters, and what a check answers."""

from __future__ import annotations

import re
import shlex
import warnings
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from conclave import check
from conclave.base.deadline import Deadline
from conclave.checking.agenda import table
from conclave.checking.run_engine import run_engine
from conclave.errors import ConclaveWarning
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.assumptions import ON_TIME
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.scope_text import describe_faults
from tests.editing import edited

HOLDS = "holds"
VIOLATED = "violated"
UNKNOWN = "unknown"
MODEL_ERROR = "model error"

PROVED = "✓"
BOUNDED = "◐"
"""The two marks of a property that holds. Here a vacuous one has them, too."""

SECONDS = 60
"""Ends a search that a rewriting has made huge. The default subjects need a small part of it."""


_WITHOUT_GOALS = tuple(one for one in table.ATTEMPTS if one not in (table.ALL_UNTIL_GOAL, table.SOME_UNTIL_GOAL))
"""With a time limit, a search up to the first leader would begin on a slow machine, and turn a ◐ into a ✓."""


@dataclass(frozen=True)
class Question:
    """It is about the last class of the source, and about all properties unless it names some."""

    source: str
    parameters: tuple[tuple[str, Any], ...] = ()
    properties: tuple[str, ...] = ()
    by_zones: bool = False
    """Whether to search zones even if the ticks are few."""
    is_bounded: bool = False
    """Whether to leave out all that lies beyond the limits, as ``--bounded`` does."""
    wider: int = 1
    has_time_to_widen: bool = False
    """Whether the check widens its limits unasked. It then has the time for every stage, and otherwise for none."""

    def given(self, **parameters: Any) -> Question:
        return replace(self, parameters=tuple((dict(self.parameters) | parameters).items()))

    def about(self, *properties: str) -> Question:
        return replace(self, properties=properties)

    def widened(self, factor: int) -> Question:
        return replace(self, wider=factor)

    def with_time_to_widen(self) -> Question:
        return replace(self, has_time_to_widen=True)

    def edited(self, old: str, new: str) -> Question:
        return replace(self, source=edited(self.source, old, new))

    @property
    def class_name(self) -> str:
        return re.findall(r"^class (\w+)", self.source, re.M)[-1]

    @property
    def widening_seconds(self) -> int:
        return 10 * SECONDS if self.has_time_to_widen else 0

    @property
    def arguments(self) -> list[str]:
        """What follows the model on the command line."""
        words = [f"{name}={value}" for name, value in self.parameters]
        words += [f"--property={name}" for name in self.properties]
        words += ["--bounded"] if self.is_bounded else []
        return [*words, f"--wider={self.wider}"] if self.wider > 1 else words

    @contextmanager
    def as_file(self) -> Iterator[Path]:
        """Write the source into a temporary folder, and set the time for widening."""
        with TemporaryDirectory() as folder, pytest.MonkeyPatch.context() as patch:
            patch.setenv(WIDENING_SECONDS, str(self.widening_seconds))
            if not self.has_time_to_widen:
                patch.setattr(table, "ATTEMPTS", _WITHOUT_GOALS)
            path = Path(folder, "model.py")
            path.write_text(self.source, encoding="utf-8")
            yield path

    def __str__(self) -> str:
        command = shlex.join(["conclave", "run", f"./model.py:{self.class_name}", *self.arguments])
        return f"# model.py\n{self.source.strip()}\n\n$ {WIDENING_SECONDS}={self.widening_seconds} {command}"


@dataclass(frozen=True)
class Figure:
    """The longest time without a leader. Its time is None if it is unbounded."""

    time: int | None
    is_exact: bool = True
    excludes_ties: bool = False


@dataclass(frozen=True)
class Answer:
    """What a check has found.

    cutoffs: the limits that the line of each ◐ names.
    widening: for each verdict, the factor by which the search that has found it has widened the limits.
    unfinished: the properties for which time or memory ran out. That depends on the machine, and obeys no law.
    tick: the resolution of time, if a proof rests on the durations of timeouts.
    """

    verdicts: dict[str, str]
    cutoffs: dict[str, tuple[Cutoff, ...]]
    widening: dict[str, int]
    unfinished: frozenset[str]
    vacuous: frozenset[str]
    beyond: frozenset[str]
    figure: Figure | None
    assumptions: tuple[str, ...]
    warnings: tuple[str, ...]
    tick: int | None = None
    faults: str = ""

    @property
    def marks(self) -> dict[str, str]:
        """The verdicts, with ``PROVED`` or ``BOUNDED`` in place of ``HOLDS``."""
        return self.verdicts | {name: BOUNDED if name in self.cutoffs else PROVED for name in self.having(HOLDS)}

    def having(self, verdict: str) -> set[str]:
        return {name for name, found in self.verdicts.items() if found == verdict}

    def marked(self, mark: str) -> set[str]:
        return {name for name, found in self.marks.items() if found == mark}

    def bounded_by(self, kinds: Collection[CutoffKind]) -> set[str]:
        return {name for name, cutoffs in self.cutoffs.items() if any(cutoff.kind in kinds for cutoff in cutoffs)}

    @property
    def longest_stall(self) -> int | None:
        return self._assumed(r"for up to (\d[\d ]*)")

    def _assumed(self, pattern: str) -> int | None:
        found = re.search(pattern, "\n".join(self.assumptions))
        return int(found[1].replace(" ", "")) if found else None

    def __str__(self) -> str:
        lines = [f"  {name}: {verdict}" for name, verdict in self.verdicts.items()]
        lines += [f"  {name} holds only {one.text}" for name, cutoffs in self.cutoffs.items() for one in cutoffs]
        lines.append(f"  with {self.faults}")
        lines.append(f"  without a leader: {self.figure}")
        lines += [f"  assumed: {text}" for text in self.assumptions]
        return "\n".join(lines)


@cache
def answer(question: Question) -> Answer:
    with question.as_file() as path, warnings.catch_warnings(action="ignore", category=ConclaveWarning):
        try:
            run = _run(f"{path}:{question.class_name}", question)
        except Exception as error:
            error.add_note(str(question))
            raise

    figure = None
    if run.failover is not None:
        figure = Figure(run.failover.time, run.failover.is_exact, run.failover.excludes_ties)
    return Answer(
        verdicts={verdict.property: verdict.outcome.value for verdict in run.verdicts},
        cutoffs={verdict.property: verdict.bounded_by for verdict in run.verdicts if verdict.bounded_by},
        widening={verdict.property: verdict.widening for verdict in run.verdicts},
        unfinished=frozenset(verdict.property for verdict in run.verdicts if verdict.lacked_resources),
        vacuous=frozenset(verdict.property for verdict in run.verdicts if verdict.vacuous),
        beyond=frozenset(name for name, verdict in run.refuted.items() if verdict.beyond),
        figure=figure,
        assumptions=run.assumptions,
        warnings=tuple(warning.problem for warning in run.warnings),
        tick=timing_of(run.model).resolution if ON_TIME in run.assumptions else None,
        faults=describe_faults(run.model),
    )


def _run(model: str, question: Question):
    parameters = dict(question.parameters)
    seconds = None if question.has_time_to_widen else SECONDS
    if not question.by_zones:
        limits = {"bounded": question.is_bounded, "wider": question.wider}
        return check(model, properties=question.properties, seconds=seconds, **limits, **parameters)
    request = Request(find_model(model)(**parameters), properties=question.properties, deadline=Deadline(seconds))
    request = request.with_question(is_single=True, wider=question.wider)
    return run_engine(request.with_policy(prefers_zones=True, is_bounded=question.is_bounded), "auto")
