"""No page names a folder outside the working directory, also not in its packed parts."""

import base64
import hashlib
import re
import zlib
from pathlib import Path

import pytest

import conclave
from conclave.command.main import main

MODEL = '''
from conclave import Model, Range, Var, invariant, rule

class Count(Model):
    """Counts too far."""
    x = Var(Range(4))
    @rule()
    def go(self) -> None:
        self.x += 1
    @invariant
    def low(self) -> bool:
        return self.x < 2
'''


def with_packed_parts(text):
    yield text
    for packed in re.findall(r'class="packed">([^<]*)<', text):
        yield from with_packed_parts(zlib.decompress(base64.b64decode(packed)).decode())


@pytest.mark.parametrize("folder", ["secret", "secret & müller's", 'a "secret"'])
@pytest.mark.parametrize(
    "words", ["run {}.py --report", "explore {}.py --output", "check {}.toml --report", "explore bully n=2 --output"]
)
def test_no_absolute_path(folder, words, tmp_path, monkeypatch):
    (tmp_path / folder).mkdir()
    (tmp_path / folder / "count.py").write_text(MODEL)
    (tmp_path / folder / "count.toml").write_text('model = "count.py"\n[[configuration]]\nname = "all"\n')
    (tmp_path / "here").mkdir()
    monkeypatch.chdir(tmp_path / "here")
    main([*(word.format(tmp_path / folder / "count") for word in words.split()), "page.html"])
    page = Path("page.html").read_text()
    for text in with_packed_parts(page):
        assert str(tmp_path) not in text and str(Path(conclave.__file__).parent) not in text
        for script in re.findall(r"<script>(.*?)</script>", text, re.S):
            assert base64.b64encode(hashlib.sha256(script.encode()).digest()).decode() in page, "it may run"
