"""The suites and runs that version 0.14.0 stored of ``patroni-timed`` keep their meaning after its correction."""

import json
import shutil
import tomllib
from pathlib import Path

import pytest

from conclave.base.version import VERSION
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from tests.released.stored_suites import Capture, accept, checked, edit

FOLDER = Path(__file__).parent / "f003f40"


@pytest.fixture(autouse=True)
def kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(shutil.copytree(FOLDER, tmp_path / "kept"))


def replayed(capsys: Capture, *words: str) -> tuple[int, str, str]:
    status = main(["replay", *words, "--json"])
    answer = json.loads(capsys.readouterr().out)
    return status, answer["result"], answer["reason"]


def recorded(suite: str) -> list[dict]:
    assert main(["check", f"{suite}.toml", "--processes", "1", "--record"]) == EXIT_OK
    return tomllib.loads(Path(f"{suite}.toml").read_text())["configuration"]


@pytest.mark.parametrize("file", sorted(path.name for path in FOLDER.glob("*.json")))
@pytest.mark.quick
def test_a_run_is_still_violated(file: str, capsys: Capture) -> None:
    assert replayed(capsys, file) == (EXIT_FAILED, "still violated", "")


def test_other_parameters_rule_out_a_migrated_run(capsys: Capture) -> None:
    status, result, reason = replayed(capsys, "killed.json", "kills=0")
    assert (status, result) == (EXIT_OK, "not violated by this run") and "kill(i=0)" in reason


def test_a_fix_is_named_as_the_obstacle(capsys: Capture) -> None:
    fix = "class Fenced(Mine):\n    def kill(self, i):\n        when(self.n == 1)\n        super().kill(i)\n"
    Path("fenced.py").write_text(
        f"from conclave import when\nfrom conclave.models.patroni_timed import PatroniTimed as Mine\n{fix}"
    )
    status, result, reason = replayed(capsys, "killed.json", "fenced.py")
    assert (status, result) == (EXIT_USAGE, "does not fit the model") and "when(self.n == 1)" in reason


def test_a_later_run_is_not_migrated(capsys: Capture) -> None:
    edit("killed.json", '"beyond"', f'"saved_with": "{VERSION}", "beyond"')
    assert replayed(capsys, "killed.json")[:2] == (EXIT_USAGE, "does not fit the model")


def test_a_suite_is_checked_with_the_former_default_and_records_it(capsys: Capture) -> None:
    status, output = checked("patroni", capsys)
    assert status == EXIT_OK and "it is checked with overrun=0" in output
    assert "slow demotion replay" in output

    configurations = recorded("patroni")
    assert [one["parameters"].get("overrun") for one in configurations] == [0, None, 0, 0]  # a crash needs none
    assert {one["recorded_with"] for one in configurations} == {VERSION}
    assert "# the device exists" in Path("patroni.toml").read_text()
    capsys.readouterr()
    status, output = checked("patroni", capsys)
    assert status == EXIT_OK and "warning" not in output


@pytest.mark.parametrize(("suite", "parameters"), [("mine", {"n": 2, "overrun": 0}), ("late", {"n": 2})])
def test_a_subclass_keeps_the_default_that_it_had(suite: str, parameters: dict, capsys: Capture) -> None:
    assert checked(suite, capsys)[0] == EXIT_OK
    assert [one["parameters"] for one in recorded(suite)] == [parameters]


def test_a_corrected_verdict_is_a_difference(capsys: Capture) -> None:
    _, output = checked("corrected", capsys)
    assert "expected holds, found violated" in output and "corrected in version 0.15.0" in output
    accept("corrected", capsys)


@pytest.mark.quick
def test_a_later_suite_has_to_give_the_delay(capsys: Capture) -> None:
    edit("mine.toml", '"0.14.0"', f'"{VERSION}"')
    status, output = checked("mine", capsys)
    assert status == EXIT_USAGE and "add overrun=SECONDS" in output


def test_diff_takes_the_former_default(capsys: Capture) -> None:
    shutil.copy("mine.py", "before.py")
    main(["diff", "before.py:Mine", "mine.py:Mine", "--seconds", "20"])
    output = " ".join("".join(capsys.readouterr()).split())
    assert "same" in output and "add overrun=SECONDS" not in output
