"""Shipped models are an interface: what a release recorded of them, and of classes derived from them, stays true.

The exceptions are those in ``loading/corrections.py``, of which ``conclave check`` tells.
"""

from __future__ import annotations

import json
import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from conclave import check
from conclave.loading.corrections import CORRECTIONS, corrections_of
from conclave.loading.find_model import find_model
from conclave.command.common import EXIT_FAILED, EXIT_OK
from conclave.command.main import main
from conclave.language.stored_parameters import stored_parameters
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.ledger import Topic
from conclave.regression.suites.suite import Configuration, read_suite, suite_files

HERE = Path(__file__).parent
RELEASES = {"2360ba6": "0.2.0", "8c74324": "0.3.0"}
"""The commit of each release, and the version after it."""
REDEFINED = {"recovery", "no dead end"}
"""The properties that have another definition than in these releases."""
QUICK = "LongDeadline"
SUBCLASSES = [
    pytest.param(release, name, *case, id=f"{release}-{name}", marks=() if name.endswith(QUICK) else pytest.mark.full)
    for release in RELEASES
    for name, case in json.loads((HERE / release / "shipped" / "results.json").read_text()).items()
]


def differing(configuration: Configuration) -> set[str]:
    checked = check_one(configuration, SuiteOptions(1 << 30))
    assert not checked.mistake
    return {entry.about for entry in checked.differences}


def is_corrected(model: str, release: str) -> bool:
    versions = [version for version in RELEASES.values() if version >= RELEASES[release]]
    return any(one.version in versions for one in corrections_of(find_model(model)))


@pytest.mark.parametrize(("release", "name", "parameters", "properties", "recorded"), SUBCLASSES)
def test_a_subclass_gives_what_it_gave(
    release: str, name: str, parameters: dict, properties: list[str], recorded: dict, tmp_path: Path
) -> None:
    file = name.partition(":")[0]
    source = (HERE / release / "shipped" / file).read_text()
    (tmp_path / file).write_text(re.sub(r"\b(cuts|outages)\b", "party_cuts", source))  # the step in the changelog
    model = str(tmp_path / name)
    parameters = stored_parameters(find_model(model), parameters)
    found = {
        verdict.property: verdict.outcome.value
        for verdict in check(model, properties=properties, **parameters).verdicts
    }
    changes = {(was, found.get(one)) for one, was in recorded["verdicts"].items()}
    withdrawn = {("holds", "unknown")} if is_corrected(model, release) else set()
    assert {(was, now) for was, now in changes if was != now} <= withdrawn


def test_a_subclass_of_kubernetes_keeps_its_own_deadline() -> None:
    assert main(["run", str(HERE / "2360ba6" / "durations.py"), "--property", "uniqueness"]) == EXIT_OK


@pytest.mark.parametrize("release", RELEASES)
def test_what_a_release_recorded_is_still_recorded(release: str) -> None:
    """``conclave check`` holds the present suites against the models, so only what they lack is searched here."""
    present = [one for file in suite_files() for one in read_suite(file).configurations]
    files = sorted((HERE / release / "shipped").glob("*.toml"))
    assert len(files) > 20
    for old in (one for file in files for one in read_suite(file).configurations):
        if is_corrected(old.model, release):
            continue
        same = [one for one in present if (one.model, one.parameters) == (old.model, old.parameters) and one.sizes]
        if not same:
            assert old.large or differing(old) <= REDEFINED, old
            continue
        new = next((one for one in same if one.suite.name == old.suite.name and one.name == old.name), same[0])
        kept = {what: getattr(old, what) for what in ("expect", "sizes", "counterexamples", "bounds", "chances")}
        if not old.parameters.get("crashes"):  # these releases did not check recovery then
            new = replace(new, expect={name: outcome for name, outcome in new.expect.items() if name != "recovery"})
        if replace(new, **kept) != new:
            assert old.large or differing(old) <= REDEFINED, old


@pytest.mark.parametrize(("release", "status"), [("2360ba6", EXIT_FAILED), ("8c74324", EXIT_OK)])
def test_a_correction_is_told(release: str, status: int, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    suite = shutil.copy(HERE / release / "shipped" / "kubernetes.toml", tmp_path)
    words = ["check", suite, "--only", "two nodes"]
    assert main(words) == status
    out = " ".join(capsys.readouterr().out.split())
    assert (
        ("Kubernetes was corrected in version 0.2.0" in out)
        == (f"record them: conclave check {suite} --record" in out)
        == bool(status)
    )
    assert main([*words, "--record"]) == main(words) == EXIT_OK


def test_a_suite_with_a_fault_that_has_no_effect() -> None:
    for config in read_suite(HERE / "2360ba6" / "led.toml").configurations:
        checked = check_one(config, SuiteOptions(1 << 30))
        assert not checked.mistake and {entry.topic for entry in checked.differences} <= {Topic.VACUITY}


def test_the_docs_name_each_correction() -> None:
    page = (HERE.parents[1] / "CHANGELOG.md").read_text()
    (line,) = re.findall("corrected shipped models and.*", page)
    listed = re.findall(r"`(\w+)` \((.+?)\)", line)
    named = {(model, version) for model, versions in listed for version in re.findall(r"[\d.]+", versions)}
    assert named == {(one.model, one.version) for one in CORRECTIONS}
