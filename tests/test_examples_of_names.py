"""The example in the docstring of each public name works."""

import re
import sys
import textwrap
from importlib.util import find_spec
from pathlib import Path
from types import ModuleType

import pytest

import conclave
from conclave import check, errors
from conclave.command.main import main
from conclave.command.manual.names import EXAMPLE_MODEL, docstring_of
from tests.toolchains import GO

pytestmark = pytest.mark.usefixtures("short_audit")

SLOW = {"ZooKeeperServer"}
NAMES = [
    pytest.param(name, marks=[pytest.mark.full] * (name in SLOW))
    for name in [*conclave.__all__, *errors.__all__]
    if name != "Executable"  # it needs a node, and has a test of its own
]
LIBRARIES = {"RedisServer": "fakeredis", "PostgresServer": "pglast", "ZooKeeperServer": "kazoo"}
PROOF_HINTS = {"lemma": "uniqueness", "measure": "termination", "ever": "votes once", "counted": "uniqueness"}
"""Only a proof for every n reads these examples."""


@pytest.mark.parametrize("name", NAMES)
def test_the_example_works(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """An example that checks nothing itself defines a model, all of whose properties hold without a warning."""
    if name in LIBRARIES and not find_spec(LIBRARIES[name]):
        pytest.skip(f"needs {LIBRARIES[name]}")
    doc = docstring_of(name)
    source = f"class Example(Seat):\n{textwrap.indent(doc.example, '    ')}" if doc.is_in_model else doc.example
    file = tmp_path / "example.py"
    file.write_text(f"{EXAMPLE_MODEL}\n\n{source}\n")
    module = ModuleType("example")
    module.__file__ = str(file)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "example", module)
    exec(compile(file.read_text(), file, "exec"), vars(module))

    classes = [getattr(module, found) for found in re.findall(r"^class (\w+)\(", source, re.M)]
    if not classes or re.search(r"\b(check|assert_holds)\(", source):
        return
    model = classes[-1]
    asked = {"n": 2} if hasattr(model, "n") else {}
    if name in PROOF_HINTS:
        asked = {"engine": "every-n", "properties": PROOF_HINTS[name]}
    result = check(model, **asked)
    assert result.holds and not result.warnings, result
    assert not any(verdict.vacuous for verdict in result.verdicts if verdict.property != "validity"), result


@GO
def test_the_example_of_an_executable_fits_a_new_election_in_go(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert main(["new", "mine", "--language", "go"]) == 0
    Path("mine/example.py").write_text(f"from conclave import *\n{docstring_of('Executable').example}\n")

    result = check("mine/example.py:Node", engine="simulate", options={"runs": 20})
    assert "no violation in 20 runs" in result.verdict("a leader has a term").reason
    assert not result.violated and not result.warnings, result
