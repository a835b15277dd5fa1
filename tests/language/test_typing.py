"""Models are ordinary Python: a strict type checker accepts them as they are, and a debugger steps through them."""

from __future__ import annotations

import bdb
import importlib.util
import re
import subprocess
import sys
from pathlib import Path
from types import FrameType
from typing import Any, get_args

import pytest

from conclave.command.manual.pages import GROUPS
from conclave.language import rules
from conclave.language.properties import invariants_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.language.typed_model import Gossip
from tests.semantics.compiler.comparing import difference

HERE = Path(__file__).parent


def test_a_strict_type_checker_accepts_a_model_and_finds_mistakes() -> None:
    files = [HERE / "typed_model.py", HERE / "mistyped_model.py"]
    arguments = ["--strict", "--no-error-summary", *[str(file) for file in files]]
    found = subprocess.run(
        [sys.executable, "-m", "mypy", *arguments], cwd=HERE.parent.parent, capture_output=True, text=True, check=False
    )
    lines = re.findall(r"mistyped_model\.py:(\d+): error", found.stdout)
    assert "cast(" not in files[0].read_text()
    assert "type: ignore" not in files[0].read_text()
    assert "/typed_model.py" not in found.stdout.replace("mistyped", ""), found.stdout
    marked = [k for k, line in enumerate(files[1].read_text().splitlines(), start=1) if "# mistake" in line]
    assert sorted({int(line) for line in lines}) == marked, found.stdout
    assert found.returncode == 1


def test_the_type_of_fair_lists_what_is_accepted() -> None:
    parts = [getattr(part, "__value__", part) for part in get_args(rules.Fair.__value__)]
    assert {None, *(name for part in parts for name in get_args(part))} == set(rules._FAIRNESS_BY_NAME)


def errors_of(checker: str, files: list[Path]) -> list[str]:
    if importlib.util.find_spec(checker) is None:
        pytest.skip(f"{checker} is not installed")
    options = {
        "mypy": ["--allow-untyped-defs", "--allow-untyped-calls", "--allow-incomplete-defs"],
        "pyright": ["--pythonpath", sys.executable],
    }
    command = [sys.executable, "-m", checker, *options[checker], *map(str, files)]
    folder = files[0].parent if checker == "pyright" else HERE.parent.parent  # where each looks for imports
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done
    return [line for line in done.stdout.splitlines() if " error: " in line]


@pytest.mark.parametrize("checker", ["mypy", "pyright"])
def test_the_models_of_the_guide_are_accepted(checker: str, tmp_path: Path) -> None:
    top = HERE.parent.parent
    for page in (top / "README.md", *(top / "docs" / f"{name}.md" for name in GROUPS["Guide"].split())):
        for block in re.findall(r"^```python\n(.*?)^```$", page.read_text(), re.S | re.M):
            if "from conclave" in block and re.search("^class ", block, re.M):
                (tmp_path / f"block_{len([*tmp_path.iterdir()])}.py").write_text(block)
                if named := re.match(r"# (\w+\.py)\n", block):  # a later block may import it, or replace it
                    (tmp_path / named[1]).write_text(block)
    files = sorted(tmp_path.glob("*.py"))
    assert len(files) > 10
    assert errors_of(checker, files) == []


def test_pyright_finds_the_misspelt_literals() -> None:
    file = HERE / "mistyped_model.py"
    lines = file.read_text().splitlines()
    start = next(k for k, line in enumerate(lines, start=1) if line.startswith("class Misspelt"))
    found = {int(error.split(":")[1]) for error in errors_of("pyright", [file])}
    marked = {k for k, line in enumerate(lines, start=1) if line.endswith("# mistake")}
    assert [k for k in found ^ marked if k >= start] == []


@pytest.mark.middle
def test_the_model_compiles_and_means_the_same() -> None:
    for given in ({}, {"n": 2, "crashes": 1, "restarts": 1, "losses": 1}):
        model = Gossip(**given)
        problem, figures = difference(model, invariants_of(model), most=150)
        assert not problem
        assert figures["states"] == 150
    system = compile_model(Gossip())
    assert {system.rules[i.rule].name for i in system.instances} >= {"ask", "invent", "on_message", "forget_one"}


class Stepping(bdb.Bdb):
    """A debugger that notes the lines of one file, and the value of ``rumor`` at each."""

    def __init__(self, file: str) -> None:
        super().__init__()
        self.file = file
        self.lines: list[tuple[str, Any]] = []

    def user_line(self, frame: FrameType) -> None:
        if frame.f_code.co_filename == self.file:
            self.lines.append((frame.f_code.co_name, frame.f_locals.get("rumor")))
        self.set_step()


def test_a_debugger_steps_through_the_rules() -> None:
    model = Gossip(n=2)
    interpreter = Interpreter(model)
    state = next(interpreter.initial_states())
    for name in ("ask(i=1, j=0)", "on_message(i=0, sender=1, message=(kind=ASK, rumor=none))"):
        (step,) = [step for step in interpreter.steps(state) if str(step) == name]
        outcome = interpreter.perform(state, step)
        assert outcome is not None
        assert outcome.state is not None
        state = outcome.state
    before = state
    (step,) = [step for step in interpreter.steps(before) if step.rule == "on_message"]
    debugger = Stepping(Gossip.on_message.__code__.co_filename)
    debugger.runcall(interpreter.perform, before, step)
    assert [name for name, _ in debugger.lines] == ["on_message"] * 5 + ["learn"] * 3
    assert [rumor for name, rumor in debugger.lines if name == "learn"] == [0, 0, 0]
    assert model.known[1] == {0}
    assert list(model.log[1]) == [0]
