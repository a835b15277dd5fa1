"""A file with a generated table is parsed in another process, and means the same."""

import ast
from pathlib import Path
from random import Random

import pytest
from hypothesis import given

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.checking.loading import sibling_modules
from conclave.checking.loading.find_model import find_model
from conclave.checking.loading.large_files import without_tables
from tests.generation.drawing import seeded, strategy_of

MODEL = """from conclave import *
TABLE = {table}; LAST = "é"
class M(Model):
    OWN = {table}
    x = Var(Range(4))
    @rule
    def up(self):
        when(self.x < 3)
        self.x += 1
    @invariant
    def small(self):
        return TABLE[self.x] + self.OWN[self.x] < 2004
"""


def source(random: Random) -> str:
    shape, item = random.choice([("[{}]", "{1}"), ("({})", "{1}"), ("{{{}}}", "{0}: {1}")])
    items = (item.format(k, 1000 + k) + random.choice([", ", ",\n", ", # ü]\n  "]) for k in range(500))
    return MODEL.format(table=shape.format("".join(items)))


@seeded(6)
@given(strategy_of(source))
def test_all_else_keeps_its_position(text: str) -> None:
    def positions(text: str) -> list[tuple[int, ...]]:
        nodes = [node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.stmt)]
        return [(node.lineno, node.col_offset, node.end_lineno, node.end_col_offset) for node in nodes]

    assert "1234" not in without_tables(text)
    assert positions(without_tables(text)) == positions(text)


def test_this_process_never_parses_the_table(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sibling_modules, "LARGE_FILE_BYTES", 1000)
    parsed = []
    original = compile
    monkeypatch.setattr("builtins.compile", lambda text, *a, **k: parsed.append(str(text)) or original(text, *a, **k))
    (tmp_path / "table.py").write_text(source(Random(0)), encoding="utf-8")

    result = check(str(tmp_path / "table.py"), engine="explorer")
    assert len(result.violated["small"].trace.steps) == 2
    assert any("def small" in text for text in parsed)
    assert not any("1234" in text and "def small" in text for text in parsed)


def test_a_syntax_error_has_its_place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sibling_modules, "LARGE_FILE_BYTES", 1)
    (tmp_path / "table.py").write_text("a = 1\nb = (,\n")
    with pytest.raises(ModelMistake, match=r"table.py:2:"):
        find_model(str(tmp_path / "table.py"))


def test_a_file_in_utf_16_is_named_as_such(tmp_path: Path) -> None:
    (tmp_path / "wide.py").write_text(MODEL.format(table="[]"), encoding="utf-16")
    with pytest.raises(ModelMistake, match="this text is in UTF-16"):
        find_model(str(tmp_path / "wide.py"))
