"""The table in docs/models.md of what holds under which fault, written from the suites.

``python -m tests.test_fault_table`` writes it anew. Each cell needs a configuration with exactly its parameters.
A suite does not record whether a proof has limits, so the marks ✓ and ◐ come from real checks, within the first limits.
"""

from __future__ import annotations

import inspect
import re
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from conclave.command.show_scope import named_lines, phrases_by_subject
from conclave.hints.faults.faults import GENERAL, NO_FAULT, Fault, why_refused
from conclave.hints.idle_parameters import idle_parameters
from conclave.language.parameter_text import instantiate
from conclave.language.timeouts.competition import present_timing
from conclave.loading.find_model import find_model, name_of, shipped_models
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.suite import Configuration, read_suite, suite_files
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.verdict import Outcome, Run

PAGE = Path(__file__).parent.parent / "docs" / "models.md"
BEGIN = "<!-- tests/test_fault_table.py writes this part -->\n"
END = "<!-- end of that part -->\n"

FAULTS = {fault.name: fault for fault in (NO_FAULT, *GENERAL)}
COLUMNS = (
    "no fault",
    "crash",
    "crash while sending",
    "crash and restart",
    "lost message",
    "wrong suspicion",
    "partition",
)
"""Rows of ``conclave faults``."""

ROWS = (
    *("bully", "garcia-molina", "invitation", "lamport", "randomized", "randomized-tolerant"),
    *("ring", "ring-tolerant", "chang-roberts", "chang-roberts-tolerant"),
    *("franklin", "hirschberg-sinclair", "peterson", "itai-rodeh", "echo"),
    *("raft", "paxos", "zookeeper", "sentinel", "promotion"),
    *("lease", "kubernetes", "lock", "latch", "patroni", "redlock"),
)
VARIANTS: dict[str, dict[str, Any]] = {
    "paxos": {"elected": True},
    "randomized-tolerant": {"n": 2, "numbers": 3},  # with two numbers, a restart does no harm
    "redlock": {"n": 2},
}
"""The parameters of the rows that are not just ``n=3``."""

HEADLINES = ("uniqueness", "termination", "recovery")
"""A cell names the first of these that is violated."""


@cache
def configurations() -> list[Configuration]:
    return [one for file in suite_files() for one in read_suite(file).configurations]


def is_modeled(model: str, fault: Fault) -> bool:
    """Whether Conclave accepts the fault, and does not warn that it has no effect."""
    kind = find_model(model)
    if why_refused(kind, {}, fault):
        return False
    return not idle_parameters(Run(instantiate(kind, fault.values), model, {}, ()))


def recorded_for(model: str, fault: Fault) -> Configuration:
    parameters = {"n": 3, **VARIANTS.get(model, {}), **fault.values}
    timing = dict(present_timing(find_model(model)()))  # a suite may state these defaults
    own = (one for one in configurations() if one.model == model)
    recorded = [one for one in own if timing | one.parameters == timing | parameters]
    assert recorded, f"record {parameters} in specs/{model}.toml"
    return recorded[0]


def cell(model: str, fault: Fault) -> str:
    if not is_modeled(model, fault):
        return "not modeled"

    one = recorded_for(model, fault)
    violated = [name for name in (*HEADLINES, *one.expect) if one.expected(name) is Outcome.VIOLATED]
    if violated:
        assert not one.only or violated[0] == HEADLINES[0], f"{model}: {one.name} may hide an earlier property"
        return f"✗ {violated[0]}"
    is_whole = not (one.only or one.skipped or one.unrefuted or one.bounded)
    assert is_whole and set(one.expect.values()) <= {Outcome.HOLDS}, f"{model}: {one.name} leaves something open"
    return "✓"


def words(parameters: dict[str, Any]) -> str:
    return " ".join(f"{name}={str(value).lower()}" for name, value in parameters.items())


def title(model: str) -> str:
    file = Path(inspect.getfile(find_model(model))).name
    link = f"[{model}](../models/{file})"
    if model not in VARIANTS:
        return link
    return f"{link} `{words(VARIANTS[model])}`"


def recorded_row(model: str) -> list[str]:
    return [title(model), *(cell(model, FAULTS[column]) for column in COLUMNS)]


def limits(model: str, column: str) -> str:
    run = check_one(recorded_for(model, FAULTS[column]), SuiteOptions(default_memory())).run
    assert run is not None and run.holds, (model, column)
    cutoffs = shared_cutoffs(run.within_first_limits().verdicts)
    return describe_cutoffs(cutoffs) if cutoffs else ""


def checked_row(model: str) -> list[str]:
    name, *cells = recorded_row(model)
    found = {column: limits(model, column) for column, text in zip(COLUMNS, cells, strict=True) if text == "✓"}
    marks = ["◐" if found.get(column) else text for column, text in zip(COLUMNS, cells, strict=True)]
    bounded = {column: [text] for column, text in found.items() if text}
    return [name, *marks, "; ".join(named_lines(phrases_by_subject(bounded), list(bounded)))]


def merged(rows: list[list[str]]) -> list[list[str]]:
    """Give the models with equal results one row."""
    models: dict[tuple[str, ...], list[str]] = {}
    for name, *cells in rows:
        models.setdefault(tuple(cells), []).append(name)
    return [[", ".join(names), *cells] for cells, names in models.items()]


def table() -> str:
    head = ["model", *COLUMNS, "◐ holds"]
    rows = merged([*map(checked_row, ROWS)])
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *rows]) + "\n"


def written_rows() -> list[list[str]]:
    """Return a row for each model, also if it shares a line with others."""
    lines = PAGE.read_text().partition(BEGIN)[2].partition(END)[0].strip().splitlines()
    rows = [[text.strip() for text in line.split("|")[1:-1]] for line in lines[2:]]
    return [[name, *cells] for names, *cells in rows for name in names.split(", ")]


def test_the_tables_are_what_the_suites_say() -> None:
    written = [[text.replace("◐", "✓") for text in row[:-1]] for row in written_rows()]
    assert sorted(written) == sorted(map(recorded_row, ROWS)), "write it anew: python -m tests.test_fault_table"


@pytest.mark.parametrize("model", [m if m == "promotion" else pytest.param(m, marks=pytest.mark.full) for m in ROWS])
def test_the_marks_of_a_row_are_what_its_checks_find(model: str) -> None:
    assert checked_row(model) in written_rows(), "write it anew: python -m tests.test_fault_table"


def test_the_suites_record_two_leaders_for_the_faults_of_leases_and_locks() -> None:
    claimed = set(
        re.findall(r"`([\w-]+ n=[^`]+)`", PAGE.read_text().partition("## Faults of leases")[2].partition("\n## ")[0])
    )
    violating = [one for one in configurations() if one.expected("uniqueness") is Outcome.VIOLATED]
    assert claimed and claimed <= {f"{one.model} {words(one.parameters)}" for one in violating}


def test_names_are_those_of_classes() -> None:
    assert all(name_of(find_model(name)) == name for name in shipped_models())


if __name__ == "__main__":
    new_table = table()
    before, _, rest = PAGE.read_text().partition(BEGIN)
    PAGE.write_text(f"{before}{BEGIN}{new_table}{END}{rest.partition(END)[2]}")
