"""The shipped suites guard what the manual claims."""

import re
from pathlib import Path

import pytest

from conclave.runs.verdict import Outcome
from conclave.suites.check_suites import SuiteOptions, check_one
from conclave.suites.suite import Configuration, read_suite, suite_files

MANUAL = Path(__file__).parents[2] / "docs" / "proofs.md"
README = MANUAL.parents[1] / "README.md"
CLASSICS = {
    "Bully": "bully",
    "Ring": "ring",
    "Lamport's": "lamport",
    "Chang and Roberts": "chang-roberts",
    "Randomized": "randomized",
}
SHIPPED = [one for file in suite_files() for one in read_suite(file).configurations]
FAULTS = {
    "none": {},
    "a given number of crashes": {"crashes": 1},
    "up to two duplicates": {"duplicates": 2},
    "lost connections": {"cuts": "unlimited"},
    "clock drift up to `margin`": {"drift": 1, "margin": 1},
    "crashes of stores": {"store_crashes": 3},
    "and failures of servers": {"failures": 2},
}
"""Any other phrase names a parameter that is unlimited."""


def claimed_proofs():
    section = MANUAL.read_text().partition("### Shipped models")[2].partition("\n## ")[0]
    parameters = {}
    for model, properties, faults in re.findall(r"^\| `(.+?)` \| (.+?) \| (.+?) \|$", section, re.M):
        phrases = FAULTS | {"the same": parameters}
        parameters = {}
        for phrase in re.split("[,;] ", faults):
            parameters |= phrases.get(phrase, {re.sub("[ -]", "_", phrase): "unlimited"})
        for name in properties.removesuffix(", of two servers").split(", "):
            yield model, name, parameters


def test_the_table_of_proofs_is_what_the_suites_record() -> None:
    recorded = {
        (one.model, name): one.parameters
        for one in SHIPPED
        for name in one.properties
        if one.engine == "every-n" and one.expected(name) is Outcome.HOLDS
    }
    claims = list(claimed_proofs())
    assert claims and {(model, name) for model, name, _ in claims} == recorded.keys()
    for model, name, parameters in claims:
        assert parameters.items() <= recorded[model, name].items(), (model, name)


def classic_verdicts():
    section = README.read_text().partition("## The classic algorithms")[2].partition("\n## ")[0]
    head, _, *rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("|")]
    for algorithm, faults, *cells in rows:
        crashes = {"none": 0, "one crash": 1}[faults]
        for name, cell in zip(head[2:], cells, strict=False):
            mark, explored, solved = re.fullmatch(r"(.) (\d+); Z3: (\d+|every n)", cell).groups()
            outcome = {"✓": Outcome.HOLDS, "✗": Outcome.VIOLATED}[mark]
            yield CLASSICS[algorithm], crashes, name, outcome, {"explorer"}, explored
            yield CLASSICS[algorithm], crashes, name, outcome, {"every-n", "bmc", "induction"}, solved


def shows(entry: Configuration, crashes: int, name: str, outcome: Outcome) -> bool:
    """What holds with more faults holds with fewer. A counterexample must have just these faults."""
    if entry.expected(name) is not outcome or (entry.only and name not in entry.only):
        return False
    faults = {"crashes": 0} | {key: value for key, value in entry.parameters.items() if key != "n"}
    if outcome is Outcome.VIOLATED:
        return faults == {"crashes": crashes}
    has_crashes = faults["crashes"] == "unlimited" or faults["crashes"] >= crashes
    return has_crashes and faults.keys() <= {"crashes", "restarts", "duplicates"}


def test_the_table_of_the_readme_is_what_the_suites_record() -> None:
    claims = list(classic_verdicts())
    assert {claim[0] for claim in claims} == set(CLASSICS.values())
    for model, crashes, name, outcome, engines, nodes in claims:
        recorded = {
            "every n" if one.engine == "every-n" else str(one.parameters.get("n"))
            for one in SHIPPED
            if one.model == model and one.engine in engines and shows(one, crashes, name, outcome)
        }
        assert nodes in recorded, (model, crashes, name, engines)


@pytest.mark.full
@pytest.mark.parametrize(
    "configuration",
    [one for one in SHIPPED if one.large and one.engine != "explorer"],
    ids=lambda one: f"{one.model}: {one.name}",
)
def test_large_configurations_of_other_engines(configuration: Configuration) -> None:
    checked = check_one(configuration, SuiteOptions(4 << 30, threads=None))
    assert checked.as_expected, checked.mistake or checked.differences
