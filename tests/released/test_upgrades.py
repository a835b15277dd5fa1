"""The runs that version 0.16.0 saved of rolling upgrades keep their meaning."""

import json
import shutil
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED
from conclave.command.main import main
from tests.released.stored_suites import Capture

FOLDER = Path(__file__).parent / "1f4e672"


@pytest.mark.parametrize(
    ("file", "rule"), [("fault", "evict"), ("dropped", "drop_unknown_net_in_old"), ("parameter", "take_in_old")]
)
def test_a_run_is_still_violated(file: str, rule: str, tmp_path: Path, capsys: Capture) -> None:
    path = shutil.copytree(FOLDER, tmp_path / "kept") / f"{file}.json"
    assert rule in [name for name, _ in json.loads(path.read_text())["steps"]]

    assert main(["replay", str(path), "--json"]) == EXIT_FAILED
    answer = json.loads(capsys.readouterr().out)
    assert (answer["result"], answer["reason"]) == ("still violated", "")
