"""The docstrings and descriptions from which ``conclave help MODEL`` and the gallery are generated."""

import inspect
import re
import sys
from pathlib import Path
from typing import Any

import pytest

from conclave.base.errors import Position
from conclave.command.common import EXIT_FAILED
from conclave.command.main import main
from conclave.language.classes.time_inference import own_times
from conclave.language.units import time_unit_of
from conclave.loading.find_model import shipped_mistakes, shipped_models
from conclave.semantics.traces.trace_text import format_position

SHIPPED: dict[str, Any] = shipped_models() | shipped_mistakes()
WITHOUT_A_BUG = "Two leaders without a bug:"


def paragraphs(documented: Any, beginning: str) -> list[str]:
    parts = inspect.cleandoc(documented.__doc__ or "").split("\n\n")
    return [" ".join(part.split()) for part in parts if part.startswith(beginning)]


@pytest.mark.quick
def test_each_model_says_once_what_it_leaves_out() -> None:
    def count(model: type) -> int:
        return next(filter(None, (len(paragraphs(base, "Leaves out: ")) for base in model.__mro__)), 0)

    assert [name for name, model in SHIPPED.items() if count(model) != 1] == []


@pytest.mark.quick
def test_each_parameter_is_described() -> None:
    parameters = ((name, one) for name, model in SHIPPED.items() for one in model.declared_parameters.values())
    assert [f"{name} {parameter.name}" for name, parameter in parameters if not parameter.doc] == []


@pytest.mark.quick
def test_each_duration_has_a_unit_or_is_described_in_ticks() -> None:
    without_unit = {name: model for name, model in SHIPPED.items() if not time_unit_of(model)}
    times = {
        f"{name} {time}": model.declared_parameters[time].doc
        for name, model in without_unit.items()
        for time in own_times(model)
    }
    assert "lease duration" in times
    assert [time for time, description in times.items() if "ticks" not in description] == []


@pytest.mark.parametrize("name", ["kubernetes", "patroni", "sentinel"])
def test_a_right_model_has_two_leaders_where_its_text_says(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    (paragraph,) = paragraphs(sys.modules[SHIPPED[name].__module__], WITHOUT_A_BUG)
    (arguments,) = re.findall(r"``conclave (run .+?)``", paragraph)
    assert main(arguments.split()) == EXIT_FAILED
    assert re.search("✗ (uniqueness|one primary) +violated", capsys.readouterr().out)


@pytest.mark.quick
def test_files_of_one_name_are_told_apart_outside_a_checkout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    places = [format_position(Position(inspect.getfile(SHIPPED[name]), 7, 1)) for name in ("bully", "plain-bully")]
    assert places == ["bully.py:7", "plain/bully.py:7"]
