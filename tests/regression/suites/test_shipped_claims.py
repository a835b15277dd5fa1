"""The shipped suites guard what the manual claims."""

import re

import pytest

from conclave.loading.find_model import find_model
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.suite import Configuration, read_suite, suite_files
from conclave.semantics.results.election_properties import almost_sure_claims
from conclave.semantics.results.verdict import Outcome
from tests.regression.suites.manual_pages import CLASSICS, MANUAL, README, VARIANTS_PAGE

TOLERANT = ("ring-tolerant", "chang-roberts-tolerant", "randomized-tolerant")
TIMED = ("bully-timed", "lamport-timed", "ring-timed", "chang-roberts-timed", "randomized-timed", "raft-timed")
SHIPPED = [one for file in suite_files() for one in read_suite(file).configurations]
FAULTS = {
    "none": {},
    "a given number of crashes": {"crashes": 1},
    "up to two duplicates": {"duplicates": 2},
    "an unreachable store": {"party_cuts": "unlimited"},
    "lost connections": {"party_cuts": "unlimited"},
    "clock drift up to `margin`": {"drift": 1, "margin": 1},
    "three crashes of stores": {"store_crashes": 3},
    "and two failures of servers": {"failures": 2},
}
"""Any other phrase names a parameter that is unlimited."""


def claimed_proofs():
    section = MANUAL.read_text().partition("## Shipped proofs")[2].partition("\n## ")[0]
    parameters = {}
    for models, properties, faults in re.findall(r"^\| (`.+?`) \| (.+?) \| (.+?) \|$", section, re.M):
        phrases = FAULTS | {"the same": parameters}
        parameters = {}
        for phrase in re.split("[,;] ", faults):
            parameters |= phrases.get(phrase, {re.sub("[ -]", "_", phrase): "unlimited"})
        for model in re.findall("`(.+?)`", models):
            for name in re.sub(", (of two servers|within its bound)$", "", properties).split(", "):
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


def classic_cells():
    """Yield the model, the property and the text of each cell."""
    for page, heading in ((README, "## The five algorithms"), (VARIANTS_PAGE, "## Variants that")):
        section = page.read_text().partition(heading)[2].partition("\n## ")[0]
        head, _, *rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("|")]
        for algorithm, *cells, _ in rows:
            for name, cell in zip(head[1:-1], cells, strict=True):
                yield algorithm.split("`")[1], name, cell


def shows(entry: Configuration, crashes: int, name: str, outcome: Outcome) -> bool:
    """What holds with more faults holds with fewer. A counterexample must have just these faults."""
    if entry.expected(name) is not outcome or (entry.only and name not in entry.only):
        return False
    faults = {"crashes": 0} | {key: value for key, value in entry.parameters.items() if key != "n"}
    if outcome is Outcome.VIOLATED:
        return faults == {"crashes": crashes}
    has_crashes = faults["crashes"] == "unlimited" or faults["crashes"] >= crashes
    return has_crashes and faults.keys() <= {"crashes", "restarts", "duplicates"}


def recorded_nodes(model: str, crashes: int, name: str, outcome: Outcome, engine: str = "explorer") -> list[int | None]:
    entries = (one for one in SHIPPED if one.model == model and one.engine == engine)
    return [one.parameters.get("n") for one in entries if shows(one, crashes, name, outcome)]


def test_the_table_of_the_readme_is_what_the_suites_record() -> None:
    cells = list(classic_cells())
    with_four_nodes = re.search(r"checks (.*) with four nodes", VARIANTS_PAGE.read_text())[1].split("`")
    assert {model for model, _, _ in cells} == {*CLASSICS, *TOLERANT, *TIMED}
    for model, name, cell in cells:
        if cell == "✗":
            assert 3 in recorded_nodes(model, 1, name, Outcome.VIOLATED), (model, name)
            continue

        assert re.fullmatch(r"✓( with probability 1)?|◐ [^✓]*\d[^✓]*", cell), cell
        by_chance = "with probability 1" in cell
        nodes = 4 if model in with_four_nodes else 3
        for crashes in (1, 2) if model in TOLERANT else (1,):
            assert max(recorded_nodes(model, crashes, name, Outcome.HOLDS)) == nodes, (model, name, crashes)
        assert (name in almost_sure_claims(find_model(model))) == bool(by_chance), (model, name)


def test_most_proofs_of_the_textbook_forms_cover_every_n() -> None:
    proofs = [(model, name) for model, name, cell in classic_cells() if model in CLASSICS and cell == "✓"]
    unproved = [(model, name) for model, name in proofs if not recorded_nodes(model, 1, name, Outcome.HOLDS, "every-n")]
    assert unproved == [("randomized", "uniqueness")]


def test_the_readme_is_right_about_the_classics_without_faults() -> None:
    for name in ("uniqueness", "termination", "recovery"):
        assert recorded_nodes("ring", 0, name, Outcome.HOLDS) and recorded_nodes(
            "chang-roberts", 0, name, Outcome.HOLDS
        )
    assert recorded_nodes("randomized", 0, "termination", Outcome.VIOLATED)


@pytest.mark.full
@pytest.mark.parametrize(
    "configuration",
    [one for one in SHIPPED if one.large and one.engine != "explorer"],
    ids=lambda one: f"{one.model}: {one.name}",
)
def test_large_configurations_of_other_engines(configuration: Configuration) -> None:
    checked = check_one(configuration, SuiteOptions(4 << 30, threads=None))
    assert checked.as_expected, checked.mistake or checked.differences
