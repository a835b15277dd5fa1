"""An interface has the implementation that fits the model, and a model loads only what its kind of subject needs."""

import subprocess
import sys
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.scope_text import belongs_to_environment

SOURCE = """
from conclave import Actor, Party, Program

class Plain(Actor):
    pass

class Idle(Program):
    def main(self):
        pass

class Helper(Program):
    def main(self):
        pass

class WithHelper(Actor):
    helper = Party("helper", actor=Helper)
"""


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "nodes.py"
    path.write_text(SOURCE)
    return path


def test_one_program_among_the_classes_makes_a_subject_of_programs(file: Path) -> None:
    names = ["bully", f"{file}:Plain", f"{file}:Idle", f"{file}:WithHelper"]
    traits = [Traits.of_class(find_model(name)) for name in names]
    assert [one.has_compiled_steps for one in traits] == [True, False, False, False]
    assert [one.has_timeline for one in traits] == [False, False, True, True]


def test_the_implementations_of_a_program_follow_its_binding(file: Path) -> None:
    live = find_model(f"{file}:Idle")(n=2, partitions=1)
    searched = Rebinder.of(live).for_search()
    assert Traits.of(live).has_live_runs
    assert not Traits.of(searched).has_live_runs
    assert Rebinder.of(searched).for_search() is searched

    is_environment = {rule.name: belongs_to_environment(rule) for rule in live.rules}
    assert [is_environment[name] for name in ("partition", "heal", "on_start", "tick")] == [True, True, False, False]


@pytest.mark.parametrize(
    ("name", "needless"),
    [("bully", "conclave.systems.actors.build"), ("{file}:Plain", "conclave.systems.programs.machine")],
)
def test_a_model_does_not_load_what_only_other_subjects_need(name: str, needless: str, tmp_path: Path) -> None:
    file = tmp_path / "plain.py"
    file.write_text("from conclave import Actor, Program\nclass Plain(Actor):\n    pass\n")
    code = (
        "import sys\n"
        "from conclave.loading.find_model import find_model\n"
        f"find_model({name.format(file=file)!r})(n=2)\n"
        f"assert {needless!r} not in sys.modules\n"
    )
    subprocess.run([sys.executable, "-c", code], check=True, timeout=60)
