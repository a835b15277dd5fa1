"""The tables in docs/algorithms.md of what holds under which fault, written from the suites.

``python -m tests.test_fault_table`` writes them anew.
"""

from __future__ import annotations

import inspect
import math
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from conclave.checking.loading.find_model import find_model, name_of, shipped_models
from conclave.language.classes.referenced_names import is_mentioned
from conclave.language.election import Election
from conclave.language.parameter_text import instantiate, parameters_from_keywords
from conclave.regression.faults.faults import GENERAL, NO_FAULT, Fault, faults_of, switched_off, why_refused
from conclave.regression.faults.rows import telling
from conclave.regression.suites.suite import Configuration, read_suite, suite_files
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.election_properties import election_property_names, unclaimed_properties
from conclave.semantics.results.verdict import Outcome

PAGE = Path(__file__).parent.parent / "docs" / "algorithms.md"
BEGIN, END = "<!-- tests/test_fault_table.py writes this part -->\n", "<!-- end of that part -->\n"

BY_NAME = {fault.name: fault for fault in (NO_FAULT, *GENERAL)}
COLUMNS = {
    "no fault": BY_NAME["no fault"],
    "crashes": BY_NAME["crash"],
    "crashes and restarts": BY_NAME["crash and restart"],
    "lost messages": BY_NAME["lost message"],
    "wrong suspicions": BY_NAME["wrong suspicion"],
    "partitions": BY_NAME["partition"],
    "pauses": BY_NAME["pause"],
}
"""By column, the row of ``conclave faults``; all other faults are absent."""
OF_LINKS = {"duplicates", "order", "links", "broken_links", "cut_links"}
"""The faults that only the section of a model has."""

VARIANTS = {
    "chang-roberts-tolerant": ["n=2", "n=3"],
    "kubernetes": ["n=2", "n=3"],
    "lamport-literal": ["n=2"],
    "lamport": ["n=2", "n=3"],
    "latch": ["n=2", "n=3"],
    "lease": ["n=2", "n=3"],
    "lock": ["n=2", "n=3"],
    "locking-lease": [],
    "paxos": ["n=3", "n=3 elected=true"],
    **{name: [] for name in shipped_models() if name.startswith("plain-")},
    "promotion": ["n=3", "n=3 fencing=false"],
    "raft": ["n=3", "n=3 prevote=true check_quorum=true lease=true"],
    "raft-joint": ["n=3 reads=true"],
    "raft-log": ["n=3 reads=true"],
    "raft-members": ["n=3 reads=true", "n=3 reads=true removed_stand=true"],
    "raft-timeouts": [],
    "randomized-tolerant": ["n=2", "n=2 numbers=3", "n=2 numbers=1", "n=3"],
    "redlock": ["n=2", "n=3"],
    "ring": ["n=3", "n=3 time_outs=true"],
    "ring-tolerant": ["n=2", "n=3"],
    "zookeeper": ["n=3", "n=3 led=true"],
}
"""By model, the parameters of its rows that are no faults. All other models have the one row ``n=3``."""
UNTRIED = "untried"


def words(parameters: dict[str, Any]) -> str:
    return " ".join(f"{name}={str(value).lower()}" for name, value in parameters.items())


def faults(one: Configuration) -> dict[str, Any]:
    return {name: value for name, value in one.parameters.items() if name in fault_parameters(one.model)}


@cache
def fault_parameters(model: str) -> set[str]:
    return {*switched_off(find_model(model))}


def of_last_column(model: str) -> set[str]:
    return fault_parameters(model).difference(OF_LINKS, *(fault.values for fault in COLUMNS.values()))


def severity(one: Configuration) -> tuple[Any, ...]:
    """An order of configurations: fewer kinds of faults first, then by kind, then lower bounds first."""
    given = faults(one)
    return len(given), [*given], [value if isinstance(value, int) else math.inf for value in given.values()]


@dataclass(frozen=True)
class Row:
    """A variant of a model, and its configurations, which differ in their faults alone."""

    model: str
    variant: str
    configurations: tuple[Configuration, ...]

    @property
    def has_faults(self) -> bool:
        return any(map(faults, self.configurations))


@cache
def rows() -> list[Row]:
    found: dict[tuple[str, str], dict[str, Configuration]] = {
        (name, variant): {} for name in shipped_models() for variant in VARIANTS.get(name, ["n=3"])
    }
    for suite in map(read_suite, suite_files()):
        for one in suite.configurations:
            variant = words({name: value for name, value in one.parameters.items() if name not in faults(one)})
            found.get((one.model, variant), {}).setdefault(words(faults(one)), one)
    return [Row(*key, tuple(sorted(some.values(), key=severity))) for key, some in found.items()]


def own_properties(one: Configuration) -> dict[str, str]:
    """What the properties say that are checked beside those of elections, by name."""
    kind = find_model(one.model)
    chosen = select_properties(instantiate(kind, parameters_from_keywords(kind, one.parameters)))
    checked = [*chosen.states, *(claim for claim, _ in chosen.temporal)]
    return {prop.name: prop.doc for prop in checked if prop.name not in election_property_names(kind)}


def summary(one: Configuration) -> str:
    """``✓``, or what is violated, or else what is unknown."""
    for sign, is_unknown in (("✗", False), ("?", True)):
        names = [name for name in one.expect if (one.expected(name) is Outcome.UNKNOWN) is is_unknown]
        if names:
            return f"{sign} {', '.join(telling(find_model(one.model), names))}"
    return "✓"


