"""Each command agrees with ``conclave run`` on each feature of the language, or refuses it clearly.

The features are in the TOML files, and the commands in ``commands.py``. By default, a few pairs run. ``--middle`` adds
a diagonal that has every command and every feature of rules, and ``--full`` takes all pairs.
"""

import inspect
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import conclave
from conclave.command.main import build_parser
from conclave.errors import UsageError
from conclave.language.timeouts.parameters import TIME_PARAMETERS
from tests.command.features.commands import REFUSALS_OF_CODE, TESTS, WITHOUT_VERDICTS, Refusal, Version
from tests.command.features.entries import FEATURES

_SEVERAL_QUESTIONS = ("two-early-timeouts", "beyond-a-bound")
_DEFAULT = {
    *((feature, name) for feature in _SEVERAL_QUESTIONS for name in ("mutate", "explore --output", "graph", "replay")),
    ("ties", "faults"),
    ("same-graph-with-one-early-timeout", "mutate"),
    ("slow-link-and-loss", "check_faults()"),
    ("restarted-timer", "diff"),
    ("executable", "settings"),
    ("early-timeout-and-partition", "check_faults()"),
}


def pairs() -> Iterator[Any]:
    for row, feature in enumerate(FEATURES.values()):
        for column, name in enumerate(TESTS):
            if (feature.name, name) in _DEFAULT:
                marks = []
            elif not feature.is_code and row % len(TESTS) == column:
                marks = [pytest.mark.middle]
            else:
                marks = [pytest.mark.full]
            yield pytest.param(feature.name, name, marks=marks, id=f"{feature.name}:{name.replace(' ', '_')}")


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(("entry", "name"), list(pairs()))
@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_pair(entry: str, name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    feature = FEATURES[entry]
    for module in feature.needs:
        pytest.importorskip(module)
    monkeypatch.chdir(tmp_path)
    right = Version(feature, is_wrong=False)
    wrong = Version(feature, is_wrong=True)
    for version in (right, wrong):
        version.file.write_text(feature.text(version.is_wrong))

    refusals = {**(REFUSALS_OF_CODE if feature.is_code else {}), **feature.refusals}
    if name in refusals:
        with pytest.raises((Refusal, UsageError), match=re.escape(refusals[name])):
            TESTS[name](right, wrong)
    else:
        TESTS[name](right, wrong)


def test_every_command_has_an_entry() -> None:
    _, commands = build_parser()
    assert commands.keys() - TESTS.keys() - WITHOUT_VERDICTS.keys() == set()


def test_every_public_name_has_an_entry() -> None:
    """So has each argument of a step's decorator, and each parameter of an election."""
    names = {*conclave.__all__, *(f"{name}=" for name in (*conclave.Election.declared_parameters, *TIME_PARAMETERS))}
    decorators: list[Any] = [conclave.rule, conclave.receive, conclave.fault, conclave.timeout]
    for decorator in decorators:
        arguments = inspect.signature(decorator).parameters.values()
        names |= {f"{argument.name}=" for argument in arguments if argument.kind is argument.KEYWORD_ONLY}

    functions = {name.removesuffix("()") for name in (*TESTS, *WITHOUT_VERDICTS) if name.endswith("()")}
    assert names - functions - {name for feature in FEATURES.values() for name in feature.covers} == set()


def test_an_entry_uses_what_it_covers() -> None:
    for feature in FEATURES.values():
        used = re.findall(r"\w+=?", " ".join([feature.source, *feature.assignments]))
        assert set(feature.covers) - set(used) == set(), feature.name
