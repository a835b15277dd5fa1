"""The plain forms of the five classic algorithms are the models of the same name, without their options."""

from __future__ import annotations

import inspect
from pathlib import Path

import pytest

from conclave import ANY, check
from conclave.command.main import main
from conclave.loading.find_model import find_model
from conclave.regression.comparing.mutants import mutants_of
from tests.random_cases import middle

NAMES = ("bully", "ring", "lamport", "chang-roberts", "randomized")
WITHOUT_OPTIONS = {"lamport": {"idle_ticks": 0}}


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize(
    "parameters",
    [
        {"n": 2, "crashes": 1, "restarts": 1},
        middle({"n": 3, "crashes": 1}),
        middle({"n": 2, "wrong_suspicions": 1, "losses": 1}),
        middle({"n": 2, "duplicates": 1, "order": ANY}),
    ],
)
@pytest.mark.filterwarnings("ignore:wrong_suspicions=1 has no effect")
def test_a_plain_form_has_the_states_and_verdicts_of_its_model(name: str, parameters: dict) -> None:
    plain = check(f"plain-{name}", engine="explorer", **parameters)
    full = check(name, engine="explorer", **parameters, **WITHOUT_OPTIONS.get(name, {}))
    assert plain.figures is not None and full.figures is not None
    assert (plain.figures.states, plain.figures.transitions) == (full.figures.states, full.figures.transitions)
    assert [(v.property, v.outcome) for v in plain.verdicts] == [(v.property, v.outcome) for v in full.verdicts]


@pytest.mark.parametrize("name", NAMES)
def test_a_copy_of_the_file_stands_alone(name: str, tmp_path: Path) -> None:
    plain = find_model(f"plain-{name}")
    assert issubclass(find_model(name), plain)

    text = Path(inspect.getfile(plain)).read_text()
    assert "conclave." not in text
    (tmp_path / "mine.py").write_text(text)
    assert find_model(str(tmp_path / "mine.py"))(n=2).variables.keys() == plain(n=2).variables.keys()


def test_the_mutants_of_a_model_include_those_of_its_plain_form() -> None:
    mutants = [one for one in mutants_of(find_model("bully")) if one.file.parent.name == "plain"]
    # Bully replaces ``start``, so a mistake in the plain one would survive for no good reason.
    assert not [one for one in mutants if "Kind.ELECTION)" in one.lines[0] and "tell" in one.lines[0]]

    silent = next(one for one in mutants if one.lines == ("self.tell(i, sender, Kind.ANSWER)", "pass")).load()
    assert "asks_suspects" in silent.declared_parameters
    assert "uniqueness" in check(silent, n=2, properties="uniqueness").violated
    assert check("bully", n=2, properties="uniqueness").holds


def test_a_certificate_of_0_7_0_about_a_shipped_model_is_accepted() -> None:
    assert main(["verify-certificate", str(Path(__file__).parents[1] / "released" / "e429f21-ring.smt2")]) == 0
