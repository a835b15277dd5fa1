"""What a model does not claim is not asked; what it claims must be known."""

from __future__ import annotations

import inspect
from pathlib import Path
from typing import Any

import pytest

from conclave import Election, Map, all_but, check, invariant
from conclave.base.errors import ModelMistake
from conclave.command.main import main
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.suite import read_suite
from conclave.semantics.requests.property_selection import select_properties

EVERY = ["uniqueness", "validity", "no dead leader", "agreement", "no stuck state"]
EVERY_RUN = ["termination", "recovery", "no dead end"]


class Idle(Election):
    """Nobody ever leads."""

    def is_leader(self, i: int) -> bool:
        return False

    def leader_of(self, i: int) -> int | None:
        return None


class Modest(Idle):
    claims = ("uniqueness", "no_dead-leader")

    @invariant
    def quiet(self) -> bool:
        return True


class Heir(Modest):
    """Says nothing of its own."""


class Bold(Heir):
    claims = all_but("termination", "no dead end")


def asked(of: type[Election], *names: str) -> list[str]:
    chosen = select_properties(of(crashes=1), names)
    return [one.name for one in chosen.states] + [one.name for one, _ in chosen.temporal]


def test_claimed_properties_are_checked() -> None:
    assert asked(Idle) == EVERY + EVERY_RUN
    assert asked(Modest) == asked(Heir) == ["uniqueness", "no dead leader", "quiet"]
    assert asked(Bold) == [*EVERY, "quiet", "recovery"]


@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_unclaimed_properties_are_checked_by_name() -> None:
    assert asked(Modest, "termination", "quiet") == ["quiet", "termination"]
    verdict = check(Modest, n=1, properties="termination").violated["termination"]
    assert verdict.reason.endswith("and no live node leads: node 0 knows of no leader.")


@pytest.mark.parametrize("engine", ["explorer", "bmc", "induction", "simulate", "auto"])
@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_a_note_lists_unclaimed_properties(engine: str) -> None:
    run = check(Modest, n=1, engine=engine, seconds=0.5 if engine == "simulate" else None)
    assert not run.violated
    assert run.left_out.keys() >= {"validity", "agreement", "no stuck state", *EVERY_RUN}
    left_out = "validity, agreement, no stuck state, termination, recovery, no dead end"
    assert f"not checked: {left_out} (not claimed by the model)" in run.remarks


class Misspelt(Idle):
    """It says:

    claims = what it should not.
    """

    claims = ("uniqueness", "terminaton")


class Own(Idle):
    claims = all_but("quiet")

    @invariant
    def quiet(self) -> bool:
        claims = self.alive[0]
        return claims or self.crashes > 0


class OneWord(Idle):
    claims: Any = "uniqueness"


class Taken(Idle):
    claims: Any = Map(Election.Node, bool)


@pytest.mark.parametrize(
    ("of", "message"),
    [
        (Misspelt, "no claim terminaton; did you mean termination"),
        (Own, "no claim quiet"),
        (OneWord, r'claims = \("uniqueness", "agreement"\)'),
        (Taken, "another name"),
    ],
)
def test_unknown_names_in_claims_are_rejected(of: type[Election], message: str) -> None:
    with pytest.raises(ModelMistake, match=message) as caught:
        select_properties(of(), ["uniqueness"])
    lines, first = inspect.getsourcelines(of)
    line = next(k for k, text in enumerate(lines, first) if text.startswith("    claims") and "should" not in text)
    place = caught.value.position
    assert place is not None and (Path(place.file), place.line, place.column) == (Path(__file__), line, 5)
    assert of in (OneWord, Taken) or "uniqueness, validity" in str(caught.value)


def test_the_list_shows_claimed_properties(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["list", f"{__file__}:Modest"]) == 0
    shown = capsys.readouterr().out
    assert "\nclaims: uniqueness, no dead leader\n" in shown
    assert "\nnot claimed: validity, agreement, no stuck state, termination, recovery, no dead end\n" in shown
    assert "\nproperties of its own: quiet\n" in shown
    assert main(["list", "bully"]) == 0
    assert "not claimed" not in capsys.readouterr().out


def test_suites_ignore_unclaimed_properties(tmp_path: Path) -> None:
    file = tmp_path / "suite.toml"
    text = f'model = "{__file__}:Modest"\nvacuous = ["uniqueness"]\n[[configuration]]\nparameters = {{ n = 1 }}\n'
    file.write_text(text)
    (configuration,) = read_suite(file).configurations
    assert check_one(configuration, SuiteOptions(1 << 28)).differences == ()
    checked = check_one(configuration, SuiteOptions(1 << 28, ("termination",)))
    assert [entry.subject for entry in checked.differences] == ["termination"]  # once it is named, it counts
    file.write_text(text + 'expect = { termination = "violated" }\n')
    (configuration,) = read_suite(file).configurations
    assert (
        "termination is not checked: not claimed by the model"
        in check_one(configuration, SuiteOptions(1 << 28)).mistake
    )


def test_a_suite_recorded_without_the_vacuity_of_uniqueness_says_what_to_write(tmp_path: Path) -> None:
    file = tmp_path / "suite.toml"
    sizes = "states = 1\ntransitions = 0\ndepth = 0\nterminal = 1\n"
    file.write_text(f'model = "{__file__}:Modest"\n[[configuration]]\nparameters = {{ n = 1 }}\n{sizes}')
    (configuration,) = read_suite(file).configurations
    (difference,) = check_one(configuration, SuiteOptions(1 << 28)).differences
    assert 'write vacuous = ["uniqueness"]' in difference.actual
