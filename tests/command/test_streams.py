"""The command on standard streams of every kind: the work is done, reports are written, the exit status tells of it."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.random_cases import large

COIN = Path(__file__).parents[1] / "examples" / "coin.py"
CONCLAVE = f"{sys.executable} -m conclave.command.main"


def shell(text: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run a line of shell in which ``conclave`` is the command."""
    line = " ".join(
        [*(f"{name}={value}" for name, value in environment.items()), text.replace("conclave", CONCLAVE, 1)]
    )
    return subprocess.run(["bash", "-c", line], capture_output=True, text=True, timeout=120)


def suite(folder: Path) -> Path:
    path = folder / "suite.toml"
    names = "".join(f'[[configuration]]\nname = "{n}"\nparameters = {{ n = {n} }}\n' for n in (2, 3))
    path.write_text(f'model = "chang-roberts"\n{names}')
    return path


@pytest.mark.parametrize(("model", "status"), [("chang-roberts n=3", 0), (f"{COIN}:Greedy n=3", 1)])
def test_a_reader_that_goes_away_changes_neither_reports_nor_the_status(
    tmp_path: Path, model: str, status: int
) -> None:
    page = tmp_path / "page.html"
    done = shell(f"conclave run {model} --report {page} --diagram | true; exit ${{PIPESTATUS[0]}}")
    assert (done.returncode, done.stderr) == (status, f"wrote {page}\n")
    assert "</html>" in page.read_text()


@pytest.mark.middle
def test_a_suite_is_checked_to_its_end_without_a_reader(tmp_path: Path) -> None:
    page = tmp_path / "page.html"
    done = shell(f"conclave check {suite(tmp_path)} --report {page} | true; exit ${{PIPESTATUS[0]}}")
    assert (done.returncode, done.stderr) == (0, f"wrote {page}\n")
    assert "</html>" in page.read_text()


@pytest.mark.middle
@pytest.mark.parametrize("closed", [large(">&-"), large(">&- 2>&-"), "<&- >&- 2>&-"])
def test_closed_streams(tmp_path: Path, closed: str) -> None:
    page = tmp_path / "page.html"
    for words, status in ((f"run {COIN}:Greedy n=2", 1), (f"check {suite(tmp_path)}", 0)):
        done = shell(f"conclave {words} --report {page} {closed}")
        assert (done.returncode, done.stdout) == (status, "")
        assert done.stderr in ("", f"wrote {page}\n")
        assert page.read_text("utf-8").startswith("<!")


@pytest.mark.parametrize("encoding", ["ascii", large("latin-1")])
def test_the_output_is_utf_8_in_any_locale(encoding: str) -> None:
    done = shell(f"conclave run {COIN}:Greedy n=2 --all", PYTHONIOENCODING=encoding)
    assert (done.returncode, done.stderr) == (1, "")
    assert "✗ uniqueness" in done.stdout and "leads[0]: False → True" in done.stdout


def test_output_of_a_model_is_not_part_of_the_result(tmp_path: Path) -> None:
    """Neither at import nor when it is asked for parameters, initial values and properties."""
    path = tmp_path / "prints.py"
    path.write_text(
        "from conclave import Model, Range, Var, atom, eventually, rule, temporal, when\n"
        "print('imported')\n"
        "class Prints(Model):\n"
        "    x = Var(Range(2), initial=lambda m: print('initial') or 0)\n"
        "    def check_parameters(self):\n"
        "        print('parameters')\n"
        "    @rule\n"
        "    def go(self):\n"
        "        when(self.x == 0)\n"
        "        self.x = 1\n"
        "    @temporal\n"
        "    def ends(self):\n"
        "        print('temporal')\n"
        "        return eventually(atom(lambda m: m.x == 1, 'x is 1'))\n"
    )
    done = shell(f"conclave run {path} --json")
    assert json.loads(done.stdout)["states"] == 2
    assert set(done.stderr.split()) == {"imported", "initial", "parameters", "temporal"}
    names = "".join(f'[[configuration]]\nname = "{n}"\n' for n in (2, 3))
    (tmp_path / "suite.toml").write_text(f'model = "prints.py"\n{names}')
    done = shell(f"conclave check {tmp_path / 'suite.toml'} --json --processes 2")
    assert [one["states"] for one in json.loads(done.stdout)] == [2, 2]


def test_the_package_is_the_command() -> None:
    done = subprocess.run([sys.executable, "-m", "conclave", "list"], capture_output=True, text=True, timeout=60)
    assert done.returncode == 0 and "chang-roberts" in done.stdout
