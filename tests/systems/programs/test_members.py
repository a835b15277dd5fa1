"""A program gets only the listed members of the checker's own standard library."""

import importlib
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from conclave.base.errors import ModelMistake
from tests.systems.programs.jobs import Jobs


@pytest.mark.quick
def test_each_member_of_this_python_is_classified():
    command = [sys.executable, "-m", "tests.systems.programs.unclassified"]
    new = subprocess.run(command, cwd=Path(__file__).parents[3], capture_output=True, text=True, check=True).stdout
    assert not new, f"classify these in systems/programs/loading/members.toml:\n{new}"


@pytest.mark.soundness
def test_a_new_member_is_refused_at_its_use(tmp_path, monkeypatch):
    calls = []
    modules = ("sys", "builtins", "_imp", "_functools", "math", "re._parser", "posix", "time")
    for name in modules:
        module = importlib.import_module(name)
        monkeypatch.setattr(module, "novel", calls.append, raising=False)
        monkeypatch.setattr(module, "gadget", SimpleNamespace(call=calls.append), raising=False)
        monkeypatch.setattr(module, "NOVEL", 7, raising=False)

    jobs = Jobs(tmp_path)
    for name in modules:
        assert jobs.run(f"from {name} import NOVEL as result, gadget, novel") == 7
        for use in ("novel(1)", "gadget.call(1)"):
            with pytest.raises(ModelMistake, match=r"with [\w.]+\.(novel|gadget), which is not virtual") as caught:
                jobs.run(f"from {name} import gadget, novel\n{use}")
            assert caught.value.position.line == 2
    assert not calls


def test_a_shared_module_holds_the_modules_of_the_program(tmp_path):
    jobs = Jobs(tmp_path)
    source = """
        import codecs, inspect, os, ssl, sys, typing
        result = [inspect.os is os, ssl.os is os, typing.sys is sys, codecs.builtins.open is open, hasattr(ssl, "no")]
    """
    assert jobs.run(source) == [True, True, True, True, False]


@pytest.mark.parametrize("call", ["sys.setdlopenflags(0)", "sys.monitoring.use_tool_id(3, 'x')", "ssl.socket()"])
def test_what_would_change_the_checker_is_refused(tmp_path, call):
    with pytest.raises(ModelMistake, match=call.partition("(")[0]):
        Jobs(tmp_path).run(f"import ssl, sys\n{call}")


def test_an_audit_hook_of_a_program_never_sees_the_checker(tmp_path):
    events = Jobs(tmp_path).run("import sys\nresult = []\nsys.addaudithook(lambda *event: result.append(event))")
    sys.audit("checker.event")
    assert events == []


COPIES = """
import os
from pathlib import Path
Path("a/b").mkdir(parents=True)
Path("a/b/f").write_text("one")
os.chmod("a/b/f", 0o600)
Path("a/b/f").copy("g")
Path("a/b/f").copy("h", preserve_metadata=True)
Path("a").copy("tree")
Path("g").copy_into("a")
Path("g").move("moved")
Path("tree").move_into("a")
result = []
for source, target in [("h", "h"), ("missing", "x"), ("a", "a/b/c"), ("h", "a")]:
    try:
        Path(source).copy(target)
    except OSError as error:
        result.append((type(error).__name__, error.errno))
files = [path for path in (Path("h"), Path("moved"), Path("g"), *Path("a").rglob("*")) if path.is_file()]
result += sorted((str(path), path.read_text(), path.stat().st_mode & 0o700) for path in files)
result.append(Path("h").stat().st_mode)
"""


def test_paths_are_copied_and_moved_as_on_a_real_disk(tmp_path, monkeypatch):
    real = {}
    for name in ("real", "virtual"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "real")
    exec(COPIES, real)
    assert Jobs(tmp_path / "virtual").run(COPIES) == real["result"]
    assert not {"a", "h", "moved"} & set(os.listdir(tmp_path / "virtual"))
