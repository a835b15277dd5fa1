"""What prepares a search must not execute a call that the compiler is about to refuse."""

from pathlib import Path
from runpy import run_path

import pytest

from conclave.base.errors import ModelMistake
from conclave.checking.beyond.revision import start_first_walks
from conclave.checking.run_engine import run_engine
from conclave.questions.ahead import JobsAhead
from conclave.questions.lifted.walks import WalksBeyond, walks_key
from conclave.questions.search import Check
from conclave.semantics.requests.request import Request

SOURCE = """
from conclave import *

class Draft(Model):
    n = Param(5)
    x = Var(int)

    @rule
    def go(self):
        within(self.x < 2)
        when({guard})
        self.x += 1

    @invariant
    def claim(self):
        return {claim}
"""


def request_with_call(folder: Path, place: str) -> Request:
    conditions = {"guard": "True", "claim": "True"}
    conditions[place] = f"open({str(folder / 'written')!r}, 'w').close() is None"
    path = folder / "draft.py"
    path.write_text(SOURCE.format(**conditions))
    return Request(run_path(str(path))["Draft"](), threads=2, may_fork=True)


@pytest.mark.parametrize("engine", ["explorer", "por", "bdd"])
def test_guessing_sizes_does_not_execute_the_call(tmp_path: Path, engine: str) -> None:
    request = request_with_call(tmp_path, "guard")
    with pytest.raises(ModelMistake, match="a call of open"):
        run_engine(request, engine)
    assert not (tmp_path / "written").exists()


@pytest.mark.parametrize("place", ["guard", "claim"])
def test_the_first_walks_do_not_execute_the_call(tmp_path: Path, place: str) -> None:
    request = request_with_call(tmp_path, place)
    with JobsAhead.of(request) as ahead:
        start_first_walks(Check(request, "auto", None, ahead))
        key = walks_key(request.model, WalksBeyond(("no model error", "claim"), {}, is_brief=False))
        ahead.answer(key)
        assert ahead.has_answered(key)
    assert not (tmp_path / "written").exists()
