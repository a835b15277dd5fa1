"""The shipped suites guard what the manual claims."""

import re
from pathlib import Path

import pytest

from conclave.runs.verdict import Outcome
from conclave.suites.check_suites import SuiteOptions, check_one
from conclave.suites.suite import Configuration, read_suite, suite_files

MANUAL = Path(__file__).parents[2] / "docs" / "proofs.md"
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


@pytest.mark.full
@pytest.mark.parametrize(
    "configuration",
    [one for one in SHIPPED if one.large and one.engine != "explorer"],
    ids=lambda one: f"{one.model}: {one.name}",
)
def test_large_configurations_of_other_engines(configuration: Configuration) -> None:
    checked = check_one(configuration, SuiteOptions(4 << 30, threads=None))
    assert checked.as_expected, checked.mistake or checked.differences