def cell(row: Row, fault: Fault) -> str:
    """The results for one kind of fault, each with the lowest bound that breaks, or the highest that holds."""
    column = fault.values
    bounds: dict[str, str] = {}
    for one in row.configurations:
        if faults(one).keys() == {*column}:
            bound = "/".join(dict.fromkeys(str(one.parameters[name]).replace("unlimited", "any") for name in column))
            if summary(one) == "✓" or summary(one) not in bounds:
                bounds[summary(one)] = f"{bound}:&nbsp;" if bound else ""
    return "<br>".join(bound + result for result, bound in bounds.items()) or (UNTRIED if has(row, fault) else "n/a")


def has(row: Row, fault: Fault) -> bool:
    cls = find_model(row.model)
    if "wrong_suspicions" in fault.values and not any(is_mentioned(cls, name) for name in ("suspects", "suspected")):
        return False
    return not why_refused(cls, {}, fault)


def line(cells: list[str]) -> str:
    return f"| {' | '.join(cells)} |"


def first_table() -> Iterator[str]:
    yield line(["variant", *COLUMNS, "faults of its own, and of clocks"])
    yield line(["---"] * (len(COLUMNS) + 2))
    for row in rows():
        if row.has_faults:
            own = [one for one in row.configurations if faults(one).keys() & of_last_column(row.model)]
            last = "<br>".join(f"`{words(faults(one))}`:&nbsp;{summary(one)}" for one in own)
            possible = [f for f in faults_of(find_model(row.model)) if f.values.keys() & of_last_column(row.model)]
            last = last or (UNTRIED if any(has(row, fault) for fault in possible) else "n/a")
            name = f"[{row.model}](#{row.model}) `{row.variant}`"
            yield line([name, *(cell(row, column) for column in COLUMNS.values()), last])


def meanings(model: str) -> dict[str, str]:
    """The model's own properties, and those of its own parameters that the page names, each with its meaning."""
    configurations = [one for row in rows() if row.model == model for one in row.configurations]
    general = Election.declared_parameters
    given = dict.fromkeys(name for one in configurations for name in one.parameters if name not in general)
    return {
        **{f"*{name}*": doc for one in configurations for name, doc in own_properties(one).items()},
        **{f"`{name}`": f"{find_model(model).declared_parameters[name].doc}." for name in given},
    }


def is_in_first_table(row: Row, one: Configuration) -> bool:
    given = faults(one).keys()
    has_column = any(given == fault.values.keys() for fault in COLUMNS.values())
    return row.has_faults and (has_column or bool(given & of_last_column(row.model)))


def section(model: str) -> Iterator[str]:
    """What a model is and claims, and the configurations that the first table has no cell for."""
    kind = find_model(model)
    summary_line = " ".join(str(inspect.getdoc(kind)).partition("\n\n")[0].split())
    unclaimed = unclaimed_properties(kind)
    claimed = [name for name in election_property_names(kind) if name not in unclaimed]
    yield f"### {model}\n"
    file = Path(inspect.getfile(kind)).name
    plain = f"[plain form](../models/plain/{file}), " if f"plain-{model}" in shipped_models() else ""
    yield f"{summary_line} ({plain}[model](../models/{file}), [suite](../specs/{model}.toml))"
    if len(claimed) < len(unclaimed):
        yield f"Of the properties of elections, it claims {'only ' * bool(claimed)}{', '.join(claimed) or 'none'}."
    elif unclaimed:
        yield f"It does not claim {', '.join(unclaimed)}."
    explained = meanings(model)
    for base in (name_of(base) for base in kind.__mro__[1:] if base in shipped_models().values()):
        if inherited := explained.items() & meanings(base).items():
            yield f"See also [{base}](#{base})."
            explained = {name: doc for name, doc in explained.items() if (name, doc) not in inherited}
    if explained:
        yield "".join(f"\n- {name}: {doc}" for name, doc in explained.items())
    others = [
        line([f"`{f'{row.variant} {words(faults(one))}'.strip()}`", summary(one)])
        for row in rows()
        if row.model == model
        for one in row.configurations
        if not is_in_first_table(row, one)
    ]
    if others:
        yield from ("", line(["parameters", "result"]), line(["---"] * 2), *others)


def tables() -> str:
    models = dict.fromkeys(row.model for row in rows())
    return "\n\n".join(map("\n".join, [first_table(), *map(section, models)])) + "\n\n"


def test_the_tables_are_what_the_suites_say() -> None:
    written = PAGE.read_text().partition(BEGIN)[2].partition(END)[0]
    assert written == tables(), "write them anew: python -m tests.test_fault_table"


def test_no_row_is_empty() -> None:
    assert [(row.model, row.variant) for row in rows() if not row.configurations] == []
    assert [told for told in first_table() if ":&nbsp;" not in told][2:] == []


def test_names_are_those_of_classes() -> None:
    assert all(name_of(find_model(name)) == name for name in shipped_models())


if __name__ == "__main__":
    before, _, rest = PAGE.read_text().partition(BEGIN)
    PAGE.write_text(f"{before}{BEGIN}{tables()}{END}{rest.partition(END)[2]}")
