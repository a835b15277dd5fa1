"""The table in docs/README.md of what holds under which fault, written from the suites.

``python -m tests.test_fault_table`` writes it anew.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.checking.find_model import find_model, name_of, shipped
from conclave.checking.suites.suite import Configuration, read_suite, suite_files
from conclave.language.parameter_words import bind, parameters_of_call, shown_parameters, titled
from conclave.language.rules import RuleKind
from conclave.runs.choose import choose
from conclave.runs.claims import names_of_claims
from conclave.runs.verdict import Outcome

PAGE = Path(__file__).parent.parent / "docs" / "README.md"
BEGIN, END = "<!-- tests/test_fault_table.py writes this part -->\n", "<!-- end of that part -->\n"

FAULTS = {
    "no fault": set[str](),
    "crash": {"crashes"},
    "restart": {"crashes", "restarts"},
    "lost message": {"losses"},
    "wrong suspicion": {"wrong_suspicions"},
    "partition": {"partitions"},
    "paused node": {"pauses"},
}
"""By column, the parameters that are given; all other faults are absent."""
ALL_FAULTS = set().union(*FAULTS.values()) | {"duplicates", "order", "links", "broken_links", "drift"}
SUMMARY = ("uniqueness", "agreement", "termination")
"""The properties that the first table names; the second has all."""


@cache
def configurations() -> dict[str, dict[str, Configuration]]:
    """By model and fault, the configuration that shows it best: the fewest other parameters, then three nodes."""
    found: dict[str, dict[str, Configuration]] = {
        name: {} for name in shipped() if name not in ("raft-timeouts", "locking-lease")
    }
    for suite in map(read_suite, suite_files()):
        for one in suite.configurations if suite.model in found else ():
            given = one.parameters.keys() & (ALL_FAULTS | own_faults(one.model))
            for fault, wanted in FAULTS.items():
                best = found[one.model].get(fault)
                if given == wanted and not one.large and (best is None or rank(one) < rank(best)):
                    found[one.model][fault] = one
    return found


@cache
def own_faults(model: str) -> set[str]:
    """The parameters of a model that bound faults of its own, such as ``outages``."""
    rules = bind(find_model(model), {}).rules
    return {f"{rule.name}s" for rule in rules if rule.kind is RuleKind.FAULT} - ALL_FAULTS


def rank(one: Configuration) -> tuple[int, int, int]:
    faults = [value for name, value in one.parameters.items() if name in ALL_FAULTS]
    others = one.parameters.keys() - ALL_FAULTS - {"n"}
    return (
        len(others),
        abs(one.parameters.get("n", 3) - 3),
        max([99 if isinstance(f, str) else f for f in faults] or [0]),
    )


@cache
def asked(suite: Path, name: str) -> tuple[str, frozenset[str]]:
    """The command for a configuration, and the properties that it leaves out."""
    one = next(one for one in read_suite(suite).configurations if one.name == name)
    kind = find_model(one.model)
    model = bind(kind, parameters_of_call(kind, one.parameters))
    return f"conclave run {titled(one.model, shown_parameters(model))}", frozenset(choose(model).left_out)


def command(one: Configuration) -> str:
    return asked(one.suite, one.name)[0]


def answer(one: Configuration, name: str) -> str:
    """``✓``, ``✗ 4`` with the length of the counterexample if the suite has it, or ``–`` if it is not checked."""
    if one.expected(name) is Outcome.VIOLATED:
        return f"✗ {one.counterexamples.get(name, '')}".rstrip()
    if one.expected(name) is Outcome.UNKNOWN:
        return "?"
    _, left_out = asked(one.suite, one.name)
    is_vacuous = name in one.vacuous or (name == "no dead leader" and "crashes" not in one.parameters)
    return "–" if name in left_out or is_vacuous else "✓"


def summary(one: Configuration) -> str:
    """What breaks, in a cell; the title of its link is the command."""
    broken = {name: answer(one, name) for name in one.expect}
    named = [name for name in broken if name in SUMMARY] or [*broken]
    words = ", ".join(f"{name}{broken[name].lstrip('✗?')}" for name in named)
    sign = "?" if {*broken.values()} == {"?"} else "✗"
    return f'[{f"{sign} {words}" if words else "✓"}](#{one.model} "{command(one)}")'


def cell(name: str, fault: str, one: Configuration | None) -> str:
    """What a fault does to a model, if a suite has it."""
    if one is not None:
        return summary(one)
    try:
        bind(find_model(name), dict.fromkeys(FAULTS[fault], 1))
    except UsageError:  # no timer, no network
        return "like no fault" if fault == "paused node" else "cannot happen"
    return ""


def table() -> str:
    """Both tables."""
    return "\n".join([*first_table(), "", *second_tables()]) + "\n"


def first_table() -> Iterator[str]:
    columns = [*FAULTS]
    yield f"| algorithm | {' | '.join(columns)} |"
    yield f"| --- |{' --- |' * len(columns)}"
    for name, found in configurations().items():
        cells = [cell(name, fault, found.get(fault)) for fault in columns]
        yield f"| [{name}](#{name}) | {' | '.join(cells)} |"


def second_tables() -> Iterator[str]:
    for name, found in configurations().items():
        claims = names_of_claims(find_model(name))
        own = {broken for one in found.values() for broken in one.expect} - {*claims}
        columns = [*claims, *sorted(own)]
        yield f"### {name}\n\n| command | {' | '.join(columns)} |"
        yield f"| --- |{' --- |' * len(columns)}"
        for one in found.values():
            yield f"| `{command(one)}` | {' | '.join(answer(one, column) for column in columns)} |"
        yield ""


def test_the_table_is_what_the_suites_say() -> None:
    written = PAGE.read_text().partition(BEGIN)[2].partition(END)[0]
    assert written == table(), "write it anew: python -m tests.test_fault_table"


def test_names_are_those_of_classes() -> None:
    assert all(name_of(find_model(name)) == name for name in configurations())


if __name__ == "__main__":
    before, _, rest = PAGE.read_text().partition(BEGIN)
    PAGE.write_text(f"{before}{BEGIN}{table()}{END}{rest.partition(END)[2]}")
