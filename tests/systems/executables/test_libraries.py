"""The examples on real libraries: each has a bug that is found, and a configuration that holds or stays clean."""

from __future__ import annotations

import json
import tomllib
from pathlib import Path

import pytest

from conclave.command.main import main
from tests.toolchains import EXAMPLES

FOLDER = Path(__file__).parents[3] / "examples" / "executables"

FORGETFUL = {"etcd": "timed=false lazy_vote=true", "liferaft": "slow_links=0"}
"""The search that holds in the suite must find two leaders with these parameters and a restart."""


def test_every_example_is_tested() -> None:
    assert {path.parent.name for path in FOLDER.glob("*/check_*.py")} == set(EXAMPLES)


@pytest.mark.parametrize("name", [pytest.param(name, marks=marks) for name, marks in EXAMPLES.items()])
def test_the_suite_passes(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    suite = FOLDER / name / f"{name}.toml"
    configurations = tomllib.loads(suite.read_text())["configuration"]
    assert {one.get("expect", {}).get("uniqueness") == "violated" for one in configurations} == {True, False}

    status = main(["check", str(suite), "--processes", "1"])
    output = "".join(capsys.readouterr())
    assert status == 0 and "all as expected" in output, output

    # This is part of the same test, because two tests must not build in one folder at the same time.
    if name in FORGETFUL:
        words = f"n=3 crashes=1 restarts=1 {FORGETFUL[name]} --engine explorer --property uniqueness --json".split()
        assert main(["run", str(FOLDER / name / f"check_{name}.py"), *words]) == 1
        assert json.loads(capsys.readouterr().out)["properties"]["uniqueness"]["verdict"] == "violated"
