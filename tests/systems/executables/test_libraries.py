"""The examples on real libraries: each has a bug that is found, and a configuration that holds or stays clean."""

from __future__ import annotations

import json
import tomllib
from pathlib import Path

import pytest

from conclave.command.main import main
from tests.toolchains import EXAMPLES

FOLDER = Path(__file__).parents[3] / "examples" / "executables"


def test_every_example_is_tested() -> None:
    assert {path.parent.name for path in FOLDER.glob("*/check_*.py")} == set(EXAMPLES)


@pytest.mark.parametrize("name", [pytest.param(name, marks=marks) for name, marks in EXAMPLES.items()])
def test_the_suite_passes(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    suite = FOLDER / name / f"{name}.toml"
    configurations = tomllib.loads(suite.read_text())["configuration"]
    assert {one.get("expect", {}).get("uniqueness") == "violated" for one in configurations} == {True, False}

    assert main(["check", str(suite), "--processes", "1"]) == 0, capsys.readouterr()
    assert "all as expected" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        pytest.param("etcd", "timed=false lazy_vote=true", marks=EXAMPLES["etcd"]),
        pytest.param("liferaft", "slow_links=0", marks=EXAMPLES["liferaft"]),
    ],
)
def test_the_search_that_holds_would_find_a_forgotten_vote(
    name: str, arguments: str, capsys: pytest.CaptureFixture[str]
) -> None:
    model = str(FOLDER / name / f"check_{name}.py")
    words = f"n=3 crashes=1 restarts=1 {arguments} --engine explorer --property uniqueness --json".split()
    assert main(["run", model, *words]) == 1
    assert json.loads(capsys.readouterr().out)["properties"]["uniqueness"]["verdict"] == "violated"
