"""All reports agree on whether a proof ends at the horizon."""

import json
from pathlib import Path

import pytest

from conclave import check
from conclave.base.deadline import Cause
from conclave.command.main import main
from conclave.regression.faults.rows import caveat_of
from conclave.semantics.results.verdict import Stop

VOTE = str(Path(__file__).parents[2] / "benchmarks/drafts/vote.py")
BOUNDED = "up to the horizon"


def test_json_names_the_horizon_only_of_proofs_that_end_there(capsys):
    for name, is_bounded in [("uniqueness", True), ("termination", False)]:
        main(["run", VOTE, "early_timeouts=1", "--json", *["--bounded"] * is_bounded])
        found = json.loads(capsys.readouterr().out)["properties"]
        extent = found[name]["extent"]
        assert (BOUNDED in found[name]["scope"]) == extent["horizon"] == is_bounded
        assert any(limit["kind"] == "within" for limit in extent["limits"]) == is_bounded


@pytest.fixture(scope="module")
def result():
    return check(VOTE, early_timeouts=1)


def test_a_row_names_the_horizon_if_any_proof_ends_there(result):
    beyond = result.verdict("termination")
    bounded = check(VOTE, early_timeouts=1, bounded=True).verdict("uniqueness")
    assert "while term[i] < 3" not in caveat_of([beyond])
    assert "while term[i] < 3" in caveat_of([beyond, bounded])


def test_a_doubt_brings_the_horizon_back(result):
    proof = result.verdict("termination")
    assert BOUNDED not in proof.scope
    assert BOUNDED in proof.as_unknown(Stop(Cause.TIME, "out of time")).scope


def test_a_grid_names_the_proofs_that_go_beyond(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    main(["run", VOTE, "early_timeouts=0..1", "--property", "termination", "--verbose"])
    assert "beyond the horizon: no model error, termination\n" in capsys.readouterr().out
