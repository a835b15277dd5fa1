"""``conclave list``: models, and the mistakes that have been made with them."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_USAGE
from conclave.command.main import main
from conclave.loading.find_model import shipped_mistakes
from conclave.models.bully import Bully


def test_mistakes_are_listed_and_run_by_name(capsys: pytest.CaptureFixture[str]) -> None:
    """With the parameters with which they show, asked for the property that they violate."""
    main(["list", "--mistakes"])
    listed = capsys.readouterr().out
    assert all(f"{name} " in listed for name in shipped_mistakes())
    assert "A node forgets whom it has voted for when it hears from the leader" in listed
    main(["list", "raft-vote-forgotten"])
    assert "It violates uniqueness where n=3 early_timeouts=1." in capsys.readouterr().out
    assert main(["run", "raft-vote-forgotten", "--json"]) == EXIT_FAILED
    run = json.loads(capsys.readouterr().out)
    assert run["parameters"] == {"n": "3", "early_timeouts": "1"}
    assert list(run["properties"]) == ["no model error", "uniqueness"]


def test_it_lists_the_models_that_every_n_can_translate(capsys: pytest.CaptureFixture[str]) -> None:
    main(["list", "chang-roberts", "--every-n"])
    assert "can be translated" in capsys.readouterr().out
    main(["list", "raft-members", "--every-n"])
    said = capsys.readouterr().out
    assert "models/raft_members.py:" in said and "cannot be translated" in said


def test_own_parameters_come_first_and_refused_faults_are_set_apart(capsys: pytest.CaptureFixture[str]) -> None:
    main(["list", "bully"])
    text = capsys.readouterr().out
    listed = [line.split("=")[0].strip() for line in text.split("parameters:\n")[1].split("\n\n")[0].splitlines()]
    assert listed[:4] == ["beginning", "initiators", "identities", "asks_suspects"]
    assert {"n", "crashes", "losses"} <= {*listed}
    assert "no effect with these defaults: hangs, pauses, drift, party_cuts\n" in text
    for name in Bully.declared_parameters.keys() - listed:
        assert main(["run", "bully", f"{name}=1"]) == EXIT_USAGE


@pytest.mark.parametrize(
    ("of_module", "of_class", "summary"), [("Mine.", "", "Mine."), ("Mine.", "Its own.", "Its own."), ("", "", "")]
)
def test_a_model_is_described_by_its_author(
    of_module: str, of_class: str, summary: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "described.py"
    body = f"    {of_class!r}\n" * bool(of_class) + "    def is_leader(self, i):\n        return i == 0\n"
    file.write_text(f"{of_module!r}\nfrom conclave import Election\nclass Mine(Election):\n{body}")
    assert main(["list", str(file), "--json"]) == 0
    assert json.loads(capsys.readouterr().out)[0]["summary"] == summary
